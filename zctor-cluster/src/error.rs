//! [`ClusterError`]: the error of a call on a cluster.

use std::fmt;
use std::time::Duration;

use zctor::Failure;
use zctor::extend::guard::split_at_crash;
use zctor::sending::WaitInHandler;
use zctor::spawning::ActorLabel;

use crate::JoinError;
use crate::actors::record::{MAX_ENTRIES, MAX_HANDLES, MAX_NAME};

/// The error of a call on a [`Cluster`](crate::Cluster). Messages to remote actors fail with
/// zctor's own [`AskError`](zctor::AskError) and [`TellError`](zctor::TellError) instead.
///
/// [`JoinError`] and [`Cluster::leave`](crate::Cluster::leave) have examples.
#[derive(Debug)]
#[non_exhaustive]
pub enum ClusterError {
    /// The node could not join.
    Join(JoinError),
    /// This node has left the cluster, or its system has shut down.
    #[non_exhaustive]
    Closed {
        /// The name of the node.
        node: String,
    },
    /// A name is empty, or has more than 255 bytes.
    #[non_exhaustive]
    InvalidName {
        /// The beginning of the name.
        name: String,
    },
    /// Another actor has the name, or this node has already registered the kind.
    #[non_exhaustive]
    NameTaken {
        /// The name of the actor, group or kind.
        name: String,
        /// The name of the node.
        node: String,
    },
    /// The actor belongs to another node or system, so this node cannot publish it.
    #[non_exhaustive]
    NotLocal {
        /// The actor.
        actor: ActorLabel,
        /// The name of the node.
        node: String,
    },
    /// No node that was asked has the name.
    #[non_exhaustive]
    NotFound {
        /// The name of the actor, group or kind.
        name: String,
        /// The nodes that were asked.
        nodes: Vec<String>,
    },
    /// The actor has a different enum than the caller asked for.
    #[non_exhaustive]
    WrongProtocol {
        /// The name of the actor, group or kind.
        name: String,
        /// The name of the node.
        node: String,
        /// The enum that was asked for.
        expected: &'static str,
        /// The enum of the actor.
        found: String,
    },
    /// The two nodes have incompatible versions of the enum.
    #[non_exhaustive]
    Mismatch {
        /// The name of the actor, group or kind.
        name: String,
        /// The name of the node.
        node: String,
        /// The variants that differ.
        difference: String,
    },
    /// The node is not in the cluster. Nothing was sent.
    #[non_exhaustive]
    Unreachable {
        /// The name of the actor, group or kind.
        name: String,
        /// The name of the node.
        node: String,
    },
    /// The node left before it answered. It may have started the actor.
    #[non_exhaustive]
    NodeLeft {
        /// The name of the actor, group or kind.
        name: String,
        /// The name of the node.
        node: String,
    },
    /// The node has not registered the kind.
    #[non_exhaustive]
    UnknownKind {
        /// The kind.
        kind: String,
        /// The name of the node.
        node: String,
    },
    /// The argument could not be passed, or the kind's function or `on_start` has failed.
    #[non_exhaustive]
    SpawnFailed {
        /// The kind.
        kind: String,
        /// The name of the node.
        node: String,
        /// The description of the failure. `Display` leaves the message of the user's error or panic to `source()`.
        reason: String,
        #[doc(hidden)]
        cause: Option<Failure>,
    },
    /// A node has reached its limit of names, members of a group, or remote handles.
    #[non_exhaustive]
    TooMany {
        /// The name of the actor, group or kind.
        name: String,
        /// The name of the node.
        node: String,
    },
    /// The timeout set with [`Pending::timeout`](zctor::extend::Pending::timeout) has expired.
    #[non_exhaustive]
    Timeout {
        /// The description of the call.
        call: String,
        /// The timeout.
        limit: Duration,
    },
    /// `.wait()` was called where a thread must not block.
    WaitInHandler(WaitInHandler),
}

impl ClusterError {
    /// Returns false if the call was certainly refused on this node, before it changed or sent
    /// anything.
    ///
    /// True does not promise an effect. After `NodeLeft` or `Timeout`, for example, another node
    /// may or may not have spawned the actor. See [`zctor::AskError::may_have_been_handled`].
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        !matches!(
            self,
            Self::InvalidName { .. }
                | Self::NameTaken { .. }
                | Self::NotLocal { .. }
                | Self::Unreachable { .. }
        )
    }
}

impl fmt::Display for ClusterError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ClusterError::Join(error) => error.fmt(f),
            ClusterError::Closed { node } => write!(f, "this node `{node}` has left the cluster"),
            ClusterError::InvalidName { name } => {
                write!(f, "the name {name:?} must have 1 to {MAX_NAME} bytes")
            }
            ClusterError::NameTaken { name, node } => write!(
                f,
                "the name {name:?} is taken on the node `{node}`; choose another"
            ),
            ClusterError::NotLocal { actor, node } => write!(
                f,
                "{actor} is no actor of the node `{node}`; list it where it runs"
            ),
            ClusterError::NotFound { name, nodes } => write!(
                f,
                "no actor is registered as {name:?} on the nodes {nodes:?}; `wait_for` waits for one"
            ),
            ClusterError::WrongProtocol {
                name,
                node,
                expected,
                found,
            } => write!(
                f,
                "{name:?} on the node `{node}` is a `{found}`, not the expected `{expected}`"
            ),
            ClusterError::Mismatch {
                name,
                node,
                difference,
            } => write!(
                f,
                "{name:?} on the node `{node}` has another version: {difference}"
            ),
            ClusterError::Unreachable { name, node } => write!(
                f,
                "the node `{node}` is not in the cluster, so it was not asked for {name:?}"
            ),
            ClusterError::NodeLeft { name, node } => write!(
                f,
                "the node `{node}` has left since it was asked for {name:?}"
            ),
            ClusterError::UnknownKind { kind, node } => write!(
                f,
                "the node `{node}` has no kind {kind:?}; call `register_kind` there"
            ),
            ClusterError::SpawnFailed {
                kind, node, reason, ..
            } => {
                let (reason, _) = split_off_cause(reason);
                write!(f, "{kind:?} did not start on the node `{node}`: {reason}")
            }
            ClusterError::TooMany { name, node } => write!(
                f,
                "{name:?} is one too many: the node `{node}` can have {MAX_ENTRIES} names or shared actors, and {MAX_HANDLES} members of a group"
            ),
            ClusterError::Timeout { call, limit } => write!(f, "{call} took longer than {limit:?}"),
            ClusterError::WaitInHandler(error) => error.fmt(f),
        }
    }
}

impl ClusterError {
    pub(crate) fn spawn_failed(kind: String, node: String, reason: String) -> ClusterError {
        let cause = split_off_cause(&reason).1.map(Failure::msg);
        ClusterError::SpawnFailed {
            kind,
            node,
            reason,
            cause,
        }
    }
}

/// Splits the reason of a failed spawn into zctor's words and the user's, which may quote a secret.
fn split_off_cause(reason: &str) -> (&str, Option<&str>) {
    match reason.split_once(": ") {
        Some((words, cause)) if words.starts_with("its function ") => (words, Some(cause)),
        _ => split_at_crash(reason),
    }
}

impl std::error::Error for ClusterError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Join(error) => Some(error),
            Self::WaitInHandler(error) => Some(error),
            Self::SpawnFailed { cause, .. } => Some(cause.as_ref()?.as_ref()),
            _ => None,
        }
    }
}
