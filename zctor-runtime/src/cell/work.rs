//! Tells whether an actor has work, and reports changes to the tasks that wait for quiet: see `system/quiet.rs`.

use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release, SeqCst};
use std::task::Waker;

use crate::cell::core::Core;
use crate::cell::flags::{AFTER_POLL, ARRIVED, EXITED, REPORTS_REST, REPORTS_WAKE, SHUTDOWN};
use crate::exit::Place;
use crate::system::registry::AnyActor;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The activity of an actor's task. Plain stores keep it, so a message costs no read-modify-write for it.
#[derive(Clone, Copy)]
pub(crate) enum Doing {
    /// It is woken or runs. Or it waits in a handler, or for its children to stop. A new actor has this value.
    Work = 0,
    /// It could take a message, and waits for a future that is work, for an open batch, or for the target of its relay.
    WorkInBackground,
    /// It waits for a message.
    Nothing,
    /// It has no state, and waits for the next one, or for the turns of its children in a shutdown.
    Pause,
    /// Like `Work`, for an actor without a state that has not been woken since its poll began.
    WorkWithoutState,
}

impl Doing {
    #[inline]
    pub(crate) fn at_rest(has_work: bool) -> Doing {
        match has_work {
            true => Doing::WorkInBackground,
            false => Doing::Nothing,
        }
    }
}

impl Core {
    #[inline]
    pub(crate) fn set_doing(&self, doing: Doing) {
        self.doing.store(doing as u8, Release);
    }

    pub(crate) fn begin_poll_without_state(&self) {
        self.doing.swap(Doing::WorkWithoutState as u8, SeqCst);
    }

    /// Ends such a poll without work. It keeps a wake that has come meanwhile, which no flag might show.
    pub(crate) fn end_poll_in_pause(&self) {
        let (from, to) = (Doing::WorkWithoutState as u8, Doing::Pause as u8);
        _ = self.doing.compare_exchange(from, to, SeqCst, SeqCst);
    }

    /// Returns true while a shutdown or `idle` waits until this actor has no work.
    pub(crate) fn is_awaited_for_quiet(&self) -> bool {
        self.has_flag(REPORTS_REST)
    }

    /// Called before the task is woken.
    #[inline]
    pub(crate) fn before_wake(&self) {
        // The wake may be for a signal or a dropped handle, which no mailbox shows. The next poll corrects this.
        self.set_doing(Doing::Work);
        // `SeqCst`, so that either this sees the mark, or `watch_work` sees the sender's message.
        if self.flags.load(SeqCst) & REPORTS_WAKE != 0 {
            self.report_to_watchers(REPORTS_WAKE);
        }
    }

    pub(crate) fn unwatch_work(&self) {
        self.flags.fetch_and(!REPORTS_WAKE, SeqCst);
    }

    /// Called after all wakes that the exit of the actor causes.
    pub(super) fn end_work(&self) {
        if self.flags.fetch_or(EXITED, SeqCst) & REPORTS_REST != 0 {
            self.report_to_watchers(REPORTS_REST);
        }
    }

    #[cold]
    #[inline(never)]
    fn report_to_watchers(&self, mark: u32) {
        let unmark = || _ = self.flags.fetch_and(!mark, SeqCst);
        self.system.watchers.report(Some(self.id), unmark);
    }

    /// Wakes `waker` when the current poll of the actor is over, so that its handler has returned or waits.
    pub(crate) fn wake_after_poll(&self, waker: Waker) {
        lock(&self.traffic().after_poll).push(waker);
        self.set_flags(AFTER_POLL);
    }

    /// Returns true if [`after_poll`](AnyActor::after_poll) has something to do.
    #[inline]
    pub(crate) fn needs_after_poll(&self) -> bool {
        self.flags.load(Relaxed) & (REPORTS_REST | AFTER_POLL) != 0
    }
}

impl dyn AnyActor + '_ {
    /// Returns true if the actor has work, and then it reports the end of that work. Otherwise it reports its next wake.
    pub(crate) fn watch_work(&self) -> bool {
        let has_exited = |flags: u32| flags & EXITED != 0;
        if has_exited(self.flags.fetch_or(REPORTS_WAKE, SeqCst))
            || !self.has_work()
            || has_exited(self.flags.fetch_or(REPORTS_REST, SeqCst))
        {
            return false;
        }
        // It may be ending a poll without having seen the mark. It sees that in the next one.
        self.core().task_context().waker().wake_by_ref();
        true
    }

    #[cold]
    #[inline(never)]
    pub(crate) fn after_poll(&self) {
        if self.has_flag(AFTER_POLL) {
            self.flags.fetch_and(!AFTER_POLL, AcqRel);
            let wakers = std::mem::take(&mut *lock(&self.traffic().after_poll));
            catch_panic::wake_all(wakers);
        }
        if self.has_flag(REPORTS_REST) && !self.has_work() {
            self.report_to_watchers(REPORTS_REST);
        }
    }

    /// Returns true for a relay that only waits for a node to start its target on.
    fn is_relay_without_need(&self) -> bool {
        let link = self.supervised_by();
        link.is_some_and(|it| it.is_relay()) && self.place() == Place::State && self.queued() == 0
    }

    /// Returns true if the actor is in a handler or hook, or has just been woken.
    pub(crate) fn is_busy(&self) -> bool {
        self.doing.load(Acquire) == Doing::Work as u8 && self.has_work()
    }

    fn has_work(&self) -> bool {
        const WORK: u8 = Doing::Work as u8;
        const WORK_IN_BACKGROUND: u8 = Doing::WorkInBackground as u8;
        const WORK_WITHOUT_STATE: u8 = Doing::WorkWithoutState as u8;
        const NOTHING: u8 = Doing::Nothing as u8;

        // The mailbox is read first, because the task stores `Work` before it takes a message.
        let mailbox = self.mailbox_state();
        let has_mail = !mailbox.is_idle(self.room().is_some());
        let is_closed = mailbox.is_closed();
        match self.doing.load(Acquire) {
            _ if self.is_reserved() || self.has_flag(EXITED) => false,
            WORK | WORK_IN_BACKGROUND | WORK_WITHOUT_STATE => {
                is_closed || !self.is_relay_without_need()
            }
            // This value may have overwritten that of a wake, so each cause of a wake is looked at.
            NOTHING => {
                let is_woken = self.has_flag(ARRIVED | SHUTDOWN) || !self.has_holders();
                has_mail || is_closed || is_woken || self.has_waiting_forward()
            }
            _ if self.is_on_demand() => self.is_running(),
            _ => !is_closed && self.queued() > 0,
        }
    }
}
