//! [`Request`]: a retried ask, as the supervisors of the actors that work for it see it.
//!
//! The attempts of one bad request would use up the default restart budget. So a crash is free if its request has
//! been charged one already, three times for each charge. The request travels with each attempt, and with all that its
//! handler starts: see `cell/supervised/requests.rs`.

use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use crate::util::lock::lock;

const FREE_CRASHES: u32 = 3;

/// One retried ask, or all those of a batch.
#[derive(Clone)]
#[allow(missing_debug_implementations)]
pub struct Request(Arc<Asks>);

enum Asks {
    One(Mutex<Attempts>),
    /// Each of them is a `One`.
    Several(Vec<Request>),
}

#[derive(Default)]
struct Attempts {
    /// The caller makes no further attempt.
    has_ended: bool,
    /// It has succeeded, or has been charged after its end. So no further charge leaves free crashes.
    is_settled: bool,
    /// The free crashes that its last charge has left. The requests of a batch share them.
    free: Option<Arc<AtomicU32>>,
}

impl Default for Request {
    fn default() -> Request {
        Request(Arc::new(Asks::One(Mutex::default())))
    }
}

impl Request {
    /// Returns the request of a handler that works for all of `requests`.
    pub fn of_all(requests: &[Request]) -> Option<Request> {
        if requests.len() < 2 {
            return requests.first().cloned();
        }
        let mut all = Vec::new();
        for request in requests {
            // A chain of batches must not collect all the requests that it has ever seen.
            let is_kept = |part: &&Request| Arc::ptr_eq(&part.0, &request.0) || part.matters();
            all.extend(request.parts().iter().filter(is_kept).cloned());
        }
        all.sort_unstable_by_key(|it| Arc::as_ptr(&it.0));
        all.dedup_by_key(|it| Arc::as_ptr(&it.0));
        Some(Request(Arc::new(Asks::Several(all))))
    }

    fn parts(&self) -> &[Request] {
        match &*self.0 {
            Asks::One(_) => std::slice::from_ref(self),
            Asks::Several(all) => all,
        }
    }

    fn asks(&self) -> impl Iterator<Item = &Mutex<Attempts>> {
        self.parts().iter().filter_map(|part| match &*part.0 {
            Asks::One(attempts) => Some(attempts),
            Asks::Several(_) => None,
        })
    }

    /// Returns true if a caller may make another attempt.
    pub fn is_open(&self) -> bool {
        self.asks().any(|ask| !lock(ask).has_ended)
    }

    /// Returns true if a crash may be free for this request, now or later.
    fn matters(&self) -> bool {
        self.is_open() || self.asks().any(|ask| lock(ask).free.is_some())
    }

    /// Notes that the caller makes no further attempt. Those that it has made may still crash actors: behind a forward,
    /// or because a panic in background work reaches the caller before its actor. So the free crashes stay, and one
    /// more charge leaves new ones, unless the ask `has_succeeded`.
    pub fn end(&self, has_succeeded: bool) {
        for ask in self.asks() {
            let mut attempts = lock(ask);
            attempts.has_ended = true;
            attempts.is_settled |= has_succeeded;
            attempts.free.take_if(|_| has_succeeded);
        }
    }

    /// Counts a crash. Returns true if it is free.
    pub fn count_crash(&self) -> bool {
        let take_one = |free: &Arc<AtomicU32>| {
            free.try_update(Relaxed, Relaxed, |it| it.checked_sub(1))
                .is_ok()
        };
        if self
            .asks()
            .any(|ask| lock(ask).free.as_ref().is_some_and(take_one))
        {
            return true;
        }
        let free = Arc::new(AtomicU32::new(FREE_CRASHES));
        for ask in self.asks() {
            let mut attempts = lock(ask);
            // A timer or a loop may outlive its request by far, and its crashes are no retries.
            attempts.free = (!attempts.is_settled).then(|| Arc::clone(&free));
            attempts.is_settled = attempts.has_ended;
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn charges(request: &Request, crashes: usize) -> usize {
        (0..crashes).filter(|_| !request.count_crash()).count()
    }

    #[test]
    fn one_of_four_crashes_is_charged() {
        assert_eq!(
            [1, 4, 5, 8, 9].map(|it| charges(&Request::default(), it)),
            [1, 1, 2, 2, 3]
        );
    }

    #[test]
    fn requests_of_a_batch_share_the_free_crashes() {
        let requests = [Request::default(), Request::default(), Request::default()];
        assert_eq!(charges(&Request::of_all(&requests).unwrap(), 1), 1);
        assert_eq!(requests.each_ref().map(|it| charges(it, 2)), [0, 1, 1]);
    }

    #[test]
    fn free_crashes_of_an_ended_request_run_out() {
        for (has_succeeded, charged) in [(false, 4), (true, 10)] {
            let request = Request::default();
            request.count_crash();
            request.end(has_succeeded);
            assert_eq!(charges(&request, 10), charged);
        }
    }

    #[test]
    fn attempts_that_crash_after_the_end_are_charged_once() {
        let request = Request::default();
        request.end(false);
        assert_eq!([4, 4].map(|it| charges(&request, it)), [1, 4]);
    }

    #[test]
    fn end_before_the_crashes_of_the_last_attempt_costs_no_charge() {
        let request = Request::default();
        let before = charges(&request, 12);
        request.end(false);
        assert_eq!(before + charges(&request, 2), 4);
    }

    #[test]
    fn chain_of_batches_keeps_only_open_requests() {
        let mut chain = Request::default();
        for _ in 0..100 {
            let next = Request::default();
            chain = Request::of_all(&[chain.clone(), chain, next.clone()]).unwrap();
            next.end(true);
        }
        assert_eq!(chain.parts().len(), 2);
    }
}
