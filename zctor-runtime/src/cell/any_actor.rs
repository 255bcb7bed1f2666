//! An actor of any protocol: the implementation of [`AnyActor`], and how an actor is stopped and
//! killed from outside.

use std::any::Any;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::Ordering::AcqRel;
use std::task::Waker;
use std::time::Duration;

use zctor_executor::in_real_time;
use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};

use crate::cell::Cell;
use crate::cell::core::Core;
use crate::cell::flags::{ENDING, FINAL, GIVEN_UP, KILLED, KILLED_BELOW, SHUTDOWN};
use crate::deadlock::cycle::WaitCycle;
use crate::deadlock::{Wait, Waiter, Waits};
use crate::exit::ExitReason;
use crate::id::ActorLabel;
use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::signals::Signal;
use crate::lifecycle::stats::Stats;
use crate::mailbox::send_waiters::SendWaiters;
use crate::mailbox::state::MailboxState;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Protocol};
use crate::system::registry::AnyActor;
use crate::util::lock::lock;
use crate::util::platform::Instant;

impl<P: Protocol> Waiter for Cell<P> {
    fn label(&self) -> ActorLabel {
        Core::label(self)
    }

    fn waits(&self) -> &Waits {
        Core::waits(self)
    }

    fn has_waited(&self) -> bool {
        Core::has_waited(self)
    }

    fn mark_waiting(&self) -> &Waits {
        Core::mark_waiting(self)
    }

    fn wake(&self) {
        Core::wake(self);
    }

    fn wake_after(&self, time: Duration, waker: Waker) {
        wake_after(self, time, waker);
    }

    fn record_deadlock(&self, cycle: &WaitCycle) {
        Core::record_deadlock(self, cycle);
    }

    fn may_wait_by_state(&self) -> bool {
        self.waits_for_state()
    }

    fn by_state(&self, _home: &Arc<dyn Waiter>) -> Vec<Wait> {
        wait_for_state(self)
    }

    fn is_told_to_end(&self) -> bool {
        Core::is_told_to_end(self)
    }

    fn is_stopped_by(&self, plan: u64) -> bool {
        Core::is_stopped_by(self, plan)
    }
}

fn wake_after(actor: &Core, time: Duration, waker: Waker) {
    let clock = in_real_time(actor.executor());
    clock.set_timer(clock.now() + time, TimerAction::Wake(waker));
}

fn wait_for_state(actor: &Core) -> Vec<Wait> {
    Vec::from_iter(
        actor
            .supervised_by()
            .and_then(|it| it.wait_for_state(actor)),
    )
}

impl<P: Protocol> AnyActor for Cell<P> {
    fn core(&self) -> &Core {
        self
    }

    fn mail(&self, current: u16) -> usize {
        self.mailbox.len_without(&self.taken, current)
    }

    fn room(&self) -> Option<&SendWaiters> {
        self.mailbox.room.as_deref()
    }

    fn mailbox_state(&self) -> &MailboxState {
        &self.mailbox.state
    }

    fn close(&self) {
        self.mailbox.close();
        if const { used_options(P::VARIANTS).limit } {
            self.interrupt_senders(false);
        }
    }

    fn drop_mail(&self) {
        self.mailbox
            .clear(&mut |envelope| self.discard_mail(envelope, Fault::Stopped));
    }

    fn drop_all_mail(&self) {
        if const { P::ZCTOR_NUMBERED } {
            self.drop_remainder();
        }
        self.discard_batches();
        self.mailbox
            .empty(&mut |envelope| self.discard_mail(envelope, Fault::Stopped));
    }

    fn caller_left(&self) {
        if self.mailbox.note_withdrawal() {
            Core::wake(self);
        }
    }

    fn into_any(self: Arc<Self>) -> Arc<dyn Any + Send + Sync> {
        self
    }
}

impl<P: Protocol> Cell<P> {
    /// Sets a timer of this actor, which gets a [`Signal::TimerFired`] when it fires.
    pub(crate) fn set_timer(self: &Arc<Self>, at: Instant) -> TimerId {
        let action = TimerAction::Notify(Arc::clone(self) as Arc<dyn TimerTarget>);
        self.system.executor.set_timer(at, action)
    }
}

impl<P: Protocol> TimerTarget for Cell<P> {
    fn timer_fired(&self, timer: TimerId) {
        self.arrive(Signal::TimerFired(timer));
    }
}

impl Deref for dyn AnyActor + '_ {
    type Target = Core;

    fn deref(&self) -> &Core {
        self.core()
    }
}

