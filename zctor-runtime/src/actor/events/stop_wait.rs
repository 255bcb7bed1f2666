//! [`StopWait`]: how long a stopping actor still waits for its background work, and the report of what is left.

use std::time::Duration;

use zctor_executor::deadline::Deadline;

use crate::cell::Core;
use crate::exit::ExitKind;
use crate::system::registry::AnyActor;
use crate::system::shutdown::losses::Loss;
use crate::system::shutdown::schedule::Moment;

/// The wait of a stopping actor for its background work.
pub(crate) enum StopWait {
    NotBegun,
    Waiting(Box<Wait>),
    Expired,
}

/// A wait that has begun. Its durations count from the start of the system.
pub(crate) struct Wait {
    since: Duration,
    until: Duration,
    timer: Deadline,
    /// The end of waits in a shutdown. It comes earlier at the drop of a system, and even if a test has stopped the clock.
    too_late: Moment,
}

impl StopWait {
    /// Begins or continues the wait. Returns false once it has expired, which is reported if the actor `is_awaited`.
    /// `has_futures` says that some of the work would be lost, unlike a long poll.
    pub(super) fn lasts(&mut self, actor: &Core, is_awaited: bool, has_futures: bool) -> bool {
        let now = actor.system.events.since_start();
        let since = match self {
            StopWait::NotBegun => now,
            StopWait::Waiting(wait) => wait.since,
            StopWait::Expired => return false,
        };
        // A shutdown that begins during the wait moves its end.
        let until = actor.waits_for_work_until(since, has_futures);
        let mut wait = match std::mem::replace(self, StopWait::Expired) {
            StopWait::Waiting(wait) if wait.until == until => wait,
            _ => {
                let timer = Deadline::after(actor.executor(), until.saturating_sub(now));
                Box::new(Wait {
                    since,
                    until,
                    timer,
                    too_late: actor.system.shutdown.end_of_waits(has_futures),
                })
            }
        };
        let cx = &mut actor.task_context();
        if wait.timer.poll_passed(cx).is_pending() && !wait.too_late.has_passed(cx) {
            *self = StopWait::Waiting(wait);
            return true;
        }
        if !is_awaited {
            return false;
        }
        actor.give_up_replies();
        let waited = until.saturating_sub(since);
        let why = match waited.is_zero() {
            true => "the shutdown has no time left for its background work".to_owned(),
            false => format!("its background work has not answered them within {waited:.1?}"),
        };
        actor.system.report_cut_short(
            &actor.label(),
            format_args!("stops although callers still wait: {why}"),
        );
        false
    }
}

/// Returns true if the actor has to outlast an ask that it has forwarded.
pub(super) fn has_forwards(actor: &Core) -> bool {
    actor.is_told_to_end() && actor.has_waiting_forward()
}

/// Reports the work of its own that a stop or a restart drops. Any other crash or kill explains the loss itself.
pub(crate) fn report_dropped(actor: &dyn AnyActor, what: &'static str, count: usize) {
    actor.note_dropped(count, || Loss::Dropped(actor.core().label(), what));
    let is_stopping = actor.mailbox_state().is_closed() && !actor.is_killed();
    if count > 0 && (is_stopping || actor.is_told_to_end() || actor.may_go_on(ExitKind::Killed)) {
        actor.system.report_cut_short(
            &actor.label(),
            format_args!("exits or is restarted, so {what} are dropped: {count}"),
        );
    }
}
