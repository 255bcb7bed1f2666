//! The rows of all actors, updated in place from each snapshot.

use std::collections::HashMap;
use std::rc::Rc;

use zctor::CircuitState;
use zctor::observe::{self, ActorSnapshot, ActorState, WaitKind};
use zctor::spawning::ActorLabel;

use crate::model::actor::{
    Actor, ActorRef, Awaited, Breaker, Budget, Circuit, InHand, Role, State, Wait, find, position,
};
use crate::model::encode::{rate, seconds};
use crate::model::recurrence::Clock;
use crate::model::text::{NAME_BYTES, bounded};
use crate::model::track::{Counts, Faults, WINDOW};
use crate::settings::Declarations;

/// The frames for which an actor stays after its end, and the number of such actors.
const ENDED_FRAMES: u64 = 5;
const ENDED_ACTORS: usize = 100;
/// The most waits of a row.
const WAITS: usize = 32;
const ON_STOP: &str = "on_stop";

/// The frame that is being taken.
#[derive(Clone, Copy)]
pub(super) struct Tick {
    pub(super) n: u64,
    pub(super) now: f64,
    /// The seconds since the frame before, and since the first one of the window.
    pub(super) step: f64,
    pub(super) window: f64,
    /// The seconds since the first frame of all.
    pub(super) recorded: f64,
    pub(super) clock: Clock,
}

impl Tick {
    /// Returns the factor by which a count fades in this frame, so that it covers about a window.
    pub(super) fn fading(self) -> f64 {
        (-self.step / self.clock.window).exp()
    }
}

