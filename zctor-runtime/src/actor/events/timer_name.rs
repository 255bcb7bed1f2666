//! The names of timers.

use std::borrow::Cow;
use std::fmt;

/// The name of a timer, which identifies at most one timer of an actor: a string, a number, or
/// both, such as `("retry", order)`. See [`Context::timer`](crate::Context::timer).
///
/// ```
/// use zctor::TimerName;
///
/// assert_eq!(TimerName::from(("retry", 7)).to_string(), "retry 7");
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TimerName {
    text: &'static str,
    number: Option<u64>,
}

impl From<&'static str> for TimerName {
    fn from(text: &'static str) -> Self {
        TimerName { text, number: None }
    }
}

impl From<u64> for TimerName {
    fn from(number: u64) -> Self {
        TimerName::from(("", number))
    }
}

impl From<(&'static str, u64)> for TimerName {
    fn from((text, number): (&'static str, u64)) -> Self {
        let number = Some(number);
        TimerName { text, number }
    }
}

impl fmt::Display for TimerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.into_any().fmt(f)
    }
}

/// A [`TimerName`] or a `String`. It is a type of its own because a `TimerName` is `Copy`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AnyTimerName {
    text: Cow<'static, str>,
    number: Option<u64>,
}

impl AnyTimerName {
    /// Returns the name for a test to compare. The text of a `String` is leaked.
    #[doc(hidden)]
    pub fn leak(self) -> TimerName {
        let text = match self.text {
            Cow::Borrowed(text) => text,
            Cow::Owned(text) => text.leak(),
        };
        let number = self.number;
        TimerName { text, number }
    }
}

impl fmt::Display for AnyTimerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&*self.text, self.number) {
            (text, None) => f.write_str(text),
            ("", Some(number)) => write!(f, "{number}"),
            (text, Some(number)) => write!(f, "{text} {number}"),
        }
    }
}

/// A `String`, or a value that converts to a [`TimerName`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be the name of a timer",
    label = "expected a `&'static str`, a `String`, a `u64`, or a pair such as `(\"retry\", 7)`",
    note = "make a name of any other value with `format!` or `.to_string()`"
)]
pub trait IntoTimerName {
    /// Returns the name.
    fn into_any(self) -> AnyTimerName;
}

#[diagnostic::do_not_recommend]
impl<T: Into<TimerName>> IntoTimerName for T {
    fn into_any(self) -> AnyTimerName {
        let TimerName { text, number } = self.into();
        let text = Cow::Borrowed(text);
        AnyTimerName { text, number }
    }
}

#[diagnostic::do_not_recommend]
impl IntoTimerName for String {
    fn into_any(self) -> AnyTimerName {
        let text = Cow::Owned(self);
        AnyTimerName { text, number: None }
    }
}
