//! [`Jobs`]: the reads and the conditional writes by which any node can take any job.
//!
//! A job is stored as a tell. Its *record* is its row among the failures. A record whose `due` is
//! [`CLAIMED`] is a *claim* of the node in `running_on`. A claim is *held* while that node's fence is not revoked,
//! and *abandoned* afterwards. The database only checks conditions, and `work/jobs/` chooses the jobs.

pub(super) mod apply;
pub(crate) mod change;
pub(crate) mod deadline;
pub(crate) mod rate;
pub(crate) mod search;
pub(super) mod walk;

use std::sync::Arc;

use self::deadline::{DeadlineSearch, Deadlines};
use self::search::{Candidates, ClaimRow, JobSearch};
use super::Answer;
use super::records::Failure;
use crate::base::time::{Millis, WallTime};

/// The `due` of a claim. So the claims of a worker are together in the index of retries, behind all retries.
pub(crate) const CLAIMED: WallTime = WallTime(1 << 60);

/// The `uptime` in the record of a job whose handler has never been called.
pub(crate) const NOT_BEGUN: Millis = -1;

/// Each read sees all commits that any node has had answered.
pub(crate) trait Jobs: Send + Sync + 'static {
    /// Begins to build the indexes that only workers use. It is cheap after a success.
    fn prepare_jobs(&self) -> Answer<()> {
        Box::pin(std::future::ready(Ok(())))
    }
    /// Returns jobs that have a deadline and no claim as `Begun`, or None while the index of deadlines is missing.
    fn deadlines(&self, search: DeadlineSearch) -> Answer<Option<Deadlines>>;
    fn candidates(&self, search: JobSearch) -> Answer<Candidates>;
    /// Returns all claims on the jobs of a worker, in the order of their IDs.
    fn claims(&self, kind: Arc<str>) -> Answer<Vec<ClaimRow>>;
}

/// A set of nodes, each of which has two of 62 bits. It may seem to include others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeSet(pub(crate) i64);

impl NodeSet {
    pub(crate) fn includes(self, other: NodeSet) -> bool {
        self.0 & other.0 == other.0
    }
}

/// A job's record keeps two more facts in columns that earlier releases do not read for jobs.
impl Failure {
    /// Returns false if the job's handler has never been called.
    pub(crate) fn has_begun(&self) -> bool {
        self.uptime != NOT_BEGUN
    }

    /// Returns the nodes on which the job has failed.
    pub(crate) fn failed_on(&self) -> NodeSet {
        NodeSet(self.scheduled.0.saturating_neg().max(0))
    }

    pub(crate) fn set_failed_on(&mut self, nodes: NodeSet) {
        self.scheduled = WallTime(-nodes.0);
    }
}
