//! The checks for work that does not continue.

use zctor::observe::FailureKind;

use super::dependencies::awaited_by;
use super::facts::Facts;
use super::finding::{Finding, Hurts, Key};
use super::waits::{CHAIN, Waits};
use crate::model::actor::{Actor, Awaited, State, Wait};
use crate::model::health::Check;
use crate::model::text::{counted, span};

pub(super) const BEHIND: [&str; 2] = ["is behind with its mail", "are behind with their mail"];
pub(super) const FULL: [&str; 2] = ["has a full mailbox", "have full mailboxes"];
pub(super) const PAUSED: [&str; 2] = ["is paused", "are paused"];
/// The router of a durable store repeats a refused call. So many attempts take about 3 s.
const ATTEMPTS: u64 = 10;

/// Returns true if the actor has work and has not finished any for long, even if another actor is
/// the cause.
pub(super) fn is_stuck(facts: &Facts<'_>, waits: &Waits, index: usize) -> bool {
    let actor = &facts.actors[index];
    let is_in_hook = actor
        .track
        .hook
        .is_some_and(|(_, since)| facts.is_long_ago(since));
    // A producer under backpressure stays in one handler, and waits only now and then.
    let is_producer = !facts.is_long_ago(actor.track.waited_at)
        && !facts.is_stalled(&facts.actors[waits.cause(index)]);
    (facts.is_stalled(actor) || is_in_hook)
        && !is_producer
        && !may_take_long(facts, waits, index)
        && actor.state != State::Ended
}

/// Returns true for a declared long poll, and for work on a dedicated thread that delays no one.
fn may_take_long(facts: &Facts<'_>, waits: &Waits, index: usize) -> bool {
    let actor = &facts.actors[index];
    facts.is_polling(actor)
        || (actor.dedicated && actor.mail == 0 && waits.direct_waiters(index).is_empty())
}

pub(super) fn executor(facts: &Facts<'_>) -> Option<Finding> {
    let since = facts.executor_stuck_since?;
    let text = "the executor is stuck: all its threads are blocked".to_owned();
    let detail = format!(
        "no task has run for {}, so `/healthz` fails",
        span(facts.clock.now - since)
    );
    Some(Finding::new(
        Key::new(Check::Executor, None, ""),
        since,
        text,
        detail,
    ))
}

/// Finds handlers that run for long. Time up to the last wait for another actor does not count: a
/// producer under backpressure is healthy, and behind a blocked actor it is a victim.
pub(super) fn blocked(facts: &Facts<'_>, waits: &Waits, index: usize) -> Option<Finding> {
    let actor = &facts.actors[index];
    let (code, since) = match &actor.in_hand {
        Some(in_hand) => (in_hand.message, in_hand.since),
        None => actor.track.hook?,
    };
    if may_take_long(facts, waits, index) || !facts.is_long_ago(since.max(actor.track.waited_at)) {
        return None;
    }
    let mut detail = format!("`{code}` runs for {}", span(facts.clock.now - since));
    if actor.mail > 0 {
        detail = format!("{detail}; {}", waiting(actor));
    }
    blame(
        facts,
        waits,
        index,
        Check::Blocked,
        since,
        ["is stuck in a handler", &format!("are stuck in `{code}`")],
        detail,
    )
}

/// Finds an actor that takes asks but does not answer them, because it has deferred the replies.
pub(super) fn unanswered(facts: &Facts<'_>, waits: &Waits, index: usize) -> Option<Finding> {
    let (actor, waiters) = (&facts.actors[index], waits.direct_waiters(index));
    if waiters.is_empty() || facts.is_stalled(actor) || waits.cause(index) != index {
        return None;
    }
    let waiters = waiters
        .iter()
        .filter(|waiter| waits.cause(**waiter) == index);
    let waiters = waiters.map(|waiter| &facts.actors[*waiter]);
    let asks = waiters.filter_map(|waiter| {
        let is_ask = |wait: &&Wait| wait.actor.id == actor.id && wait.kind == Awaited::Answer;
        let message = waiter.waits_for.iter().find(is_ask)?.message;
        let hangs = facts.is_stalled(waiter) && !facts.is_polling(waiter);
        hangs.then_some((waiter.track.progress_at, message))
    });
    // A long handler may make many short asks. Then the actor has handled at least one message for
    // each such caller, or still has it in its mailbox.
    let served = actor.mail + actor.track.handled + u64::from(actor.in_hand.is_some());
    let count = asks.clone().count() as u64;
    let (since, message) = asks
        .min_by(|a, b| a.0.total_cmp(&b.0))
        .filter(|_| count > served)?;
    let detail = format!(
        "a deferred reply to `{message}` has been awaited for {}",
        span(facts.clock.now - since)
    );
    let predicates = ["does not answer", &*format!("do not answer `{message}`")];
    blame(
        facts,
        waits,
        index,
        Check::Blocked,
        since,
        predicates,
        detail,
    )
}

