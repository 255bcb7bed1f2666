//! The writes that follow from a stored message: it is gone, comes again, gives up, or is a dead letter.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use zctor::Variant;
use zctor::extend::guard::plain;
use zctor_codec::HeldReply;

use super::staged::{Origin, Staged};
use super::unawaited;
use crate::backend::lookup::Listed;
use crate::backend::records::{Address, Dead, Failure, Message, RunningOn, Write};
use crate::base::backoff::Backoff;
use crate::base::time::{Millis, WallTime, millis};
use crate::engine::shared::Engine;
use crate::engine::tenure::Tenure;
use crate::format::body::{Body, marker};
use crate::format::limits::check_size;
use crate::format::messages::take_readable;
use crate::ops::parts::Parts;
use crate::work::delivery::retries::{Retries, Setback};
use crate::work::delivery::turn::{Disposition, Ticket};
use crate::work::poison::crashes;

/// The delays before a message whose handler has failed is tried again.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(200), Duration::from_secs(5 * 60));

/// The delay of a message whose receiver has too many tells.
const BACKLOG_DELAY: Millis = 1_000;

/// The longest delay of a message that waits for a newer release.
const NEWER_DELAY: Millis = 60_000;

/// A waiting message keeps so many bytes of its error, which may quote a whole response.
const MAX_ERROR: usize = 2_000;

/// Returns the error of a failed attempt as it is stored. An empty one would mean that no attempt has failed.
pub(crate) fn stored_error(error: &str) -> &str {
    match error.is_empty() {
        true => "an error without a message",
        false => &error[..error.floor_char_boundary(MAX_ERROR)],
    }
}

/// The reply `()`, as a `ReplyCodec` writes it.
const UNIT_REPLY: &[u8] = &[0, 0xc0];

/// One attempt of a stored message.
pub(crate) struct StoredAttempt<'a> {
    engine: &'a Engine,
    retries: &'a Retries,
    tenure: &'a Arc<Tenure>,
    pub(super) message: &'a Message,
    pub(crate) body: Body<'a>,
    pub(super) earlier: Option<&'a Failure>,
    pub(super) begun: WallTime,
    /// False for an outcome that its job has handed off. It is stored only if it must wait.
    has_row: bool,
}

/// The replacement for a message that is gone: an answer to its asker, or a dead letter. With both, an
/// operator could retry the letter after the asker's workflow has undone that step.
pub(crate) enum Remains {
    Answer(Arc<[u8]>),
    Letter(Dead),
}

/// An attempt without a reply. It is displayed as the end of a sentence for the log.
pub(crate) struct FailedAttempt {
    pub(crate) disposition: Disposition,
    /// The verb for the log, such as "failed in" or "has not begun". It blames the handler only if the handler has
    /// run.
    pub(crate) verb: &'static str,
    consequence: &'static str,
    pub(super) error: String,
    /// The pause before the next attempt.
    delay: Option<Millis>,
    needs_newer: bool,
}

impl FailedAttempt {
    pub(crate) fn waits(delay: Millis, error: String) -> FailedAttempt {
        FailedAttempt {
            disposition: Disposition::Waits,
            verb: "failed in",
            consequence: "will be tried again",
            error,
            delay: Some(delay),
            needs_newer: false,
        }
    }
}

impl fmt::Display for FailedAttempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.consequence, self.error)
    }
}

impl<'a> StoredAttempt<'a> {
    fn new(message: &'a Message, tenure: &'a Arc<Tenure>, parts: &'a Parts) -> Self {
        StoredAttempt {
            engine: &parts.engine,
            retries: &parts.delivery.retries,
            tenure,
            message,
            body: Body::parse(&message.body),
            earlier: None,
            has_row: true,
            begun: parts.engine.now(),
        }
    }

    pub(crate) fn of(ticket: &'a Ticket, parts: &'a Parts) -> Self {
        StoredAttempt {
            earlier: ticket.failure.as_deref(),
            ..Self::new(&ticket.message, ticket.tenure(), parts)
        }
    }

