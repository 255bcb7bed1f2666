//! [`StopWait`]: how long a stopping actor still waits for its background work.

use std::time::Duration;

use crate::cell::Core;
use crate::executor::deadline::Deadline;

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
}

impl StopWait {
    /// Begins or continues the wait. Returns false once it has expired, which is reported if the actor `is_awaited`.
    pub(super) fn lasts(&mut self, actor: &Core, is_awaited: bool) -> bool {
        let now = actor.system.events.since_start();
        let since = match self {
            StopWait::NotBegun => now,
            StopWait::Waiting(wait) => wait.since,
            StopWait::Expired => return false,
        };
        // A shutdown that begins during the wait moves its end.
        let until = actor.waits_for_work_until(since);
        let mut wait = match std::mem::replace(self, StopWait::Expired) {
            StopWait::Waiting(wait) if wait.until == until => wait,
            _ => {
                let timer = Deadline::after(actor.executor(), until.saturating_sub(now));
                Box::new(Wait {
                    since,
                    until,
                    timer,
                })
            }
        };
        if wait
            .timer
            .poll_passed(&mut actor.task_context())
            .is_pending()
        {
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

/// Reports the futures that were to finish before an orderly exit or restart, and have not.
#[cold]
pub(super) fn report_marked(actor: &Core, marked: usize) {
    if marked > 0 {
        let why = match actor.is_suspended() {
            true => "is restarted",
            false => "stops and can wait no longer",
        };
        actor.system.report_cut_short(
            &actor.label(),
            format_args!("{why}, so the futures of `finish_before_stop` are dropped: {marked}"),
        );
    }
}
