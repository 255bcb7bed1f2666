//! Updates the memory of each kind of actor from the rows and the metrics.

use std::collections::BTreeMap;

use zctor::observe::{FailureKind, LastError, MessageMetrics, ProtocolMetrics, SystemMetrics};
use zctor_health::Report;

use super::actors::{Tick, reference};
use super::counts::RequestCounts;
use super::keys::UnlistedKeys;
use super::unknown_keys::UnknownKeys;
use crate::model::actor::{Actor, State, find};
use crate::model::encode::seconds;
use crate::model::frame::Frame;
use crate::model::kind::{Kind, Kinds, Population, Requests};
use crate::model::limits::{CANCELLATIONS, ERRORS, FAILURES, REPEATED};
use crate::model::recurrence::Offered;
use crate::model::share::Share;
use crate::model::text::UNKNOWN;
use crate::settings::Declarations;

/// An actor that exits, such as a closed connection, leaves senders that find it gone and mail that
/// is dropped. These are the most refusals and lost messages that are ordinary for one exit.
const REFUSALS_OF_AN_EXIT: f64 = 3.0;
const LOSSES_OF_AN_EXIT: f64 = 100.0;
/// The seconds in which a program starts the actors that it always needs.
const START: f64 = 60.0;
/// The fewest good answers that show that a handler has worked.
const GOOD_ANSWERS: u64 = 10;

#[derive(Default)]
pub(super) struct KindReader {
    pub(super) kinds: Kinds,
    /// The counts of the frame before, by protocol and variant.
    before: BTreeMap<(&'static str, &'static str), RequestCounts>,
    excuses: BTreeMap<&'static str, Excuses>,
}

/// The refusals and losses that recent exits of a kind still explain.
#[derive(Default)]
struct Excuses {
    refusals: f64,
    losses: f64,
    had_actors_at: f64,
    /// The counts of the frame before.
    exited: u64,
    lost: u64,
}

impl KindReader {
    /// Notes the live actors of each kind, and the kinds for which they wait.
    pub(super) fn read_rows(
        &mut self,
        actors: &[Actor],
        unlisted: &UnlistedKeys,
        declared: &Declarations,
        tick: Tick,
    ) {
        for kind in self.kinds.values_mut() {
            kind.busy *= tick.fading();
            kind.exits *= tick.fading();
            kind.waits_for.retain(|_, waits| {
                *waits *= tick.fading();
                *waits > 0.01
            });
        }
        let mut sums = unlisted.clone();
        for protocol in unlisted.keys() {
            self.kind(protocol).is_keyed = true;
        }
        for actor in actors.iter().filter(|actor| actor.state != State::Ended) {
            let sum = sums.entry(actor.protocol).or_default();
            sum.actors += 1;
            sum.mail += actor.mail;
            if actor.capacity.is_none() {
                sum.unbounded_mail += actor.in_mailbox();
            }
            if let Some(parent) = actor.parent.and_then(|id| find(actors, id)) {
                self.kind(parent.protocol).children.insert(actor.protocol);
            }
            if actor.in_hand.is_some() {
                let kind = self.kind(actor.protocol);
                kind.busy += 1.0;
                if let Some(wait) = actor.waits_for.first()
                    && wait.protocol != actor.protocol
                {
                    *kind.waits_for.entry(wait.protocol).or_default() += 1.0;
                }
            }
        }
        for protocol in sums.keys() {
            self.kind(protocol);
        }
        for (protocol, kind) in &mut self.kinds {
            let sum = sums.remove(protocol).unwrap_or_default();
            kind.expected_actors = declared.expected_actors.get(protocol).copied().unwrap_or(0);
            if sum.actors > 0 {
                let continued = kind.population.filter(|_| kind.actors.latest() > 0);
                kind.population = Some(Population {
                    first_seen: continued.map_or(tick.now, |population| population.first_seen),
                    last_seen: tick.now,
                    actors: sum.actors,
                });
            }
            kind.actors.note(tick.now, sum.actors);
            kind.mail.note(tick.now, sum.mail);
            kind.unbounded_mail.note(tick.now, sum.unbounded_mail);
        }
    }

