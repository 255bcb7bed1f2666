//! One actor in a snapshot.

use std::fmt;
use std::time::Duration;

use zctor_runtime::{ActorId, ActorLabel, ChildName, CircuitState, Stats};

use crate::meters::actor::ActorMetrics;

/// One actor in a [`Snapshot`](crate::Snapshot). It displays as one line.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ActorSnapshot {
    /// The actor's protocol, ID and name.
    pub label: ActorLabel,
    /// The actor's supervisor, its pool, or the actor that spawned it with `spawn_child`. The
    /// parent is in the same snapshot, and has a lower id.
    pub parent: Option<ActorId>,
    /// The actor's name among the children of its supervisor or pool.
    pub child_name: Option<ChildName>,
    /// The actor's role in the tree.
    pub role: Role,
    /// The actor's lifecycle stage.
    pub state: ActorState,
    /// The hook that the actor is running: `on_start`, `on_restart` or `on_stop`. Starting and
    /// stopping its children may count as part of the hook.
    pub hook: Option<&'static str>,
    /// True if the actor has a dedicated thread.
    pub dedicated: bool,
    /// The capacity of the actor's mailbox, or `None` if the mailbox is unbounded. A pool has no
    /// capacity, although its workers may have one.
    pub capacity: Option<usize>,
    /// The actor's message counts and age. The counts of a pool do not include its workers.
    pub stats: Stats,
    /// The number of messages that have left its mailbox, and wait in or behind an open batch.
    /// `stats` counts them as queued, but `metrics` does not.
    pub collected: u64,
    /// The number of queued messages that wait for a permit of a rate limit, or are the outputs of pipes.
    #[doc(hidden)]
    pub outside: u64,
    /// The time for which the oldest of those messages has waited.
    #[doc(hidden)]
    pub oldest_outside: Duration,
    /// True if the actor has a message of an unbounded mailbox in hand, which shows without metrics too.
    #[doc(hidden)]
    pub has_taken: bool,
    /// The number of states that the actor has had under this ID. A child that was replaced by a
    /// new actor starts counting again.
    pub incarnation: u64,
    /// The number of times that it was started again, for any reason.
    pub restarts: u64,
    /// The restart limit of a supervisor or pool, which all its children share. None for a pool
    /// with [`max_restarts_per_worker`](zctor_supervision::ActorPoolBuilder::max_restarts_per_worker), whose
    /// workers share no limit, and with `max_restarts = unlimited`.
    pub restart_budget: Option<RestartBudget>,
    /// How many restarts are [`left`](RestartBudget::left) in the budget of the actor's supervisor,
    /// or in the actor's own budget if it is a child of `spawn_child`, or its pool has one for each worker. `None`
    /// for an actor that is never restarted. `u32::MAX` with `max_restarts = unlimited`.
    pub restarts_left: Option<u32>,
    /// The actors that this actor is waiting for, at most 64 for one handler. Waits in piped
    /// futures do not block the actor, and are not listed.
    pub waits_for: Vec<WaitsFor>,
    /// The variants with `#[breaker]`, and the states of their breakers. After its recovery time a
    /// breaker is shown as half open, as the next call would find it.
    pub breakers: Vec<(&'static str, CircuitState)>,
    /// The actor's timings, its queued messages by variant, and its current message. `None` if
    /// metrics are off.
    pub metrics: Option<ActorMetrics>,
    /// The number of senders that wait for a slot in the mailbox.
    #[doc(hidden)]
    pub waiting_senders: u32,
    /// The number of slots that messages have freed, which wraps. Without metrics it counts all handled messages.
    #[doc(hidden)]
    pub freed_slots: u32,
    /// True if an ask is in the mailbox. Always false if metrics are off.
    #[doc(hidden)]
    pub has_queued_ask: bool,
}

/// The role of an actor in a supervision tree.
#[doc(alias = "ActorRole")]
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
    /// The actor is reserved, or has not finished its first start.
    Starting,
    /// The actor handles messages, or waits for them.
    Running,
    /// The actor handles no messages for now: see [`pause_actor`](crate::Observe::pause_actor).
    Paused,
    /// The actor is stopping for a restart, is waiting for its next state, or is starting with that
    /// state.
    Restarting,
    /// The actor was stopped or killed, or has crashed, and has not exited yet.
    Stopping,
}

/// The restart limit of a supervisor, and how much of it is left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RestartBudget {
    /// The number of restarts that the supervisor may still make now. At 0 it gives up when a child
    /// needs a restart.
    pub left: u32,
    /// The restarts that are allowed in any period of the length `within`.
    pub max: u32,
    /// The length of the window in which restarts are counted.
    pub within: Duration,
}

/// A wait for another actor. It displays like ``Bank#2 to answer `Charge` ``.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WaitsFor {
    /// The awaited actor. It may have exited, or belong to another system.
    pub actor: ActorLabel,
    /// The variant for [`WaitKind::Answer`] and [`WaitKind::Capacity`], and a description such as
    /// "start a child" for [`WaitKind::Command`].
    pub message: &'static str,
    /// The awaited event.
    pub kind: WaitKind,
}

/// The event that an actor waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum WaitKind {
    /// The reply to an ask.
    Answer,
    /// A free slot in a full mailbox.
    Capacity,
    /// The start of the actor. A supervisor handles messages while it waits for a child to start.
    Start,
    /// The exit of the actor. A supervisor handles messages while it waits for a child to exit.
    End,
    /// The completion of a command to a supervisor.
    Command,
    /// A new state from the actor's supervisor, for a start or restart.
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
        match (self.stats.queued(), self.capacity) {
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
