//! Guards against users' panics, and against texts of other nodes.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The most characters that are kept of a text.
const MAX_TEXT: usize = 1_000;

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Calls users' code, and returns its panic as a text.
pub(crate) fn catch<T>(call: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(call)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        let text = format!("panicked: {}", plain(text.unwrap_or("without a text")));
        // The drop of the payload may panic as well.
        std::mem::forget(catch_unwind(AssertUnwindSafe(|| drop(panic))));
        text
    })
}

/// Drops a value of users. A panic has no consequence.
pub(crate) fn dispose<T>(value: T) {
    let _ = catch(|| drop(value));
}

/// Returns the beginning of `text`, with spaces in place of control characters.
pub(crate) fn plain(text: &str) -> String {
    let visible = |it: char| if it.is_control() { ' ' } else { it };
    text.chars().take(MAX_TEXT).map(visible).collect()
}