    fn kind(&mut self, protocol: &'static str) -> &mut Kind {
        self.kinds.entry(protocol).or_default()
    }

    /// Notes the exits and losses of each kind.
    pub(super) fn read_totals(
        &mut self,
        metrics: &SystemMetrics,
        unknown_keys: &UnknownKeys,
        tick: Tick,
    ) {
        for protocol in &metrics.protocols {
            let kind = self.kinds.entry(protocol.name).or_default();
            let excuses = self.excuses.entry(protocol.name).or_default();
            if protocol.spawned > kind.spawned.latest() {
                kind.crashes.wiped_out = None;
            }
            note_totals(kind, excuses, protocol, tick);
            if unknown_keys.explain_losses(protocol.name) {
                kind.losses = Share::default();
            }
        }
    }

    /// Notes the requests of each kind. The totals of the frame must have been read.
    pub(super) fn read_requests(
        &mut self,
        metrics: &SystemMetrics,
        report: &Report,
        actors: &[Actor],
        declared: &Declarations,
        tick: Tick,
    ) {
        for protocol in &metrics.protocols {
            let kind = self.kinds.entry(protocol.name).or_default();
            let excuses = self.excuses.entry(protocol.name).or_default();
            let variants = protocol.messages.iter().map(|message| {
                (
                    message.name,
                    RequestCounts::of(protocol, message, report),
                    &message.last_errors[..],
                )
            });
            let others = (
                UNKNOWN,
                RequestCounts::without_variant(protocol, report),
                &[][..],
            );
            for (message, counts, errors) in variants.chain([others]) {
                let key = (protocol.name, message);
                let before = self.before.insert(key, counts).unwrap_or_default();
                if tick.n == 1 || counts.failed() == 0 {
                    continue;
                }
                let mut new = counts.since(before);
                let all = new.requests();
                let after_exit = new.after_exit.min(new.failures.refused);
                new.failures.refused -= excuse(&mut excuses.refusals, after_exit);
                if declared.long_polls.contains_key(&key) {
                    (new.failures.timed_out, new.failures.cancelled) = (0, 0);
                }
                if declared.expected_failures.contains(&key) {
                    (new.failures.refused, new.failures.cancelled, new.errors) = (0, 0, 0);
                }
                let requests = kind.requests.entry(message).or_default();
                requests.is_strict = declared.strict_errors.contains(&key);
                note_requests(requests, before, new, all, tick);
                note_errors(requests, errors, actors, tick);
            }
        }
    }

    /// Adds the growth and the trouble of each kind to a frame.
    pub(super) fn describe(&self, frame: &mut Frame, tick: Tick) {
        for protocol in &mut frame.protocols {
            if let Some(kind) = self.kinds.get(protocol.name) {
                protocol.actor_growth = kind.actors.growth(tick.recorded);
                protocol.mail_growth = kind.mail.growth(tick.recorded);
            }
            let problems = frame.health.problems.iter();
            let own = problems.filter(|problem| problem.protocol == Some(protocol.name));
            protocol.trouble = own.map(|problem| problem.severity).max();
        }
    }

    /// Notes which kinds have lost all their actors. The crashes of the frame must have been added.
    pub(super) fn read_crashes(&mut self, tick: Tick) {
        for kind in self.kinds.values_mut() {
            kind.crashes.recent.note(tick.clock, 0);
            // The next message starts a key again.
            if kind.actors.latest() > 0 || kind.is_keyed {
                kind.crashes.wiped_out = None;
            } else if is_wiped_out(kind, tick) {
                kind.crashes.wiped_out.get_or_insert(tick.now);
            }
        }
    }
}

/// Returns true if the last actors of a kind have just crashed, and they were many or had lived since
/// the start of the program. A job that crashes leaves nothing missing.
fn is_wiped_out(kind: &Kind, tick: Tick) -> bool {
    let recent = &kind.crashes.recent;
    kind.population.is_some_and(|last| {
        // The snapshot is older than the events, so it may have the actors for one more frame.
        let has_just_gone = tick.now - last.last_seen <= tick.step * 2.5;
        let is_resident =
            last.first_seen <= START && last.last_seen - last.first_seen >= tick.clock.window;
        let matters = last.actors >= REPEATED || is_resident;
        has_just_gone
            && matters
            && recent.last() >= Some(last.last_seen)
            && recent.lately(tick.clock) * 2 >= last.actors
    })
}

