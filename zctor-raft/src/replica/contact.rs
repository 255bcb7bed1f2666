//! The contact of a replica with its majority: the status that shows it, and a leader without it.
//!
//! A follower gives no vote while it hears a leader. So a leader that has lost its majority, and
//! still reaches one follower, could keep all others from electing. Such a leader *mutes* its members.
//! Now and then it calls those that have not answered since. When a majority has, it resumes.
//! openraft's `quorum_loss_probe_interval` would not hold back appends, would depose a leader for a
//! pause shorter than the election timeout, and would reassure the followers half of the time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::ServerState;
use zctor::extend::guard::lock;

use super::member::{Member, Topic};
use super::status::{Metrics, is_majority, names};
use crate::runtime::sleep;
use crate::types::{MemberId, StoredMembership};

/// The election timeouts without an answer after which the contact is lost.
pub(super) const LOST_AFTER: u32 = 2;
/// The election timeouts after which a silence is a warning. An election takes less.
pub(super) const WARN_AFTER: u32 = 5;

/// The election timeouts between two calls of a leader without a majority, and so for an election. A
/// member whose answers are lost or late may hear each call.
const CALL_EVERY: u32 = 4;

/// The state from which a leader decides which members to mute.
struct Muting {
    term: u64,
    /// The time at which the leader was elected or has resumed.
    began: Instant,
    lost_at: Option<Instant>,
}

/// The times at which a leader has sent the last requests that were answered.
pub(super) struct Answers {
    of_majority: Option<Instant>,
    pub(super) of_members: BTreeMap<MemberId, Instant>,
}

impl Answers {
    pub(super) fn of(metrics: &Metrics) -> Answers {
        let others = metrics.heartbeat.iter().flatten();
        Answers {
            of_majority: metrics.last_quorum_acked.map(|it| it.into_inner().into()),
            of_members: others
                .filter_map(|(id, at)| Some((*id, (*at)?.into_inner().into())))
                .collect(),
        }
    }
}

impl Muting {
    fn new(term: u64, now: Instant) -> Muting {
        Muting {
            term,
            began: now,
            lost_at: None,
        }
    }

    /// Returns the members to mute.
    fn update(
        &mut self,
        leader: MemberId,
        members: &StoredMembership,
        answers: &Answers,
        timeout: Duration,
        now: Instant,
    ) -> BTreeSet<MemberId> {
        if now < answers.of_majority.unwrap_or(self.began).max(self.began) + timeout * LOST_AFTER {
            self.lost_at = None;
            return BTreeSet::new();
        }
        let lost_at = *self.lost_at.get_or_insert(now);
        let answered = answers.of_members.iter().filter(|(_, at)| **at >= lost_at);
        let muted: BTreeSet<_> = answered.map(|(id, _)| *id).collect();
        if is_majority(members, |id| id == leader || muted.contains(&id)) {
            *self = Muting::new(self.term, now);
            return BTreeSet::new();
        }
        let period = timeout * CALL_EVERY;
        let calls = (now - lost_at).as_nanos() % period.as_nanos() >= (period - timeout).as_nanos();
        match calls {
            true => muted,
            false => members.nodes().map(|(id, _)| *id).collect(),
        }
    }
}

impl Member {
    /// Notes a heartbeat of the leader.
    pub(super) fn heard_leader(&self) {
        *lock(&self.heard_at) = Some(self.system().now());
    }

    /// Returns the last time at which this replica had a leader with a majority.
    fn contact_at(&self, metrics: &Metrics) -> Option<Instant> {
        let members = &metrics.membership_config;
        // openraft notes only the answers of others.
        if metrics.state == ServerState::Leader && is_majority(members, |id| id == metrics.id) {
            return Some(self.system().now());
        }
        let as_leader = metrics.last_quorum_acked.map(|it| it.into_inner().into());
        as_leader.max(*lock(&self.heard_at))
    }

    pub(super) fn has_majority(&self, metrics: &Metrics) -> bool {
        let limit = self.config.election_timeout * LOST_AFTER;
        self.contact_at(metrics)
            .is_some_and(|at| self.system().now() < at + limit)
    }

