//! Changes of the members and of the leader.
//!
//! The caller repeats its request until a leader reports that it is complete. Each attempt looks at
//! the committed members and takes the steps that remain, so it can follow one that was cut short.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::pin::pin;
use std::sync::Arc;

use futures_util::future::{Either, select};
use openraft::{ChangeMembers, Precondition, RaftMetrics, ReadPolicy};

use super::ReplicaError;
use super::config::{MAX_MEMBERS, check_node_name};
use super::member::{Member, Raft};
use crate::network::CallError;
use crate::network::wire::Unchanged::{Invalid, NotMember, NotYet};
use crate::network::wire::{Change, Request, Response, Unchanged};
use crate::runtime::sleep;
use crate::types::{MemberId, StoredMembership, Types};

type Ids = BTreeSet<MemberId>;

/// The time of one attempt, in election timeouts.
const ATTEMPT: u32 = 4;
const NO_LEADER: &str = "no leader with a majority of the voters was reached";

impl Member {
    /// Has the leader carry out a change.
    pub(super) async fn change(&self, change: Change) -> Result<(), ReplicaError> {
        match &change {
            Change::Replace { old, new } => check_node_name(old).and(check_node_name(new)),
            Change::AddLearner(node)
            | Change::Promote(node)
            | Change::Remove(node)
            | Change::TransferLeadership(node) => check_node_name(node),
        }
        .map_err(ReplicaError::Refused)?;
        let limit = self.config.change_timeout;
        let mut reason = "this replica has no group: call a member".to_owned();
        let result = self
            .system()
            .timeout(limit, self.repeat(change, &mut reason))
            .await;
        result.unwrap_or(Err(ReplicaError::Timeout { limit, reason }))
    }

    async fn repeat(&self, change: Change, reason: &mut String) -> Result<(), ReplicaError> {
        let group = loop {
            match self.group.get() {
                Some(group) => break group.id,
                None => sleep(self.config.heartbeat).await,
            }
        };
        NO_LEADER.clone_into(reason);
        let limit = self.config.election_timeout * (ATTEMPT + 1);
        // Only the absence of a former member shows that an earlier attempt has succeeded.
        let members = self.metrics().membership_config;
        let was_member = matches!(&change, Change::Remove(old) | Change::Replace { old, .. }
            if members.nodes().any(|(_, node)| node == old));
        let mut is_repeated = false;
        loop {
            let status = self.status();
            let mut elected = pin!(self.other_leader(status.leader.clone()));
            // A member that was just removed hears of no further leader.
            for node in status.leader.into_iter().chain(self.peers.nodes()) {
                let request = Request::Change {
                    group,
                    change: change.clone(),
                    is_repeated: is_repeated && was_member,
                };
                let response = self
                    .system()
                    .timeout(limit, self.peers.request(&node, &request));
                let Either::Left((response, _)) = select(pin!(response), &mut elected).await else {
                    is_repeated = true;
                    break;
                };
                match response {
                    Ok(Ok(Response::Done)) => return Ok(()),
                    Ok(Ok(Response::Refused) | Err(CallError::NotSent)) => {}
                    Ok(Ok(Response::Unchanged(NotMember(node)))) => {
                        return Err(ReplicaError::NotMember(node));
                    }
                    Ok(Ok(Response::Unchanged(Invalid(why)))) => {
                        return Err(ReplicaError::Refused(why));
                    }
                    Ok(Ok(Response::Unchanged(NotYet(why)))) => {
                        (*reason, is_repeated) = (why, true);
                        break;
                    }
                    _ => is_repeated = true,
                }
            }
            sleep(self.config.heartbeat / 2).await;
        }
    }

    /// Waits until another leader is known, after which a silent node is not worth waiting for.
    async fn other_leader(&self, known: Option<String>) {
        while self.status().leader.is_none_or(|it| Some(it) == known) {
            sleep(self.config.heartbeat).await;
        }
    }

