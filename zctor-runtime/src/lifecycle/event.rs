//! The events of a system's log.

use std::fmt::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use crate::child_name::ChildName;
use crate::deadlock::cycle::WaitCycle;
use crate::exit::{Crash, ExitReason, Place};
use crate::gate::refusals::CircuitChange;
use crate::id::ActorLabel;
use crate::util::platform::Instant;

/// An event of a system: see [`System::events`](crate::System::events).
///
/// It displays as one human-readable line.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::EventKind;
///
/// #[actor] enum Lamp { On }
/// struct LampState;
/// #[handlers] impl LampActor for LampState {
///     fn on(&mut self) -> Result<(), Failure> { Err(Failure::msg("burnt out")) }
/// }
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let mut events = system.events();
/// let lamp = Lamp::spawn(&system, LampState);
/// lamp.on()?;
/// lamp.stopped().wait()?;
///
/// let started = events.try_next().unwrap();
/// assert!(matches!(started.kind(), EventKind::Started));
/// assert_eq!(started.actor(), Some(&lamp.label()));
/// let crashed = events.try_next().unwrap();
/// assert!(crashed.to_string().ends_with("Lamp#1 crashed in the handler of `On`: burnt out"));
/// # system.shutdown().wait() }
/// ```
#[derive(Clone, Debug)]
pub struct Event {
    pub(crate) number: u64,
    pub(crate) at: Instant,
    pub(crate) since: Duration,
    pub(crate) source: Option<Source>,
    pub(crate) kind: EventKind,
}

/// The actor of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    pub actor: ActorLabel,
    pub incarnation: u64,
}

/// The kind of an event, with its details.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum EventKind {
    /// The hook `on_start` of the actor has returned.
    Started,
    /// The actor has exited permanently. By then all its messages are handled or dropped, and its
    /// name is free; [`stopped`](crate::Handle::stopped) returns after this event is recorded.
    Stopped(ExitReason),
    /// An incarnation of the actor has exited, and its supervisor may restart the actor.
    Exited(ExitReason),
    /// A child of the supervisor has started, for the first time or again: its
    /// `on_start` has returned.
    #[non_exhaustive]
    ChildStarted {
        /// The child's name among its siblings.
        child: ChildName,
        /// The actor.
        actor: ActorLabel,
    },
    /// A child of the supervisor has exited, permanently or until it is restarted.
    #[non_exhaustive]
    ChildExited {
        /// The child's name among its siblings.
        child: ChildName,
        /// The actor.
        actor: ActorLabel,
        /// The child's exit reason.
        reason: ExitReason,
    },
    /// A child of the supervisor could not be created: its factory panicked, or its name was taken.
    /// (A child that fails in `on_start` has started to run, and has the events `Crashed` and
    /// `ChildExited`.) There is an event for each attempt.
    #[non_exhaustive]
    ChildNotStarted {
        /// The child's name among its siblings.
        child: ChildName,
        /// The actor.
        actor: ActorLabel,
        /// The reason why the child did not start.
        reason: ExitReason,
    },
    /// A handler or a hook of the actor panicked, or returned an undeclared error.
    Crashed(Crash),
    /// Messages to the actor were dropped without being handled.
    #[non_exhaustive]
    Dropped {
        /// Their variant.
        message: &'static str,
        /// The reason why they were dropped.
        reason: DropReason,
        /// The number of messages. Consecutive drops for the same reason are merged into one event,
        /// unless the event for the first drop was already read.
        count: u64,
    },
    /// Queued asks were [skipped](crate::Ask#cancel-safety), usually because their timeouts had expired.
    #[non_exhaustive]
    Skipped {
        /// Their variant.
        message: &'static str,
        /// The number of asks, as with `Dropped`.
        count: u64,
    },
    /// The circuit breaker of one of the actor's variants has opened, half-opened or closed.
    #[non_exhaustive]
    Circuit {
        /// The variant with `#[breaker]`.
        message: &'static str,
        /// The old and the new state.
        change: CircuitChange,
    },
    /// The actor was too slow for a topic that it had subscribed to with
    /// `Slow::Unsubscribe`: its mailbox was full,
    /// and it is not subscribed any more.
    #[non_exhaustive]
    Unsubscribed {
        /// The name of the topic, if it has one.
        topic: Option<Arc<str>>,
        /// The type of its values.
        carries: &'static str,
    },
    /// The actor blocks a worker thread.
    #[non_exhaustive]
    Blocked {
        /// Its current activity.
        place: Place,
        /// The time since it began to block.
        so_long: Duration,
    },
    /// The actor was killed, but still blocks its thread, and is now considered dead.
    #[non_exhaustive]
    GivenUp {
        /// Its current activity.
        place: Place,
    },
    /// The system has shut down, but not within its shutdown timeout.
    #[non_exhaustive]
    ShutdownFailed {
        /// The shutdown timeout.
        limit: Duration,
        /// The actors that had to be killed.
        killed: Arc<[ActorLabel]>,
        /// The killed actors that still block a thread.
        stuck: Arc<[ActorLabel]>,
    },
    /// This reader was too slow, and has missed this number of events. Other readers may have
    /// received them.
    Missed(u64),
    /// The actor waited in a cycle with others, and its wait ends with an error.
    #[non_exhaustive]
    Deadlock {
        /// The cycle, which begins with this actor.
        cycle: WaitCycle,
    },
}

