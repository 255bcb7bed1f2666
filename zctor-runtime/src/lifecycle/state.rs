//! The state of an actor (starting, started, ended), and the wakers of those that wait for a
//! change.

use std::pin::Pin;
use std::sync::Mutex;
use std::task::{Context, Poll};

use crate::exit::{ExitReason, Place, ShutdownReason};
use crate::failure::Failure;
use crate::util::lock::lock;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// The message loop of one incarnation.
pub type MessageLoop = Pin<Box<dyn Future<Output = LoopEnd> + Send>>;

/// The result of an incarnation that ended by itself, and not by a panic or a kill. It is
/// small, since each poll returns one.
#[allow(missing_debug_implementations)]
pub enum LoopEnd {
    Orderly,
    Shutdown(Box<ShutdownReason>),
    Failed(Box<(Place, Failure)>),
    /// The actor of another node that this one relays to has ended.
    Remote(Box<ExitReason>),
}

impl LoopEnd {
    pub fn failed(place: Place, failure: Failure) -> LoopEnd {
        LoopEnd::Failed(Box::new((place, failure)))
    }
}

/// The state of an actor: starting, then started, then ended. An actor can end without having
/// started.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Stage(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    started: bool,
    ended: bool,
    /// The end is in the event log.
    is_end_recorded: bool,
    /// Known before the end, if it is not a normal one.
    reason: Option<ExitReason>,
    watchers: WaitQueue,
}

impl Inner {
    fn ended(&self) -> Option<&ExitReason> {
        self.reason.as_ref().filter(|_| self.ended)
    }
}

impl Stage {
    pub fn set_started(&self) {
        // An actor that was given up during its start never starts.
        self.change(|stage| stage.started |= !stage.ended);
    }

    /// Called when an activation of an on-demand actor has ended.
    pub fn reset_started(&self) {
        lock(&self.0).started = false;
    }

    /// Wakes the watchers after a change that [`poll_until`](Stage::poll_until) may look for.
    pub fn notify(&self) {
        self.change(|_| {});
    }

    /// Ready when `look` finds something. It runs under the lock of the stage.
    pub fn poll_until<T>(
        &self,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
        look: &dyn Fn() -> Option<T>,
    ) -> Poll<T> {
        self.poll(ticket, cx, |_| look())
    }

    /// Stores the exit reason before the end, for the errors of messages that the actor does
    /// not take any more.
    #[inline]
    pub(crate) fn set_exit_reason(&self, reason: &ExitReason) {
        if !matches!(reason, ExitReason::Normal) {
            lock(&self.0).reason.get_or_insert_with(|| reason.clone());
        }
    }

    /// Sets the end. The first reason stays.
    pub fn set_ended(&self, reason: ExitReason) {
        self.change(|stage| {
            if !std::mem::replace(&mut stage.ended, true) {
                stage.reason = Some(reason);
            }
        });
    }

    /// Returns true for the first call.
    pub fn set_end_recorded(&self) -> bool {
        !std::mem::replace(&mut lock(&self.0).is_end_recorded, true)
    }

    pub(crate) fn is_end_recorded(&self) -> bool {
        lock(&self.0).is_end_recorded
    }

    pub fn has_started(&self) -> bool {
        lock(&self.0).started
    }

    pub fn has_ended(&self) -> bool {
        lock(&self.0).ended
    }

    /// Returns the reason of the end, if the actor has ended.
    pub fn ended(&self) -> Option<ExitReason> {
        lock(&self.0).ended().cloned()
    }

    /// Returns the reason of the end, also before the end if it is known.
    pub(crate) fn reason(&self) -> Option<ExitReason> {
        lock(&self.0).reason.clone()
    }

    /// Changes the state, and wakes the watchers.
    fn change(&self, change: impl FnOnce(&mut Inner)) {
        let mut stage = lock(&self.0);
        change(&mut stage);
        if stage.watchers.len() > 0 {
            let watchers = stage.watchers.take_all();
            drop(stage);
            watchers.wake();
        }
    }

    /// Ready when the actor has started, or with its reason when it has ended without a start.
    pub(crate) fn poll_started(
        &self,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<Result<(), ExitReason>> {
        self.poll(ticket, cx, |stage| match stage.ended() {
            _ if stage.started => Some(Ok(())),
            ended => ended.cloned().map(Err),
        })
    }

    pub fn poll_ended(&self, ticket: &mut Option<Ticket>, cx: &Context<'_>) -> Poll<ExitReason> {
        self.poll(ticket, cx, |stage| stage.ended().cloned())
    }

    fn poll<T>(
        &self,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
        look: impl Fn(&Inner) -> Option<T>,
    ) -> Poll<T> {
        // A second poll mostly finds the change, and then needs no clone of the waker.
        if ticket.is_some()
            && let Some(seen) = look(&lock(&self.0))
        {
            *ticket = None;
            return Poll::Ready(seen);
        }
        let waker = cx.waker().clone();
        let mut stage = lock(&self.0);
        if let Some(seen) = look(&stage) {
            drop(stage);
            // The thread that changed the state has removed all tickets.
            *ticket = None;
            return Poll::Ready(seen);
        }
        let replaced = stage.watchers.register(ticket, waker);
        drop(stage);
        drop(replaced);
        Poll::Pending
    }

    pub fn stop_watching(&self, ticket: Ticket) {
        let waker = lock(&self.0).watchers.leave(ticket);
        drop(waker);
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    #[test]
    fn first_start_and_first_end_are_kept() {
        let cx = Context::from_waker(Waker::noop());
        let stage = Stage::default();
        let mut ticket = None;
        assert!(stage.poll_started(&mut ticket, &cx).is_pending());
        stage.set_started();
        stage.set_ended(ExitReason::Killed);
        stage.set_ended(ExitReason::Normal);
        let started = stage.poll_started(&mut ticket, &cx);
        assert!(matches!(started, Poll::Ready(Ok(()))));
        let ended = stage.poll_ended(&mut ticket, &cx);
        assert!(matches!(ended, Poll::Ready(ExitReason::Killed)));
    }

    #[test]
    fn start_after_the_end_is_ignored() {
        let cx = Context::from_waker(Waker::noop());
        let stage = Stage::default();
        stage.set_ended(ExitReason::Killed);
        stage.set_started();
        let started = stage.poll_started(&mut None, &cx);
        assert!(matches!(started, Poll::Ready(Err(_))));
    }

    #[test]
    fn actor_can_end_without_a_start() {
        let cx = Context::from_waker(Waker::noop());
        let stage = Stage::default();
        stage.set_ended(ExitReason::Normal);
        let started = stage.poll_started(&mut None, &cx);
        assert!(matches!(started, Poll::Ready(Err(ExitReason::Normal))));
    }
}
