//! The error of a join.

use std::fmt;

use crate::link::LinkError;

/// The reason why a node could not join a cluster.
///
/// # Examples
///
/// ```
/// use zctor_cluster::{Cluster, ClusterError, Config, JoinError, link::Direct};
///
/// # fn main() -> zctor::Result<()> {
/// let system = zctor::System::new()?;
/// let config = Config::new("a name with spaces", Direct::new("127.0.0.1:0"));
/// let result = Cluster::join(&system, config).wait();
/// assert!(matches!(result, Err(ClusterError::Join(JoinError::Config { .. }))));
/// # system.shutdown().wait() }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum JoinError {
    /// A setting of the [`Config`](crate::Config) is not valid.
    #[non_exhaustive]
    Config {
        /// The name of this node.
        node: String,
        /// The rule that the setting breaks.
        reason: String,
    },
    /// The node cannot listen, or its link does not allow the address of a seed.
    #[non_exhaustive]
    Link {
        /// The name of this node.
        node: String,
        /// The error of the link.
        error: LinkError,
    },
    /// The system has already joined under this name, and has not left.
    #[non_exhaustive]
    AlreadyJoined {
        /// The name of this node.
        node: String,
    },
    /// A running node of the cluster has this name.
    ///
    /// If that node is dead, the join instead waits until its death is noticed, for at most the
    /// [failure timeout](crate::Config::failure_timeout).
    #[non_exhaustive]
    NameTaken {
        /// The name of this node.
        node: String,
        /// The address of the node that has refused this one.
        by: String,
    },
    /// All seeds have refused this node, and one has another version of the protocol.
    #[non_exhaustive]
    Version {
        /// The name of this node.
        node: String,
        /// The address of the seed.
        seed: String,
        /// The version of this node.
        ours: u16,
        /// The version of the seed.
        theirs: u16,
    },
    /// No seed has admitted this node within the [timeout](crate::Config::join_timeout), or all
    /// seeds have refused it or run a zctor that is too old.
    #[non_exhaustive]
    NoSeed {
        /// The name of this node.
        node: String,
        /// The address of each seed, and its last error.
        seeds: Vec<(String, String)>,
    },
    /// The system has shut down.
    #[non_exhaustive]
    SystemEnded {
        /// The name of this node.
        node: String,
    },
}

impl fmt::Display for JoinError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Config { node, .. }
        | Self::Link { node, .. }
        | Self::AlreadyJoined { node }
        | Self::NameTaken { node, .. }
        | Self::Version { node, .. }
        | Self::NoSeed { node, .. }
        | Self::SystemEnded { node }) = self;
        write!(f, "node `{node}` cannot join: ")?;
        match self {
            Self::Config { reason, .. } => f.write_str(reason),
            Self::Link { error, .. } => error.fmt(f),
            Self::AlreadyJoined { .. } => f.write_str(
                "its system has joined under this name already; clone that `Cluster`, or leave first",
            ),
            Self::NameTaken { by, .. } => write!(
                f,
                "the name is taken by a running node (refused at {by}); \
                 choose another name, or stop that node"
            ),
            Self::Version { seed, ours, theirs, .. } => write!(
                f,
                "seed {seed} has protocol version {theirs}, and this node version {ours}; \
                 build both with the same release of zctor-cluster"
            ),
            Self::NoSeed { seeds, .. } => {
                f.write_str("no seed has let it in")?;
                seeds.iter().try_for_each(|(seed, error)| write!(f, "; seed {seed}: {error}"))
            }
            Self::SystemEnded { .. } => f.write_str("its system has shut down"),
        }
    }
}

impl std::error::Error for JoinError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Link { error, .. } => Some(error),
            _ => None,
        }
    }
}
