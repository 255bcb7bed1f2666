//! The failure of a run, and a panic hook that keeps panics in place of printing them.

use std::cell::RefCell;
use std::fmt;
use std::panic::{self, PanicHookInfo};
use std::sync::Once;

use zctor_runtime::internals::Cause;

/// The panic or the error that a run failed with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) text: String,
    /// The location in the source. None for errors.
    pub(crate) location: Option<String>,
}

impl Failure {
    pub(crate) fn error(text: String) -> Failure {
        Failure {
            text,
            location: None,
        }
    }

    /// Returns true if both failures show the same bug.
    pub(crate) fn is_like(&self, other: &Failure) -> bool {
        match (&self.location, &other.location) {
            (None, None) => self.kind() == other.kind(),
            (here, there) => here == there,
        }
    }

    /// Returns the first letters of the text, without words that differ from run to run: numbers,
    /// also with a unit.
    fn kind(&self) -> String {
        let words = self.text.split_whitespace();
        let words = words.filter(|word| !word.chars().any(char::is_numeric));
        let letters = words.flat_map(str::chars).filter(|c| c.is_alphabetic());
        letters.take(40).collect()
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        match &self.location {
            Some(location) => write!(f, "\n  at {location}"),
            None => Ok(()),
        }
    }
}

thread_local! {
    /// The last panic of this thread. The outer `Option` is none while panics are printed.
    static KEPT: RefCell<Option<Option<Failure>>> = const { RefCell::new(None) };
}

/// Runs `work` without printing its panics.
///
/// # Errors
/// The panic that ended it.
pub(crate) fn capture_panics<T>(work: impl FnOnce() -> T) -> Result<T, Failure> {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !keep(info) {
                before(info);
            }
        }));
    });
    let outer = KEPT.replace(Some(None));
    let outcome = panic::catch_unwind(panic::AssertUnwindSafe(work));
    let last = KEPT.replace(outer).flatten();
    outcome.map_err(|payload| {
        let text = Cause::take_text(payload);
        // The last panic that was kept may be another one: a panic that is resumed does not call
        // the hook, and users may have set a hook of their own.
        last.filter(|last| last.text == text).unwrap_or(Failure {
            text,
            location: None,
        })
    })
}

/// Keeps the panic if this thread keeps panics. Returns false if it is to be printed.
fn keep(info: &PanicHookInfo<'_>) -> bool {
    let kept = KEPT.try_with(|kept| {
        let mut kept = kept.try_borrow_mut().ok()?;
        let last = kept.as_mut()?;
        *last = Some(Failure {
            text: Cause::text_of(info.payload()),
            location: info.location().map(ToString::to_string),
        });
        Some(())
    });
    matches!(kept, Ok(Some(())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_panic_that_ends_the_work() {
        let outcome = capture_panics(|| {
            let _ = panic::catch_unwind(|| panic!("first"));
            panic!("second {}", 2);
        });
        let kept: Failure = outcome.unwrap_err();
        assert_eq!(kept.text, "second 2");
        assert!(kept.location.unwrap().contains("hook.rs"));
        assert_eq!(capture_panics(|| 7), Ok(7));
    }

    #[test]
    fn resumed_panic_has_no_location() {
        let outcome: Result<(), Failure> = capture_panics(|| {
            let _ = panic::catch_unwind(|| panic!("caught"));
            panic::resume_unwind(Box::new("resumed"));
        });
        assert_eq!(outcome, Err(Failure::error("resumed".to_owned())));
    }

    #[test]
    fn same_error_at_another_time_is_alike() {
        let error = |text: &str| Failure::error(text.to_owned());
        let stalled = |at, alive| {
            error(&format!(
                "the simulation stalled at {at}: nothing can run and no timer is set; {alive}"
            ))
        };
        let at_once = stalled("0ns", "alive: Lamp#1");
        assert!(at_once.is_like(&stalled("1.5ms", "no actor is alive")));
        assert!(!at_once.is_like(&error(
            "the simulation has not come to its end after 10 steps, at 0ns; no actor is alive"
        )));
        assert!(!error("paid twice").is_like(&error("paid late")));
    }
}
