//! How grave a problem is, as a colour and as a word for readers who see no colours.

use ratatui::style::Style;

use super::sheet::{WARNING, WRONG};
use crate::api::{Actor, Frame, Severity};

#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
pub enum Level {
    Warning,
    Critical,
}

impl Level {
    /// Only a known warning is less than critical, because a later release may add severities.
    pub fn of_problem(severity: Severity) -> Level {
        if severity == Severity::Warning {
            Level::Warning
        } else {
            Level::Critical
        }
    }

    /// Returns the level of a row that may need a mark.
    pub fn of_row(severity: Severity) -> Option<Level> {
        match severity {
            Severity::Warning => Some(Level::Warning),
            Severity::Critical => Some(Level::Critical),
            Severity::Ok | Severity::Unknown => None,
        }
    }

    /// Only the cause of a critical problem is critical, so that it stands out from its victims.
    pub fn of_actor(frame: &Frame, actor: &Actor) -> Option<Level> {
        if actor.trouble.as_deref() != Some("cause") {
            return (actor.trouble.is_some() || actor.stuck).then_some(Level::Warning);
        }
        let mut problems = frame.health.problems.iter();
        let own =
            problems.find(|problem| problem.who.as_ref().is_some_and(|who| who.id == actor.id));
        // Equal problems name only one of their actors; the others have the severity of their kind.
        let kind = frame
            .protocols
            .iter()
            .find(|kind| kind.name == actor.protocol);
        let severity = own
            .map(|problem| problem.severity)
            .or(kind.and_then(|kind| kind.trouble))
            .unwrap_or(frame.health.severity);
        Some(Level::of_problem(severity))
    }

    pub fn style(self) -> Style {
        match self {
            Level::Warning => WARNING,
            Level::Critical => WRONG,
        }
    }

    pub fn word(self) -> &'static str {
        match self {
            Level::Warning => "warning",
            Level::Critical => "critical",
        }
    }

    /// Returns what stands before the sentence of a problem.
    pub fn prefix(self) -> &'static str {
        match self {
            Level::Warning => "Warning: ",
            Level::Critical => "",
        }
    }
}
