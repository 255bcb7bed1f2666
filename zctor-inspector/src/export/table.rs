//! The table of the system's metrics. Tests compare it with docs/observing/metrics.md and the Grafana dashboard.

use std::time::Duration;

use zctor::observe::{
    ActorSnapshot, FailureKind, MessageMetrics, ProtocolMetrics, SystemMetrics, WorkerMetrics,
};

use super::family::Kind::{Counter, Gauge, Histogram};
use super::family::Value::{Count, Time, Times};
use super::family::{Family, Labels, Series, Value};
use super::reading::{Live, Reading, mail};
use crate::model::text::UNKNOWN;
use crate::record::process::Usage;

/// The metrics whose number of series does not depend on the number of actors.
pub(super) const GENERAL: &[Family] = &[
    Family::new(
        Gauge,
        "zctor_system_info",
        "The name of the system and the mode of its metrics: off, sampled or exact.",
        info,
    ),
    Family::new(
        Gauge,
        "zctor_uptime_seconds",
        "Time since the start of the system.",
        |reading| vec![(Labels::new(), Time(reading.snapshot.uptime))],
    ),
    Family::new(Gauge, "zctor_actors", "Live actors.", |reading| {
        of_live(reading, |live| Count(live.actors))
    }),
    Family::new(
        Gauge,
        "zctor_mailbox_messages",
        "Messages that wait in mailboxes.",
        |reading| of_live(reading, |live| Count(live.mail)),
    ),
    Family::new(
        Gauge,
        "zctor_mailbox_age_seconds",
        "Age of the oldest message that waits, a lower bound.",
        oldest_mail,
    )
    .sampled(),
    Family::new(
        Gauge,
        "zctor_breakers_open",
        "Circuit breakers that are open.",
        |reading| of_live(reading, |live| Count(live.open_breakers)),
    ),
    Family::new(
        Counter,
        "zctor_actors_spawned_total",
        "Actors that were spawned.",
        |reading| of_protocols(reading, |protocol| Count(protocol.spawned)),
    ),
    Family::new(
        Counter,
        "zctor_restarts_total",
        "Restarts of actors by their supervisors.",
        |reading| of_protocols(reading, |protocol| Count(protocol.restarts)),
    ),
    Family::new(
        Counter,
        "zctor_messages_handled_total",
        "Messages that were handled, the failed ones included.",
        |reading| of_messages(reading, |message| Count(message.handled)),
    ),
    Family::new(
        Counter,
        "zctor_messages_failed_total",
        "Messages whose handlers panicked or returned an error.",
        |reading| of_messages(reading, |message| Count(message.failed)),
    ),
    Family::new(
        Counter,
        "zctor_messages_dropped_total",
        "Messages that were accepted and never handled.",
        dropped,
    ),
    Family::new(
        Counter,
        "zctor_messages_replaced_total",
        "Queued #[latest] messages that a newer one replaced.",
        |reading| of_messages(reading, |message| Count(message.replaced)),
    ),
    Family::new(
        Counter,
        "zctor_messages_returned_total",
        "Messages that were refused and returned to their senders.",
        |reading| of_protocols(reading, |protocol| Count(protocol.returned)),
    ),
    Family::new(
        Counter,
        "zctor_messages_overflowed_total",
        "Messages that the overflow policy of a full mailbox dropped. They also count as dropped.",
        |reading| of_messages(reading, |message| Count(message.overflowed)),
    ),
    Family::new(
        Counter,
        "zctor_messages_forwarded_total",
        "Messages that were passed to another node or to a replica group.",
        |reading| of_messages(reading, |message| Count(message.forwarded)),
    ),
    Family::new(
        Counter,
        "zctor_requests_failed_total",
        "Requests that failed. The kind error is the declared error.",
        failed_requests,
    ),
    Family::new(
        Counter,
        "zctor_requests_skipped_total",
        "Asks whose handlers did not run because the caller had gone. They also count as handled.",
        |reading| of_messages(reading, |message| Count(message.skipped)),
    ),
    Family::new(
        Histogram,
        "zctor_handling_seconds",
        "Time from the start of a handler to its end.",
        |reading| of_messages(reading, |message| Times(message.handling.clone())),
    )
    .sampled(),
    Family::new(
        Histogram,
        "zctor_queue_seconds",
        "Time that a message waited in its mailbox.",
        |reading| of_messages(reading, |message| Times(message.waiting.clone())),
    )
    .sampled(),
    Family::new(
        Histogram,
        "zctor_ready_wait_seconds",
        "Time that a ready actor waited for a worker thread.",
        |reading| of_system(reading, |system| Times(system.ready_wait.clone())),
    )
    .sampled(),
    Family::new(
        Counter,
        "zctor_worker_busy_seconds_total",
        "Time that a worker thread was busy.",
        |reading| of_workers(reading, |worker| Time(worker.busy)),
    ),
    Family::new(
        Counter,
        "zctor_worker_steals_total",
        "Times that a worker thread took tasks from another.",
        |reading| of_workers(reading, |worker| Count(worker.steals)),
    ),
    Family::new(
        Gauge,
        "zctor_workers_blocked",
        "Worker threads that a handler blocks.",
        |reading| of_system(reading, |system| Count(system.blocked_workers as u64)),
    ),
    Family::new(
        Gauge,
        "zctor_process_resident_memory_bytes",
        "Resident memory of the process. Needs Linux, and metrics on.",
        |reading| of_process(reading, |usage| Some(Count(usage.memory))),
    )
    .optional(),
    Family::new(
        Gauge,
        "zctor_process_memory_limit_bytes",
        "Memory limit of the container. Needs Linux, metrics on, and a limit.",
        |reading| of_process(reading, |usage| usage.memory_limit.map(Count)),
    )
    .optional()
    .when_gone(f64::NAN),
    Family::new(
        Counter,
        "zctor_process_cpu_seconds_total",
        "User and system CPU time of the process. Needs Linux, and metrics on.",
        |reading| {
            of_process(reading, |usage| {
                Duration::try_from_secs_f64(usage.cpu_seconds)
                    .ok()
                    .map(Time)
            })
        },
    )
    .optional(),
];

