//! The answers of a replica to clients and to other members.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use futures_util::future::{Either, select};
use openraft::ReadPolicy;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::raft::{AppendEntriesRequest, AppendError, TransferLeaderRequest, VoteRequest};
use zctor::extend::guard::lock;
use zctor::{Reply, handlers};

use super::member::{Member, Raft};
use super::state::Snapshot;
use crate::machine::format::fit;
use crate::network::wire::{
    Append, Call, CallError, RaftEndpoint, RaftEndpointActor, Request, Response, Rpc, encode,
};
use crate::types::{Payload, Vote};

/// An estimate of the memory of a waiting request, without its bytes.
const TASK_BYTES: usize = 4096;

/// The election timeouts for which a relayed call may hold its part of the budget for clients.
const RELAY_TIMEOUTS: u32 = 10;

pub(super) struct Endpoint(pub(super) Arc<Member>);

#[handlers]
impl RaftEndpointActor for Endpoint {
    /// Proposals and appends reach openraft within their first poll, and so keep their order.
    fn request(&mut self, value: Bytes, reply: Reply<Bytes>) {
        let member = Arc::clone(&self.0);
        self.0.scope.begin(async move {
            let response = member.answer(value).await;
            reply.send(encode(&response.unwrap_or(Response::Refused)));
        });
    }
}

impl Drop for Endpoint {
    fn drop(&mut self) {
        self.0.stop(Ok(()));
    }
}

impl Member {
    /// Rare requests are boxed, to keep the future of the others small.
    async fn answer(&self, bytes: Bytes) -> Option<Response> {
        let request = postcard::from_bytes(&bytes).ok()?;
        let cost = u32::try_from(bytes.len() + TASK_BYTES).ok()?;
        drop(bytes);
        let _permit = match &request {
            // These never wait for openraft.
            Request::Identify
            | Request::CanLead { .. }
            | Request::TestDisk { .. }
            | Request::Announce { .. }
            | Request::Client {
                call: Call::StaleQuery(_),
                ..
            } => None,
            Request::Client { .. } => Some(self.client_budget.try_acquire_many(cost).ok()?),
            _ => Some(self.member_budget.try_acquire_many(cost).ok()?),
        };
        match request {
            Request::Client { group, call } => {
                let group = group.unwrap_or(self.group.get()?.id);
                let raft = self
                    .raft_of(group)
                    .filter(|_| self.is_checked.load(Relaxed))?;
                let result = match call.unwrapped() {
                    (call, Some(leader)) if self.other_leader_is(&leader) => {
                        Box::pin(self.relay(&leader, group, call)).await
                    }
                    (call, _) => self.serve(raft, call).await,
                };
                Some(Response::Client { group, result })
            }
            Request::Raft { group, member, rpc } => {
                let raft = self.raft_of(group).filter(|it| *it.node_id() == member)?;
                self.answer_member(raft, rpc).await
            }
            Request::ReadIndex { group } => {
                let read = self
                    .raft_of(group)?
                    .ensure_linearizable(ReadPolicy::ReadIndex);
                Some(Response::Index(read.await.ok()?.index()))
            }
            Request::Identify => Some(Response::Identity(self.identity())),
            Request::Enlist(group) => {
                if let Err(error) = Box::pin(self.adopt(group)).await {
                    self.stop(Err(error));
                    return None;
                }
                Some(Response::Identity(self.identity()))
            }
            Request::Change {
                group,
                change,
                is_repeated,
            } => {
                let raft = self.raft_of(group).filter(|it| it.is_leader())?;
                let result = Box::pin(self.lead_change(raft, change, is_repeated)).await;
                Some(result.map_or_else(Response::Unchanged, |()| Response::Done))
            }
            Request::CanLead { group } => Some(Response::Fit(
                self.raft_of(group).is_some() && Box::pin(self.can_lead(group)).await,
            )),
            Request::TestDisk { group, member } => {
                let is_meant = self.raft_of(group).is_some() && member == self.store.id();
                Some(Response::Fit(
                    is_meant && Box::pin(self.has_working_disk()).await,
                ))
            }
            Request::Announce {
                group,
                from,
                to,
                vocabulary,
            } => {
                self.raft_of(group).filter(|it| *it.node_id() == to)?;
                let own = lock(&self.versions).record(from, vocabulary);
                Some(Response::Vocabulary(own))
            }
        }
    }

