//! The task of a client: it connects the lanes with the queue, the network and the clock.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use zctor::System;
use zctor::extend::guard::{catch, plain};
use zctor::extend::remote::{Actor, ExitOrigin};
use zctor::extend::{LogEntry, RouteError, Services, ShutdownHook, ShutdownPhase, Unanswered};
use zctor::timers::Sleep;
use zctor_cluster::Cluster;

use super::lane::{Access, GIVE_UP_AFTER, Lane};
use super::queue::{Phase, Queue, Queued};
use super::silence::Monitor;
use crate::machine::format::{Outcome, UNDECODABLE};
use crate::network::{CallError, Peers};

/// The time for the one attempt to close a session. Otherwise it expires.
const CLOSE_LIMIT: Duration = Duration::from_secs(1);

const LEFT: &str = "this node has left the cluster";

struct OpenCall {
    lane: usize,
    request: u64,
    result: BoxFuture<'static, Result<Bytes, CallError>>,
}

struct Client {
    system: System,
    peers: Peers,
    queue: Arc<Queue>,
    actor: Actor,
    /// In the order of [`Access`].
    lanes: [Lane; 3],
    messages: BTreeMap<u64, Queued>,
    last_id: u64,
    /// The number of tells whose handlers have failed.
    rejected: u64,
    calls: Vec<OpenCall>,
    timer: Option<(Instant, Sleep)>,
    monitor: Monitor,
    ending: ExitOrigin,
    hook: ShutdownHook,
    /// The queue was closed for the shutdown.
    has_closed: bool,
}

pub(super) fn start(
    cluster: &Cluster,
    peers: Peers,
    protocol: &str,
    monitor: Monitor,
    max_bytes: usize,
    queue: Arc<Queue>,
    actor: Actor,
) {
    let system = cluster.system().for_services();
    let work = format!("the commands to {}", actor.label());
    let hook = system.shutdown_hook(ShutdownPhase::Clients, work);
    let (home, limit) = (cluster.name(), cluster.message_limit());
    let lane = |access| Lane::new(access, protocol, home, max_bytes, limit, system.now());
    let mut client = Client {
        lanes: [Access::Command, Access::Query, Access::Stale].map(lane),
        system: system.clone(),
        peers,
        queue,
        actor,
        messages: BTreeMap::new(),
        last_id: 0,
        rejected: 0,
        calls: Vec::new(),
        timer: None,
        monitor,
        ending: ExitOrigin::Shutdown,
        hook,
        has_closed: false,
    };
    system.clone().spawn(async move {
        let mut left = pin!(client.peers.cluster().left());
        client.ending = poll_fn(|cx| match client.poll(cx) {
            Poll::Pending => left.as_mut().poll(cx).map(|()| ExitOrigin::NodeLeft {
                node: client.peers.cluster().name().to_owned(),
                reason: LEFT.to_owned(),
            }),
            ready => ready,
        })
        .await;
        let close = client.lanes[Access::Command as usize].close();
        let closed = close.map(|(node, call)| client.peers.call(node, call));
        drop(client);
        if let Some(closed) = closed {
            let _ = system.timeout(CLOSE_LIMIT, closed).await;
        }
    });
}

impl Client {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ExitOrigin> {
        let now = self.system.now();
        let shuts_down = self.hook.poll_due(cx).is_ready();
        if shuts_down && !std::mem::replace(&mut self.has_closed, true) {
            self.queue.close(Phase::Stopping);
        }
        let phase = self.take_updates(cx.waker(), now);
        if phase == Phase::Killed {
            return Poll::Ready(ExitOrigin::Killed);
        }
        self.receive(0, cx, now);
        let [commands, queries, _] = &mut self.lanes;
        queries.wait_behind(commands);
        for lane in &mut self.lanes {
            lane.tick(now);
        }
        self.calls
            .retain(|it| self.lanes[it.lane].is_open(it.request));
        let polled = self.calls.len();
        self.send(now);
        let has_result = self.receive(polled, cx, now);
        self.answer();
        // Any replica answers a stale query, so its lane says nothing about the majority.
        let [commands, queries, _] = &self.lanes;
        self.monitor.observe([commands, queries], now);
        if phase == Phase::Stopping && self.messages.is_empty() {
            return Poll::Ready(if shuts_down {
                ExitOrigin::Shutdown
            } else {
                ExitOrigin::Normal
            });
        }
        if has_result || self.poll_timer(cx, now) {
            cx.waker().wake_by_ref();
        }
        Poll::Pending
    }

    fn take_updates(&mut self, waker: &Waker, now: Instant) -> Phase {
        let (updates, phase) = self.queue.take(waker);
        for (id, message) in updates.messages {
            let is_stored = message.access == Access::Command && message.caller.is_some();
            let ask = is_stored.then_some(message.name);
            let window = &mut self.lanes[message.access as usize].window;
            window.push(id, message.bytes.clone(), ask, now);
            if message.deadline > Some(now + GIVE_UP_AFTER) {
                window.exempt(id);
            }
            self.messages.insert(id, message);
            self.last_id = id;
        }
        for id in updates.cancelled {
            if let Some(message) = self.messages.remove(&id) {
                self.lanes[message.access as usize].window.withdraw(id);
                self.release(1, message.bytes.len());
            }
        }
        phase
    }

