//! openraft's network: the requests of one member to another.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{BoxFuture, Either, FutureExt, select};
use futures_util::stream::{self, BoxStream, Stream, StreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;
use openraft::{AsyncRuntime, RaftNetworkFactory, RaftNetworkV2};

use super::pipeline::{Answer, Pipeline};
use super::wire::{Append, Request, Response, Rpc};
use super::{Controls, Peers};
use crate::runtime::Runtime;
use crate::storage::StoredSnapshot;
use crate::types::{MemberId, Types, Vote};

type RpcResult<T> = Result<T, RPCError<Types>>;

#[derive(Clone)]
pub(crate) struct Network {
    pub(crate) peers: Peers,
    pub(crate) group: u64,
    pub(crate) snapshot_part: usize,
    /// The pause before another attempt to reach a member.
    pub(crate) backoff: Duration,
    /// A stream of appends is given up after one to two such times without an answer.
    pub(crate) stall_limit: Duration,
    /// A heartbeat is given up after twice this time. It is short, because openraft sends no other meanwhile.
    pub(crate) heartbeat_limit: Duration,
    pub(crate) controls: Arc<Controls>,
    /// Called with a node that lacks entries which it has acknowledged.
    pub(crate) on_loss: Arc<dyn Fn(&str) + Send + Sync>,
}

pub(crate) struct Connection {
    network: Network,
    member: MemberId,
    node: String,
    /// False for the connection of the heartbeats.
    sends_entries: bool,
    progress: Arc<Progress>,
}

/// The acknowledgements of a member in one term.
struct Progress {
    /// The index after the last acknowledged entry.
    next: AtomicU64,
    on_loss: Box<dyn Fn() + Send + Sync>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, member: MemberId, node: &String) -> Connection {
        let (on_loss, name) = (Arc::clone(&self.on_loss), node.clone());
        Connection {
            network: self.clone(),
            member,
            node: node.clone(),
            sends_entries: true,
            progress: Arc::new(Progress {
                next: AtomicU64::new(0),
                on_loss: Box::new(move || on_loss(&name)),
            }),
        }
    }

    async fn new_heartbeat_client(&mut self, member: MemberId, node: &String) -> Connection {
        Connection {
            sends_entries: false,
            ..self.new_client(member, node).await
        }
    }
}

fn unanswered() -> Unreachable<Types> {
    Unreachable::from_string("the member is away, or has refused the request")
}

/// Gives a request up at its deadline, which openraft leaves to the network.
async fn in_time(option: &RPCOption, response: impl Future<Output = Response> + Send) -> Response {
    let response = Runtime::timeout(option.hard_ttl(), response).await;
    response.unwrap_or(Response::Refused)
}

impl Connection {
    fn send(&self, rpc: Rpc) -> impl Future<Output = Response> + Send + use<> {
        let (group, member) = (self.network.group, self.member);
        let request = Request::Raft { group, member, rpc };
        let response = self.network.peers.request(&self.node, &request);
        async { response.await.unwrap_or(Response::Refused) }
    }

    /// Like [`send`](Connection::send), for a request that renews the lease of the leader of `term`.
    fn send_as_leader(&self, term: u64, rpc: Rpc) -> impl Future<Output = Response> + Send + use<> {
        match self.network.controls.is_muted(term, self.member) {
            true => Either::Left(std::future::ready(Response::Refused)),
            false => Either::Right(self.send(rpc)),
        }
    }

    fn append(&self, request: AppendEntriesRequest<Types>) -> Answer {
        let term = request.vote.leader_id.term;
        let previous = request.prev_log_id;
        let progress = Arc::clone(&self.progress);
        let was_acknowledged = request
            .prev_log_id
            .is_some_and(|it| it.index < progress.next.load(Relaxed));
        let last = request
            .entries
            .last()
            .map(|it| it.log_id)
            .or(request.prev_log_id);
        let rpc = if self.sends_entries {
            Rpc::Append
        } else {
            Rpc::Heartbeat
        };
        let response = self.send_as_leader(
            term,
            rpc(Append {
                vote: request.vote.into(),
                previous: request.prev_log_id.map(Into::into),
                committed: request.leader_commit.map(Into::into),
                entries: request.entries.into_iter().map(Into::into).collect(),
            }),
        );
        Box::pin(async move {
            match response.await {
                Response::Done => {
                    progress
                        .next
                        .fetch_max(last.map_or(0, |it| it.index + 1), Relaxed);
                    Ok(Ok(last))
                }
                Response::Conflict if let Some(log_id) = previous => {
                    if was_acknowledged {
                        (progress.on_loss)();
                    }
                    Ok(Err(AppendError::Conflict { log_id, hint: None }))
                }
                Response::Vote(vote) => Ok(Err(AppendError::HigherVote(vote.into()))),
                _ => Err(unanswered().into()),
            }
        })
    }

