//! Guards against panics in the code of users, and against texts from outside the process.

use std::any::Any;
use std::fmt::{self, Display, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, MutexGuard, PoisonError};

pub use zctor_runtime::internals::split_at_crash;

/// The length at which a text is cut, in bytes.
const MAX_TEXT: usize = 1_000;

/// Locks a mutex, even if it is poisoned. Use it for data that stays valid after a panic.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Calls user code, such as a handler or a `Serialize` impl, and catches its panic.
///
/// # Errors
///
/// Returns "panicked: " and the message of the panic, as [`plain`] shows it.
pub fn catch<T>(call: impl FnOnce() -> T) -> Result<T, String> {
    catch_unwind(AssertUnwindSafe(call)).map_err(describe)
}

fn describe(panic: Box<dyn Any + Send>) -> String {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
    let text = format!("panicked: {}", plain(text.unwrap_or("without a text")));
    // The drop of the payload may panic as well.
    std::mem::forget(catch_unwind(AssertUnwindSafe(|| drop(panic))));
    text
}

/// Drops a user's value, and ignores a panic in its `Drop`.
pub fn dispose<T>(value: T) {
    let _ = catch(|| drop(value));
}

/// Returns about the first 1,000 bytes of `text` with control characters escaped, so that a string
/// from outside the process is safe in a log or a terminal.
pub fn plain(text: &(impl Display + ?Sized)) -> String {
    let mut line = Line(String::new());
    if write!(line, "{text}").is_err() {
        line.0.push('…');
    }
    line.0
}

/// A text that refuses to grow beyond the limit.
struct Line(String);

impl Write for Line {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for letter in text.chars() {
            if self.0.len() >= MAX_TEXT {
                return Err(fmt::Error);
            }
            match letter.is_control() {
                true => write!(self, "{}", letter.escape_default())?,
                false => self.0.push(letter),
            }
        }
        Ok(())
    }
}
