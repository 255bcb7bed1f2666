//! [`Clients`]: the balancer that all clients of a load use, and their counts and findings.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::{Duration, Instant};

use super::balancer::Balancer;
use crate::http::{Request, Response};
use crate::postgres::PASSWORD;

/// The requests that the clients have sent. Each repetition counts.
#[derive(Clone, Default)]
pub struct Attempts {
    pub total: u64,
    pub slowest: Duration,
    /// The attempts without an answer.
    pub failed: Vec<(Request, Response)>,
}

#[derive(Default)]
pub(super) struct Clients {
    pub(super) balancer: Balancer,
    pub(super) counts: Mutex<BTreeMap<&'static str, u64>>,
    pub(super) problems: Mutex<Vec<String>>,
    pub(super) attempts: Mutex<Attempts>,
    /// Set when the test has ended, so that no client repeats a request forever.
    pub(super) is_abandoned: AtomicBool,
}

impl Clients {
    pub(super) fn count(&self, what: &'static str) {
        *self.counts.lock().unwrap().entry(what).or_default() += 1;
    }

    pub(super) fn report(&self, problem: String) {
        self.problems.lock().unwrap().push(problem);
    }

    pub(super) fn send_once(&self, request: &Request) -> Response {
        let begun = Instant::now();
        let response = self.balancer.request(request);
        self.check_for_password(&response);
        let mut attempts = self.attempts.lock().unwrap();
        attempts.total += 1;
        attempts.slowest = attempts.slowest.max(begun.elapsed());
        if !response.is_answer() {
            self.count("failed attempts");
            attempts.failed.push((request.clone(), response.clone()));
        }
        response
    }

    pub(super) fn check_for_password(&self, response: &Response) {
        if response.body().contains(&*PASSWORD) {
            self.report(format!("{response:?} shows the password"));
        }
    }

    /// Repeats a request until it is answered.
    pub(super) fn send(&self, request: &Request) -> Response {
        loop {
            let response = self.send_once(request);
            if response.is_answer() || self.is_abandoned.load(Relaxed) {
                return response;
            }
            thread::sleep(Duration::from_millis(20));
        }
    }
}
