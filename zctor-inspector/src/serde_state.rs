//! States of actors through serde.

use std::{fmt, io};

use serde::Serialize;

/// Writes a state as indented JSON, for `#[handlers(inspect = zctor_inspector::json)]`.
///
/// Serializing stops when the text has reached its limit. If serde fails, as for a map whose keys
/// JSON cannot hold, the text ends with the reason.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Login { Attempt }
///
/// #[derive(serde::Serialize)]
/// struct LoginState {
///     tries: u32,
///     #[serde(skip)]
///     password: String,
/// }
///
/// #[handlers(inspect = zctor_inspector::json)]
/// impl LoginActor for LoginState {
///     fn attempt(&mut self) { self.tries += 1 }
/// }
/// # fn main() {}
/// ```
///
/// # Errors
///
/// Fails if writing to `out` fails.
pub fn json<S: Serialize + ?Sized>(state: &S, out: &mut dyn fmt::Write) -> fmt::Result {
    match serde_json::to_writer_pretty(Text(out), state) {
        Ok(()) => Ok(()),
        Err(error) if error.is_io() => Err(fmt::Error),
        Err(error) => write!(out, "\n(not JSON from here: {error})"),
    }
}

struct Text<'a>(&'a mut dyn fmt::Write);

impl io::Write for Text<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // `serde_json` guarantees that each write is UTF-8.
        let text = str::from_utf8(bytes).map_err(io::Error::other)?;
        self.0.write_str(text).map_err(io::Error::other)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    #[test]
    fn state_that_json_cannot_hold_ends_with_the_reason() {
        let mut text = String::new();
        super::json(&BTreeMap::from([((1, 2), 3)]), &mut text).unwrap();
        assert!(
            text.ends_with("(not JSON from here: key must be a string)"),
            "{text}"
        );
    }
}