    /// Mutes the followers of a leader without a majority, and warns of silences.
    pub(super) async fn watch_contact(self: Arc<Self>) {
        let timeout = self.config.election_timeout;
        let mut contact_at = self.system().now();
        let mut leading: Option<(Instant, Muting)> = None;
        loop {
            let is_muting = leading.as_ref().is_some_and(|it| it.1.lost_at.is_some());
            sleep(if is_muting {
                self.config.heartbeat
            } else {
                timeout / 2
            })
            .await;
            let (metrics, now) = (self.metrics(), self.system().now());
            let (term, members) = (metrics.current_term, &metrics.membership_config);
            let leads = metrics.state == ServerState::Leader;
            leading.take_if(|(_, it)| !leads || it.term != term);
            let (mut muted, mut silent) = (BTreeSet::new(), Vec::new());
            if leads {
                let (elected, muting) =
                    leading.get_or_insert_with(|| (now, Muting::new(term, now)));
                let answers = Answers::of(&metrics);
                muted = muting.update(metrics.id, members, &answers, timeout, now);
                let is_silent = |id: &MemberId| {
                    let answered = answers.of_members.get(id).unwrap_or(elected);
                    *id != metrics.id && now >= *answered + timeout * WARN_AFTER
                };
                silent.extend(members.voter_ids().filter(is_silent));
                // A muted member that has answered its call is not at fault.
                if let Some(lost_at) = &muting.lost_at {
                    silent.retain(|id| answers.of_members.get(id) < Some(lost_at));
                }
            }
            self.controls.mute(term, muted);
            self.note_progress(&metrics, now);
            contact_at = self
                .contact_at(&metrics)
                .unwrap_or(contact_at)
                .max(contact_at);
            let is_lost = now >= contact_at + timeout * WARN_AFTER && self.is_member(&metrics);
            lock(&self.progress).has_lost_contact = is_lost;
            let warning = match is_lost && self.store.is_full() {
                true => Some(CANNOT_FOLLOW.to_owned()),
                false => warning(leads, is_lost, &names(members, silent)),
            };
            self.warn(Topic::Contact, warning);
        }
    }
}

fn warning(leads: bool, is_lost: bool, silent: &str) -> Option<String> {
    match (leads, is_lost) {
        (true, true) if silent.is_empty() => Some(format!("no majority answers: {STOPPED}")),
        (true, true) => Some(format!(
            "no majority answers: {STOPPED}. Check the processes, disks and links of {silent}"
        )),
        (false, true) => Some(
            "no leader is heard: this node is cut off from it, or no majority of the voters runs \
             with working disks and links"
                .to_owned(),
        ),
        (true, false) if !silent.is_empty() => Some(format!(
            "no answer from {silent}, so the group survives fewer failures: check their processes, disks and links"
        )),
        _ => None,
    }
}

const CANNOT_FOLLOW: &str =
    "this replica cannot follow an election while its disk is full, so its role may be outdated";
const STOPPED: &str = "this leader serves only stale queries";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Membership;

    #[test]
    fn leader_without_a_majority_calls_only_now_and_then() {
        let voters = Membership::new_with_defaults(vec![(1..=5).collect()], []);
        let members = StoredMembership::new(None, voters);
        let start = zctor::sim::Sim::new(0).system().now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut muting = Muting::new(1, start);
        let mut muted = |now, answered: &[(MemberId, u64)]| {
            let answers = Answers {
                of_majority: Some(at(10)),
                of_members: answered.iter().map(|(id, then)| (*id, at(*then))).collect(),
            };
            let muted = muting.update(1, &members, &answers, Duration::from_secs(1), at(now));
            Vec::from_iter(muted)
        };
        let (all, none) = ([1, 2, 3, 4, 5], [0_u64; 0]);
        assert_eq!(muted(11, &[(2, 11), (3, 10)]), none);
        assert_eq!(muted(12, &[(2, 11), (3, 10)]), all);
        assert_eq!(muted(15, &[(2, 11), (3, 10)]), none);
        assert_eq!(muted(16, &[(2, 15), (3, 10)]), all);
        assert_eq!(muted(19, &[(2, 15), (3, 10)]), [2]);
        // It resumes, and has the time of a new leader.
        assert_eq!(muted(20, &[(2, 15), (3, 19)]), none);
        assert_eq!(muted(21, &[(2, 15), (3, 19)]), none);
        assert_eq!(muted(22, &[(2, 15), (3, 19)]), all);
    }
}
