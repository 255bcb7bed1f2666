//! [`LeaseError`].

use std::fmt;
use std::time::Duration;

use zctor::sending::WaitInHandler;
use zctor_cluster::ClusterError;

use super::table::MAX_LEASES;

/// The failure of a call on a lease, a unique name or a singleton.
#[derive(Debug)]
#[non_exhaustive]
pub enum LeaseError {
    /// The name has a holder.
    Held {
        /// The name of the lease.
        name: String,
        /// The node of the holder.
        node: String,
    },
    /// No actor has this name.
    NotFound(String),
    /// The name does not have 1 to 255 bytes. The field is its length.
    InvalidName(usize),
    /// The duration is not between a second and an hour.
    InvalidDuration(Duration),
    /// The group has reached its limit of 10,000 leases.
    TooMany,
    /// The group has not answered in time. The field gives the reason. You can repeat the call.
    Unavailable(String),
    /// The group belongs to a different replicated actor, which has refused the call with this
    /// message.
    WrongGroup(String),
    /// The actor cannot be registered or reached.
    Cluster(ClusterError),
    /// The timeout set with [`Pending::timeout`](zctor::extend::Pending::timeout) has expired.
    Timeout(Duration),
    /// This node has left the cluster, or its system has shut down.
    Closed,
    /// `wait` was called in a handler on a shared worker thread.
    WaitInHandler(WaitInHandler),
}

impl LeaseError {
    /// Returns false if the call was certainly refused on this node, before it was sent to the group.
    ///
    /// True does not promise an effect. After `Unavailable`, for example, the group may or may not
    /// have granted the lease. See [`zctor::AskError::may_have_been_handled`].
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        !matches!(self, Self::InvalidName(_) | Self::InvalidDuration(_))
    }

    pub(super) fn from_cluster(error: ClusterError) -> LeaseError {
        match error {
            ClusterError::Closed { .. } => LeaseError::Closed,
            other => LeaseError::Cluster(other),
        }
    }
}

impl fmt::Display for LeaseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held { name, node } => write!(
                f,
                "{name:?} is held on the node {node:?}; wait until it is free"
            ),
            Self::NotFound(name) => write!(
                f,
                "no actor has the name {name:?}; `wait_for` waits for one"
            ),
            Self::InvalidName(bytes) => write!(f, "a name must have 1 to 255 bytes, not {bytes}"),
            Self::InvalidDuration(it) => write!(
                f,
                "a lease must last between a second and an hour, not {it:?}"
            ),
            Self::TooMany => write!(
                f,
                "the group has {MAX_LEASES} leases; release some, or start another group"
            ),
            Self::Unavailable(reason) => write!(f, "the coordinator is unavailable: {reason}"),
            Self::WrongGroup(reason) => write!(
                f,
                "{reason}; connect to a group that `Coordinator::replicate` has started"
            ),
            Self::Cluster(error) => error.fmt(f),
            Self::Timeout(limit) => write!(f, "the call was still waiting after {limit:?}"),
            Self::Closed => {
                f.write_str("this node has left the cluster, or its system has shut down")
            }
            Self::WaitInHandler(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for LeaseError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Cluster(error) => Some(error),
            Self::WaitInHandler(error) => Some(error),
            _ => None,
        }
    }
}
