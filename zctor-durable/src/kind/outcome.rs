//! The writes that follow from a stored message: it is gone, comes again, or is a dead letter.

use super::staged::Staged;
use crate::backend::rows::{Dead, Message, Write};

/// The delays before a message whose handler has failed is tried again, in milliseconds.
const MIN_DELAY: i64 = 200;
const MAX_DELAY: i64 = 5 * 60 * 1_000;

/// The delay of a message whose receiver has too many tells.
const BACKLOG_DELAY: i64 = 1_000;

fn put(staged: &mut Staged, old: &Message, new: Option<Message>) {
    if old.lane.is_timer {
        staged.put_timer(old.lane.name.clone(), new);
    } else {
        let writes = [Write::Handled(old.slot()), Write::Message(old.slot(), new)];
        staged.changes.writes.extend(writes);
    }
}

/// Deletes a message, or sets a periodic timer to its next tick. Called before the handler, which
/// may then replace or cancel that timer.
pub(super) fn consume(staged: &mut Staged, message: &Message) {
    let engine = &staged.kind.engine;
    let next = message.period.map(|period| {
        // Ticks that were missed are skipped.
        let (period, late) = (
            period.max(1),
            engine.now().saturating_sub(message.due).max(0),
        );
        Message {
            id: engine.ids.next(),
            due: message
                .due
                .saturating_add((late / period + 1).saturating_mul(period)),
            attempts: 0,
            ..message.clone()
        }
    });
    put(staged, message, next);
}

/// Lets a message wait, without counting an attempt.
pub(super) fn postpone(staged: &mut Staged, message: &Message) {
    let due = staged.kind.engine.now() + BACKLOG_DELAY;
    put(
        staged,
        message,
        Some(Message {
            due,
            ..message.clone()
        }),
    );
}

/// Counts a failed attempt. Returns true if the message has become a dead letter.
pub(super) fn fail(staged: &mut Staged, message: &Message, error: &str) -> bool {
    let (now, mut failed) = (staged.kind.engine.now(), message.clone());
    failed.attempts = failed.attempts.saturating_add(1);
    if failed.attempts < staged.kind.settings.max_attempts {
        failed.due = now + MAX_DELAY.min(MIN_DELAY << message.attempts.min(20));
        put(staged, message, Some(failed));
        return false;
    }
    consume(staged, message);
    let dead = Dead {
        message: failed,
        error: error.to_owned(),
        at: now,
    };
    staged
        .changes
        .writes
        .push(Write::Dead(message.id, Some(dead)));
    true
}
