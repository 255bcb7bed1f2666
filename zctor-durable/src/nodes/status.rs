//! [`Status`]: whether a node is fit to serve, as its tasks have last found.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Instant;

use crate::engine::tenure::Term;

/// The result of comparing this node's database with the other nodes': see `copies.rs`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Comparison {
    /// The node has just joined, and claims no shard yet.
    Pending,
    Passed {
        /// False if no other node could be asked.
        is_confirmed: bool,
    },
    /// The node with this name commits to another copy, and was there first.
    Failed(String),
}

pub(super) struct Status {
    pub(super) term: Arc<Term>,
    /// The first clock of the term, which is about the time at which it began.
    pub(super) joined_at: i64,
    pub(super) comparison: Comparison,
    /// Rises when the comparison begins again, which voids the one that is under way.
    pub(super) comparisons: u64,
    /// The number of reads of the roster that have begun, and the number of the last that succeeded.
    pub(super) reads_begun: u64,
    pub(super) last_read: u64,
    /// The last time at which this node could both commit and read.
    pub(super) in_touch_at: Instant,
    /// The names of the members whose fences this node sees moving.
    pub(super) committing: BTreeSet<String>,
    /// True if other nodes have kept committing for the failure timeout, while this one could not.
    pub(super) lacks_database: bool,
    /// The processes of a majority that this node is cut off from.
    pub(super) excluded_by: Option<BTreeSet<i64>>,
}

impl Status {
    pub(super) fn new(term: Arc<Term>, joined_at: i64, now: Instant) -> Status {
        Status {
            term,
            joined_at,
            comparison: Comparison::Pending,
            comparisons: 0,
            reads_begun: 0,
            last_read: 0,
            in_touch_at: now,
            committing: BTreeSet::new(),
            lacks_database: false,
            excluded_by: None,
        }
    }

    /// Returns the reason why this node handles and forwards no call.
    pub(super) fn refusal(&self) -> Option<String> {
        let Comparison::Failed(name) = &self.comparison else {
            return None;
        };
        Some(format!(
            "this node's database is another copy of the store than the one to which the node \
             `{name}` commits; if it is a former primary, stop that server or remove it from the URL, \
             and if it is a copy for staging, give this service another `cluster_name`"
        ))
    }
}
