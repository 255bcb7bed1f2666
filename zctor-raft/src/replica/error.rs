//! [`ReplicaError`].

use std::fmt;
use std::time::Duration;

use zctor::sending::WaitInHandler;

use crate::machine::Halt;
use crate::storage::StorageError;

/// The reason why a replica did not start, has stopped, or did not complete a call.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum ReplicaError {
    /// A setting is invalid.
    Config(String),
    /// This node already runs a replica of that name.
    AlreadyRunning(String),
    /// The storage cannot be opened, read or written.
    Storage(StorageError),
    /// The storage belongs to a different group than the storage of a majority of the voters.
    #[non_exhaustive]
    ForeignData {
        /// The id of the group in this node's storage.
        stored: u64,
        /// The id of the group on `nodes`.
        found: u64,
        /// The nodes of that majority.
        nodes: Vec<String>,
    },
    /// A committed entry cannot be applied.
    Halted(Halt),
    /// The state cannot be written to a snapshot, or read from one.
    Snapshot(String),
    /// The node of this name is not a member of the group.
    NotMember(String),
    /// The change of the members or the leader is not possible.
    Refused(String),
    /// The timeout has expired. The change may have taken effect, or may still take effect.
    #[non_exhaustive]
    Timeout {
        /// The timeout.
        limit: Duration,
        /// The last known reason why the call could not complete.
        reason: String,
    },
    /// The replica has stopped, its node has left the cluster, or its system has shut down.
    Stopped,
    /// The consensus library has failed.
    Internal(String),
    /// `.wait()` was called where it would block a worker thread.
    WaitInHandler(WaitInHandler),
}

impl ReplicaError {
    /// Returns false if the call was certainly refused on this node, before it reached the group.
    ///
    /// True does not promise an effect. After `Timeout`, for example, the members may or may not
    /// have changed. See [`zctor::AskError::may_have_been_handled`].
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        !matches!(self, Self::AlreadyRunning(_))
    }
}

impl fmt::Display for ReplicaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Config(problem) => write!(f, "invalid settings of a replica: {problem}"),
            Self::AlreadyRunning(name) => write!(
                f,
                "this node has a replica of {name:?} already: stop it first"
            ),
            Self::Storage(error) => error.fmt(f),
            Self::ForeignData {
                stored,
                found,
                nodes,
            } => write!(
                f,
                "the storage has the data of another cluster: its group is {stored:016x}, and that \
                 of {nodes:?} is {found:016x}. Use this node's own directory, or start with an \
                 empty one and `Config::join`, and call `replace` on a member"
            ),
            Self::Halted(halt) => halt.fmt(f),
            Self::Snapshot(problem) => write!(f, "the snapshot {problem}"),
            Self::NotMember(node) => write!(
                f,
                "the node {node:?} is no member: `status()` lists the members"
            ),
            Self::Refused(reason) => write!(f, "the change was refused: {reason}"),
            Self::Timeout { limit, reason } => write!(f, "no result after {limit:?}: {reason}"),
            Self::Stopped => f.write_str("the replica or its node has stopped"),
            Self::Internal(problem) => {
                write!(f, "openraft has failed: {problem}")
            }
            Self::WaitInHandler(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for ReplicaError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Storage(error) => Some(error),
            Self::Halted(halt) => Some(halt),
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}

impl From<StorageError> for ReplicaError {
    fn from(error: StorageError) -> Self {
        ReplicaError::Storage(error)
    }
}
