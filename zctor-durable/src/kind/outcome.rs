//! The writes that follow from a stored message: it is gone, comes again, or is a dead letter.

use super::staged::Staged;
use crate::backend::rows::{Dead, Failure, Message, Write};
use crate::engine::dispatch::suspects;
use crate::engine::dispatch::turn::{Fate, Ticket};

/// The delays before a message whose handler has failed is tried again, in milliseconds.
const MIN_DELAY: i64 = 200;
const MAX_DELAY: i64 = 5 * 60 * 1_000;

/// The delay of a message whose receiver has too many tells.
const BACKLOG_DELAY: i64 = 1_000;

/// The limits of a periodic timer's pause after a tick that has kept ending the process.
const MIN_PAUSE: i64 = 60 * 1_000;
const MAX_PAUSE: i64 = 24 * 60 * 60 * 1_000;

/// A waiting message keeps so many bytes of its error, which may quote a whole response.
const MAX_ERROR: usize = 2_000;

/// One attempt of a stored message.
pub(super) struct Outcome<'a> {
    message: &'a Message,
    earlier: Option<&'a Failure>,
    begun: i64,
}

impl Outcome<'_> {
    pub(super) fn of(ticket: &Ticket, begun: i64) -> Outcome<'_> {
        Outcome {
            message: &ticket.message,
            earlier: ticket.failure.as_deref(),
            begun,
        }
    }

    fn put(&self, staged: &mut Staged, new: Option<Message>) {
        let old = self.message;
        if old.lane.is_timer {
            staged.put_timer(old.lane.name.clone(), new);
        } else {
            staged.write(Write::Handled(old.slot()));
            staged.write(Write::Message(old.slot(), new));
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
    pub(super) fn consume(&self, staged: &mut Staged) {
        let next = self.next_tick(staged, 0);
        self.put(staged, next);
        self.forget(staged);
    }

    /// Returns the first tick of a periodic timer that is more than `pause` away.
    fn next_tick(&self, staged: &Staged, pause: i64) -> Option<Message> {
        let (engine, message) = (&staged.kind.engine, self.message);
        message.period.map(|period| {
            // A retry has moved `due`. Ticks that were missed are skipped.
            let scheduled = self.earlier.map_or(message.due, |row| row.scheduled);
            let late = (engine.now() + pause).saturating_sub(scheduled).max(0);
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

    /// Counts a failed attempt. The message is gone if it has become a dead letter.
    pub(super) fn fail(&self, staged: &mut Staged, error: &str) -> Fate {
        let before = self.message.attempts;
        if before.saturating_add(1) >= staged.kind.settings.max_attempts {
            self.consume(staged);
            self.bury(staged, 1, error);
            return Fate::Gone;
        }
        let delay = MAX_DELAY.min(MIN_DELAY << before.min(20));
        self.wait(staged, delay, before + 1, error);
        Fate::Waits
    }

    fn wait(&self, staged: &mut Staged, delay: i64, attempts: u32, error: &str) {
        let (message, due) = (self.message, staged.kind.engine.now() + delay);
        let earlier = self.earlier.cloned();
        let failure = Failure {
            due,
            crashes: 0,
            running_on: 0,
            uptime: 0,
            error: error[..error.floor_char_boundary(MAX_ERROR)].into(),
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

    /// Makes a dead letter of a message that has ended its process so many times. The next tick of a
    /// periodic timer would do the same, so it comes after a pause, which grows with each such tick.
    /// Returns the dead letter's error.
    pub(super) fn condemn(&self, staged: &mut Staged, crashes: u32) -> String {
        let (attempts, during) = if self.earlier.is_some_and(suspects::follows_fatal_tick) {
            (1, "this tick, as during the one before".to_owned())
        } else {
            (crashes, format!("each of its last {crashes} attempts"))
        };
        let mut error = format!(
            "the process has ended during {during}, for example by a stack overflow or for lack of memory"
        );
        let first = self.earlier.map_or(self.begun, |row| row.first_attempt);
        let pause = self.begun.saturating_sub(first).saturating_mul(3);
        let next = self.next_tick(staged, pause.clamp(MIN_PAUSE, MAX_PAUSE));
        if let (Some(next), Some(fatal)) = (&next, self.earlier) {
            let row = suspects::next_tick(fatal, next.due);
            staged.write(Write::Failure(next.id, Some(row)));
            let seconds = next.due.saturating_sub(self.begun) / 1_000;
            error += &format!("; the timer's next tick comes in {seconds} s");
        }
        self.put(staged, next);
        self.forget(staged);
        self.bury(staged, attempts, &error);
        error
    }

    /// Stores the dead letter, after so many further `attempts`.
    fn bury(&self, staged: &mut Staged, attempts: u32, error: &str) {
        let mut message = self.message.clone();
        message.attempts = message.attempts.saturating_add(attempts);
        let (error, at) = (error.to_owned(), staged.kind.engine.now());
        staged.write(Write::Dead(message.id, Some(Dead { message, error, at })));
    }
}
