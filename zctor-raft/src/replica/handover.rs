//! The hand-over of a leader that stops, or that blocks a group which could work without it.
//!
//! An election needs a majority of working disks, and a failed one leaves the group without the
//! leader that has served its queries. So a leader that goes on running first asks its heir whether
//! it reaches such a majority.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::join_all;
use zctor::extend::LogEntry;

use super::member::{Member, Raft};
use super::status::{Metrics, index_of, is_majority};
use crate::network::wire::{Request, Response};
use crate::runtime::sleep;
use crate::types::MemberId;

/// The election timeouts for which entries may wait without any commit.
const STALL: u32 = 3;

impl Member {
    /// Hands over whenever this replica leads, is unfit for it, and finds an heir.
    pub(super) async fn hand_over_when_unfit(self: Arc<Self>, raft: Raft) {
        let timeout = self.config.election_timeout;
        let mut progress = (None, self.system().now());
        loop {
            sleep(timeout / 2).await;
            let (metrics, now) = (self.metrics(), self.system().now());
            let committed = metrics.local_committed;
            let leads = raft.is_leader() && self.has_majority(&metrics);
            let waits = leads && metrics.last_log_index > committed.map(|it| it.index);
            if !waits || progress.0 != committed {
                progress = (committed, now);
            }
            let has_stalled = now >= progress.1 + timeout * STALL;
            let Some(reason) = self.unfitness(&metrics, has_stalled).filter(|_| leads) else {
                self.has_no_heir.store(false, Relaxed);
                continue;
            };
            let heir = self.find_heir(&metrics).await;
            self.has_no_heir.store(heir.is_none(), Relaxed);
            if let Some((heir, node)) = heir {
                let text = format!("{reason}: handing over to {node:?}");
                self.report(LogEntry::warn("replica"), &text);
                self.hand_over(&raft, heir).await;
                // On a full disk this replica does not learn that it has succeeded.
                sleep(timeout * 2).await;
            }
        }
    }

    fn unfitness(&self, metrics: &Metrics, has_stalled: bool) -> Option<&'static str> {
        let own = metrics.replication.as_ref()?.get(&metrics.id);
        let lags = own.is_some_and(|it| *it < metrics.local_committed);
        if self.store.is_full() {
            Some("the leader's disk is full")
        } else if lags && self.store.is_backlogged() {
            Some("the disk is too slow for a leader")
        } else if self.is_unrepaired.load(Relaxed) {
            Some("the leader's files are damaged, and it cannot write new ones")
        } else {
            has_stalled.then_some("this leader reaches no majority of working disks")
        }
    }

    /// Returns the voter with the longest log among those that could win an election.
    async fn find_heir<'a>(&self, metrics: &'a Metrics) -> Option<(MemberId, &'a String)> {
        let group = self.group.get()?.id;
        let committed = index_of(metrics.local_committed);
        let voters = others_by_log(metrics).filter(|(_, _, matched)| *matched >= committed);
        let answers = voters.map(|(id, node, _)| async move {
            let can_lead = self.confirms(node, Request::CanLead { group }, 2).await;
            can_lead.then_some((id, node))
        });
        join_all(answers).await.into_iter().flatten().next()
    }

    /// Returns true if this replica and a majority that it reaches have working disks.
    pub(super) async fn can_lead(&self, group: u64) -> bool {
        let members = self.metrics().membership_config;
        let answers = members.voter_ids().map(|id| {
            let node = members.get_node(&id);
            async move {
                let request = Request::TestDisk { group, member: id };
                self.confirms(node?, request, 1).await.then_some(id)
            }
        });
        let working: BTreeSet<_> = join_all(answers).await.into_iter().flatten().collect();
        working.contains(&self.store.id()) && is_majority(&members, |id| working.contains(&id))
    }

    /// Returns true if a write reaches the disk within an election timeout.
    pub(super) async fn has_working_disk(&self) -> bool {
        let limit = self.config.election_timeout;
        let written = async || self.system().timeout(limit, self.store.flush()).await;
        !self.store.is_full() && matches!(written().await, Ok(Ok(())))
    }

    /// Asks a member, and waits for some election timeouts.
    async fn confirms(&self, node: &str, question: Request, timeouts: u32) -> bool {
        let limit = self.config.election_timeout * timeouts;
        let answer = self.peers.request(node, &question);
        let answer = self.system().timeout(limit, answer).await;
        matches!(answer, Ok(Ok(Response::Fit(true))))
    }

    /// Tries to make the other voter with the longest log the leader.
    pub(super) async fn transfer_to_best(&self) -> Option<()> {
        let raft = self.raft.get().filter(|it| it.is_leader())?;
        let metrics = self.metrics();
        let (target, node, _) = others_by_log(&metrics).next()?;
        self.identify([node.clone()].into()).await.get(node)?;
        self.hand_over(raft, target).await
    }

    pub(super) async fn hand_over(&self, raft: &Raft, target: MemberId) -> Option<()> {
        raft.trigger().transfer_leader(target).await.ok()?;
        let wait = raft.wait(Some(self.config.election_timeout));
        wait.current_leader(target, "handover").await.ok().map(drop)
    }
}

/// Returns a leader's other voters with their last indexes: the longest log first, and among equal
/// ones the latest answer.
fn others_by_log(metrics: &Metrics) -> impl Iterator<Item = (MemberId, &String, u64)> {
    let members = &metrics.membership_config;
    let others = members.voter_ids().filter(|id| *id != metrics.id);
    let mut others: Vec<_> = others
        .filter_map(|id| {
            let matched = *metrics.replication.as_ref()?.get(&id)?;
            Some((id, members.get_node(&id)?, index_of(matched)))
        })
        .collect();
    let heard = |id| metrics.heartbeat.as_ref()?.get(&id).copied();
    others.sort_by_key(|(id, _, matched)| Reverse((*matched, heard(*id), *id)));
    others.into_iter()
}