    /// Makes one attempt at a change, as the leader.
    pub(super) async fn lead_change(
        &self,
        raft: &Raft,
        change: Change,
        is_repeated: bool,
    ) -> Result<(), Unchanged> {
        let attempt = async {
            let _alone = self.changing.lock().await;
            let mut attempt = Attempt::begin(self, raft).await?;
            match change {
                Change::AddLearner(node) => attempt.add(&node, false).await.map(drop),
                Change::Promote(node) => attempt.promote(&node).await,
                Change::Remove(node) => match attempt.named(&node) {
                    Err(_) if is_repeated => Ok(()),
                    ids => attempt.exchange(&ids?, None).await,
                },
                Change::Replace { old, new } => match attempt.named(&old) {
                    Err(_) if is_repeated && attempt.named(&new).is_ok() => Ok(()),
                    ids => attempt.replace(ids?, &new, old == new).await,
                },
                Change::TransferLeadership(node) => attempt.transfer(&node).await,
            }
        };
        let limit = self.config.election_timeout * ATTEMPT;
        let result = self.system().timeout(limit, attempt).await;
        result.unwrap_or_else(|_| Err(NotYet("the change is not committed yet".to_owned())))
    }

    /// Completes a change of the voters that was left halfway, when both the old and the new voters
    /// need a majority.
    pub(super) async fn complete_change(&self, raft: &Raft) {
        if raft.is_leader()
            && is_joint(&self.metrics().membership_config)
            && let Ok(_alone) = self.changing.try_lock()
        {
            let limit = self.config.election_timeout;
            self.system()
                .timeout(limit, Attempt::begin(self, raft))
                .await
                .ok();
        }
    }
}

fn is_joint(members: &StoredMembership) -> bool {
    members.membership().get_joint_config().len() > 1
}

fn not_yet(error: impl fmt::Display) -> Unchanged {
    NotYet(format!("the leader could not commit the change: {error}"))
}

struct Attempt<'a> {
    member: &'a Member,
    raft: &'a Raft,
    /// The committed members. A step fails if another leader has changed them.
    members: Arc<StoredMembership>,
}