    fn release(&self, messages: usize, bytes: usize) {
        let oldest = self.messages.keys().next().copied();
        self.queue
            .release(messages, bytes, oldest.unwrap_or(self.last_id + 1));
    }

    /// Polls the calls from `place` on. Returns true if one has ended.
    fn receive(&mut self, mut place: usize, cx: &mut Context<'_>, now: Instant) -> bool {
        let before = self.calls.len();
        while let Some(call) = self.calls.get_mut(place) {
            if let Poll::Ready(result) = call.result.as_mut().poll(cx) {
                self.lanes[call.lane].receive(call.request, result, now);
                self.calls.remove(place);
            } else {
                place += 1;
            }
        }
        self.calls.len() < before
    }

    fn send(&mut self, now: Instant) {
        // A query waits for the commands that were sent before it.
        let command = self.lanes[Access::Command as usize].window.oldest();
        let limits = [u64::MAX, command.map_or(u64::MAX, |(id, _)| id), u64::MAX];
        let nodes = || self.peers.nodes();
        for (lane, before) in limits.into_iter().enumerate() {
            while let Some((request, node, call)) = self.lanes[lane].next(before, now, &nodes) {
                let result = self.peers.call(node, call);
                self.calls.push(OpenCall {
                    lane,
                    request,
                    result,
                });
            }
        }
    }

    fn answer(&mut self) {
        let settled = self
            .lanes
            .iter_mut()
            .flat_map(|it| it.window.settled.drain(..));
        let answers: Vec<_> = settled
            .filter_map(|(id, result)| Some((self.messages.remove(&id)?, result)))
            .collect();
        if answers.is_empty() {
            return;
        }
        // First, so that a caller with its reply finds a place for its next message.
        self.release(
            answers.len(),
            answers.iter().map(|(it, _)| it.bytes.len()).sum(),
        );
        for (message, result) in answers {
            match (&message.caller, result) {
                // These tells have passed the log, so they are not lost.
                (None, Ok(Outcome::Rejected(error))) => self.report_rejected(message.name, &error),
                (None, Ok(Outcome::Forgotten)) => {}
                (_, result) => deliver(&self.actor, message, result),
            }
        }
    }

    /// Reports the error of a tell's handler, ever more rarely.
    fn report_rejected(&mut self, name: &str, error: &str) {
        self.rejected += 1;
        let (count, actor) = (self.rejected, self.actor.label());
        if count <= 8 || count.is_power_of_two() {
            self.system.report(
                LogEntry::warn("tell_rejected").actor(&actor),
                format_args!("the tell `{name}` failed in {actor} ({count} so far): {error}"),
            );
        }
    }

    /// Returns true if the timer has fired. One that is too early is kept, which spares a new timer
    /// for each request.
    fn poll_timer(&mut self, cx: &mut Context<'_>, now: Instant) -> bool {
        if let Some(at) = self.lanes.iter().filter_map(|it| it.wake_at(now)).min()
            && self.timer.as_ref().is_none_or(|(set, _)| at < *set)
        {
            self.timer = Some((at, self.system.sleep(at.saturating_duration_since(now))));
        }
        self.timer
            .take_if(|(_, sleep)| Pin::new(sleep).poll(cx).is_ready())
            .is_some()
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        self.queue.close(Phase::Killed);
        self.take_updates(Waker::noop(), self.system.now());
        let reason = match self.ending {
            ExitOrigin::NodeLeft { .. } => LEFT,
            _ => "the handle was killed, or its system has ended",
        };
        for lane in &mut self.lanes {
            lane.window.fail_all(RouteError::Unavailable, reason);
        }
        self.answer();
        self.actor.exited(0, self.ending.clone().into(), true);
    }
}

/// Gives the result to the caller of an ask. The failure of a tell is reported to the next one.
pub(super) fn deliver(actor: &Actor, message: Queued, result: Result<Outcome, RouteError>) {
    let reply = result.and_then(|outcome| match outcome {
        Outcome::Done => Ok(None),
        Outcome::Reply(bytes) => Ok(Some(bytes)),
        Outcome::Rejected(text) => Err(RouteError::Rejected(plain(&text))),
        Outcome::Encoding(text) if text.starts_with(UNDECODABLE) => {
            Err(RouteError::MessageEncoding(plain(&text)))
        }
        Outcome::Encoding(text) => Err(RouteError::Encoding(plain(&text))),
        Outcome::Forgotten => Err(RouteError::OutcomeUnknown(
            "the replicas had no room to keep its reply".to_owned(),
        )),
    });
    match (message.caller, reply) {
        (Some(mut caller), Ok(Some(reply))) => {
            let decoded = catch(|| caller.decode(&reply).map_err(|error| error.to_string()));
            caller.settle(decoded.flatten().map_err(|error| {
                let text =
                    format!("the message was handled, but its reply cannot be decoded: {error}");
                Unanswered::Route(RouteError::Encoding(text))
            }));
        }
        (Some(caller), Ok(None)) => caller.settle(Err(Unanswered::NoReply)),
        (Some(caller), Err(problem)) => caller.settle(Err(Unanswered::Route(problem))),
        (None, Ok(_)) => {}
        (None, Err(problem)) => {
            let (kind, reason) = (problem.failure_kind(), problem.to_string());
            actor.record_lost(message.name, 1, kind, Some(&reason));
        }
    }
}
