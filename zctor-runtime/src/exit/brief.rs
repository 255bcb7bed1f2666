//! Exits and reasons as errors show them: with the actor and its handler, but without the message of a crash.
//!
//! That message can quote the input of another caller, so an error offers it as its `source()` instead. It is found in
//! the text, because a reason that has passed a supervisor or a link between nodes is only a string.

use std::fmt;

use crate::exit::{ExitReason, Fate};
use crate::id::ActorLabel;
use crate::util::in_full::is_in_full;

/// Splits a text into zctor's own words, and the message of the crash or the panic with which it ends.
///
/// Each `Place` that runs the user's code begins with "in", and has no colon. A long text has lost its middle, and
/// perhaps those words with it, so its end is considered the message too.
#[doc(hidden)]
#[must_use]
pub fn split_at_crash(text: &str) -> (&str, Option<&str>) {
    let (head, tail) = text
        .split_once(" … ")
        .map_or((text, None), |it| (it.0, Some(it.1)));
    let marks = ["crashed in ", "panicked: "].map(|mark| head.find(mark));
    let start = marks.into_iter().flatten().min();
    match start.and_then(|start| Some(start + head[start..].find(": ")?)) {
        Some(colon) => (&text[..colon], Some(&text[colon + 2..])),
        None => (head, tail),
    }
}

/// Displays a value without the message of a crash, unless the operator reads it.
#[allow(missing_debug_implementations)]
pub struct Brief<T>(pub T);

impl<T: fmt::Display> fmt::Display for Brief<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match is_in_full() {
            true => self.0.fmt(f),
            false => f.write_str(split_at_crash(&self.0.to_string()).0),
        }
    }
}

/// Displays why an actor refuses a message: it has exited for this reason, or is stopping.
pub(crate) struct HasExited<'a>(pub(crate) &'a ActorLabel, pub(crate) Option<&'a ExitReason>);

impl fmt::Display for HasExited<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the actor {} {}", self.0, Brief(Fate(self.1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::crash::truncate;
    use crate::exit::{Cause, Crash, Place};
    use crate::id::ActorId;

    #[test]
    fn truncated_text_shows_no_part_of_the_message() {
        for before in 0..200 {
            let (words, message) = ("w".repeat(before), "secret: ".repeat(100));
            let text = truncate(&format_args!("{words} crashed in `on_start`: {message}"));
            assert!(!Brief(text).to_string().contains("ecret"), "{before}");
        }
    }

    #[test]
    fn no_place_of_the_users_code_shows_its_message() {
        use Place::*;
        let named = [Factory("a"), Message("A"), Ready("A")];
        for place in named
            .into_iter()
            .chain([State, Start, Restart, Timer, Pipe, Notice, Stop, Task])
        {
            let actor = ActorLabel::new("Lamp", ActorId::new(1), None);
            let crash = Crash::new(
                actor,
                place,
                Cause::Error("secret: crashed in it: too".into()),
            );
            let reason = ExitReason::Crashed(crash);
            assert_eq!(Brief(reason).to_string(), format!("crashed {place}"));
        }
    }
}
