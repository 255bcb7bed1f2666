//! Totals, workers and protocols: differences between readings of the metrics.

use std::collections::{BTreeMap, VecDeque};

use zctor::observe::{ProtocolMetrics, SystemMetrics, Times};
use zctor_health::Report;

use super::actors::{Changes, Tick};
use super::counts::{RequestCounts, handled};
use super::keys::UnlistedKeys;
use crate::model::actor::{Actor, State};
use crate::model::encode::{rate, rounded, seconds};
use crate::model::frame::{Failed, Frame, Message, Point, Protocol, Timing, Totals, Worker};
use crate::model::text::{QUOTE_BYTES, bounded};
use crate::model::track::{Faults, WINDOW};

struct Reading {
    handled: u64,
    faults: Faults,
    metrics: Option<SystemMetrics>,
}

/// The readings of the window, oldest first.
#[derive(Default)]
pub(super) struct Figures(VecDeque<Reading>);

impl Figures {
    /// Adds a reading, and returns a frame and a point with its figures.
    pub(super) fn read(
        &mut self,
        metrics: Option<SystemMetrics>,
        report: &Report,
        actors: &[Actor],
        unlisted: &UnlistedKeys,
        changes: &Changes,
        tick: Tick,
    ) -> (Frame, Point) {
        let new = self.reading(metrics, changes);
        let (first, last) = (
            self.0.front().unwrap_or(&new),
            self.0.back().unwrap_or(&new),
        );
        let mut protocols = protocols_of(actors, unlisted);
        let mut frame = Frame {
            n: tick.n,
            at: tick.now,
            window: rounded(tick.window),
            unlisted_keys: unlisted.values().map(|keys| keys.actors).sum(),
            ..Frame::default()
        };
        frame.totals = Totals {
            actors: protocols.values().map(|protocol| protocol.actors).sum(),
            mail: protocols.values().map(|protocol| protocol.mail).sum(),
            rate: rate(new.handled.saturating_sub(first.handled), tick.window),
            handled: new.handled,
            failed: new.faults.failed,
            lost: new.faults.lost,
            restarts: new.faults.restarts,
            ..Totals::default()
        };
        let Faults {
            failed,
            restarts,
            lost,
        } = new.faults.since(last.faults);
        let mut point = Point {
            n: tick.n,
            at: tick.now,
            actors: frame.totals.actors,
            mail: frame.totals.mail,
            rate: rate(new.handled.saturating_sub(last.handled), tick.step),
            failed,
            restarts,
            lost,
            ..Point::default()
        };
        if let (Some(new), Some(first), Some(last)) = (&new.metrics, &first.metrics, &last.metrics)
        {
            let handling = new.handling();
            point.p99 = timing(&handling.since(&last.handling())).map(|timing| timing.p99);
            point.busy = mean_busy(&workers(new, last));
            frame.workers = workers(new, first);
            frame.totals.busy = mean_busy(&frame.workers);
            frame.totals.blocked_workers = Some(new.blocked_workers);
            frame.totals.handling = timing(&handling.since(&first.handling()));
            frame.totals.waiting = timing(&new.waiting().since(&first.waiting()));
            frame.totals.ready_wait = timing(&new.ready_wait.since(&first.ready_wait));
            let [now, at_first, at_last] = [new, first, last].map(|metrics| {
                // The requests of an internal protocol carry calls that are counted already.
                let protocols = metrics.protocols.iter();
                protocols
                    .filter(|protocol| !report.internal.contains(&protocol.name))
                    .map(|protocol| RequestCounts::of_protocol(protocol, report))
                    .fold(RequestCounts::default(), RequestCounts::plus)
            });
            frame.totals.requests = failed_requests(now, at_first, tick.window);
            point.failures = now.since(at_last).failed();
            for protocol in &new.protocols {
                let earlier = first
                    .protocols
                    .binary_search_by_key(&protocol.name, |old| old.name);
                let earlier = earlier.ok().map(|index| &first.protocols[index]);
                measure(
                    protocols.entry(protocol.name).or_default(),
                    protocol,
                    earlier,
                    report,
                    tick.window,
                );
            }
            let counted = protocols
                .values()
                .filter(|it| !report.internal.contains(&it.name));
            take_worst_share(
                &mut frame.totals.requests,
                counted.flat_map(|it| &it.messages),
            );
        }
        frame.protocols = protocols.into_values().collect();
        if self.0.len() == WINDOW {
            self.0.pop_front();
        }
        self.0.push_back(new);
        (frame, point)
    }