impl<'a> Attempt<'a> {
    async fn begin(member: &'a Member, raft: &'a Raft) -> Result<Attempt<'a>, Unchanged> {
        let confirmed = raft.ensure_linearizable(ReadPolicy::ReadIndex).await;
        confirmed.map_err(|_| NotYet(NO_LEADER.to_owned()))?;
        let members = Attempt::committed(raft).await?;
        let mut attempt = Attempt {
            member,
            raft,
            members,
        };
        if is_joint(&attempt.members) {
            attempt.step(ChangeMembers::AddVoterIds(Ids::new())).await?;
        }
        Ok(attempt)
    }

    async fn committed(raft: &Raft) -> Result<Arc<StoredMembership>, Unchanged> {
        let state = raft.with_raft_state(|it| it.membership_state.clone());
        let state = state.await.map_err(not_yet)?;
        if state.effective().log_id() != state.committed().log_id() {
            return Err(NotYet("an earlier change is not committed yet".to_owned()));
        }
        Ok(Arc::clone(state.committed()))
    }

    async fn step(&mut self, change: ChangeMembers<MemberId, String>) -> Result<(), Unchanged> {
        // A leader that has removed itself leads a moment longer, and must change nothing more.
        if self.members.get_node(self.raft.node_id()).is_none() {
            return Err(NotYet("the leader is stepping down".to_owned()));
        }
        let unchanged = Precondition::LastMembershipLogId {
            last_membership_log_id: *self.members.log_id(),
        };
        let changed = self.raft.change_membership_if(change, false, [unchanged]);
        changed.await.map_err(not_yet)?;
        self.members = Attempt::committed(self.raft).await?;
        Ok(())
    }

    fn voters(&self) -> Ids {
        self.members.voter_ids().collect()
    }

    /// Returns the members on a node: two while it replaces itself.
    fn named(&self, node: &str) -> Result<Ids, Unchanged> {
        let named = self.members.nodes().filter(|(_, it)| *it == node);
        let ids: Ids = named.map(|(id, _)| *id).collect();
        if ids.is_empty() {
            return Err(NotMember(node.to_owned()));
        }
        Ok(ids)
    }

    /// Returns the id of the replica that runs on a node, which belongs to this group afterwards.
    async fn enlist(&self, node: &str) -> Result<MemberId, Unchanged> {
        let absent = || NotYet(format!("no replica answers on {node:?}: start one there"));
        let group = self.member.group.get().ok_or_else(absent)?;
        let response = self
            .member
            .peers
            .request(node, &Request::Enlist(group.clone()));
        let limit = self.member.config.election_timeout;
        let Ok(Ok(Response::Identity(it))) = self.member.system().timeout(limit, response).await
        else {
            return Err(absent());
        };
        if it.group.as_ref() != Some(group) {
            return Err(Invalid(format!(
                "{node:?} has the data of another cluster: start it with empty storage"
            )));
        }
        Ok(it.member)
    }

    /// Makes a node a learner unless it is a member, and waits until it has caught up.
    async fn add(&mut self, node: &str, replaces_itself: bool) -> Result<MemberId, Unchanged> {
        let id = self.enlist(node).await?;
        if !replaces_itself && self.named(node).is_ok_and(|ids| ids != [id].into()) {
            return Err(Invalid(format!(
                "{node:?} is a member with other storage: call `replace({node:?}, {node:?})`"
            )));
        }
        if self.members.get_node(&id).is_none() {
            if !replaces_itself && self.members.nodes().count() >= MAX_MEMBERS {
                return Err(Invalid(format!(
                    "a group has at most {MAX_MEMBERS} members"
                )));
            }
            self.step(ChangeMembers::AddNodes(BTreeMap::from([(
                id,
                node.to_owned(),
            )])))
            .await?;
        }
        let goal = self
            .member
            .metrics()
            .local_committed
            .max(*self.members.log_id());
        let has_caught_up = |metrics: &RaftMetrics<Types>| {
            metrics.replication.as_ref().and_then(|it| *it.get(&id)?) >= goal
        };
        let wait = self.raft.wait(Some(self.member.config.election_timeout));
        match wait.metrics(has_caught_up, "catch up").await {
            Ok(_) => Ok(id),
            Err(_) => Err(NotYet(format!("{node:?} is still catching up"))),
        }
    }

    async fn promote(&mut self, node: &str) -> Result<(), Unchanged> {
        if self.named(node)?.is_subset(&self.voters()) {
            return Ok(());
        }
        let id = self.add(node, false).await?;
        self.exchange(&Ids::new(), Some(id)).await
    }

    async fn replace(&mut self, mut old: Ids, new: &str, is_same: bool) -> Result<(), Unchanged> {
        let id = self.add(new, is_same).await?;
        let voters = self.voters();
        if !is_same && voters.contains(&id) {
            return Err(Invalid(format!("{new:?} is a voter already: use `remove`")));
        }
        old.remove(&id);
        self.exchange(&old, (!old.is_disjoint(&voters)).then_some(id))
            .await
    }

    /// Removes members and promotes a learner, in one change of the voters.
    async fn exchange(&mut self, old: &Ids, new: Option<MemberId>) -> Result<(), Unchanged> {
        let before = self.voters();
        let mut voters = &before - old;
        voters.extend(new);
        if voters != before {
            self.check_quorum_reachable(&voters).await?;
            self.step(ChangeMembers::ReplaceAllVoters(voters)).await?;
        }
        if !old.is_subset(&before) {
            self.step(ChangeMembers::RemoveNodes(old - &before)).await?;
        }
        Ok(())
    }

    /// Refuses voters without a reachable majority.
    async fn check_quorum_reachable(&self, voters: &Ids) -> Result<(), Unchanged> {
        if voters.is_empty() {
            return Err(Invalid("the last voter cannot be removed".to_owned()));
        }
        let nodes: BTreeSet<_> = voters
            .iter()
            .filter_map(|id| self.members.get_node(id).cloned())
            .collect();
        let others = self.member.identify(nodes.clone()).await;
        let present = others
            .values()
            .map(|it| &it.member)
            .chain([self.raft.node_id()]);
        if present.filter(|id| voters.contains(id)).count() <= voters.len() / 2 {
            return Err(Invalid(format!(
                "no majority of {nodes:?} answers: remove or replace the dead voters first"
            )));
        }
        Ok(())
    }

    async fn transfer(&mut self, node: &str) -> Result<(), Unchanged> {
        if self.named(node)?.is_disjoint(&self.voters()) {
            return Err(Invalid(format!("{node:?} is a learner: promote it first")));
        }
        if node == self.member.node() {
            return Ok(());
        }
        let target = self.add(node, false).await?;
        let elected = self.member.hand_over(self.raft, target).await;
        elected.ok_or_else(|| NotYet(format!("{node:?} has not won the election")))
    }
}