    async fn ask_for_vote(
        &self,
        request: VoteRequest<Types>,
        is_pre_vote: bool,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        let response = self.send(Rpc::Vote {
            vote: request.vote.into(),
            last: request.last_log_id.map(Into::into),
            is_pre_vote,
            is_transfer: request
                .leadership_transfer_from
                .is_some_and(|from| from.leader_id.term + 1 == request.vote.leader_id.term),
        });
        let Response::Ballot {
            vote,
            is_granted,
            last,
        } = in_time(&option, response).await
        else {
            return Err(unanswered().into());
        };
        Ok(VoteResponse::new(
            Vote::from(vote),
            last.map(Into::into),
            is_granted,
        ))
    }

    /// Sends one part at a time, so that a heartbeat waits behind at most one.
    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: SnapshotOf<Types, StoredSnapshot>,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let transfer = self.network.peers.cluster().system().random();
        let (meta, data) = (snapshot.meta, snapshot.snapshot);
        let send_part = |offset, bytes| async move {
            let part = Rpc::SnapshotPart {
                vote: vote.into(),
                transfer,
                offset,
                bytes,
            };
            match self.send(part).await {
                Response::Done => Ok(()),
                _ => Err(unanswered()),
            }
        };
        // Nothing is read for a member that is away.
        send_part(0, Bytes::new()).await?;
        let _counted = self.network.controls.count_transfer();
        let mut offset = 0;
        while offset < data.len() {
            let bytes = data.read_at(offset, self.network.snapshot_part).await;
            // A storage error would stop the leader. It replaces the file, and openraft tries again.
            let bytes = bytes.map_err(|error| Unreachable::new(&error))?;
            let length = bytes.len() as u64;
            send_part(offset, bytes.into()).await?;
            offset += length;
        }
        let end = Rpc::SnapshotEnd {
            vote: vote.into(),
            transfer,
            meta: meta.into(),
            checksum: data.checksum(),
        };
        match self.send_as_leader(vote.leader_id.term, end).await {
            Response::Vote(vote) => Ok(SnapshotResponse::new(vote.into())),
            _ => Err(unanswered().into()),
        }
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = StoredSnapshot;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> RpcResult<AppendResult<Types>> {
        self.append(request).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, RpcResult<BoxStream<'s, RpcResult<AppendResult<Types>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
    {
        let limit = match self.sends_entries {
            true => self.network.stall_limit,
            false => self.network.heartbeat_limit,
        };
        let this = &*self;
        let mut pipeline = Pipeline::new(input.boxed(), Box::new(|it| this.append(it)), limit);
        let lacks = |index| this.progress.next.load(Relaxed) <= index;
        let mut left_behind = Box::pin(this.network.controls.left_behind(lacks).fuse());
        let answers = stream::poll_fn(move |cx| {
            if this.sends_entries && left_behind.poll_unpin(cx).is_ready() {
                let error = Unreachable::from_string("the member lags too far behind");
                return Poll::Ready(Some(Err(error.into())));
            }
            pipeline.poll_next_unpin(cx)
        });
        Box::pin(std::future::ready(Ok(answers.boxed())))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        self.ask_for_vote(request, false, option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<VoteResponse<Types>> {
        self.ask_for_vote(request, true, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, StoredSnapshot>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        match select(pin!(cancel), pin!(self.send_snapshot(vote, snapshot))).await {
            Either::Left((closed, _)) => Err(closed.into()),
            Either::Right((result, _)) => result,
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> RpcResult<TransferLeaderResponse<Types>> {
        let response = self.send(Rpc::Transfer {
            from: (*request.from_leader()).into(),
            to: *request.to_node_id(),
            last: request.last_log_id().copied().map(Into::into),
        });
        match in_time(&option, response).await {
            Response::Done => Ok(Ok(())),
            _ => Err(unanswered().into()),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(self.network.backoff)))
    }
}
