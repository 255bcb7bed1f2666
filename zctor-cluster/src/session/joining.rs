//! The decision that a join has succeeded or failed.

use std::collections::BTreeSet;
use std::time::Duration;

use super::end::{End, Refusal, Violation};
use super::frame::Hello;
use super::join_error::JoinError;
use super::limits::VERSION;
use super::targets::{Target, Targets};

pub(super) struct Joining {
    pub(super) deadline: Duration,
    /// The peers that have sent their list of peers, and so count this node as joined.
    pub(super) welcomed_by: BTreeSet<String>,
    /// The address of a node that knows a running node with this node's name.
    pub(super) name_refused_by: Option<String>,
}

impl Joining {
    pub(super) fn new(deadline: Duration) -> Self {
        Self {
            deadline,
            welcomed_by: BTreeSet::new(),
            name_refused_by: None,
        }
    }

    /// Returns the result of the join, once there is one.
    pub(super) fn decide(
        &mut self,
        now: Duration,
        local: &Hello,
        targets: &Targets,
    ) -> Option<Result<(), JoinError>> {
        let node = local.node.name().to_owned();
        if let Some(by) = self.name_refused_by.take() {
            return Some(Err(JoinError::NameTaken { node, by }));
        }
        let welcomed = |it: &Target| {
            it.name
                .as_ref()
                .is_some_and(|it| self.welcomed_by.contains(it))
        };
        let is_own = |it: &Target| it.is_local() || it.is_shared;
        let seeds = || targets.iter().filter(|(_, it)| it.is_seed && !is_own(it));
        let is_in = seeds().any(|(_, seed)| welcomed(seed));
        if is_in {
            // The other nodes get a moment, so that a join usually returns with all of them.
            self.deadline = self.deadline.min(now + local.timing.heartbeat());
        }
        let is_late = now >= self.deadline;
        let all_ended =
            |test: fn(&End) -> bool| seeds().all(|(_, it)| it.failure.as_ref().is_some_and(test));
        let all_refuse = all_ended(End::is_lasting);
        let is_own_seed = targets.iter().any(|(_, it)| it.is_seed && is_own(it));
        if is_in || seeds().next().is_none() || (is_own_seed && !all_ended(End::rejects_this_node))
        {
            let all_tried = targets.iter().all(|(_, it)| welcomed(it) || has_failed(it));
            return (all_tried || is_late).then_some(Ok(()));
        }
        if !all_refuse && !is_late {
            return None;
        }
        let mut errors = Vec::new();
        for (seed, target) in seeds() {
            let seed = seed.clone();
            match target.failure.as_ref().unwrap_or(&End::NoAnswer) {
                &End::Violation(Violation::Version(theirs)) if all_refuse => {
                    return Some(Err(JoinError::Version {
                        node,
                        seed,
                        ours: VERSION,
                        theirs,
                    }));
                }
                end => errors.push((seed, end.to_string())),
            }
        }
        Some(Err(JoinError::NoSeed {
            node,
            seeds: errors,
        }))
    }
}

/// Returns true if an attempt has failed, and not only lost against another lane to that node.
pub(super) fn has_failed(target: &Target) -> bool {
    use Refusal::Duplicate;
    !matches!(
        target.failure,
        None | Some(End::RefusedHere(Duplicate) | End::RefusedThere(Duplicate))
    )
}