/// Finds mail that waits for long. `overload.rs` judges a mailbox with a capacity that moves.
pub(super) fn old_mail(facts: &Facts<'_>, waits: &Waits, index: usize) -> Option<Finding> {
    let actor = &facts.actors[index];
    // Its callers would report it sooner than its mail does, but as a kind that is too slow.
    let is_missed = actor.state == State::Paused && callers_leave(facts, actor);
    let stalled = is_missed || facts.mail_stands_still(actor);
    if actor.in_mailbox() == 0 || (actor.capacity.is_some() && !stalled) {
        return None;
    }
    let mut since = facts.clock.now - actor.oldest_mail;
    if let Some(mail_since) = actor.track.mail_since {
        since = since.min(mail_since.max(actor.track.progress_at));
    }
    if !is_missed && !facts.is_long_ago(since) {
        return None;
    }
    let predicate = if stalled {
        ["does not take its mail", "do not take their mail"]
    } else {
        BEHIND
    };
    let detail = format!(
        "{}, the oldest for {}{}",
        wait(actor.mail, "message"),
        span(facts.clock.now - since),
        senders(actor)
    );
    blame(
        facts,
        waits,
        index,
        Check::OldMail,
        since,
        predicate,
        detail,
    )
}

/// Returns true if many requests of a variant time out or are cancelled, the last of them at this actor.
fn callers_leave(facts: &Facts<'_>, actor: &Actor) -> bool {
    let kind = facts.kinds.get(actor.protocol);
    let mut variants = kind.iter().flat_map(|kind| kind.requests.values());
    variants.any(|requests| {
        let is_here = |kind| {
            requests
                .quote(Some(kind))
                .1
                .is_some_and(|who| who.id == actor.id)
        };
        (requests.failures.high_since.is_some() && is_here(FailureKind::TimedOut))
            || (requests.cancellations.high_since.is_some() && is_here(FailureKind::Cancelled))
    })
}

/// Finds messages that wait for long outside the mailbox. One sender that waits for its permit is a rate limit at
/// work, and a line that does not grow is only a warning.
pub(super) fn waiting_outside(facts: &Facts<'_>, waits: &Waits, index: usize) -> Option<Finding> {
    let actor = &facts.actors[index];
    let since = facts.clock.now - actor.oldest_outside;
    if actor.outside < 2 || !facts.is_long_ago(since) {
        return None;
    }
    let detail = format!(
        "{} wait for a permit of `#[limit]`, or are outputs of pipes, the oldest for {}",
        counted(actor.outside, "message"),
        span(actor.oldest_outside)
    );
    let finding = blame(facts, waits, index, Check::OldMail, since, BEHIND, detail)?;
    Some(finding.critical_if(actor.track.growth > 0))
}

/// Finds mailboxes that stay full, and either do not move or refuse messages.
pub(super) fn full_mailbox(facts: &Facts<'_>, waits: &Waits, index: usize) -> Option<Finding> {
    let actor = &facts.actors[index];
    let since = actor
        .track
        .full_since
        .filter(|since| facts.is_long_ago(*since))?;
    let is_repeated = facts.report.routed.contains(&actor.protocol)
        && actor.track.refused < actor.track.handled * ATTEMPTS;
    let refused = if is_repeated { 0 } else { actor.track.refused };
    let effect = match refused {
        0 if facts.is_stalled(actor) => "none is handled".to_owned(),
        0 if facts.mail_stands_still(actor) => "the oldest is not handled".to_owned(),
        0 => return None,
        refused => format!("{} just went back to senders", counted(refused, "message")),
    };
    let detail = format!(
        "{} of {} taken for {}; {effect}{}",
        actor.in_mailbox(),
        counted(actor.capacity?, "place"),
        span(facts.clock.now - since),
        senders(actor)
    );
    blame(facts, waits, index, Check::FullMailbox, since, FULL, detail)
}