    pub(crate) fn of_job(job: &'a Listed, tenure: &'a Arc<Tenure>, parts: &'a Parts) -> Self {
        StoredAttempt {
            earlier: job.failure.as_ref().filter(|it| it.has_begun()),
            ..Self::new(&job.message, tenure, parts)
        }
    }

    pub(super) fn of_step(outcome: &'a Message, tenure: &'a Arc<Tenure>, parts: &'a Parts) -> Self {
        StoredAttempt {
            has_row: false,
            ..Self::new(outcome, tenure, parts)
        }
    }

    /// Returns true for an answer that its key no longer waits for, for example because the key was deleted after its ask.
    pub(super) fn is_unwanted_answer(&self, staged: &Staged) -> bool {
        (self.body.header.answers).is_some_and(|request| !staged.is_set(&marker(request)))
    }

    /// Returns true if its deadline allows no attempt at this time.
    pub(crate) fn is_overdue(&self, now: WallTime) -> bool {
        self.body.header.deadline.is_some_and(|end| end <= now)
    }

    /// Returns the answer with the handler's reply if the message wants one, and otherwise the letter of a refusal.
    pub(crate) fn answer(
        &self,
        variant: &Variant,
        reply: Option<HeldReply>,
    ) -> Result<Option<Remains>, String> {
        if self.body.header.asker.is_none() {
            let letter = |text: String| unawaited::letter(self.message, &text, self.engine.now());
            return Ok(unawaited::refusal(variant, reply)
                .map(letter)
                .map(Remains::Letter));
        }
        // If the variant has become `#[internal]` since the request was stored, it has no reply port, so the reply
        // is `()`.
        let reply = reply.map_or_else(|| Ok(UNIT_REPLY.to_vec()), |it| take_readable(it)())?;
        let filled = self
            .body
            .fill(Ok(&reply))
            .ok_or("its continuation is damaged")?;
        check_size("the message with its outcome", filled.len())?;
        Ok(Some(Remains::Answer(self.wrap(filled))))
    }

    fn wrap(&self, mut filled: Vec<u8>) -> Arc<[u8]> {
        let traces = &self.engine.traces;
        traces.stamp(&mut filled, traces.hops(self.body.message));
        Body::answer(self.message.id, &filled)
    }

    pub(crate) fn origin(&self) -> Origin {
        Origin::of(self.message, self.engine.traces.hops(self.body.message))
    }

    /// Records the attempt's result for the health report.
    pub(crate) fn record(&self, variant: &'static str, failed: Option<&FailedAttempt>) {
        let Some(failed @ FailedAttempt { error, delay, .. }) = failed else {
            if self.earlier.is_some() || self.message.attempts > 0 {
                self.retries.forget(self.message);
            }
            return self.retries.succeeded(self.message, variant);
        };
        let now = self.engine.now();
        let setback = Setback {
            tenure: self.tenure,
            error,
            needs_newer: failed.needs_newer,
            is_repeated: self.message.attempts > 0
                || self.earlier.is_some_and(|row| *row.error == **error),
            age: now - self.earlier.map_or(self.begun, |row| row.first_attempt),
            next: delay.map(|delay| delay + (now - self.begun)),
        };
        self.retries
            .failed(self.message, variant, &setback, self.engine.uptime());
    }

    /// Stores the result of [`answer`](Self::answer).
    pub(crate) fn send(&self, staged: &mut Staged, remains: Option<Remains>) {
        match remains {
            Some(Remains::Answer(answer)) => self.send_answer(staged, answer),
            Some(Remains::Letter(letter)) => staged.keep_refusal(letter),
            None => {}
        }
    }

    /// No `max_backlog` refuses an answer, because its asker has limited the open asks.
    fn send_answer(&self, staged: &mut Staged, answer: Arc<[u8]>) {
        if let Some(tell) = self.to_asker(answer) {
            // The answer bypasses the size limit of `Staged::write`, as a receipt does. The transaction has been
            // checked already, so a refusal here would lose the answer unnoticed.
            staged
                .changes
                .writes
                .push(Write::Message(tell.message_key(), Some(tell)));
        }
    }

