//! [`Retries`]: the stored messages and jobs that keep failing on this node.
//!
//! No caller awaits such a message, and it gives up only after minutes.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::{lock, plain};
use zctor_health::Problem;

use crate::backend::records::{Address, Message};
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime};
use crate::engine::tenure::Tenure;
use crate::format::body::is_job_key;

/// Failures are reported once they have lasted so many milliseconds, which is six quick attempts. A shorter fault
/// of another service is what attempts are for.
const MIN_TIME: Millis = 6_000;

/// Messages that soon give up are reported if so many attempts in a row have failed, until none has for `QUIET`.
const MIN_STREAK: u64 = 5;
const QUIET: Millis = 10_000;

/// A message is forgotten when the end of its retry is so late. Its timer may have been cancelled.
const GRACE: Millis = 5_000;

/// For each variant.
const MAX_MESSAGES: usize = 1_000;

#[derive(Default)]
pub(crate) struct Retries {
    variants: Mutex<BTreeMap<(Arc<str>, &'static str), Failing>>,
    /// True if the last attempt of some variant has failed. Without this flag, each success would have to lock
    /// `variants`.
    has_streaks: AtomicBool,
}

#[derive(Default)]
struct Failing {
    messages: BTreeMap<MessageId, Stuck>,
    /// The failures since the last success, and the times of the first and of the last.
    streak: u64,
    first: Uptime,
    last: Uptime,
    last_example: Arc<str>,
    is_job: bool,
    /// As of the last failure.
    needs_newer: bool,
}

/// A message that has been failing for long. It is forgotten at `until`, or with its tenure.
struct Stuck {
    to: Address,
    until: Uptime,
    tenure: Arc<Tenure>,
    example: Arc<str>,
}

impl Stuck {
    fn is_current(&self, now: Uptime) -> bool {
        now < self.until && !self.tenure.is_over()
    }
}

/// A failed attempt.
pub(crate) struct Setback<'a> {
    pub(crate) tenure: &'a Arc<Tenure>,
    pub(crate) error: &'a str,
    /// True if a kept field has refused the message, which uses none of its attempts.
    pub(crate) needs_newer: bool,
    /// True if an earlier attempt has failed too, even if that was not counted.
    pub(crate) is_repeated: bool,
    /// The time since the message's first attempt began.
    pub(crate) age: Millis,
    /// The time until its next attempt should have ended, or None if it has given up.
    pub(crate) next: Option<Millis>,
}

impl Retries {
    pub(crate) fn succeeded(&self, message: &Message, variant: &'static str) {
        if self.has_streaks.load(Relaxed) {
            let mut variants = lock(&self.variants);
            if let Some(failing) = variants.get_mut(&(Arc::clone(&message.lane.to.kind), variant)) {
                failing.streak = 0;
            }
            self.has_streaks
                .store(variants.values().any(|failing| failing.streak > 0), Relaxed);
        }
    }

    pub(crate) fn failed(
        &self,
        message: &Message,
        variant: &'static str,
        setback: &Setback<'_>,
        now: Uptime,
    ) {
        let to = &message.lane.to;
        let mut variants = lock(&self.variants);
        let failing = variants.entry((Arc::clone(&to.kind), variant)).or_default();
        if failing.streak == 0 || now - failing.last >= QUIET {
            (failing.streak, failing.first) = (0, now);
        }
        failing.is_job = is_job_key(&to.key, message.id);
        // People know a job by the key that has begun it.
        let sender = Address::of_sender(&message.lane.name).filter(|_| failing.is_job);
        let key = sender.as_ref().unwrap_or(to);
        let attempt = match setback.needs_newer {
            true => String::new(),
            false => format!("attempt {} ", message.attempts.saturating_add(1)),
        };
        failing.needs_newer = setback.needs_newer;
        failing.last_example = format!("{} ({attempt}for {key})", excerpt(setback.error)).into();
        (failing.streak, failing.last) = (failing.streak + 1, now);
        self.has_streaks.store(true, Relaxed);
        match setback
            .next
            .filter(|_| setback.is_repeated && setback.age >= MIN_TIME)
        {
            Some(next) => failing.messages.insert(
                message.id,
                Stuck {
                    to: to.clone(),
                    until: now + next + GRACE,
                    tenure: Arc::clone(setback.tenure),
                    example: Arc::clone(&failing.last_example),
                },
            ),
            None => failing.messages.remove(&message.id),
        };
        if failing.messages.len() > MAX_MESSAGES {
            failing.messages.pop_first();
        }
    }

    /// Notes a message that is gone.
    pub(crate) fn forget(&self, message: &Message) {
        lock(&self.variants)
            .values_mut()
            .for_each(|failing| _ = failing.messages.remove(&message.id));
    }

    /// Returns the variant and the error of a message to `actor` that has been failing for long.
    pub(crate) fn stuck_at(
        &self,
        actor: &Address,
        now: Uptime,
    ) -> Option<(&'static str, Arc<str>)> {
        lock(&self.variants)
            .iter()
            .filter(|((kind, _), _)| *kind == actor.kind)
            .find_map(|((_, variant), failing)| {
                let mut messages = failing.messages.values();
                let stuck = messages.find(|it| it.to == *actor && it.is_current(now))?;
                Some((*variant, Arc::clone(&stuck.example)))
            })
    }

    /// Returns one problem for each failing variant of a kind.
    pub(crate) fn problems(&self, kind: &str, now: Uptime) -> Vec<Problem> {
        let mut variants = lock(&self.variants);
        let own = variants
            .iter_mut()
            .filter(|((other, _), _)| **other == *kind);
        let problems = own.filter_map(|((_, variant), failing)| {
            let what = if failing.is_job { "job" } else { "stored" };
            let state = match failing.needs_newer {
                true => "waits for the release that knows a kept field",
                false => "keeps failing",
            };
            let problem =
                Problem::warning(format!("the {what} `{variant}` of {} {state}", plain(kind)));
            Some(problem.detail(failing.detail(now)?))
        });
        problems.collect()
    }
}

impl Failing {
    fn detail(&mut self, now: Uptime) -> Option<String> {
        self.messages.retain(|_, it| it.is_current(now));
        let is_streak = self.streak >= MIN_STREAK
            && self.last - self.first >= MIN_TIME
            && now - self.last < QUIET;
        match (self.messages.values().next(), self.messages.len()) {
            (Some(Stuck { example, .. }), 1) => Some(example.to_string()),
            (Some(Stuck { example, .. }), count) => {
                Some(format!("{example}; at least {count} are failing"))
            }
            (None, _) => is_streak.then(|| {
                format!(
                    "{}; {} attempts in a row have failed",
                    self.last_example, self.streak
                )
            }),
        }
    }
}

/// Returns as much of a handler's error as a report shows.
pub(crate) fn excerpt(error: &str) -> &str {
    // Enough for the error about a large key with its remedy, and below the 1,000 bytes that the inspector shows.
    const MAX_BYTES: usize = 850;
    &error[..error.floor_char_boundary(MAX_BYTES)]
}
