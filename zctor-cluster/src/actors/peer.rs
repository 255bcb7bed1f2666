//! [`Peer`]: the tables of one session with another node.
//!
//! One lock has the tables, the outbox and the end of the session. So an entry is made together
//! with its record, and none after the end. Nothing is woken under the lock, and no handle, port or
//! value of users is dropped there.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex};
use std::task::Waker;

use zctor::extend::guard::{catch, lock};
use zctor::extend::remote::{ExitOrigin, ExitReport};
use zctor::extend::{RouteError, Unanswered};
use zctor::observe::FailureKind;

use crate::Node;
use crate::actors::record::Record;
use crate::actors::tables::{Answer, Host, Lent, Peer, Tables, Waiting};
use crate::session::LEVEL;

/// Senders are refused when so many runs of tells are not confirmed.
const MAX_RUNS: usize = 1 << 22;

impl<F: FnOnce(Answer<'_>) + Send> Waiting for F {
    fn answer(self: Box<Self>, _: &Peer, answer: Answer<'_>) {
        self(answer);
    }
}

/// Degrees to which the other node fails to read, as multiples of the limit of the queue. Replies
/// cannot wait for room, so they are bounded by these.
#[derive(Clone, Copy)]
pub(crate) enum Backlog {
    RefuseAsks = 2,
    DropReplies = 4,
    EndSession = 8,
}

impl Peer {
    pub(crate) fn new(host: &Arc<Host>, node: Node, their_limit: usize) -> Arc<Peer> {
        let mut tables = Tables::default();
        // The first payload shows the other node our clock and our level.
        tables.outbox.push(&Record::Taken { tells: 0 }, &[LEVEL]);
        Arc::new(Peer {
            host: Arc::clone(host),
            node,
            tables: Mutex::new(Some(tables)),
            is_ready: AtomicBool::new(true),
            queued: AtomicUsize::new(0),
            message_limit: host.limits.message.min(their_limit),
        })
    }

    pub(crate) fn name(&self) -> &str {
        self.node.name()
    }

    /// Returns the lower of the limits of the two nodes.
    pub(crate) fn message_limit(&self) -> usize {
        self.message_limit
    }

    /// Refuses all further messages, since one of the nodes leaves. Replies are still sent.
    pub(crate) fn refuse_senders(&self) {
        let (senders, proxies): (_, Vec<_>) = self
            .with(|tables| {
                tables.is_closing = true;
                let proxies = tables
                    .imports
                    .values()
                    .flatten()
                    .map(|it| it.actor.clone())
                    .collect();
                (std::mem::take(&mut tables.senders), proxies)
            })
            .unwrap_or_default();
        proxies.iter().for_each(|proxy| proxy.report_closing());
        wake_all(senders);
    }

    /// Calls `change` under the lock, and then wakes the driver and the senders that can go on.
    /// None if the session has ended.
    pub(crate) fn with<R>(&self, change: impl FnOnce(&mut Tables) -> R) -> Option<R> {
        let mut guard = lock(&self.tables);
        let tables = guard.as_mut()?;
        let result = change(tables);
        let (queued, is_ready) = (tables.outbox.bytes(), self.is_roomy(tables));
        self.queued.store(queued, Relaxed);
        self.is_ready.store(is_ready, Relaxed);
        let driver = tables.driver.take_if(|_| queued > 0);
        let senders =
            (is_ready && !tables.senders.is_empty()).then(|| std::mem::take(&mut tables.senders));
        drop(guard);
        if let Some(driver) = driver {
            driver.wake();
        }
        if let Some(senders) = senders {
            wake_all(senders);
        }
        Some(result)
    }

    fn is_roomy(&self, tables: &Tables) -> bool {
        !tables.is_closing
            && tables.outbox.bytes() < self.host.limits.queue.max(1)
            && tables.tells.runs() < MAX_RUNS
    }

    pub(crate) fn push(&self, record: &Record<'_>) {
        self.with(|tables| tables.outbox.push(record, &[]));
    }