    async fn serve(&self, raft: &Raft, call: Call) -> Result<Bytes, CallError> {
        match call {
            Call::StaleQuery(request) => self.query(&request, true).await,
            _ if !raft.is_leader() => Err(self.not_leader()),
            Call::Propose(request) => self.propose(raft, &request).await,
            Call::Query(request) => {
                // Reads that arrive during one round of heartbeats share the next.
                let confirmed = raft.ensure_linearizable(ReadPolicy::ReadIndex).await;
                confirmed.map_err(|_| self.not_leader())?;
                self.query(&request, false).await
            }
            Call::Relay { .. } => Err(CallError::NotSent),
        }
    }

    /// Returns the leader, if it is another node and was heard lately.
    fn other_live_leader(&self) -> Option<String> {
        let status = self.status();
        status
            .leader
            .filter(|it| status.has_majority && it != self.node())
    }

    fn other_leader_is(&self, node: &str) -> bool {
        self.other_live_leader().is_some_and(|it| it == node)
    }

    fn not_leader(&self) -> CallError {
        CallError::NotLeader(self.other_live_leader())
    }

    /// Passes a call on. It is queued in the first poll, and so keeps its order.
    async fn relay(&self, leader: &str, group: u64, call: Call) -> Result<Bytes, CallError> {
        let group = Some(group);
        let response = self.peers.request(leader, &Request::Client { group, call });
        let limit = self.config.election_timeout * RELAY_TIMEOUTS;
        let response = self.system().timeout(limit, response).await;
        match response.unwrap_or(Err(CallError::Unknown))? {
            Response::Client { result, .. } => result,
            Response::Refused => Err(CallError::NotLeader(None)),
            _ => Err(CallError::Unknown),
        }
    }

