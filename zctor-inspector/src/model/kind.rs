//! The memory of a kind of actor, which is all actors of one protocol. Unlike the rows, it outlives
//! them, and includes actors that lived only between two frames.

use std::collections::{BTreeMap, BTreeSet};

use zctor::observe::FailureKind;

use super::actor::ActorRef;
use super::recurrence::{Quote, Recurrence};
use super::share::Share;
use super::trend::Trend;

pub(crate) type Kinds = BTreeMap<&'static str, Kind>;

#[derive(Debug, Default)]
pub(crate) struct Kind {
    pub(crate) actors: Trend,
    /// True if it has had keyed actors, which come and go by themselves.
    pub(crate) is_keyed: bool,
    /// The number of actors that the program has declared to be ordinary.
    pub(crate) expected_actors: u64,
    /// The actors that it had when it last had any.
    pub(crate) population: Option<Population>,
    /// All waiting messages, and those in unbounded mailboxes.
    pub(crate) mail: Trend,
    pub(crate) unbounded_mail: Trend,
    /// Counts since the start. They stay 0 with metrics off.
    pub(crate) spawned: Trend,
    pub(crate) handled: Trend,
    /// The actors that have exited, each frame's count fading within a window.
    pub(crate) exits: f64,
    /// The variants of which a request has ever failed.
    pub(crate) requests: BTreeMap<&'static str, Requests>,
    pub(crate) losses: Share,
    pub(crate) crashes: Crashes,
    /// The id of the actor in its last event of an exit, and the number of that event.
    pub(crate) last_exit: Option<(u64, u64)>,
    /// The actors that are in a handler, and those among them that wait for each other kind. Both
    /// fade like `exits`.
    pub(crate) busy: f64,
    pub(crate) waits_for: BTreeMap<&'static str, f64>,
    /// The kinds that have been children of this one.
    pub(crate) children: BTreeSet<&'static str>,
}

/// A time in which a kind has had actors in each frame.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Population {
    pub(crate) first_seen: f64,
    pub(crate) last_seen: f64,
    /// The number of actors in the last of those frames.
    pub(crate) actors: u64,
}

/// The failed requests of one variant.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    /// The failures of all kinds but cancellations, which have a share of their own.
    pub(crate) failures: Share,
    pub(crate) cancellations: Share,
    /// The answers that are the handler's declared error.
    pub(crate) errors: Share,
    /// True if most answers were no errors before the share of errors became high.
    pub(crate) has_worked: bool,
    /// True if the program has declared that errors are failures.
    pub(crate) is_strict: bool,
    /// The failures of each kind, fading, and the kind that prevails.
    pub(crate) by_kind: BTreeMap<FailureKind, f64>,
    pub(crate) prevailing: Option<FailureKind>,
    /// An error of each kind, and the actor of the request. `None` is the declared error.
    pub(crate) quotes: BTreeMap<Option<FailureKind>, (Quote, Option<ActorRef>)>,
}

#[derive(Debug, Default)]
pub(crate) struct Crashes {
    pub(crate) recent: Recurrence,
    pub(crate) cause: Quote,
    /// A crash with that cause.
    pub(crate) example: Option<Crash>,
    /// The event of the last crash, whatever its cause, or of the same panic with a backtrace.
    pub(crate) last: Option<u64>,
    /// The time since which no actor is left, because they crashed.
    pub(crate) wiped_out: Option<f64>,
}

#[derive(Clone, Debug)]
pub(crate) struct Crash {
    pub(crate) who: ActorRef,
    pub(crate) is_panic: bool,
    pub(crate) is_at_start: bool,
    /// Such as "in the handler of `Pack`, at src/pack.rs:88:9".
    pub(crate) place: String,
    pub(crate) event: Option<u64>,
}

impl Kind {
    /// Returns the kind for which this one waits during most of its handlers' time.
    pub(crate) fn awaited(&self) -> Option<&'static str> {
        let (kind, waits) = self.waits_for.iter().max_by(|a, b| a.1.total_cmp(b.1))?;
        // A single sighting may be a short wait.
        (*waits > 1.5 && *waits >= self.busy / 2.0).then_some(kind)
    }

    /// Returns the share of the kind's actors that have crashed within the window.
    pub(crate) fn crashed_share(&self, crashes: u64) -> f64 {
        crashes as f64 / (self.actors.latest() as f64 + self.exits.max(crashes as f64)).max(1.0)
    }
}

impl Requests {
    pub(crate) fn quote(&self, kind: Option<FailureKind>) -> (Option<&str>, Option<&ActorRef>) {
        let entry = self.quotes.get(&kind);
        entry.map_or((None, None), |(quote, who)| (quote.text(), who.as_ref()))
    }
}