/// The metrics with a series for each live actor. They have names of their own, so that a sum
/// over a general metric counts nothing twice.
pub(super) const BY_ACTOR: &[Family] = &[
    Family::new(
        Gauge,
        "zctor_actor_mailbox_messages",
        "Messages that wait in the mailbox of an actor.",
        |reading| of_actors(reading, |actor| Some(Count(mail(actor)))),
    ),
    Family::new(
        Counter,
        "zctor_actor_messages_handled_total",
        "Messages that an actor handled, the failed ones included.",
        |reading| of_actors(reading, |actor| Some(Count(actor.stats.handled()))),
    ),
    Family::new(
        Counter,
        "zctor_actor_messages_failed_total",
        "Messages whose handlers in an actor panicked or returned an error.",
        |reading| of_actors(reading, |actor| Some(Count(actor.stats.failed()))),
    ),
    Family::new(
        Counter,
        "zctor_actor_messages_dropped_total",
        "Messages that an actor accepted and never handled.",
        |reading| of_actors(reading, |actor| Some(Count(actor.metrics.as_ref()?.lost))),
    ),
    Family::new(
        Counter,
        "zctor_actor_restarts_total",
        "Restarts of an actor.",
        |reading| of_actors(reading, |actor| Some(Count(actor.restarts))),
    ),
    Family::new(
        Counter,
        "zctor_actor_handling_seconds_total",
        "Time that an actor spent in its handlers.",
        |reading| {
            of_actors(reading, |actor| {
                Some(Time(actor.metrics.as_ref()?.handling_total))
            })
        },
    )
    .sampled(),
];

fn info(reading: &Reading) -> Series {
    let name = ("name", reading.snapshot.name.clone());
    vec![(vec![name, ("metrics", reading.mode().to_owned())], Count(1))]
}

fn oldest_mail(reading: &Reading) -> Series {
    match reading.metrics {
        Some(_) => of_live(reading, |live| Time(live.oldest_mail)),
        None => Series::new(),
    }
}