    fn reading(&self, metrics: Option<SystemMetrics>, changes: &Changes) -> Reading {
        let Some(metrics) = metrics else {
            let (handled, mut faults) = self
                .0
                .back()
                .map(|last| (last.handled, last.faults))
                .unwrap_or_default();
            faults.add(changes.faults);
            return Reading {
                handled: handled + changes.handled,
                faults,
                metrics: None,
            };
        };
        let mut faults = Faults::default();
        for protocol in &metrics.protocols {
            faults.add(Faults {
                failed: protocol.messages.iter().map(|message| message.failed).sum(),
                restarts: protocol.restarts,
                lost: protocol.dropped,
            });
        }
        let messages = metrics.protocols.iter().flat_map(|it| &it.messages);
        Reading {
            handled: messages.map(handled).sum(),
            faults,
            metrics: Some(metrics),
        }
    }
}

/// Returns true if enums with different variants have this name.
pub(super) fn is_ambiguous(metrics: Option<&SystemMetrics>, name: &str) -> bool {
    let protocols = metrics.iter().flat_map(|metrics| &metrics.protocols);
    let named = protocols.filter(|protocol| protocol.name == name);
    let mut variants = named.map(|protocol| protocol.messages.iter().map(|message| message.name));
    let first = variants.next();
    first.is_some_and(|first| variants.any(|other| other.ne(first.clone())))
}

/// Orders the protocols by name, and merges enums of one name: labels do not tell them apart.
pub(super) fn by_name(mut metrics: SystemMetrics) -> SystemMetrics {
    metrics.protocols.sort_by_key(|protocol| protocol.name);
    metrics.protocols.dedup_by(|other, kept| {
        if other.name != kept.name {
            return false;
        }
        kept.actors += other.actors;
        kept.spawned += other.spawned;
        kept.failures.merge(&other.failures);
        kept.restarts += other.restarts;
        kept.returned += other.returned;
        kept.dropped += other.dropped;
        for message in other.messages.drain(..) {
            let Some(same) = kept
                .messages
                .iter_mut()
                .find(|each| each.name == message.name)
            else {
                kept.messages.push(message);
                continue;
            };
            same.handled += message.handled;
            same.failed += message.failed;
            same.dropped += message.dropped;
            same.failures.merge(&message.failures);
            same.skipped += message.skipped;
            same.errors += message.errors;
            same.overflowed += message.overflowed;
            same.forwarded += message.forwarded;
            same.last_errors.extend(message.last_errors);
            same.handling.merge(&message.handling);
            same.waiting.merge(&message.waiting);
        }
        true
    });
    metrics
}

pub(crate) fn timing(times: &Times) -> Option<Timing> {
    (times.timed() > 0).then(|| Timing {
        count: times.count(),
        mean: seconds(times.mean()),
        p50: seconds(times.percentile(50.0)),
        p90: seconds(times.percentile(90.0)),
        p99: seconds(times.percentile(99.0)),
        max: seconds(times.max()),
        sampled: times.is_sampled(),
    })
}

fn protocols_of(actors: &[Actor], unlisted: &UnlistedKeys) -> BTreeMap<&'static str, Protocol> {
    let mut protocols = BTreeMap::<_, Protocol>::new();
    for (&name, keys) in unlisted {
        let protocol = protocols.entry(name).or_default();
        (protocol.name, protocol.actors, protocol.mail) = (name, keys.actors, keys.mail);
    }
    for actor in actors.iter().filter(|actor| actor.state != State::Ended) {
        let protocol = protocols.entry(actor.protocol).or_default();
        protocol.name = actor.protocol;
        protocol.actors += 1;
        protocol.mail += actor.mail;
        protocol.rate = rounded(protocol.rate + actor.rate);
        protocol.restarts += actor.restarts;
    }
    protocols
}