/// The growth of the counts of living actors since the frame before.
#[derive(Default)]
pub(super) struct Changes {
    pub(super) handled: u64,
    pub(super) faults: Faults,
    /// The id, the protocol and the number of lost messages of each actor that lost any.
    pub(super) losses: Vec<(u64, &'static str, u64)>,
    /// True if an actor without a dedicated thread has handled a message.
    pub(super) has_progress: bool,
}

/// Names an actor as its row does, if it has one.
pub(crate) fn reference(rows: &[Actor], label: &ActorLabel) -> ActorRef {
    let id = label.id().get();
    find(rows, id).map_or_else(
        || ActorRef {
            id,
            name: name(label, None),
        },
        Actor::reference,
    )
}

fn name(label: &ActorLabel, child_name: Option<&Rc<str>>) -> Rc<str> {
    match (label.name(), child_name) {
        (Some(name), _) => bounded(name, NAME_BYTES).into(),
        (None, Some(name)) => Rc::clone(name),
        (None, None) => bounded(label, NAME_BYTES).into(),
    }
}

pub(super) fn update(
    rows: &mut Vec<Actor>,
    snapshot: Vec<ActorSnapshot>,
    declared: &Declarations,
    tick: Tick,
) -> Changes {
    let mut changes = Changes::default();
    let mut waits = Vec::new();
    let stopping = stopping_children(&snapshot);
    let (known, mut cursor) = (rows.len(), 0);
    for mut actor in snapshot {
        let id = actor.label.id().get();
        while cursor < known && rows[cursor].id < id {
            cursor += 1;
        }
        let index = if cursor < known && rows[cursor].id == id {
            cursor
        } else {
            rows.push(new_row(&actor, tick));
            rows.len() - 1
        };
        let row = &mut rows[index];
        describe(row, &mut actor);
        note_standstill(row, &actor, tick.now);
        note_long_poll(row, &actor, declared, tick.now);
        count(row, &actor, tick, &mut changes);
        let child = stopping.get(&id).filter(|_| actor.hook == Some(ON_STOP));
        let is_waiting = !actor.waits_for.is_empty() || child.is_some();
        note_conditions(row, is_waiting, tick.now);
        if is_waiting {
            waits.push((id, actor.waits_for, child));
        }
    }
    // An actor may be registered later than one with a higher id.
    if !rows[known.saturating_sub(1)..].is_sorted_by_key(|row| row.id) {
        rows.sort_unstable_by_key(|row| row.id);
    }
    retire(rows, tick);
    link_parents(rows);
    for (id, waits, child) in waits {
        let waits = waits
            .iter()
            .map(|each| wait(rows, &each.actor, each.kind, each.message));
        let exit = child.map(|child| wait(rows, child, WaitKind::End, ""));
        let waits = waits.chain(exit).take(WAITS).collect();
        if let Some(index) = position(rows, id) {
            rows[index].waits_for = waits;
        }
    }
    changes
}

/// Returns a child that is stopping for each parent that has one. A parent is still shown in `on_stop`
/// while it stops its children, and the snapshot does not list that wait.
fn stopping_children(snapshot: &[ActorSnapshot]) -> HashMap<u64, ActorLabel> {
    let stops = |it: &&ActorSnapshot| it.state == ActorState::Stopping || it.hook == Some(ON_STOP);
    let children = snapshot.iter().filter(stops);
    children
        .filter_map(|child| Some((child.parent?.get(), child.label.clone())))
        .collect()
}

fn new_row(actor: &ActorSnapshot, tick: Tick) -> Actor {
    let label = &actor.label;
    let mut row = Actor {
        id: label.id().get(),
        name: name(label, None),
        protocol: label.protocol(),
        is_keyed: label.key().is_some(),
        ..Actor::default()
    };
    row.track.progress_at = tick.now;
    if tick.n > 1 {
        // A child that was replaced brings the restarts of its earlier ids.
        row.restarts = actor.restarts.saturating_sub(actor.incarnation.max(1));
    }
    row
}

/// Copies the fields that do not depend on earlier frames.
fn describe(row: &mut Actor, actor: &mut ActorSnapshot) {
    if let (None, Some(child_name)) = (&row.child_name, &actor.child_name) {
        row.child_name = Some(bounded(child_name, NAME_BYTES).into());
        row.name = name(&actor.label, row.child_name.as_ref());
    }
    row.state = match actor.state {
        ActorState::Starting => State::Starting,
        ActorState::Paused => State::Paused,
        ActorState::Restarting => State::Restarting,
        ActorState::Stopping => State::Stopping,
        _ => State::Running,
    };
    row.role = match actor.role {
        observe::Role::Supervisor => Role::Supervisor,
        observe::Role::Pool => Role::Pool,
        _ => Role::Worker,
    };
    if row.role == Role::Pool && row.group.is_none() {
        row.group = Some(format!("pool:{}", row.id).into());
    }
    row.parent = actor.parent.map(zctor::ActorId::get);
    row.dedicated = actor.dedicated;
    row.capacity = actor.capacity.map(|capacity| capacity as u64);
    row.age = actor.stats.age().as_secs_f64();
    row.restarts_left = actor.restarts_left;
    row.budget = actor.restart_budget.as_ref().map(|budget| Budget {
        left: budget.left,
        max: budget.max,
        within: seconds(budget.within),
    });
    row.breakers.clear();
    row.breakers
        .extend(actor.breakers.iter().map(|&(message, state)| Breaker {
            message,
            state: match state {
                CircuitState::Closed => Circuit::Closed,
                CircuitState::Open => Circuit::Open,
                CircuitState::HalfOpen => Circuit::HalfOpen,
            },
        }));
    (row.collected, row.outside) = (actor.collected, actor.outside);
    row.oldest_outside = seconds(actor.oldest_outside);
    // Without metrics, only this shows that a handler hangs while nothing else waits.
    row.mail = actor.stats.queued() + u64::from(actor.has_taken);
    if let Some(metrics) = &mut actor.metrics {
        row.mail_by_variant = std::mem::take(&mut metrics.mail);
        row.mail = row.mail_by_variant.iter().map(|(_, count)| count).sum();
        row.mail += row.collected + row.outside;
        row.oldest_mail = metrics.oldest_mail.map_or(0.0, seconds);
        row.max = seconds(metrics.handling_max);
        row.in_hand = metrics.in_hand.as_ref().map(|in_hand| InHand {
            message: in_hand.message,
            since: seconds(in_hand.since),
        });
    }
}

/// Notes since when the actor is in the same hook, has the same oldest message, and has callers.
fn note_standstill(row: &mut Actor, actor: &ActorSnapshot, now: f64) {
    fn since<T: PartialEq>(old: Option<(T, f64)>, new: Option<T>, now: f64) -> Option<(T, f64)> {
        let new = new?;
        old.filter(|(old, _)| *old == new).or(Some((new, now)))
    }
    let hook = row.track.hook.filter(|_| row.restarts == actor.restarts);
    row.track.hook = since(hook, actor.hook, now);
    let oldest = actor.metrics.as_ref().and_then(|it| it.oldest_mail_key);
    row.track.oldest = since(row.track.oldest, oldest, now);
    let track = &mut row.track;
    track.asks_since = actor
        .has_queued_ask
        .then(|| track.asks_since.unwrap_or(now));
    track.senders_since = (actor.waiting_senders > 0).then(|| track.senders_since.unwrap_or(now));
}

/// Notes if the actor handles a declared long poll, or waits for the reply to one.
fn note_long_poll(row: &mut Actor, actor: &ActorSnapshot, declared: &Declarations, now: f64) {
    let Some(in_hand) = &row.in_hand else {
        return;
    };
    let awaited = actor.waits_for.iter();
    let awaited = awaited.map(|wait| (wait.actor.protocol(), wait.message));
    let messages = awaited.chain([(row.protocol, in_hand.message)]);
    let mut limits = messages.filter_map(|message| declared.long_polls.get(&message));
    if limits.any(|limit| now - in_hand.since <= seconds(*limit)) {
        row.track.polled_at = Some(now);
    }
}

/// Returns the messages whose handler was called. The runtime's count includes the skipped asks.
fn handled(actor: &ActorSnapshot) -> u64 {
    actor.stats.handled().saturating_sub(actor.stats.skipped())
}

/// Updates the counts, and the figures of the window.
fn count(row: &mut Actor, actor: &ActorSnapshot, tick: Tick, changes: &mut Changes) {
    let metrics = actor.metrics.as_ref();
    let counts = Counts {
        handled: handled(actor),
        returned: actor.stats.returned(),
        mail: row.mail,
        freed_slots: actor.freed_slots,
        nanos: metrics.map_or(0, |metrics| metrics.handling_total.as_nanos() as u64),
        timed: metrics.map_or(0, |metrics| metrics.handling_count),
    };
    let faults = Faults {
        failed: actor.stats.failed(),
        restarts: actor.restarts,
        lost: metrics.map_or(0, |metrics| metrics.lost),
    };
    let new = faults.since(Faults {
        failed: row.failed,
        restarts: row.restarts,
        lost: row.lost,
    });
    // A key may get its row long after its start, and more than once.
    let is_old_key = row.is_keyed && row.track.seen_in == 0 && row.age > tick.step;
    if !is_old_key {
        changes.handled += counts.handled.saturating_sub(row.handled);
        changes.faults.add(new);
    }

    let track = &mut row.track;
    if tick.n == 1 || is_old_key {
        // The times of earlier messages and faults are unknown.
        track.past = [counts; WINDOW];
    } else {
        track.faults.note(tick.now, new);
        if new.lost > 0 {
            changes.losses.push((row.id, row.protocol, new.lost));
        }
        // In a storm of crashes the event may be missed.
        if new.failed > 0 && new.restarts > 0 {
            track.exited_at = Some(tick.now);
        }
    }
    if std::mem::replace(&mut track.taken, actor.stats.handled()) != track.taken {
        track.progress_at = tick.now;
        changes.has_progress |= !row.dedicated && !is_old_key;
    }
    let past = std::mem::replace(&mut track.past[(tick.n % WINDOW as u64) as usize], counts);
    track.seen_in = tick.n;
    track.growth = counts.mail.wrapping_sub(past.mail).cast_signed();
    track.refused = counts.returned.saturating_sub(past.returned);
    track.handled = counts.handled.saturating_sub(past.handled);
    track.senders = actor.waiting_senders.into();
    let freed_slots = f64::from(counts.freed_slots.wrapping_sub(past.freed_slots));
    // The message in hand counts too, or a slow handler would seem up to twice as slow.
    track.slot_wait = track.senders as f64 * tick.window / (freed_slots + 1.0);
    row.rate = rate(track.handled, tick.window);
    let mean = counts
        .nanos
        .saturating_sub(past.nanos)
        .checked_div(counts.timed.saturating_sub(past.timed));
    row.mean = mean.unwrap_or(0) as f64 / 1e9;
    (row.handled, row.returned) = (counts.handled, counts.returned);
    (row.failed, row.restarts, row.lost) = (faults.failed, faults.restarts, faults.lost);
}

/// Notes since when the conditions hold that the checks ask for.
fn note_conditions(row: &mut Actor, waits: bool, now: f64) {
    let mail = row.in_mailbox();
    let track = &mut row.track;
    track.waited_in = track.waited_in << 1 | u8::from(waits);
    if waits {
        track.waited_at = now;
    } else if mail == 0 && row.in_hand.is_none() {
        track.progress_at = now;
    }
    track.mail_since = (mail > 0).then(|| track.mail_since.unwrap_or(now));
    // An overloaded mailbox has a few free places between two sends.
    let is_full = row
        .capacity
        .is_some_and(|places| mail >= places - places / 10);
    track.full_since = is_full.then(|| track.full_since.unwrap_or(now));
    track.open = match row.breakers.iter().map(|breaker| breaker.state).max() {
        Some(Circuit::Open) => Some((track.open.map_or(now, |(since, _)| since), now)),
        Some(Circuit::HalfOpen) => track.open,
        Some(Circuit::Closed) | None => None,
    };
}

/// Marks or removes the actors that have ended, and clears the fields that link rows.
fn retire(rows: &mut Vec<Actor>, tick: Tick) {
    let mut ended = 0;
    rows.retain_mut(|row| {
        (row.children, row.trouble, row.stuck) = (0, None, false);
        row.waits_for.clear();
        match tick.n - row.track.seen_in {
            0 => true,
            1..=ENDED_FRAMES => {
                (row.state, row.mail, row.in_hand) = (State::Ended, 0, None);
                (row.rate, row.oldest_mail, row.track.hook) = (0.0, 0.0, None);
                row.outside = 0;
                row.mail_by_variant.clear();
                row.breakers.clear();
                (row.track.asks_since, row.track.senders_since) = (None, None);
                note_conditions(row, false, tick.now);
                ended += 1;
                ended <= ENDED_ACTORS
            }
            _ => false,
        }
    });
    if rows.len() < rows.capacity() / 4 {
        rows.shrink_to(rows.len() * 2);
    }
}

fn link_parents(rows: &mut [Actor]) {
    for index in 0..rows.len() {
        let Some(parent) = rows[index].parent.and_then(|id| position(rows, id)) else {
            continue;
        };
        rows[parent].children += u32::from(rows[index].state != State::Ended);
        if rows[parent].role == Role::Pool && rows[index].group.is_none() {
            rows[index].group = rows[parent].group.clone();
            // The workers of all pools have the same child names.
            if let Some(number) = rows[index].name.strip_prefix("worker[") {
                rows[index].name = format!("{}[{number}", rows[parent].name).into();
            }
        }
    }
}

fn wait(rows: &[Actor], actor: &ActorLabel, kind: WaitKind, message: &'static str) -> Wait {
    Wait {
        actor: reference(rows, actor),
        message,
        protocol: actor.protocol(),
        kind: match kind {
            WaitKind::Answer => Awaited::Answer,
            WaitKind::Capacity => Awaited::Capacity,
            WaitKind::Start => Awaited::Start,
            WaitKind::End => Awaited::End,
            WaitKind::Command => Awaited::Command,
            WaitKind::Supervisor => Awaited::Supervisor,
            _ => Awaited::Other,
        },
    }
}