/// Returns the drops by variant, and the rest under a name that no variant can have.
fn dropped(reading: &Reading) -> Series {
    let mut series = of_messages(reading, |message| Count(message.dropped));
    for protocol in protocols(reading) {
        let known = protocol
            .messages
            .iter()
            .map(|message| message.dropped)
            .sum();
        let rest = Count(protocol.dropped.saturating_sub(known));
        series.push((message_labels(protocol, UNKNOWN), rest));
    }
    series
}

/// Returns each kind even while it is 0, because `rate` misses the first increase of a new series.
fn failed_requests(reading: &Reading) -> Series {
    let mut series = Series::new();
    for protocol in protocols(reading) {
        let mut add = |message, kind: &str, count| {
            let mut labels = message_labels(protocol, message);
            labels.push(("kind", kind.to_owned()));
            series.push((labels, Count(count)));
        };
        for message in &protocol.messages {
            add(message.name, "error", message.errors);
        }
        for &kind in &FailureKind::ALL[..] {
            let mut rest = protocol.failures.of(kind);
            for message in &protocol.messages {
                add(message.name, kind.name(), message.failures.of(kind));
                rest = rest.saturating_sub(message.failures.of(kind));
            }
            // Few programs have values that a `Recipient` returns, so these series come on demand.
            if rest > 0 {
                add(UNKNOWN, kind.name(), rest);
            }
        }
    }
    series
}

fn protocols(reading: &Reading) -> impl Iterator<Item = &ProtocolMetrics> {
    reading.metrics.iter().flat_map(|system| &system.protocols)
}

fn message_labels(protocol: &ProtocolMetrics, message: &str) -> Labels {
    vec![
        ("protocol", protocol.name.to_owned()),
        ("message", message.to_owned()),
    ]
}

fn of_system(reading: &Reading, value: fn(&SystemMetrics) -> Value) -> Series {
    reading
        .metrics
        .iter()
        .map(|system| (Labels::new(), value(system)))
        .collect()
}

fn of_process(reading: &Reading, value: fn(&Usage) -> Option<Value>) -> Series {
    let value = reading.process.as_ref().and_then(value);
    Series::from_iter(value.map(|value| (Labels::new(), value)))
}

fn of_workers(reading: &Reading, value: fn(&WorkerMetrics) -> Value) -> Series {
    let workers = reading.metrics.iter().flat_map(|system| &system.workers);
    workers
        .map(|worker| (vec![("worker", worker.index.to_string())], value(worker)))
        .collect()
}

fn of_live(reading: &Reading, value: fn(&Live) -> Value) -> Series {
    reading
        .live
        .iter()
        .map(|(&name, live)| (vec![("protocol", name.to_owned())], value(live)))
        .collect()
}

fn of_protocols(reading: &Reading, value: fn(&ProtocolMetrics) -> Value) -> Series {
    protocols(reading)
        .map(|protocol| {
            (
                vec![("protocol", protocol.name.to_owned())],
                value(protocol),
            )
        })
        .collect()
}

fn of_messages(reading: &Reading, value: fn(&MessageMetrics) -> Value) -> Series {
    let mut series = Series::new();
    for protocol in protocols(reading) {
        for message in &protocol.messages {
            series.push((message_labels(protocol, message.name), value(message)));
        }
    }
    series
}

fn of_actors(reading: &Reading, value: fn(&ActorSnapshot) -> Option<Value>) -> Series {
    let series = |actor: &ActorSnapshot| {
        let mut labels = vec![
            ("protocol", actor.label.protocol().to_owned()),
            ("actor", actor.label.id().get().to_string()),
        ];
        labels.extend(actor.label.name().map(|name| ("name", name.to_owned())));
        Some((labels, value(actor)?))
    };
    // Prometheus stores every series that it has seen, and keys have no bound.
    let actors = reading.snapshot.actors.iter();
    actors
        .filter(|actor| actor.label.key().is_none())
        .filter_map(series)
        .collect()
}
