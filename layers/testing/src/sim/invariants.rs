//! The invariants of a simulation, which are checked after every step.

use std::time::Duration;

/// A condition that must hold always, or once within a time limit.
pub(crate) struct Invariant {
    pub(crate) name: String,
    pub(crate) holds: Box<dyn FnMut() -> bool + Send>,
    /// The time until which it must hold once, and the limit. None if it must always hold.
    pub(crate) until: Option<(Duration, Duration)>,
}

/// The result of a check.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Finding {
    /// It has to be checked again.
    Open,
    /// It has held once, as it had to.
    Done,
    Broken(String),
}

impl Invariant {
    /// Returns true if it still has to hold once.
    pub(crate) fn is_open(&self) -> bool {
        self.until.is_some()
    }

    pub(crate) fn check(&mut self, now: Duration, step: u64) -> Finding {
        let (holds, name) = ((self.holds)(), &self.name);
        match self.until {
            None if !holds => Finding::Broken(format!(
                "`{name}` must always hold, and does not at {now:?}, after step {step}"
            )),
            Some(_) if holds => Finding::Done,
            Some((until, within)) if now > until => Finding::Broken(format!(
                "`{name}` must hold within {within:?}, and did not until {until:?}"
            )),
            _ => Finding::Open,
        }
    }

    /// Returns the error of a condition that has not held when nothing can run any more.
    pub(crate) fn never(&self) -> String {
        format!(
            "`{}` must hold at some time, and never will: nothing can run and no timer is set",
            self.name
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn invariant_is_broken_when_it_does_not_hold() {
        let mut left = 2;
        let holds = move || {
            left -= 1;
            left > 0
        };
        let mut invariant = Invariant {
            name: "left".to_owned(),
            holds: Box::new(holds),
            until: None,
        };
        assert_eq!(invariant.check(SECOND, 1), Finding::Open);
        let text = "`left` must always hold, and does not at 1s, after step 2";
        let broken = Finding::Broken(text.to_owned());
        assert_eq!(invariant.check(SECOND, 2), broken);
    }

    #[test]
    fn condition_is_open_until_its_time_limit() {
        let until = |holds: bool| Invariant {
            name: "it".to_owned(),
            holds: Box::new(move || holds),
            until: Some((2 * SECOND, SECOND)),
        };
        let late = 2 * SECOND + Duration::from_nanos(1);
        assert_eq!(until(false).check(2 * SECOND, 1), Finding::Open);
        assert!(matches!(until(false).check(late, 1), Finding::Broken(_)));
        assert_eq!(until(true).check(late, 1), Finding::Done);
    }
}
