//! [`Retries`]: the stored messages that keep failing on this node, for its health report.
//!
//! No caller awaits such a message, and it becomes a dead letter only after minutes.

use std::collections::BTreeMap;
use std::sync::Mutex;

use zctor::extend::guard::{lock, plain};
use zctor_health::Problem;

use super::health::excerpt;
use crate::backend::rows::{Address, Message};

/// A message is reported after so many failed attempts, which take about 6 s.
const MIN_FAILURES: u32 = 6;

/// A message is forgotten when its retry is so many milliseconds late. Its key may have moved, or its timer
/// may have been cancelled.
const GRACE: i64 = 5_000;

const MAX_MESSAGES: usize = 1_000;

/// The messages by their IDs. Times are the engine's uptime.
#[derive(Default)]
pub(crate) struct Retries(Mutex<BTreeMap<i64, Retry>>);

struct Retry {
    to: Address,
    variant: &'static str,
    failures: u32,
    error: String,
    due: i64,
}

impl Retries {
    pub(crate) fn failed(&self, message: &Message, variant: &'static str, error: &str, due: i64) {
        let failures = message.attempts.saturating_add(1);
        if failures < MIN_FAILURES {
            return;
        }
        let retry = Retry {
            to: message.lane.to.clone(),
            variant,
            failures,
            error: excerpt(error).to_owned(),
            due,
        };
        let mut retries = lock(&self.0);
        retries.insert(message.id, retry);
        if retries.len() > MAX_MESSAGES {
            retries.pop_first();
        }
    }

    pub(crate) fn forget(&self, message: &Message) {
        // Spares most messages the lock.
        if message.attempts >= MIN_FAILURES {
            lock(&self.0).remove(&message.id);
        }
    }

    /// Returns one problem for each variant, with its oldest message as the example.
    pub(super) fn problems(&self, now: i64) -> Vec<Problem> {
        let mut retries = lock(&self.0);
        retries.retain(|_, retry| now < retry.due + GRACE);
        let mut examples = BTreeMap::new();
        for retry in retries.values() {
            examples
                .entry((&retry.to.kind, retry.variant))
                .or_insert(retry);
        }
        examples.into_values().map(Retry::problem).collect()
    }
}

impl Retry {
    fn problem(&self) -> Problem {
        let (variant, kind) = (self.variant, plain(&self.to.kind));
        let detail = format!("{} times for {}: {}", self.failures, self.to, self.error);
        Problem::warning(format!("the stored `{variant}` of {kind} keeps failing")).detail(detail)
    }
}
