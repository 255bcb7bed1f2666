//! The level and the fields of a report, and its forms as a line and as an event of `tracing`.

use std::fmt::{self, Write};
use std::sync::Arc;

use zctor_trace::{Level, Report};

use crate::id::ActorLabel;
use crate::util::catch_panic;

/// The most bytes of a report's text. The rest is cut off.
const MAX_TEXT: usize = 64 << 10;

/// The level and the fields of a report, for `System::report`.
///
/// Each constructor takes the report's `kind`: a fixed word such as `"lease"`, by which programs
/// filter reports and by which the rate of reports is limited.
#[derive(Debug, Clone, Copy)]
#[must_use]
pub struct LogEntry<'a> {
    pub(crate) level: Level,
    /// The word by which programs filter, and by which reports are limited.
    pub(crate) kind: &'static str,
    /// There may be one such report for each message. These are limited apart, so that they hide no other of their kind.
    pub(crate) is_per_message: bool,
    pub(crate) on_stderr: bool,
    pub(crate) actor: Option<&'a ActorLabel>,
    pub(crate) node: Option<&'a str>,
    pub(crate) name: Option<&'a str>,
    pub(crate) left_out: Option<u64>,
}

impl<'a> LogEntry<'a> {
    /// Returns an entry at the level `ERROR`, for a failure. The reporting thread waits a moment
    /// for the entry to be written, so timers must not report an error.
    pub fn error(kind: &'static str) -> Self {
        LogEntry {
            level: Level::Error,
            kind,
            is_per_message: false,
            on_stderr: true,
            actor: None,
            node: None,
            name: None,
            left_out: None,
        }
    }

    /// Returns an entry at the level `WARN`, for a problem that does not stop the work.
    pub fn warn(kind: &'static str) -> Self {
        LogEntry {
            level: Level::Warn,
            ..LogEntry::error(kind)
        }
    }

    /// Returns an entry at the level `INFO`, for an ordinary change. It is not written to stderr.
    pub fn info(kind: &'static str) -> Self {
        LogEntry {
            level: Level::Info,
            ..LogEntry::error(kind)
        }
        .only_traced()
    }

    /// Does not write the report to stderr. Use it if the program learns of the problem in another
    /// way.
    pub fn only_traced(mut self) -> Self {
        self.on_stderr = false;
        self
    }

    /// Names the actor that the report is about.
    pub fn actor(mut self, actor: &'a ActorLabel) -> Self {
        self.actor = Some(actor);
        self
    }

    /// Names the node that the report is about.
    pub fn node(mut self, node: &'a str) -> Self {
        self.node = Some(node);
        self
    }

    /// Names the replicated group, lease or protocol that the report is about.
    pub fn name(mut self, name: &'a str) -> Self {
        self.name = Some(name);
        self
    }

    /// Returns a job that gives the report to this thread's subscriber of `tracing`.
    pub(crate) fn event(&self, system: &Arc<str>, text: String) -> zctor_executor::Job {
        zctor_trace::event(Report {
            level: self.level,
            system: Arc::clone(system),
            kind: self.kind,
            actor: self.actor.map(ActorLabel::to_string),
            protocol: self.actor.map(ActorLabel::protocol),
            node: self.node.map(str::to_owned),
            name: self.name.map(str::to_owned),
            left_out: self.left_out,
            text,
        })
    }
}

/// Returns a text of bounded length, with control characters escaped and further lines indented: the
/// text of an error may come from anywhere, and must neither command a terminal nor pass for
/// another report.
pub(crate) fn printable(text: &dyn fmt::Display) -> String {
    let mut line = Line(String::new());
    // `Display` of an error is the user's code, and may panic as well.
    match catch_panic::catch(|| write!(line, "{text}")) {
        Some(Ok(())) => {}
        Some(Err(_)) => line.0.push('…'),
        None => line.0.push_str("… (the rest cannot be shown)"),
    }
    line.0
}

struct Line(String);

impl Write for Line {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.chars() {
            match letter {
                _ if self.0.len() >= MAX_TEXT => return Err(fmt::Error),
                '\n' => self.0.push_str("\n  "),
                _ if letter.is_control() => self.0.extend(letter.escape_debug()),
                _ => self.0.push(letter),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_in_a_report_are_escaped() {
        let line = printable(&"é\x1b[2J\r\nzctor: `a`");
        assert_eq!(line, "é\\u{1b}[2J\\r\n  zctor: `a`");
    }

    #[test]
    fn long_text_is_cut_off() {
        let line = printable(&"x".repeat(10 * MAX_TEXT));
        assert_eq!(line, "x".repeat(MAX_TEXT) + "…");
    }
}
