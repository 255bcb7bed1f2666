//! One actor in a snapshot.

use std::fmt;
use std::time::Duration;

use crate::child_name::ChildName;
use crate::id::{ActorId, ActorLabel};
use crate::lifecycle::stats::Stats;
use crate::metrics::actor::ActorMetrics;
use crate::resilience::breaker_state::CircuitState;

/// One actor in a [`Snapshot`](crate::observe::Snapshot). It displays as one line.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ActorSnapshot {
    /// Its protocol, id and name.
    pub label: ActorLabel,
    /// Its supervisor, its pool, or the actor that has spawned it with `spawn_child`. The parent
    /// is in the same snapshot, and has a lower id.
    pub parent: Option<ActorId>,
    /// Its name among the children of its supervisor or pool.
    pub child_name: Option<ChildName>,
    /// Its role in the tree.
    pub role: Role,
    /// The stage of its life.
    pub state: ActorState,
    /// The hook that it is in: `on_start`, `on_restart` or `on_stop`. The start and the stop of its
    /// children may count as part of it.
    pub hook: Option<&'static str>,
    /// True if it has a thread of its own.
    pub dedicated: bool,
    /// The capacity of its mailbox, if that is bounded. A pool has none; its workers may.
    pub capacity: Option<usize>,
    /// Its message counts and its age. The counts of a pool do not include its workers.
    pub stats: Stats,
    /// The number of messages that have left its mailbox, and wait in or behind an open batch.
    /// `stats` counts them as queued; the mail of `metrics` does not have them.
    pub collected: u64,
    /// The number of states that it has had under this id. A child that was replaced begins anew.
    pub incarnation: u64,
    /// The number of times that its supervisor has started it again, for any reason.
    pub restarts: u64,
    /// The restart limit of a supervisor or pool, which all its children share. None for a pool
    /// with [`max_restarts_per_worker`](crate::ActorPoolBuilder::max_restarts_per_worker), whose
    /// workers share no limit.
    pub restart_budget: Option<RestartBudget>,
    /// The [`left`](RestartBudget::left) of its supervisor, or of its own budget in a pool that has
    /// one for each worker. None for an actor that is never restarted: one without a supervisor, or
    /// a temporary child.
    pub restarts_left: Option<u32>,
    /// The actors that it waits for: at most 64 of a handler. Waits in piped futures do not block
    /// the actor, and are not listed.
    pub waits_for: Vec<WaitsFor>,
    /// The variants with `#[breaker]`, and the states of their breakers. After its recovery time a
    /// breaker is shown as half open, as the next call would find it.
    pub breakers: Vec<(&'static str, CircuitState)>,
    /// Its times, its mail by variant and the message in hand. None if metrics are off.
    pub metrics: Option<ActorMetrics>,
}

/// The role of an actor in a tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Role {
    /// An `#[actor]`. It may have children by `spawn_child`.
    Worker,
    /// A `#[supervisor]`.
    Supervisor,
    /// The supervisor of the workers of a pool.
    Pool,
}

/// The stage of an actor's life. It displays as one word in lower case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ActorState {
    /// It is reserved, or its first start has not ended.
    Starting,
    /// It handles messages, or waits for them.
    Running,
    /// It takes no messages for now: see [`pause_actor`](crate::System::pause_actor).
    Paused,
    /// It is stopped for a restart, waits for its next state, or starts with that state.
    Restarting,
    /// It was stopped or killed, or has crashed, and has not ended yet.
    Stopping,
}

/// The restart limit of a supervisor, and the rest of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RestartBudget {
    /// The restarts that it would make now. At 0 it gives up when a child needs one.
    pub left: u32,
    /// The restarts that are allowed in any period of the length `within`.
    pub max: u32,
    /// The time for which a restart counts.
    pub within: Duration,
}

/// A wait for another actor. It displays like ``Bank#2 to answer `Charge` ``.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WaitsFor {
    /// The awaited actor. It may have ended, or belong to another system.
    pub actor: ActorLabel,
    /// The variant for [`WaitKind::Answer`] and [`WaitKind::Capacity`], and a text such as "start
    /// a child" for [`WaitKind::Command`].
    pub message: &'static str,
    /// The awaited event.
    pub kind: WaitKind,
}

/// The event that an actor waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum WaitKind {
    /// The answer to an ask.
    Answer,
    /// Room in a full mailbox.
    Capacity,
    /// The start of the actor. A supervisor handles messages while it waits for that of a child.
    Start,
    /// The end of the actor. A supervisor handles messages while it waits for that of a child.
    End,
    /// The end of a command to a supervisor.
    Command,
    /// A state from its supervisor, for its start or restart.
    Supervisor,
}

impl fmt::Display for ActorState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            ActorState::Starting => "starting",
            ActorState::Running => "running",
            ActorState::Paused => "paused",
            ActorState::Restarting => "restarting",
            ActorState::Stopping => "stopping",
        })
    }
}

impl fmt::Display for WaitsFor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let WaitsFor { actor, message, .. } = self;
        match self.kind {
            WaitKind::Answer => write!(f, "{actor} to answer `{message}`"),
            WaitKind::Capacity => write!(f, "{actor} to have room for `{message}`"),
            WaitKind::Start => write!(f, "{actor} to start"),
            WaitKind::End => write!(f, "{actor} to stop"),
            WaitKind::Command => write!(f, "{actor} to {message}"),
            WaitKind::Supervisor => write!(f, "{actor} to start it"),
        }
    }
}

impl fmt::Display for ActorSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.label, self.state)?;
        if let Some(metrics) = &self.metrics
            && let Some(in_hand) = &metrics.in_hand
        {
            write!(f, ", handles `{}`", in_hand.message)?;
        }
        match (self.stats.queued, self.capacity) {
            (0, _) => {}
            (queued, None) => write!(f, ", {queued} queued")?,
            (queued, Some(capacity)) => write!(f, ", {queued} of {capacity} queued")?,
        }
        match self.restarts {
            0 => {}
            1 => f.write_str(", 1 restart")?,
            restarts => write!(f, ", {restarts} restarts")?,
        }
        if let Some(RestartBudget { left, max, .. }) = self.restart_budget {
            write!(f, ", {left} of {max} restarts left")?;
        }
        for (message, state) in &self.breakers {
            if *state != CircuitState::Closed {
                write!(f, ", breaker of `{message}` {state}")?;
            }
        }
        match &self.waits_for[..] {
            [] => Ok(()),
            [wait] => write!(f, ", waits for {wait}"),
            [wait, more @ ..] => write!(f, ", waits for {wait} and {} more", more.len()),
        }
    }
}
