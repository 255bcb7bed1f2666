//! A fault that a simulation injects, and its text in a replay.

use std::fmt;
use std::time::Duration;

use zctor_runtime::ActorId;

/// A fault at a given message or step of a simulation. Inject one with
/// [`SimSystem::inject`](crate::sim::SimSystem::inject), or let
/// [`Faults`](crate::sim::Faults) choose faults at random.
///
/// Messages of an actor are counted from 1, over all its incarnations. A fault
/// whose message or step has passed, or never comes, has no effect.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sim::{Fault, Sim};
///
/// #[actor]
/// enum Counter { Add { by: i64 }, #[reply(i64)] Get }
/// #[derive(Default)]
/// struct CounterState(i64);
/// #[handlers]
/// impl CounterActor for CounterState {
///     fn add(&mut self, by: i64) { self.0 += by }
///     fn get(&self) -> i64 { self.0 }
/// }
///
/// let sim = Sim::builder(1).quiet().build();
/// let outcome = sim.run(|system| async move {
///     let counter = Counter::spawn(&system, CounterState::default());
///     system.inject(Fault::panic(counter.id(), 2));
///     counter.add(5).unwrap();
///     counter.get().await
/// });
/// assert!(matches!(outcome, Ok(Err(AskError::Crashed { .. }))));
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use = "a fault does nothing until it is injected"]
pub struct Fault {
    pub(crate) kind: FaultKind,
    /// [`ActorId::NONE`] for a jump of the clock.
    pub(crate) actor: ActorId,
    /// The number of the message, or of the step at which the clock jumps.
    pub(crate) at: u64,
    /// Zero for faults that take no time.
    pub(crate) time: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FaultKind {
    Panic,
    Kill,
    Hold,
    Lose,
    Delay,
    Jump,
}

/// The names of the faults in the text of a replay.
const NAMES: [(&str, FaultKind); 6] = [
    ("panic", FaultKind::Panic),
    ("kill", FaultKind::Kill),
    ("hold", FaultKind::Hold),
    ("lose", FaultKind::Lose),
    ("delay", FaultKind::Delay),
    ("jump", FaultKind::Jump),
];

impl FaultKind {
    pub(crate) fn takes_time(self) -> bool {
        matches!(self, FaultKind::Hold | FaultKind::Delay | FaultKind::Jump)
    }
}

impl Fault {
    pub(crate) const fn new(kind: FaultKind, actor: ActorId, at: u64, time: Duration) -> Fault {
        Fault {
            kind,
            actor,
            at,
            time,
        }
    }

    /// Makes the handler of the `message`-th message of `actor` panic, before the handler has done
    /// anything.
    pub const fn panic(actor: ActorId, message: u64) -> Fault {
        Fault::new(FaultKind::Panic, actor, message, Duration::ZERO)
    }

    /// Kills `actor` while it handles its `message`-th message.
    pub const fn kill(actor: ActorId, message: u64) -> Fault {
        Fault::new(FaultKind::Kill, actor, message, Duration::ZERO)
    }

    /// Stalls `actor` for the duration `so_long` before it takes its `message`-th message, as if
    /// its thread were blocked.
    #[doc(alias = "slow")]
    pub const fn hold(actor: ActorId, message: u64, so_long: Duration) -> Fault {
        Fault::new(FaultKind::Hold, actor, message, so_long)
    }

    /// Loses the `message`-th message that is sent to `actor`, if that message is a tell. The
    /// sender gets no error. Messages that the mailbox refuses are not counted.
    #[doc(alias = "drop")]
    pub const fn lose(actor: ActorId, message: u64) -> Fault {
        Fault::new(FaultKind::Lose, actor, message, Duration::ZERO)
    }

    /// Delays the `message`-th message that is sent to `actor` by the duration `by`, if that
    /// message is a tell. Later messages of the same sender may overtake it. During the delay the
    /// message keeps the actor alive, as a handle does, and afterwards it waits if the mailbox is
    /// full. If the actor was stopped meanwhile, the message is dropped, and counted as dropped.
    pub const fn delay(actor: ActorId, message: u64, by: Duration) -> Fault {
        Fault::new(FaultKind::Delay, actor, message, by)
    }

    /// Moves the clock ahead by the duration `by` at this step of the run, so that all timers that
    /// are due meanwhile fire late.
    pub const fn jump(step: u64, by: Duration) -> Fault {
        Fault::new(FaultKind::Jump, ActorId::NONE, step, by)
    }

    /// Returns the actor that it happens to. None for a jump of the clock.
    pub(crate) fn target(&self) -> Option<ActorId> {
        (self.kind != FaultKind::Jump).then_some(self.actor)
    }

    /// Returns the text of the fault in a replay, such as `panic(#4,2)`.
    pub(crate) fn code(&self) -> String {
        let name = NAMES.iter().find(|(_, kind)| *kind == self.kind);
        let mut code = name.map_or("", |(name, _)| name).to_owned();
        code.push('(');
        if let Some(actor) = self.target() {
            code += &format!("{actor},");
        }
        code += &self.at.to_string();
        if self.kind.takes_time() {
            code += &format!(",{}ns", self.time.as_nanos());
        }
        code + ")"
    }

    /// Parses the text that [`code`](Fault::code) returns.
    pub(crate) fn from_code(code: &str) -> Option<Fault> {
        let (name, rest) = code.split_once('(')?;
        let (_, kind) = *NAMES.iter().find(|(known, _)| *known == name)?;
        let mut parts = rest.strip_suffix(')')?.split(',');
        let mut fault = Fault::new(kind, ActorId::NONE, 0, Duration::ZERO);
        if kind != FaultKind::Jump {
            fault.actor = ActorId::new(parts.next()?.strip_prefix('#')?.parse().ok()?);
        }
        fault.at = parts.next()?.parse().ok()?;
        if kind.takes_time() {
            fault.time = Duration::from_nanos(parts.next()?.strip_suffix("ns")?.parse().ok()?);
        }
        parts.next().is_none().then_some(fault)
    }

    /// Returns a phrase whose subject is the actor: `panics in its message 2`.
    pub(crate) fn phrase(&self) -> String {
        let Fault { kind, at, time, .. } = self;
        match kind {
            FaultKind::Panic => format!("panics in its message {at}"),
            FaultKind::Kill => format!("is killed in its message {at}"),
            FaultKind::Hold => format!("is held up for {time:?} before its message {at}"),
            FaultKind::Lose => format!("loses message {at} that is sent to it"),
            FaultKind::Delay => format!("gets message {at} that is sent to it late by {time:?}"),
            FaultKind::Jump => format!("the clock jumps by {time:?} at step {at}"),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(actor) = self.target() {
            write!(f, "actor {actor} ")?;
        }
        f.write_str(&self.phrase())
    }
}
