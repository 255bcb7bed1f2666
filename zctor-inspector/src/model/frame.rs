//! One moment of a system.

use std::rc::Rc;

use serde::Serialize;
use zctor::observe::FailureKind;

use super::actor::{ActorRef, is_default};
use super::health::{Health, Severity, optional_severity, severity};

/// The number of frames that are kept.
pub(crate) const FRAMES: usize = 300;

/// A frame without the rows of its actors.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Frame {
    pub(crate) n: u64,
    pub(crate) at: f64,
    pub(crate) window: f64,
    pub(crate) health: Health,
    pub(crate) totals: Totals,
    pub(crate) workers: Vec<Worker>,
    pub(crate) protocols: Vec<Protocol>,
    pub(crate) lists: Lists,
    pub(crate) graph: Graph,
    pub(crate) process: Option<Process>,
    pub(crate) panels: Vec<Panel>,
    /// The protocols of zctor's own actors, which clients hide while those actors are well.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) internal_protocols: Vec<&'static str>,
    /// The active keyed actors that have no row.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) unlisted_keys: u64,
    pub(crate) cut: bool,
}

/// The figures of a frame for the strip of the last minutes.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Point {
    pub(crate) n: u64,
    pub(crate) at: f64,
    pub(crate) actors: u64,
    pub(crate) rate: f64,
    pub(crate) mail: u64,
    pub(crate) p99: Option<f64>,
    pub(crate) busy: Option<f64>,
    pub(crate) failed: u64,
    pub(crate) lost: u64,
    pub(crate) restarts: u64,
    pub(crate) crashes: u64,
    pub(crate) problems: usize,
    pub(crate) failures: u64,
    #[serde(serialize_with = "severity")]
    pub(crate) severity: Severity,
    pub(crate) memory: Option<u64>,
    pub(crate) cpu: Option<f64>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Totals {
    pub(crate) actors: u64,
    pub(crate) rate: f64,
    pub(crate) mail: u64,
    pub(crate) handled: u64,
    pub(crate) failed: u64,
    pub(crate) lost: u64,
    pub(crate) restarts: u64,
    pub(crate) busy: Option<f64>,
    pub(crate) blocked_workers: Option<usize>,
    pub(crate) handling: Option<Timing>,
    pub(crate) waiting: Option<Timing>,
    pub(crate) ready_wait: Option<Timing>,
    #[serde(flatten)]
    pub(crate) requests: Failed,
}

/// The failed requests of a variant, a protocol or the system. With metrics off they are unknown.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Failed {
    pub(crate) failures: Option<Failures>,
    /// The answers since the start that were the handler's declared error.
    pub(crate) errors: u64,
    /// The failures and the declared errors, a second.
    pub(crate) failure_rate: Option<f64>,
    /// The share of the worst variant: see `take_worst_share`.
    pub(crate) failure_share: Option<f64>,
    pub(crate) skipped: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Failures {
    pub(crate) timed_out: u64,
    pub(crate) cancelled: u64,
    pub(crate) refused: u64,
    pub(crate) crashed: u64,
    pub(crate) unreachable: u64,
}

impl Failures {
    pub(crate) fn by_kind(self) -> [(FailureKind, u64); 5] {
        [
            (FailureKind::TimedOut, self.timed_out),
            (FailureKind::Cancelled, self.cancelled),
            (FailureKind::Refused, self.refused),
            (FailureKind::Crashed, self.crashed),
            (FailureKind::Unreachable, self.unreachable),
        ]
    }

    pub(crate) fn total(self) -> u64 {
        self.by_kind().iter().map(|(_, count)| count).sum()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Process {
    pub(crate) memory: u64,
    pub(crate) memory_limit: Option<u64>,
    pub(crate) memory_growth: i64,
    pub(crate) cpu: f64,
}

/// A table of another crate.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Panel {
    pub(crate) title: &'static str,
    pub(crate) columns: &'static [&'static str],
    pub(crate) rows: Vec<PanelRow>,
    pub(crate) left_out: usize,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) first_page: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) note: Option<&'static str>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct PanelRow {
    #[serde(serialize_with = "severity")]
    pub(crate) severity: Severity,
    pub(crate) cells: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Timing {
    pub(crate) count: u64,
    pub(crate) mean: f64,
    pub(crate) p50: f64,
    pub(crate) p90: f64,
    pub(crate) p99: f64,
    pub(crate) max: f64,
    pub(crate) sampled: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Worker {
    pub(crate) index: usize,
    pub(crate) busy: f64,
    pub(crate) steals: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Protocol {
    pub(crate) name: &'static str,
    pub(crate) actors: u64,
    pub(crate) mail: u64,
    pub(crate) rate: f64,
    pub(crate) restarts: u64,
    pub(crate) p99: Option<f64>,
    pub(crate) spawned: u64,
    pub(crate) actor_growth: i64,
    pub(crate) mail_growth: i64,
    #[serde(serialize_with = "optional_severity")]
    pub(crate) trouble: Option<Severity>,
    #[serde(flatten)]
    pub(crate) requests: Failed,
    pub(crate) messages: Vec<Message>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Message {
    pub(crate) name: &'static str,
    pub(crate) rate: f64,
    pub(crate) handled: u64,
    pub(crate) failed: u64,
    pub(crate) dropped: u64,
    pub(crate) handling: Option<Timing>,
    pub(crate) waiting: Option<Timing>,
    #[serde(flatten)]
    pub(crate) requests: Failed,
    pub(crate) last_error: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Lists {
    pub(crate) mail: Vec<MostMail>,
    pub(crate) slowest: Vec<Slowest>,
    pub(crate) failures: Vec<MostFailures>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct MostMail {
    pub(crate) actor: ActorRef,
    pub(crate) mail: u64,
    pub(crate) growth: i64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Slowest {
    pub(crate) protocol: &'static str,
    pub(crate) message: &'static str,
    pub(crate) p99: f64,
    pub(crate) mean: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct MostFailures {
    pub(crate) actor: ActorRef,
    pub(crate) failed: u64,
    pub(crate) restarts: u64,
}

/// The graph. Its edges are ordered by rate, the busiest first.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(crate) struct Graph {
    pub(crate) groups: Vec<Group>,
    pub(crate) counted: bool,
    pub(crate) sampled: bool,
    pub(crate) left_out: u64,
    pub(crate) edges: Vec<Edge<Rc<str>>>,
    pub(crate) actor_edges: Vec<Edge<u64>>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Group {
    pub(crate) key: Rc<str>,
    pub(crate) kind: &'static str,
    pub(crate) name: Rc<str>,
    pub(crate) actors: u64,
    pub(crate) mail: u64,
    pub(crate) rate: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Edge<K> {
    pub(crate) from: Option<K>,
    pub(crate) to: K,
    pub(crate) message: &'static str,
    pub(crate) rate: f64,
}
