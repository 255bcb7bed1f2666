//! The two forms of an error's message: one for a client, and one for the operator.
//!
//! A route may send the `Display` of an error to its client, so that form leaves out what the user has not chosen to
//! show, such as the message of a crash. Reports and `{:?}` need all of it. The error may then be deep inside a user's
//! own error, whose `Display` passes no flag of the formatter on, so the thread carries the choice.

use std::cell::Cell;
use std::fmt;

thread_local! {
    static IS_IN_FULL: Cell<bool> = const { Cell::new(false) };
}

/// Returns true if the message that is being formatted is for the operator.
pub(crate) fn is_in_full() -> bool {
    IS_IN_FULL.get()
}

/// Calls `format`, in which errors display all that they know.
pub fn in_full<T>(format: impl FnOnce() -> T) -> T {
    let _restore = scopeguard::guard(IS_IN_FULL.replace(true), |before| IS_IN_FULL.set(before));
    format()
}

/// Displays `: ` and a cause to the operator, and nothing to a client.
pub(crate) struct ForOperator<T>(pub(crate) T);

impl<T: fmt::Display> fmt::Display for ForOperator<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match is_in_full() {
            true => write!(f, ": {}", self.0),
            false => Ok(()),
        }
    }
}
