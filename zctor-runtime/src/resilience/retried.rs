//! Decides whether a crash only repeats an earlier one, because its request is retried.
//!
//! A supervisor charges such a crash nothing, or one bad request would use up the default restart budget. A crash
//! does not say which of the open requests has caused it. So each charged crash allows only three free ones, and
//! a steady stream of retries cannot switch the budget off.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};

const FREE_RETRIES: u32 = 3;
/// The most free crashes that an actor can save up, for requests whose retries overlap.
const MAX_CREDIT: u32 = 16 * FREE_RETRIES;

/// One retried ask.
#[derive(Default)]
pub(crate) struct Request {
    /// True from the start of an attempt's handler until its reply or its crash.
    is_open: AtomicBool,
    /// True while it is in the list of its actor.
    is_listed: AtomicBool,
    crashes: AtomicU32,
}

impl Request {
    /// Notes that the caller has got a reply.
    pub(crate) fn close(&self) {
        self.is_open.store(false, Relaxed);
    }

    /// Counts a crash if an attempt is open. Returns whether it is one of the request's free crashes.
    fn crash(&self) -> Option<bool> {
        self.is_listed.store(false, Relaxed);
        let earlier = || self.crashes.fetch_add(1, Relaxed);
        let was_open = self.is_open.swap(false, Relaxed);
        was_open.then(|| !earlier().is_multiple_of(1 + FREE_RETRIES))
    }
}

/// The retried asks of one actor whose attempts have started since its last crash.
#[derive(Default)]
pub(crate) struct Retried {
    requests: Vec<Arc<Request>>,
    credit: u32,
}

impl Retried {
    pub(crate) fn attempt_starts(&mut self, request: Arc<Request>) {
        request.is_open.store(true, Relaxed);
        if request.is_listed.swap(true, Relaxed) {
            return;
        }
        if self.requests.len() == self.requests.capacity() {
            // The caller has the other reference.
            self.requests.retain(|it| Arc::strong_count(it) > 1);
            let kept = self.requests.len();
            self.requests.shrink_to(2 * kept + 4);
            self.requests.reserve(kept);
        }
        self.requests.push(request);
    }

    /// Counts a crash. Returns true if it is free.
    pub(crate) fn crash(&mut self) -> bool {
        let open = self.requests.drain(..).filter_map(|it| it.crash());
        match open.max() {
            Some(true) if self.credit > 0 => {
                self.credit -= 1;
                return true;
            }
            Some(_) => self.credit = MAX_CREDIT.min(self.credit + FREE_RETRIES),
            None => {}
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_retries_cost_one_of_four_crashes() {
        let mut retried = Retried::default();
        let requests = Vec::from_iter((0..44).map(|_| Arc::<Request>::default()));
        let is_charged = |open: &&[Arc<Request>]| {
            open.iter()
                .for_each(|it| retried.attempt_starts(Arc::clone(it)));
            !retried.crash()
        };
        assert!(requests.windows(4).filter(is_charged).count() >= 10);
    }

    #[test]
    fn unanswered_requests_are_forgotten_when_their_callers_leave() {
        let mut retried = Retried::default();
        for _ in 0..1_000 {
            let request = Arc::<Request>::default();
            (0..3).for_each(|_| retried.attempt_starts(Arc::clone(&request)));
        }
        assert!(retried.requests.len() < 10);
    }
}