    /// Like [`push`](Peer::push), but for a caller with a lock, which wakes the driver later.
    #[must_use]
    pub(crate) fn push_locked(&self, record: &Record<'_>) -> Option<Waker> {
        let mut guard = lock(&self.tables);
        let tables = guard.as_mut()?;
        tables.outbox.push(record, &[]);
        tables.driver.take()
    }

    /// Sends a request. `waiting` gets exactly one answer, unless the request is cancelled.
    pub(crate) fn request<'a>(
        &self,
        record: impl FnOnce(u64) -> Record<'a>,
        body: &[u8],
        handles: &[Lent],
        waiting: Box<dyn Waiting>,
    ) -> Option<u64> {
        let mut waiting = Some(waiting);
        let request = self.with(|tables| {
            let request = tables.lend(handles, |outbox| outbox.request(record, body));
            tables
                .requests
                .extend(waiting.take().map(|waiting| (request, waiting)));
            request
        });
        if let Some(waiting) = waiting {
            waiting.answer(self, Err(Unanswered::Route(self.unreachable())));
        }
        request
    }

    pub(crate) fn reply(&self, request: u64, body: &[u8], handles: &[Lent]) {
        let record = Record::Reply { request };
        self.with(|tables| tables.lend(handles, |outbox| outbox.push(&record, body)));
    }

    /// Returns false if the queue is full, and wakes `waker` when that has changed.
    pub(crate) fn has_room(&self, waker: Option<&Waker>) -> Result<bool, RouteError> {
        if self.is_ready.load(Relaxed) {
            return Ok(true);
        }
        let mut waker = waker.cloned();
        let room = self.with(|tables| {
            if tables.is_closing {
                return None;
            }
            let room = self.is_roomy(tables);
            let last = tables.senders.last();
            let new = waker.take_if(|new| !room && !last.is_some_and(|last| last.will_wake(new)));
            tables.senders.extend(new);
            Some(room)
        });
        room.flatten().ok_or_else(|| self.unreachable())
    }

    pub(crate) fn has_backlog(&self, backlog: Backlog) -> bool {
        let limits = self.host.limits;
        let unit = limits.queue.max(limits.message).max(1 << 20);
        self.queued.load(Relaxed) > unit.saturating_mul(backlog as usize)
    }

    pub(crate) fn unreachable(&self) -> RouteError {
        RouteError::Unreachable(self.name().to_owned())
    }

    /// Ends the session, and tells all that had something on the way.
    pub(crate) fn close(&self, reason: &str) {
        let mut guard = lock(&self.tables);
        let Some(mut tables) = guard.take() else {
            return;
        };
        self.is_ready.store(false, Relaxed);
        drop(guard);
        let node = self.name().to_owned();
        for (_, ask) in tables.asks.values() {
            ask.withdraw();
        }
        let lost = tables.tells.settle(u64::MAX);
        self.report_lost(
            lost,
            FailureKind::Unreachable,
            &format!("the node `{node}` has left: {reason}"),
        );
        let left = ExitReport::from(ExitOrigin::NodeLeft {
            node: node.clone(),
            reason: reason.to_owned(),
        });
        for import in tables.imports.values().flatten() {
            import.actor.exited(import.incarnation, left.clone(), true);
        }
        for ((ours, theirs), label) in &tables.links {
            if let Some(lease) = tables.leases.get(ours) {
                let proxy = tables.proxy(*theirs);
                lease
                    .export
                    .actor
                    .link_ended(proxy.as_ref(), label, 1, left.clone());
            }
        }
        for (request, waiting) in tables.requests {
            let problem = match tables.outbox.was_sent(request) {
                true => RouteError::NodeLeft(node.clone()),
                false => self.unreachable(),
            };
            waiting.answer(self, Err(Unanswered::Route(problem)));
        }
        for mut lease in tables.leases.into_values() {
            if let Some(lent) = lease.release(u64::MAX) {
                lent.give_back();
            }
        }
        wake_all(tables.senders);
    }
}

pub(crate) fn wake_all(wakers: impl IntoIterator<Item = Waker>) {
    for waker in wakers {
        // A waker may belong to any executor.
        let _ = catch(|| waker.wake());
    }
}
