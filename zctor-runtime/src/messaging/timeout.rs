//! The timeout of one ask.
//!
//! Nearly all asks are answered in time, and a separate timer would cost more than the rest of the ask. So a
//! caller that waits for its reply uses the alarm of its reply slot (`system/callers.rs`), which an earlier ask has
//! usually set. It gets a separate timer only while it waits for capacity or a permit, and under a virtual
//! clock, which would jump to an alarm that no ask needs any more.

use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use zctor_executor::Executor;
use zctor_executor::deadline::Deadline;
use zctor_executor::ticker::{Mark, Ticker};

use crate::system::callers::Listing;
use crate::util::platform::Instant;

/// A timeout of this length is not changed much by a tick of the driver thread, even by a late one.
const LONG: Duration = Duration::from_secs(1);

pub(crate) struct Timeout {
    pub(crate) at: Instant,
    pub(crate) uses_alarm: bool,
    timer: Option<Box<Deadline>>,
}

impl Timeout {
    #[inline]
    pub(crate) fn new(at: Instant, executor: &dyn Executor) -> Timeout {
        Timeout {
            at,
            uses_alarm: executor.has_real_clock(),
            timer: None,
        }
    }

    /// Returns a mark of this moment, if the timeout is long and in real time. While the mark is recent, the actor need not
    /// read the clock for this ask.
    #[inline]
    pub(crate) fn mark(&self, limit: Duration, ticker: &Ticker) -> Option<Mark> {
        ticker.mark().filter(|_| self.uses_alarm && limit >= LONG)
    }

    /// Returns true if the timeout has expired, or no timer fires any more.
    #[inline]
    pub(crate) fn has_expired(&self, now: Instant, executor: &dyn Executor) -> bool {
        now >= self.at || executor.is_terminated()
    }

    /// Returns true if the alarm of `listing` wakes the caller in time.
    #[inline]
    pub(crate) fn has_alarm(&self, listing: Option<&Listing>) -> bool {
        self.uses_alarm && listing.is_some_and(|listing| listing.has_alarm_by(self.at))
    }

    /// Ready when it has expired. The caller has left its waker in `listing` during this poll.
    pub(crate) fn poll(
        &mut self,
        executor: &Arc<dyn Executor>,
        listing: Option<&Listing>,
        cx: &mut Context<'_>,
    ) -> Poll<()> {
        let Some(listing) = listing.filter(|_| self.uses_alarm) else {
            let timer = || Box::new(Deadline::new(Arc::clone(executor), Some(self.at)));
            return self.timer.get_or_insert_with(timer).poll_passed(cx);
        };
        if !listing.has_alarm_by(self.at) {
            if self.has_expired(executor.now(), &**executor) {
                return Poll::Ready(());
            }
            listing.set_alarm(self.at, executor);
        }
        Poll::Pending
    }
}
