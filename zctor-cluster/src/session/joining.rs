//! The decision that a join has succeeded or failed.

use std::collections::BTreeSet;
use std::time::Duration;

use super::end::{End, Violation};
use super::frame::Hello;
use super::join_error::JoinError;
use super::limits::VERSION;
use super::seeds::Outcome;
use super::targets::Targets;

pub(super) struct Joining {
    deadline: Duration,
    /// True if the deadline has passed, and the join waits only for the dial of its own address.
    is_overdue: bool,
    /// The peers that have sent their list of peers, and so count this node as joined.
    pub(super) welcomed_by: BTreeSet<String>,
    /// The address of a node that knows a running node with this node's name.
    pub(super) name_refused_by: Option<String>,
    /// True once a seed has welcomed this node.
    is_in: bool,
}

impl Joining {
    pub(super) fn new(deadline: Duration) -> Self {
        Self {
            deadline,
            is_overdue: false,
            welcomed_by: BTreeSet::new(),
            name_refused_by: None,
            is_in: false,
        }
    }

    /// Returns the time at which the join must be decided again, even if nothing happens.
    pub(super) fn deadline(&self) -> Option<Duration> {
        (!self.is_overdue).then_some(self.deadline)
    }

    /// Returns the result of the join, once there is one.
    pub(super) fn decide(
        &mut self,
        now: Duration,
        local: &Hello,
        seeds: &[Outcome<'_>],
        targets: &Targets,
    ) -> Option<Result<(), JoinError>> {
        let node = local.node.name().to_owned();
        if let Some(by) = self.name_refused_by.take() {
            return Some(Err(JoinError::NameTaken { node, by }));
        }
        let welcomed = |it: &Outcome<'_>| it.name.is_some_and(|it| self.welcomed_by.contains(it));
        let others = || seeds.iter().filter(|it| !it.is_own);
        self.is_in |= seeds.iter().any(welcomed);
        self.is_overdue = now >= self.deadline;
        if seeds.iter().any(|it| self.may_find_namesake(local, it)) {
            return None;
        }
        let is_in = self.is_in;
        if is_in {
            // The other nodes get a moment, so that a join usually returns with all of them.
            self.deadline = self.deadline.min(now + local.timing.heartbeat());
        }
        let is_late = now >= self.deadline;
        let all_ended = |test: fn(&End) -> bool| others().all(|it| it.failure.is_some_and(test));
        let all_refuse = others().all(|it| it.refuses);
        let is_own_seed = seeds.iter().any(|it| it.is_own);
        if is_in || others().next().is_none() || (is_own_seed && !all_ended(End::rejects_this_node))
        {
            let all_tried = seeds.iter().all(|it| welcomed(it) || it.has_failed)
                && (targets.iter())
                    .all(|it| self.welcomed_by.contains(&it.name) || it.retry.has_failed());
            return (all_tried || is_late).then_some(Ok(()));
        }
        if !all_refuse && !is_late {
            return None;
        }
        let mut errors: Vec<(String, String)> = Vec::new();
        for outcome in others() {
            let seed = outcome.seed.to_owned();
            let error = match outcome.failure.unwrap_or(&End::NoAnswer) {
                &End::Violation(Violation::Version(theirs)) if all_refuse => {
                    return Some(Err(JoinError::Version {
                        node,
                        seed,
                        ours: VERSION,
                        theirs,
                    }));
                }
                end if outcome.address == seed => end.to_string(),
                end => format!("at {}: {end}", outcome.address),
            };
            match errors.last_mut().filter(|(last, _)| *last == seed) {
                Some((_, errors)) => *errors = format!("{errors}; {error}"),
                None => errors.push((seed, error)),
            }
        }
        Some(Err(JoinError::NoSeed {
            node,
            seeds: errors,
        }))
    }

    /// Returns true if `seed` is this node's own address, and another node with its name may yet
    /// answer there.
    fn may_find_namesake(&self, local: &Hello, seed: &Outcome<'_>) -> bool {
        let has_other_name = seed.name.is_some_and(|name| name != local.node.name());
        if seed.address != local.address || has_other_name {
            return false;
        }
        match seed.failure {
            // The dial has a separate timeout, after which a namesake is considered dead.
            None => true,
            // A broken connection says nothing about the name.
            Some(end @ End::Link(_)) => !end.is_lasting() && (seed.is_dialing || !self.is_overdue),
            Some(_) => false,
        }
    }
}
