//! [`Overview`]: the state of a membership, for the health checks.

use std::time::Duration;

use super::departures::Departure;

#[derive(Debug, Default)]
pub(crate) struct Overview {
    /// The time since the start of this node.
    pub(crate) age: Duration,
    /// True if this node leaves, or has left.
    pub(crate) is_leaving: bool,
    /// True if this node has left, because another member has its name.
    pub(crate) is_replaced: bool,
    pub(crate) connected: usize,
    /// The oldest first.
    pub(crate) departed: Vec<Departure>,
    /// The number of sessions that have ended without notice.
    pub(crate) losses: u64,
    /// True if a node was stopped on purpose a short time ago, and is not back yet.
    pub(crate) expects_restart: bool,
    /// The nodes that peers reach and this node does not, each with the last error.
    pub(crate) unreached: Vec<(String, String)>,
    /// The nodes that are refused for their release, each with the reason.
    pub(crate) outdated: Vec<(String, String)>,
    /// The addresses of other seeds that fail, each with the last error.
    pub(crate) failed_seeds: Vec<(String, String)>,
}
