//! The error of a simulation that cannot continue.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use zctor_runtime::internals::{Awaited, SystemInner, WaitStep};
use zctor_runtime::{ActorLabel, WaitCycle};

/// The error of a simulation whose scenario does not finish. Either nothing can run and no timer is
/// set, or a time or step limit is exceeded. See [`Sim::run`](crate::sim::Sim::run).
///
/// The error lists the actors that wait for other actors: each ask that is pending in a handler,
/// including asks whose reply is deferred.
#[derive(Debug, Clone)]
pub struct Stalled {
    why: StallReason,
    elapsed: Duration,
    actors: Vec<ActorLabel>,
    waits: Vec<Pending>,
}

/// The reason why a simulation stalled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StallReason {
    /// Nothing can run, and no timer is set.
    Idle,
    Time(Duration),
    Steps(u64),
}

#[derive(Debug, Clone)]
struct Pending {
    step: WaitStep,
    awaited: ActorLabel,
}

impl Stalled {
    pub(crate) fn new(
        why: StallReason,
        elapsed: Duration,
        systems: &[Arc<SystemInner>],
    ) -> Stalled {
        let (mut actors, mut waits) = (Vec::new(), Vec::new());
        for actor in systems.iter().flat_map(|system| system.registry.all()) {
            actors.push(actor.label());
            if !actor.has_waited() {
                continue;
            }
            for wait in actor.waits().list() {
                waits.push(Pending {
                    step: WaitStep {
                        who: actor.label(),
                        message: wait.message,
                        what: wait.what,
                    },
                    awaited: match wait.what {
                        Awaited::Shutdown => actor.label(),
                        _ => wait.target.label(),
                    },
                });
            }
        }
        Stalled {
            why,
            elapsed,
            actors,
            waits,
        }
    }

    /// Returns the virtual time at which the simulation stalled.
    #[must_use]
    pub fn elapsed(&self) -> Duration {
        self.elapsed
    }

    /// Returns the actors that were alive.
    #[must_use]
    pub fn actors(&self) -> &[ActorLabel] {
        &self.actors
    }

    /// Returns the waits of handlers for other actors: the actor that waits, the
    /// actor that it waits for, and the message.
    pub fn waits(&self) -> impl Iterator<Item = (&ActorLabel, &ActorLabel, &'static str)> {
        let by_message = |wait: &&Pending| {
            matches!(
                wait.step.what,
                Awaited::Answer | Awaited::Capacity | Awaited::Permit
            )
        };
        let waits = self.waits.iter().filter(by_message);
        waits.map(|wait| (&wait.step.who, &wait.awaited, wait.step.message))
    }

    /// Returns actors that wait for one another in a cycle, if there are any. Waits for a deferred
    /// reply are included, so the cycle need not be a [`Deadlock`](zctor_runtime::AskError::Deadlock),
    /// which is reported only when no other actor or thread can answer.
    #[must_use]
    pub fn cycle(&self) -> Option<WaitCycle> {
        for start in &self.waits {
            // Each wait of the path, with the position from which to look for the next one.
            let mut path = vec![(start, 0)];
            let mut seen = vec![start.step.who.id()];
            while let Some((last, position)) = path.last_mut() {
                if last.awaited.id() == start.step.who.id() {
                    let steps = path.iter().map(|(wait, _)| wait.step.clone());
                    return Some(WaitCycle::new(steps.collect()));
                }
                let Some(next) = self.waits.get(*position) else {
                    path.pop();
                    continue;
                };
                *position += 1;
                let who = next.step.who.id();
                if who == last.awaited.id() && !seen.contains(&who) {
                    seen.push(who);
                    path.push((next, 0));
                }
            }
        }
        None
    }
}

impl fmt::Display for Stalled {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let at = self.elapsed;
        match self.why {
            StallReason::Idle => write!(
                f,
                "the simulation stalled at {at:?}: nothing can run and no timer is set; "
            )?,
            StallReason::Time(limit) => write!(
                f,
                "the simulation has not come to its end at {at:?}, and its limit is {limit:?}; "
            )?,
            StallReason::Steps(limit) => write!(
                f,
                "the simulation has not come to its end after {limit} steps, at {at:?}; "
            )?,
        }
        if self.actors.is_empty() {
            return f.write_str("no actor is alive");
        }
        f.write_str("alive: ")?;
        for (position, actor) in self.actors.iter().enumerate() {
            write!(f, "{}{actor}", if position == 0 { "" } else { ", " })?;
        }
        if let Some(cycle) = self.cycle() {
            return write!(f, "; in a circle: {cycle}");
        }
        for (position, wait) in self.waits.iter().enumerate() {
            f.write_str(if position == 0 { "; " } else { ", " })?;
            wait.step.write(&wait.awaited, f)?;
        }
        Ok(())
    }
}

impl std::error::Error for Stalled {}
