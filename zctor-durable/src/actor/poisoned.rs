//! Gives up a poison message without its actor, as a repair would.
//!
//! That runs none of the user's code, because it may be the `Deserialize` of the key, the message or the state
//! that ends the process.

use std::sync::Arc;

use zctor::extend::guard::plain;
use zctor::extend::{LogEntry, Services};

use super::attempts::StoredAttempt;
use super::shared::KindState;
use super::staged::Staged;
use crate::backend::{Found, Read};
use crate::engine::transaction::Chain;
use crate::work::delivery::turn::{Disposition, Ticket, UncountedFailure};

/// Ends a turn before its first poison message, or gives that message up if it is the first. The dropped tickets
/// come again.
pub(super) fn divert(kind: &Arc<KindState>, tickets: &mut Vec<Ticket>) {
    let poison = |(at, ticket): (usize, &Ticket)| match ticket.uncounted {
        Some(UncountedFailure::Poison(crashes)) => Some((at, crashes)),
        _ => None,
    };
    if let Some((at, crashes)) = tickets.iter().enumerate().find_map(poison)
        && let Some(ticket) = tickets.drain(at..).next()
        && at == 0
    {
        kind.engine
            .system
            .spawn(give_up(Arc::clone(kind), ticket, crashes));
    }
}

async fn give_up(kind: Arc<KindState>, ticket: Ticket, crashes: u32) {
    let engine = &kind.engine;
    let (to, tenure) = (ticket.message.lane.to.clone(), Arc::clone(ticket.tenure()));
    let hold = engine.holds.hold(&to, &engine.system).await;
    engine.barrier().await;
    let found = engine.read(vec![Read::Actor(to.clone())]).await.pop();
    let (Some(Ok(Found::Actor(_, timers))), Ok(_permit)) = (found, tenure.enter()) else {
        return;
    };
    if ticket.is_outdated(&engine.holds) {
        return;
    }
    let mut staged = Staged::new(Arc::clone(&kind), to.clone(), timers);
    ticket.end(stage(&kind, &ticket, crashes, &mut staged));
    let writes = std::mem::take(&mut staged.changes.writes);
    let stored = engine.commit(Some(&Chain::of(&tenure.term)), writes).await;
    // The end of a hold outdates all messages that were read for its key. So the hold ends before `settle` lets the
    // dispatcher read the next ones.
    drop(hold);
    ticket.settle(stored);
}

fn stage(kind: &KindState, ticket: &Ticket, crashes: u32, staged: &mut Staged) -> Disposition {
    let (attempt, message) = (StoredAttempt::of(ticket, &kind.parts), &ticket.message);
    kind.parts.delivery.retries.forget(message);
    if message.lane.is_timer && !staged.has_timer(message) {
        attempt.forget(staged);
        return Disposition::Gone;
    }
    if attempt.is_unwanted_answer(staged) {
        attempt.consume(staged);
        return Disposition::Gone;
    }
    let failure = attempt.give_up_poison(staged, crashes);
    kind.traffic.attempted(true);
    let (to, verb, name) = (
        &message.lane.to,
        failure.verb,
        plain(attempt.body.variant()),
    );
    let text = format_args!("actor {to} {verb} the stored `{name}`, which {failure}");
    kind.engine.system.report(LogEntry::error("durable"), text);
    failure.disposition
}