/// The reason why a message was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DropReason {
    /// The mailbox was full, and its policy is to drop.
    Overflow,
    /// The actor has exited.
    Ended,
    /// A newer message has replaced it: see `#[latest]`.
    Replaced,
    /// The actor is on another node, and the tell is not known to have reached its mailbox.
    Lost,
}

impl Event {
    /// Returns the sequence number of this event, from 1, among all events that any reader wanted.
    /// For [`EventKind::Missed`] it is the number of the last missed event.
    #[must_use]
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Returns the time of the event, on the system's clock.
    #[must_use]
    pub fn at(&self) -> Instant {
        self.at
    }

    /// Returns the time between the system's start and the event.
    #[must_use]
    pub fn since_start(&self) -> Duration {
        self.since
    }

    /// Returns the actor of the event, if it is about one.
    #[must_use]
    pub fn actor(&self) -> Option<&ActorLabel> {
        self.source.as_ref().map(|source| &source.actor)
    }

    /// Returns the incarnation of the actor, from 1; 0 if the event is not about one.
    #[must_use]
    pub fn incarnation(&self) -> u64 {
        self.source.as_ref().map_or(0, |source| source.incarnation)
    }

    /// Returns the kind of the event.
    #[must_use]
    pub fn kind(&self) -> &EventKind {
        &self.kind
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.6}s ", self.since.as_secs_f64())?;
        if let Some(Source { actor, incarnation }) = &self.source {
            write!(f, "{actor} ")?;
            if *incarnation > 1 {
                write!(f, "(incarnation {incarnation}) ")?;
            }
        }
        write!(OneLine(f), "{}", self.kind)
    }
}

impl fmt::Display for EventKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            EventKind::Started => f.write_str("started"),
            EventKind::Exited(reason) => write!(f, "has ended for now: {reason}"),
            EventKind::ChildStarted { child, actor } => {
                write!(f, "has started its child `{child}`, {}", actor.short())
            }
            EventKind::ChildExited {
                child,
                actor,
                reason,
            } => write!(
                f,
                "has noticed the end of its child `{child}`, {}: {reason}",
                actor.short()
            ),
            EventKind::ChildNotStarted {
                child,
                actor,
                reason,
            } => write!(
                f,
                "could not start its child `{child}`, {}: {reason}",
                actor.short()
            ),
            EventKind::Stopped(ExitReason::Crashed(_)) => f.write_str("ended by its crash"),
            EventKind::Stopped(reason) => reason.fmt(f),
            EventKind::Crashed(crash) => write!(f, "crashed {crash}"),
            EventKind::Dropped {
                message,
                reason,
                count,
            } => write!(f, "dropped {count} `{message}`: {reason}"),
            EventKind::Skipped { message, count } => {
                write!(f, "skipped {count} `{message}`: nobody waited any more")
            }
            EventKind::Circuit { message, change } => {
                write!(f, "changed the circuit breaker of `{message}` {change}")
            }
            EventKind::Unsubscribed { topic, carries } => {
                f.write_str("was unsubscribed from ")?;
                match topic {
                    Some(name) => write!(f, "the topic {name:?}")?,
                    None => write!(f, "a topic of `{carries}`")?,
                }
                f.write_str(": its mailbox was full")
            }
            EventKind::Blocked { place, so_long } => {
                write!(f, "has blocked a worker for {so_long:?} {place}")
            }
            EventKind::GivenUp { place } => write!(
                f,
                "was killed, but blocks its thread {place}: it counts as dead"
            ),
            EventKind::ShutdownFailed {
                limit,
                killed,
                stuck,
            } => {
                f.write_str("the system")?;
                write_overdue(f, *limit, killed, stuck)
            }
            EventKind::Deadlock { cycle } => write!(f, "was in a deadlock: {cycle}"),
            EventKind::Missed(1) => f.write_str("one event was missed"),
            EventKind::Missed(count) => write!(f, "{count} events were missed"),
        }
    }
}