    pub(crate) fn to_asker(&self, answer: Arc<[u8]>) -> Option<Message> {
        let asker = self.body.header.asker.as_ref()?;
        let to = Address::new(&*asker.kind, &*asker.key);
        Some(Message::tell(
            &self.message.lane.to,
            to,
            self.engine.tell_id(),
            answer,
        ))
    }

    fn put(&self, staged: &mut Staged, new: Option<Message>) {
        let old = self.message;
        if old.lane.is_timer {
            staged.put_timer(old.lane.name.clone(), new);
        } else if self.has_row {
            staged.write(Write::Handled(old.message_key()));
            staged.write(Write::Message(old.message_key(), new));
        } else if new.is_some() {
            staged.write(Write::Message(old.message_key(), new));
        }
    }

    /// Deletes the record of its attempts.
    pub(super) fn forget(&self, staged: &mut Staged) {
        if self.earlier.is_some() {
            staged.write(Write::Failure(self.message.id, None));
        }
    }

    /// Deletes the message, or sets a periodic timer to its next tick. Called before the handler, which
    /// may then replace or cancel that timer.
    pub(crate) fn consume(&self, staged: &mut Staged) {
        let next = self.next_tick(staged, 0);
        self.put(staged, next);
        self.forget(staged);
    }

    /// Returns the first tick of a periodic timer that is more than `pause` away.
    fn next_tick(&self, staged: &Staged, pause: Millis) -> Option<Message> {
        let (engine, message) = (&staged.kind.engine, self.message);
        message.period.map(|period| {
            // A retry has moved `due`. Ticks that were missed are skipped.
            let scheduled = self.earlier.map_or(message.due, |row| row.scheduled);
            let late = (engine.now() + pause).saturating_since(scheduled).max(0);
            let period = period.max(1);
            Message {
                id: engine.ids.next(),
                due: scheduled.saturating_add((late / period + 1).saturating_mul(period)),
                attempts: 0,
                ..message.clone()
            }
        })
    }

    /// Lets the message wait, without counting an attempt.
    pub(super) fn postpone(&self, staged: &mut Staged, reason: &str) {
        self.wait(staged, BACKLOG_DELAY, self.message.attempts, reason);
    }

    /// Lets the message wait for the release that knows its key's kept fields, without counting an attempt. It
    /// still comes again, because that release may take the key over, or another command may change the state.
    pub(super) fn wait_for_newer(&self, staged: &mut Staged, error: String) -> FailedAttempt {
        let age = self.earlier.map_or(0, |row| self.begun - row.first_attempt);
        let left = self.body.header.deadline.map(|end| end - self.begun);
        let delay = age
            .min(left.unwrap_or(age))
            .clamp(BACKLOG_DELAY, NEWER_DELAY);
        self.wait(staged, delay, self.message.attempts, &error);
        FailedAttempt {
            consequence: "waits for a newer release",
            needs_newer: true,
            ..FailedAttempt::waits(delay, error)
        }
    }

    /// Returns the pause that follows if this attempt fails.
    pub(crate) fn delay(&self) -> Millis {
        millis(BACKOFF.jittered(self.message.attempts, self.message.id.0.cast_unsigned()))
    }

    /// Counts a failed attempt. The message is gone if no further attempt may follow.
    pub(crate) fn fail(&self, staged: &mut Staged, error: &str) -> FailedAttempt {
        let (before, delay) = (self.message.attempts, self.delay());
        if before.saturating_add(1) >= staged.kind.settings.max_attempts
            || self.is_overdue(staged.kind.engine.now() + delay)
        {
            self.consume(staged);
            return self.give_up(staged, 1, error.to_owned());
        }
        self.wait(staged, delay, before + 1, error);
        FailedAttempt::waits(delay, error.to_owned())
    }

    /// Gives up a request that is overdue, without an attempt.
    pub(crate) fn expire(&self, staged: &mut Staged) -> FailedAttempt {
        self.consume(staged);
        self.give_up(staged, 0, self.expiry())
    }

    pub(crate) fn expiry(&self) -> String {
        let mut error = "its deadline has passed".to_owned();
        if let Some(last) = self.earlier.filter(|row| !row.error.is_empty()) {
            error += &format!(", and its last error was: {}", last.error);
        }
        error
    }

