//! [`Clients`]: the balancer that all clients of a load use, and their counts and findings.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use super::balancer::Balancer;
use crate::http::{Request, Response};
use crate::postgres::PASSWORD;

#[derive(Default)]
pub(super) struct Clients {
    pub(super) balancer: Balancer,
    pub(super) counts: Mutex<BTreeMap<&'static str, u64>>,
    pub(super) problems: Mutex<Vec<String>>,
    /// The latest request without an answer, for the message of a wait that fails.
    pub(super) last_failure: Mutex<String>,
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
        let response = self.balancer.request(request);
        if response.body().contains(&*PASSWORD) {
            self.report(format!("{response:?} shows the password"));
        }
        if !response.is_answer() {
            self.count("failed attempts");
            *self.last_failure.lock().unwrap() = format!("{request:?} got {response:?}");
        }
        response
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