impl fmt::Display for DropReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            DropReason::Overflow => "the mailbox was full",
            DropReason::Ended => "it has ended",
            DropReason::Replaced => "a newer one took its place",
            DropReason::Lost => "lost on the way to another node",
        })
    }
}

/// Writes the predicate of a sentence about a system that did not shut down in time.
pub(crate) fn write_overdue(
    f: &mut fmt::Formatter<'_>,
    limit: Duration,
    killed: &[impl fmt::Display],
    stuck: &[ActorLabel],
) -> fmt::Result {
    write!(f, " did not shut down within {limit:?}")?;
    write_list(f, "killed", killed)?;
    write_list(f, STUCK, stuck)
}

pub(crate) const STUCK: &str = "still blocking a thread";

pub(crate) fn write_list(
    f: &mut fmt::Formatter<'_>,
    title: &str,
    actors: &[impl fmt::Display],
) -> fmt::Result {
    for (place, actor) in actors.iter().enumerate() {
        match place {
            0 => write!(f, "; {title}: {actor}")?,
            _ => write!(f, ", {actor}")?,
        }
    }
    Ok(())
}

/// Writes line breaks as spaces: errors of users may have several lines.
struct OneLine<'a, 'b>(&'a mut fmt::Formatter<'b>);

impl Write for OneLine<'_, '_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.write_str(&text.replace(['\n', '\r'], " "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::{Cause, Exit, ShutdownReason};
    use crate::gate::refusals::CircuitState;
    use crate::id::ActorId;

    const EACH_KIND: &str = r#"Shop#1 started
Shop#1 stopped
Shop#1 was shut down
Shop#1 killed
Shop#1 ended by its link to Lamp#2 "hall": killed
Shop#1 ended by its crash
Shop#1 was shut down: gave up, as more than 3 restarts were needed within 60s; the last was of `hall`, which was killed
Shop#1 has ended for now: killed
Shop#1 has started its child `hall`, Lamp#2
Shop#1 has noticed the end of its child `hall`, Lamp#2: stopped
Shop#1 has noticed the end of its child `hall`, Lamp#2: crashed in the handler of `On`: burnt out
Shop#1 could not start its child `hall`, Lamp#2: crashed in its factory: panicked: sold out
Shop#1 crashed in the handler of `On`: burnt out
Shop#1 crashed in the handler of `On` with a batch of 3 messages: burnt out
Shop#1 dropped 2 `On`: it has ended
Shop#1 skipped 2 `On`: nobody waited any more
Shop#1 changed the circuit breaker of `On` from closed to open
Shop#1 was unsubscribed from the topic "news": its mailbox was full
Shop#1 has blocked a worker for 1s in the handler of `On`
Shop#1 was killed, but blocks its thread in the handler of `On`: it counts as dead
"#;

    #[test]
    fn each_kind_reads_as_a_sentence_about_its_actor() {
        let actor = ActorLabel::new("Shop", ActorId::new(1), None);
        let lamp = ActorLabel::new("Lamp", ActorId::new(2), Some("hall".into()));
        let place = Place::Message("On");
        let crash = || {
            let cause = Cause::Error(crate::Failure::msg("burnt out"));
            Crash::new(lamp.clone(), place, cause)
        };
        let made = || {
            let cause = Cause::Panic("sold out".to_owned(), None);
            ExitReason::Crashed(Crash::new(lamp.clone(), Place::Factory("hall"), cause))
        };
        let link = || {
            let exit = Exit::new(lamp.clone(), 1, ExitReason::Killed);
            ExitReason::Linked(exit)
        };
        let gave_up = ShutdownReason::GaveUp {
            child: ChildName::from("hall"),
            last: Box::new(ExitReason::Killed),
            max_restarts: 3,
            within: Duration::from_secs(60),
        };
        let of_child = |reason| EventKind::ChildExited {
            child: ChildName::from("hall"),
            actor: lamp.clone(),
            reason,
        };
        let all = [
            EventKind::Started,
            EventKind::Stopped(ExitReason::Normal),
            EventKind::Stopped(ExitReason::Shutdown),
            EventKind::Stopped(ExitReason::Killed),
            EventKind::Stopped(link()),
            EventKind::Stopped(ExitReason::Crashed(crash())),
            EventKind::Stopped(ExitReason::ShutdownFor(Box::new(gave_up))),
            EventKind::Exited(ExitReason::Killed),
            EventKind::ChildStarted {
                child: ChildName::from("hall"),
                actor: lamp.clone(),
            },
            of_child(ExitReason::Normal),
            of_child(ExitReason::Crashed(crash())),
            EventKind::ChildNotStarted {
                child: ChildName::from("hall"),
                actor: lamp.clone(),
                reason: made(),
            },
            EventKind::Crashed(crash()),
            EventKind::Crashed(crash().with_batch(Some(3))),
            EventKind::Dropped {
                message: "On",
                reason: DropReason::Ended,
                count: 2,
            },
            EventKind::Skipped {
                message: "On",
                count: 2,
            },
            EventKind::Circuit {
                message: "On",
                change: CircuitChange {
                    from: CircuitState::Closed,
                    to: CircuitState::Open,
                },
            },
            EventKind::Unsubscribed {
                topic: Some("news".into()),
                carries: "u8",
            },
            EventKind::Blocked {
                place,
                so_long: Duration::from_secs(1),
            },
            EventKind::GivenUp { place },
        ];
        let mut text = String::new();
        for kind in all {
            let _ = writeln!(text, "{actor} {kind}");
        }
        assert_eq!(text, EACH_KIND);
    }

    #[test]
    fn event_is_shown_in_one_line() {
        let actor = ActorLabel::new("Lamp", ActorId::new(7), Some("hall".into()));
        let text = |incarnation, kind| {
            let event = Event {
                number: 1,
                at: Instant::now(),
                since: Duration::from_micros(1_500),
                source: Some(Source {
                    actor: actor.clone(),
                    incarnation,
                }),
                kind,
            };
            event.to_string()
        };
        let cause = Cause::Panic("two\nlines".to_owned(), None);
        let crash = Crash::new(actor.clone(), Place::Message("On"), cause);
        assert_eq!(
            text(2, EventKind::Crashed(crash)),
            "0.001500s Lamp#7 \"hall\" (incarnation 2) crashed in the handler of `On`: panicked: two lines"
        );
        let lost = EventKind::Dropped {
            message: "On",
            reason: DropReason::Overflow,
            count: 3,
        };
        assert_eq!(
            text(1, lost),
            "0.001500s Lamp#7 \"hall\" dropped 3 `On`: the mailbox was full"
        );
        let unsubscribed = |topic: Option<&str>| EventKind::Unsubscribed {
            topic: topic.map(Arc::from),
            carries: "u8",
        };
        assert_eq!(
            text(1, unsubscribed(Some("news"))),
            "0.001500s Lamp#7 \"hall\" was unsubscribed from the topic \"news\": its mailbox was full"
        );
        assert_eq!(
            text(1, unsubscribed(None)),
            "0.001500s Lamp#7 \"hall\" was unsubscribed from a topic of `u8`: its mailbox was full"
        );
    }
}