fn note_totals(kind: &mut Kind, excuses: &mut Excuses, protocol: &ProtocolMetrics, tick: Tick) {
    let sum = |count: fn(&MessageMetrics) -> u64| protocol.messages.iter().map(count).sum::<u64>();
    let handled = sum(|message| message.handled + message.forwarded);
    // The other drops of a protocol are values of topics and recipients, dropped by a policy.
    let lost = sum(|message| message.dropped.saturating_sub(message.overflowed));
    let exited = protocol.spawned.saturating_sub(protocol.actors);
    if tick.n > 1 {
        let exits = exited.saturating_sub(excuses.exited) as f64;
        kind.exits += exits;
        // A sender may learn of an exit much later, so excuses fade more slowly than the rest.
        let fading = tick.fading().cbrt();
        excuses.losses = excuses.losses * fading + exits * LOSSES_OF_AN_EXIT;
        excuses.refusals = excuses.refusals * fading + exits * REFUSALS_OF_AN_EXIT;
        if exits > 0.0 || protocol.actors > 0 {
            excuses.had_actors_at = tick.now;
        } else if tick.now - excuses.had_actors_at > tick.clock.stuck_after {
            // These actors did not come and go. They are gone.
            excuses.refusals = 0.0;
        }
        let new = lost.saturating_sub(excuses.lost);
        let all = new + handled.saturating_sub(kind.handled.latest());
        let unexplained = new - excuse(&mut excuses.losses, new);
        kind.losses.note(tick.clock, unexplained, all, FAILURES);
    }
    (excuses.exited, excuses.lost) = (exited.max(excuses.exited), lost.max(excuses.lost));
    kind.spawned.note(tick.now, protocol.spawned);
    kind.handled.note(tick.now, handled);
}

/// Uses up excuses for at most `count` failures, and returns how many are excused.
fn excuse(excuses: &mut f64, count: u64) -> u64 {
    let excused = count.min(excuses.round() as u64);
    *excuses = (*excuses - excused as f64).max(0.0);
    excused
}

fn note_requests(
    requests: &mut Requests,
    before: RequestCounts,
    mut new: RequestCounts,
    all: u64,
    tick: Tick,
) {
    let cancelled = std::mem::take(&mut new.failures.cancelled);
    requests
        .cancellations
        .note(tick.clock, cancelled, all, CANCELLATIONS);
    let failed = new.failures.total();
    requests.failures.note(tick.clock, failed, all, FAILURES);
    if requests.errors.high_since.is_none() {
        let good = before.answers.saturating_sub(before.errors);
        requests.has_worked = good >= GOOD_ANSWERS.max(before.errors);
    }
    requests.errors.note(
        tick.clock,
        new.errors,
        new.answers,
        if requests.is_strict { FAILURES } else { ERRORS },
    );

    for (kind, count) in new.failures.by_kind() {
        let faded = requests.by_kind.entry(kind).or_default();
        *faded = *faded * tick.fading() + count as f64;
    }
    let weight = |kind: &FailureKind| requests.by_kind.get(kind).copied().unwrap_or(0.0);
    let most = requests.by_kind.iter().max_by(|a, b| a.1.total_cmp(b.1));
    // Two kinds that are about equally frequent must not take turns in the headline.
    if let Some((kind, count)) = most
        && *count > requests.prevailing.as_ref().map_or(0.0, weight) * 2.0
    {
        requests.prevailing = Some(*kind);
    }
}

fn note_errors(requests: &mut Requests, errors: &[LastError], actors: &[Actor], tick: Tick) {
    for error in errors {
        let (quote, who) = requests.quotes.entry(error.kind).or_default();
        let is_new = seconds(error.at) >= tick.now - tick.step * 2.0 || who.is_none();
        if is_new && quote.offer(tick.clock, &error.text) != Offered::Different {
            *who = Some(reference(actors, &error.actor));
        }
    }
}