/// Reports a circle whose members are all stalled. A snapshot is not atomic, so a circle of actors
/// that make progress may never have existed.
pub(super) fn circle(facts: &Facts<'_>, waits: &Waits, circle: &[usize]) -> Option<Finding> {
    let members = || circle.iter().map(|index| &facts.actors[*index]);
    // During a backoff a supervisor and its child wait for a timer, not for one another.
    let by_message = members()
        .flat_map(|actor| &actor.waits_for)
        .any(|wait| matches!(wait.kind, Awaited::Answer | Awaited::Capacity));
    if !by_message || !members().all(|actor| facts.is_stalled(actor)) {
        return None;
    }
    let since = members()
        .map(|actor| actor.track.progress_at)
        .fold(0.0, f64::max);
    let mut names: Vec<&str> = members().take(CHAIN).map(|actor| &*actor.name).collect();
    names.push(if circle.len() > CHAIN {
        "…"
    } else {
        names[0]
    });
    let detail = format!("each waits for the next: {}", names.join(" → "));
    blame(
        facts,
        waits,
        circle[0],
        Check::Circle,
        since,
        ["waits in a circle", "wait in circles"],
        detail,
    )
}

/// Turns a symptom of the actor at `index` into a finding about the end of its waits.
pub(super) fn blame(
    facts: &Facts<'_>,
    waits: &Waits,
    index: usize,
    check: Check,
    since: f64,
    predicates: [&str; 2],
    mut detail: String,
) -> Option<Finding> {
    let cause = waits.cause(index);
    let actor = &facts.actors[cause];
    if facts.is_polling(actor) || facts.is_polling(&facts.actors[index]) {
        return None;
    }
    if cause != index {
        detail = format!("at {}, {detail}", facts.actors[index].name);
    }
    let state = match actor.state {
        State::Starting => Some("starting"),
        State::Restarting => Some("restarting"),
        State::Stopping => Some("stopping"),
        State::Running | State::Paused | State::Ended => None,
    };
    if let Some(state) = state {
        detail = format!("{} is {state}; {detail}", actor.name);
    }
    let is_paused = actor.state == State::Paused;
    let predicates = if is_paused { PAUSED } else { predicates };
    let mut finding = Finding::about(actor, check, since, predicates, detail);
    finding.hurts = Hurts::Waiters(cause);
    finding.ties.is_overloaded = check != Check::Blocked
        && !facts.mail_stands_still(actor)
        && actor.track.asks_since.is_some();
    // A path of waits ends before a proxy, which has no row.
    if facts.mostly_waits(actor) {
        finding.ties.awaits = awaited_by(facts, actor.protocol);
        finding
            .ties
            .awaits
            .extend(actor.waits_for.iter().map(|wait| wait.protocol));
    }
    if check != Check::Blocked && !is_paused {
        // A mailbox that moves and one that stands still are the same problem at different times.
        finding.key.topic.clear();
    }
    let is_awaited = !waits.direct_waiters(cause).is_empty();
    // While the system starts, the readiness probe keeps requests away.
    let is_slow_start =
        actor.state == State::Starting && (facts.is_starting || (actor.mail == 0 && !is_awaited));
    let is_draining = check == Check::OldMail && actor.track.growth < 0 && !is_awaited;
    let is_harmless = is_slow_start || is_draining;
    Some(finding.critical_if(!is_harmless))
}

/// Describes the queued messages of an actor, and the senders that wait behind them.
pub(super) fn waiting(actor: &Actor) -> String {
    format!("{}{}", wait(actor.mail, "message"), senders(actor))
}

fn senders(actor: &Actor) -> String {
    match actor.track.senders {
        0 => String::new(),
        senders => format!("; {} for a slot", wait(senders, "sender")),
    }
}

fn wait(count: u64, noun: &str) -> String {
    let verb = if count == 1 { "waits" } else { "wait" };
    format!("{} {verb}", counted(count, noun))
}
