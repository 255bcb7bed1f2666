//! [`Pace`]: the shard manager's wait between two rounds, and the moment at which its node leaves.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use zctor::extend::{Services, ShutdownHook, ShutdownPhase};

use super::node::Node;
use super::shards::Handovers;

/// The shortest pause, so that many nodes that wake one another do not keep the database busy.
const STEP: Duration = Duration::from_millis(10);

/// The longest that a node stays for its own open calls, after its actors have stopped.
const LAST_CALLS: Duration = Duration::from_secs(5);

/// The time for its last round and commit after that.
const LEAVING: Duration = Duration::from_secs(1);

pub(super) struct Pace {
    node: Arc<Node>,
    /// Gets a value when the store has opened, and is dropped if that fails or is cancelled.
    opened: Option<oneshot::AsyncReceiver<()>>,
    is_abandoned: bool,
    /// Due when the shutdown begins.
    shutdown: Option<ShutdownHook>,
    /// Due when the actors have stopped. It keeps the shutdown waiting until the node has left.
    actors: ShutdownHook,
    actors_stopped_at: Option<Instant>,
}

impl Pace {
    pub(super) fn new(node: Arc<Node>, opened: oneshot::AsyncReceiver<()>) -> Pace {
        let work = "a durable store to hand its shards over";
        let hook = |phase| node.engine.system.shutdown_hook(phase, work.to_owned());
        let actors = hook(ShutdownPhase::Clients);
        actors.needs(LAST_CALLS + LEAVING);
        Pace {
            opened: Some(opened),
            is_abandoned: false,
            shutdown: Some(hook(ShutdownPhase::Actors)),
            actors,
            actors_stopped_at: None,
            node,
        }
    }

    /// Returns true if the store has failed to open, or its opening was cancelled.
    pub(super) fn is_abandoned(&self) -> bool {
        self.is_abandoned
    }

    /// Waits until `next`, or until there is work, such as a shard of `draining` whose last handler
    /// has finished. Returns false if the node is to leave.
    pub(super) async fn wait(&mut self, next: Instant, draining: Option<&Handovers>) -> bool {
        let node = Arc::clone(&self.node);
        let system = &node.engine.system;
        system.sleep(STEP).await;
        let has_news = poll_fn(|cx| Poll::Ready(self.take_events(cx))).await;
        let mut review = pin!(node.review.notified());
        loop {
            if self.must_leave() {
                return false;
            }
            let left = next.saturating_duration_since(system.now());
            if has_news || left.is_zero() || draining.is_some_and(Handovers::has_releases) {
                return true;
            }
            // Neither a handler nor a call that finishes wakes the shard manager.
            let is_polling = draining.is_some() || self.actors_stopped_at.is_some();
            let woken = poll_fn(|cx| match self.take_events(cx) {
                true => Poll::Ready(()),
                false => review.as_mut().poll(cx),
            });
            let limit = if is_polling { left.min(STEP) } else { left };
            if system.timeout(limit, woken).await.is_ok() {
                return !self.must_leave();
            }
        }
    }

    /// Returns true if the shutdown has advanced, or the store was abandoned, since the last call.
    fn take_events(&mut self, cx: &mut Context<'_>) -> bool {
        let mut has_news = self
            .shutdown
            .take_if(|it| it.poll_due(cx).is_ready())
            .is_some();
        if self.actors_stopped_at.is_none() && self.actors.poll_due(cx).is_ready() {
            self.actors_stopped_at = Some(self.node.engine.system.now());
            has_news = true;
        }
        if let Some(opened) = &mut self.opened
            && let Poll::Ready(result) = pin!(opened).poll(cx)
        {
            (self.opened, self.is_abandoned) = (None, result.is_err());
            has_news |= self.is_abandoned;
        }
        has_news
    }

    fn must_leave(&self) -> bool {
        let is_done = |since| {
            self.node.counts.open.calls.load(Relaxed) == 0
                || self.node.engine.since(since) >= LAST_CALLS
        };
        self.is_abandoned || self.actors_stopped_at.is_some_and(is_done)
    }
}