fn measure(
    out: &mut Protocol,
    new: &ProtocolMetrics,
    earlier: Option<&ProtocolMetrics>,
    report: &Report,
    window: f64,
) {
    let counts = |protocol| RequestCounts::of_protocol(protocol, report);
    out.requests = failed_requests(counts(new), earlier.map(counts).unwrap_or_default(), window);
    let messages = earlier.iter().flat_map(|protocol| &protocol.messages);
    let messages: BTreeMap<_, _> = messages.map(|message| (message.name, message)).collect();
    let (none, mut all) = (Times::default(), Times::default());
    for message in &new.messages {
        let old = messages.get(message.name);
        let handling = message
            .handling
            .since(old.map_or(&none, |old| &old.handling));
        all.merge(&handling);
        let before = earlier
            .zip(old)
            .map(|(protocol, old)| RequestCounts::of(protocol, old, report))
            .unwrap_or_default();
        let last_error = message.last_errors.iter().max_by_key(|error| error.at);
        out.messages.push(Message {
            name: message.name,
            rate: rate(
                handled(message).saturating_sub(old.map_or(0, |old| handled(old))),
                window,
            ),
            handled: handled(message),
            failed: message.failed,
            dropped: message.dropped,
            handling: timing(&handling),
            waiting: timing(&message.waiting.since(old.map_or(&none, |old| &old.waiting))),
            requests: failed_requests(RequestCounts::of(new, message, report), before, window),
            last_error: last_error.map(|error| bounded(&error.text, QUOTE_BYTES)),
        });
    }
    take_worst_share(&mut out.requests, &out.messages);
    out.name = new.name;
    out.spawned = new.spawned;
    out.restarts = new.restarts;
    out.rate = rounded(
        out.messages
            .iter()
            .fold(0.0, |sum, message| sum + message.rate),
    );
    out.p99 = timing(&all).map(|timing| timing.p99);
}

fn failed_requests(now: RequestCounts, earlier: RequestCounts, window: f64) -> Failed {
    let new = now.since(earlier);
    Failed {
        failures: Some(now.failures),
        errors: now.errors,
        failure_rate: Some(rate(new.failed(), window)),
        failure_share: Some(rounded(new.failed_share())),
        skipped: now.skipped,
    }
}

/// Gives a sum of variants the share of the worst one. A share of all their messages would be diluted
/// by ticks, stream items and the further asks that a request causes.
///
/// The worst has the greatest product of rate and share. By the rate alone, the ordinary errors of a
/// busy variant would hide an outage, and by the share alone, a single request would.
fn take_worst_share<'a>(sum: &mut Failed, variants: impl IntoIterator<Item = &'a Message>) {
    let harm = |it: &Failed| it.failure_rate.unwrap_or(0.0) * it.failure_share.unwrap_or(0.0);
    let requests = variants.into_iter().map(|it| &it.requests);
    let failing = requests.filter(|it| it.failure_rate > Some(0.0));
    // The sum keeps its own share if only values without a variant fail.
    if let Some(worst) = failing.min_by(|a, b| harm(b).total_cmp(&harm(a))) {
        sum.failure_share = worst.failure_share;
    }
}

fn workers(new: &SystemMetrics, earlier: &SystemMetrics) -> Vec<Worker> {
    let window = seconds(new.uptime.saturating_sub(earlier.uptime)).max(1e-9);
    let pairs = new.workers.iter().zip(&earlier.workers);
    pairs
        .map(|(new, old)| Worker {
            index: new.index,
            busy: rounded((seconds(new.busy.saturating_sub(old.busy)) / window).min(1.0)),
            steals: new.steals.saturating_sub(old.steals),
        })
        .collect()
}

fn mean_busy(workers: &[Worker]) -> Option<f64> {
    let sum: f64 = workers.iter().map(|worker| worker.busy).sum();
    (!workers.is_empty()).then(|| rounded(sum / workers.len() as f64))
}