impl dyn AnyActor + '_ {
    pub fn stats(&self) -> Stats {
        // The messages outside the mailbox are counted first, so that one which enters it meanwhile is not missed:
        // see `Core::stats`.
        let outside = self.waiting_outside();
        self.core().stats(outside + self.queued())
    }

    /// Returns [`Stats::sent`], without a reading of the clock.
    pub fn sent(&self) -> u64 {
        let queued = self.waiting_outside() + self.queued();
        self.core().stats_without_age(queued).sent()
    }

    /// Returns the number of messages that wait, also in a batch that is being collected.
    pub fn queued(&self) -> usize {
        self.queued_with(0)
    }

    /// Like [`queued`](Self::queued), with up to `current` messages that have left an unbounded mailbox.
    pub(crate) fn queued_with(&self, current: u16) -> usize {
        // Messages move from the mailbox to the batch, so they are counted in that order: see `Core::stats`.
        self.mail(current) + self.core().collected()
    }

    /// Returns true if the mailbox is closed, and no message would open it.
    pub fn refuses_mail(&self) -> bool {
        self.mailbox_state().is_closed() && (!self.is_on_demand() || self.refuses_starts())
    }

    /// Ends the actor after the messages that are queued now.
    pub fn stop(&self) {
        self.close();
        self.core().wake();
    }

    /// Stops the actor since its system shuts down, unless it has a supervisor, which stops it
    /// when its turn comes.
    pub(crate) fn shut_down(&self) {
        let core = self.core();
        if core.supervised_by().is_some_and(|it| it.is_supervised()) {
            return;
        }
        if let Some(demand) = core.on_demand() {
            demand.shut_down(core);
        }
        if let Some(hosted) = core.relayed() {
            return hosted.shut_down(core);
        }
        core.set_flags(SHUTDOWN);
        self.stop();
        self.end_if_reserved(ExitReason::Shutdown);
    }

    /// Kills the actor. The children of a supervisor are killed with it; those that another actor
    /// has spawned are stopped, each within its limit.
    pub fn kill(&self) {
        self.note_kill();
        self.kill_by_kind();
    }

    /// Kills an actor that has not stopped within the timeout of the shutdown.
    pub(crate) fn kill_late(&self) {
        if self.is_on_demand() {
            // Otherwise its next activation would begin.
            self.set_flags(FINAL);
        }
        self.kill_by_kind();
    }

    fn kill_by_kind(&self) {
        match self.core().supervised() {
            Some(_) => self.kill_all(),
            None => self.kill_with(KILLED),
        }
    }

    /// Kills the actor and all below it. Each actor kills its own children at once, so a kill goes
    /// down level by level.
    pub fn kill_all(&self) {
        self.kill_with(KILLED | KILLED_BELOW);
    }

    fn kill_with(&self, flags: u32) {
        let core = self.core();
        core.set_flags(flags);
        let is_supervised = core.supervised_by().is_some_and(|it| it.is_supervised());
        if is_supervised || core.restarts_itself() || core.is_on_demand() {
            // The mail waits for the next incarnation, if there is one.
            core.wake();
        } else {
            self.stop();
        }
        if core.claim() {
            self.end_unstarted(core.kill_reason());
        }
        core.system.executor.check_killed();
    }

    /// Ends a killed actor from outside, although it blocks its thread. When its handler returns,
    /// the task ends it once more, without effect.
    pub(crate) fn give_up(&self) {
        let core = self.core();
        let reason = core.kill_reason();
        core.stage.set_exit_reason(&reason);
        let first = core.flags.fetch_or(GIVEN_UP | ENDING, AcqRel) & GIVEN_UP == 0;
        self.close();
        self.drop_mail();
        // The actor's task is blocked, and cannot stop its children or wait for them. So they are told to stop
        // here.
        let children = core.links_if_any().map(|links| lock(&links.children).all());
        for child in &children.unwrap_or_default() {
            child.stop_as_child(false);
            if core.kills_below() {
                child.kill_as_child();
            }
        }
        core.abandon_children();
        if first {
            core.record(EventKinds::BLOCKED, || EventKind::GivenUp {
                place: core.place(),
            });
        }
        core.finish(reason);
        // Its callers are not told of its end, but check for it at each poll.
        core.system.callers.wake_all();
        for other in core.system.registry.all() {
            other.core().wake();
        }
    }

    /// Records that the actor blocks its worker.
    pub(crate) fn record_blocked(&self, so_long: Duration) {
        let core = self.core();
        let place = core.place();
        core.record(EventKinds::BLOCKED, || EventKind::Blocked {
            place,
            so_long,
        });
    }
}
