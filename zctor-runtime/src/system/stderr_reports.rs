//! Reports on stderr, which do not depend on readers of the events.

use std::fmt;
use std::io::{self, Write};
use std::time::Duration;

use crate::executor::Replacement;
use crate::exit::ShutdownReason;
use crate::exit::crash::Crash;
use crate::failure::Failure;
use crate::id::ActorLabel;
use crate::system::inner::SystemInner;
use crate::util::catch_panic;

impl SystemInner {
    /// Writes a line to stderr, if there is one.
    pub(crate) fn report(&self, line: fmt::Arguments<'_>) {
        if !self.quiet {
            let line = escaped(&format!("zctor: system `{}`: {line}", self.name));
            let _ = writeln!(io::stderr(), "{line}");
        }
    }

    /// Reports a crash.
    pub(crate) fn report_crash(&self, crash: &Crash) {
        if self.quiet {
            return;
        }
        // `Display` of an error is the user's code, and may panic as well.
        let text = catch_panic::catch(|| crash.to_string());
        let text = text
            .as_deref()
            .unwrap_or("with an error that cannot be shown");
        self.report(format_args!("actor {} crashed {text}", crash.actor()));
    }

    /// Reports a supervisor that gave up.
    pub(crate) fn report_gave_up(&self, supervisor: &ActorLabel, why: &ShutdownReason) {
        if self.quiet {
            return;
        }
        let text = catch_panic::catch(|| why.to_string());
        let text = text.as_deref().unwrap_or("gave up");
        self.report(format_args!("supervisor {supervisor} {text}"));
    }

    /// Reports a worker thread that an actor blocks.
    pub(crate) fn report_blocked(&self, holder: &str, so_long: Duration, relief: &Replacement) {
        let then = match relief {
            Replacement::Replaced => "another thread does its work now".to_owned(),
            Replacement::NoMore(most) => {
                format!("it is not replaced, as {most} are already")
            }
            Replacement::Refused(error) => format!("it cannot be replaced: {error}"),
        };
        self.report(format_args!(
            "a worker is held up for {} ms by {holder}; {then}",
            so_long.as_millis()
        ));
    }

    /// Returns whether a blocked thread has to be reported: not after the shutdown, whose error
    /// names the actors that are left behind.
    pub(crate) fn must_report(&self) -> bool {
        !self.executor.is_terminated()
    }

    /// Reports a shutdown that failed.
    pub(crate) fn report_failure(&self, failure: &Failure) {
        self.report(format_args!("{failure}"));
    }

    /// Reports how many lines were left out, if any were.
    pub(crate) fn report_left_out(&self, left_out: u64) {
        if left_out > 0 {
            self.report(format_args!("{left_out} more such reports were left out"));
        }
    }

    /// Reports an event of a child. There is a limit, as thousands may be killed at once.
    #[cold]
    pub(crate) fn report_child(&self, line: impl FnOnce() -> String) {
        if self.quiet {
            return;
        }
        let Some(left_out) = self.stderr_limit.admit(self.events.since_start()) else {
            return;
        };
        self.report_left_out(left_out);
        if let Some(line) = catch_panic::catch(line) {
            self.report(format_args!("{line}"));
        }
    }
}

/// Escapes control characters and indents further lines: the text of an error may come from anywhere,
/// and must neither command a terminal nor pass for another report.
fn escaped(text: &str) -> String {
    let mut line = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '\n' => line.push_str("\n  "),
            _ if letter.is_control() => line.extend(letter.escape_debug()),
            _ => line.push(letter),
        }
    }
    line
}

#[cfg(test)]
mod tests {
    #[test]
    fn control_characters_in_a_report_are_escaped() {
        let line = super::escaped("é\x1b[2J\r\nzctor: `a`");
        assert_eq!(line, "é\\u{1b}[2J\\r\n  zctor: `a`");
    }
}