    async fn propose(&self, raft: &Raft, request: &[u8]) -> Result<Bytes, CallError> {
        let is_full = self.store.is_full();
        // Followers commit without a slow disk, so its entries would gather in memory.
        if is_full || self.store.is_backlogged() {
            // A replica that cannot store a vote does not learn that it was replaced.
            return Err(if !self.has_majority(&self.metrics()) {
                CallError::NotLeader(None)
            } else if is_full && self.has_no_heir.load(Relaxed) {
                CallError::DiskFull
            } else {
                CallError::NotLeader(Some(self.node().to_owned()))
            });
        }
        // From a node with a higher limit. An entry that fits into no append would block the log.
        if request.len() > self.peers.max_bytes() {
            return Err(CallError::NotSent);
        }
        let system = self.system();
        let admit = lock(&self.versions).majority_can_decode(|| self.metrics().membership_config);
        let payload = self
            .gate
            .stamp(request, system.time(), system.random(), &admit);
        let payload = payload.map_err(|answer| CallError::Refused(answer.into()))?;
        match raft.client_write(Payload(payload.into())).await {
            Ok(response) => Ok(fit(
                response.data,
                request,
                self.peers.cluster().message_limit(),
            )),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(to))) => {
                Err(CallError::NotLeader(to.leader_node))
            }
            // Also an entry that this log has discarded: another member may still commit it.
            Err(_) => Err(CallError::Unknown),
        }
    }

    async fn query(&self, request: &[u8], is_stale: bool) -> Result<Bytes, CallError> {
        let mut applied = self.state.applied.lock().await;
        // The state of a node outside of the group would stay behind for ever.
        let is_member = applied
            .meta
            .last_membership
            .get_node(&self.store.id())
            .is_some();
        if is_stale && (!is_member || self.is_removed.load(Relaxed)) {
            return Err(self.not_leader());
        }
        let machine = applied.machine.as_mut().ok_or(CallError::NotLeader(None))?;
        let system = self.system();
        let response = machine.query(request, system.time(), system.random());
        let limit = self.peers.cluster().message_limit();
        Ok(fit(response.into(), request, limit))
    }

    fn admits_heartbeat(&self) -> bool {
        let (sync, now) = (self.store.syncing(), self.system().now());
        let mut throttle = lock(&self.heartbeats);
        throttle.admits(sync, now, self.config.election_timeout / 2)
    }

    async fn answer_member(&self, raft: &Raft, rpc: Rpc) -> Option<Response> {
        match rpc {
            // Entries would gather in memory.
            Rpc::Append(_) if self.store.is_full() => None,
            Rpc::Append(request) => append(raft, request).await,
            Rpc::Heartbeat(request) => {
                let response = heartbeat(raft, request, self.admits_heartbeat()).await;
                if let Some(Response::Done) = response {
                    self.heard_leader();
                    self.is_removed.store(false, Relaxed);
                }
                response
            }
            Rpc::Vote {
                vote,
                last,
                is_pre_vote,
                is_transfer,
            } => {
                let vote = Vote::from(vote);
                // The leader that hands over leads the previous term. A later leader keeps its lease.
                let leader = match is_transfer {
                    true => Some(raft.with_raft_state(|state| *state.vote_ref()).await.ok()?),
                    false => None,
                };
                let request = VoteRequest {
                    vote,
                    last_log_id: last.map(Into::into),
                    leadership_transfer_from: leader
                        .filter(|it| it.leader_id.term + 1 == vote.leader_id.term),
                };
                let ballot = if is_pre_vote {
                    raft.pre_vote(request).await.ok()?
                } else {
                    raft.vote(request).await.ok()?
                };
                Some(Response::Ballot {
                    vote: ballot.vote.into(),
                    is_granted: ballot.vote_granted,
                    last: ballot.last_log_id.map(Into::into),
                })
            }
            Rpc::Transfer { from, to, last } => {
                let request = TransferLeaderRequest::new(from.into(), to, last.map(Into::into));
                Box::pin(raft.handle_transfer_leader(request))
                    .await
                    .ok()?
                    .ok()?;
                Some(Response::Done)
            }
            Rpc::SnapshotPart {
                vote,
                transfer,
                offset,
                bytes,
            } => {
                Box::pin(self.receive_part(vote.into(), transfer, offset, bytes)).await?;
                Some(Response::Done)
            }
            Rpc::SnapshotEnd {
                vote,
                transfer,
                meta,
                checksum,
            } => {
                let snapshot = Box::pin(self.receive_end(transfer, checksum)).await?;
                let snapshot = Snapshot {
                    meta: meta.into(),
                    snapshot,
                };
                let last = snapshot.meta.last_log_id?;
                if last.leader_id.term > Vote::from(vote).leader_id.term {
                    return None;
                }
                // If the snapshot ends inside the log, this commits it there, so that it need not be loaded.
                let commit = Append {
                    vote,
                    previous: None,
                    committed: Some(last.into()),
                    entries: Vec::new(),
                };
                match Box::pin(append(raft, commit)).await? {
                    Response::Done => {}
                    refusal => return Some(refusal),
                }
                let installed = Box::pin(raft.install_full_snapshot(vote.into(), snapshot)).await;
                // openraft answers at once if this log has committed the snapshot's entries. They
                // may not be synced yet, and the leader counts them as stored.
                self.store.flush().await.ok()?;
                Some(Response::Vote(installed.ok()?.vote.into()))
            }
        }
    }
}

async fn append(raft: &Raft, request: Append) -> Option<Response> {
    let request = AppendEntriesRequest {
        vote: request.vote.into(),
        prev_log_id: request.previous.map(Into::into),
        entries: request.entries.into_iter().map(Into::into).collect(),
        leader_commit: request.committed.map(Into::into),
    };
    match raft.append_entries(request).await.ok()? {
        Ok(_) => Some(Response::Done),
        Err(AppendError::Conflict { .. }) => Some(Response::Conflict),
        Err(AppendError::HigherVote(vote)) => Some(Response::Vote(vote.into())),
    }
}

/// Answers as soon as the leader's vote is accepted. openraft would wait until all earlier entries
/// are synced, so that a slow or full disk would delay reads.
async fn heartbeat(raft: &Raft, request: Append, is_admitted: bool) -> Option<Response> {
    let vote = Vote::from(request.vote);
    let is_accepted = || raft.with_raft_state(move |state| *state.vote_ref() == vote);
    if !is_admitted && is_accepted().await.ok()? {
        return Some(Response::Done);
    }
    match select(pin!(append(raft, request)), pin!(is_accepted())).await {
        Either::Left((response, _)) => response,
        Either::Right((Ok(true), _)) => Some(Response::Done),
        Either::Right((_, response)) => response.await,
    }
}
