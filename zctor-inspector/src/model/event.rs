//! Recorded events.

use serde::Serialize;

use super::actor::ActorRef;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Event {
    pub(crate) n: u64,
    pub(crate) frame: u64,
    pub(crate) at: f64,
    pub(crate) kind: Kind,
    pub(crate) level: Level,
    pub(crate) actor: Option<ActorRef>,
    pub(crate) text: String,
    pub(crate) location: Option<String>,
    pub(crate) has_backtrace: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    Crashed,
    Exited,
    Restarted,
    NotStarted,
    Dropped,
    Circuit,
    Blocked,
    GivenUp,
    Deadlock,
    Control,
    Missed,
    Reported,
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Level {
    Info,
    Warning,
    Error,
}

impl Event {
    /// Makes an event that has no number and no frame yet.
    pub(crate) fn new(at: f64, kind: Kind, actor: Option<ActorRef>, text: String) -> Event {
        let level = match kind {
            Kind::Crashed | Kind::NotStarted | Kind::GivenUp | Kind::Deadlock => Level::Error,
            Kind::Exited | Kind::Dropped | Kind::Circuit | Kind::Blocked | Kind::Missed => {
                Level::Warning
            }
            Kind::Restarted | Kind::Control | Kind::Reported | Kind::Other => Level::Info,
        };
        Event {
            n: 0,
            frame: 0,
            at,
            kind,
            level,
            actor,
            text,
            location: None,
            has_backtrace: false,
        }
    }
}