    /// Like [`expire`](Self::expire), for a request that this version cannot decode.
    pub(super) fn expire_unreadable(&self, staged: &mut Staged, error: &str) -> FailedAttempt {
        self.consume(staged);
        self.give_up(staged, 0, Self::unreadable_expiry(error))
    }

    pub(crate) fn unreadable_expiry(error: &str) -> String {
        format!("its deadline has passed while it waited for a version that can read it: {error}")
    }

    /// Returns false only if no handler can have run for this message, here or in another process.
    fn may_have_begun(&self) -> bool {
        self.earlier.is_some() || self.tenure.is_doubtful(self.message.id)
    }

    fn wait(&self, staged: &mut Staged, delay: Millis, attempts: u32, error: &str) {
        let message = self.message;
        let due = staged.kind.engine.now() + delay;
        let earlier = self.earlier.cloned();
        let failure = Failure {
            due,
            crashes: 0,
            running_on: RunningOn::Nowhere,
            uptime: 0,
            error: stored_error(error).into(),
            ..earlier.unwrap_or_else(|| Failure::first(message, self.begun))
        };
        let waiting = Message {
            due,
            attempts,
            ..message.clone()
        };
        self.put(staged, Some(waiting));
        staged.write(Write::Failure(message.id, Some(failure)));
    }

    /// Gives up a message that has ended its process so many times. The next tick of a
    /// periodic timer would do the same, so it comes after a pause.
    pub(crate) fn give_up_poison(&self, staged: &mut Staged, crashes: u32) -> FailedAttempt {
        let (attempts, mut error) = crashes::summary(self.earlier, crashes);
        let next = self.next_tick(staged, crashes::tick_pause(self.earlier, self.begun));
        if let (Some(next), Some(poison)) = (&next, self.earlier) {
            let row = crashes::next_tick(poison, next.due);
            staged.write(Write::Failure(next.id, Some(row)));
            let seconds = next.due.saturating_since(self.begun) / 1_000;
            error += &format!("; the timer's next tick comes in {seconds} s");
        }
        self.put(staged, next);
        self.forget(staged);
        self.give_up(staged, attempts, error)
    }

    fn give_up(&self, staged: &mut Staged, attempts: u32, error: String) -> FailedAttempt {
        let (remains, failure) = self.conclude(attempts, error);
        match remains {
            Remains::Answer(answer) => self.send_answer(staged, answer),
            Remains::Letter(letter) => {
                staged.note_dead_letter(&self.message.lane);
                staged.write(Write::Dead(self.message.id, Some(letter)));
            }
        }
        failure
    }

    /// Gives up after so many further `attempts`.
    pub(crate) fn conclude(&self, attempts: u32, error: String) -> (Remains, FailedAttempt) {
        let mut message = self.message.clone();
        message.attempts = message.attempts.saturating_add(attempts);
        let after = match message.attempts {
            0 if self.may_have_begun() => "after an attempt may have been interrupted".to_owned(),
            0 => "before its first attempt".to_owned(),
            1 => "after 1 failed attempt".to_owned(),
            attempts => format!("after {attempts} failed attempts"),
        };
        let text = format!(
            "`{}` of {} has given up {after}: {}",
            plain(self.body.variant()),
            message.lane.to,
            stored_error(&error),
        );
        let (remains, consequence) = if let Some(filled) = self.body.fill(Err(&text)) {
            (Remains::Answer(self.wrap(filled)), "gives up")
        } else {
            if self.body.header.deadline.is_some() {
                // The dead letter has no deadline, because an operator's retry would otherwise miss the deadline
                // again.
                message.body = self.body.for_retry();
            }
            let (error, at) = (error.clone(), self.engine.now());
            (
                Remains::Letter(Dead { message, error, at }),
                "is a dead letter now",
            )
        };
        let failure = FailedAttempt {
            disposition: Disposition::Gone,
            verb: match attempts {
                0 if self.may_have_begun() => "has not finished",
                0 => "has not begun",
                _ => "failed in",
            },
            consequence,
            error,
            delay: None,
            needs_newer: false,
        };
        (remains, failure)
    }
}
