//! States as JSON.

use std::cell::Cell;
use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_path_to_error::Segment;
use zctor::extend::guard::plain;

use super::path::{Step, at};
use super::{dropped, shape};

const UNKNOWN: &str = "this version of the program does not know the field, and would lose it; run \
    the newer version, keep the field, or remove it in an upgrade function \
    (`DurableBuilder::version`)";
const WRITE_ONLY: &str = "it is written but never read; use `#[serde(skip)]`, or read it too";

/// Returns the JSON of a state, unless the state would visibly not come back from it.
pub(crate) fn encode_state<S: Serialize + DeserializeOwned>(state: &S) -> Result<String, String> {
    // This comes first, because it limits the depth of the recursion.
    let before = shape::of_state(state)?;
    let json = serde_json::to_string(state).map_err(|error| plain(&error))?;
    let decoded: S = decode(&json).map_err(|failure| match failure {
        Failure::Unknown(path) => at(&path, WRITE_ONLY),
        Failure::Invalid(path, error) => at(
            &path,
            format_args!(
                "it could not be loaded again ({error}); make `Deserialize` accept what \
                 `Serialize` writes, for example with `#[serde(default)]` on a skipped field"
            ),
        ),
    })?;
    if shape::of_state(&decoded) != Ok(before) && !shape::is_converted(state, &decoded) {
        return Err(shape::difference(state, &decoded));
    }
    Ok(json)
}

/// Returns the JSON of a value, unless it has something that JSON cannot keep.
pub(crate) fn encode_value<T: Serialize>(value: &T) -> Result<String, String> {
    shape::of_state(value)?;
    serde_json::to_string(value).map_err(|error| plain(&error))
}

/// Decodes a state, and refuses unknown fields of plain structs.
pub(crate) fn decode_state<S: DeserializeOwned>(json: &str) -> Result<S, String> {
    decode(json).map_err(|failure| match failure {
        Failure::Unknown(path) => at(&path, UNKNOWN),
        Failure::Invalid(path, error) => at(&path, error),
    })
}

/// Like [`decode_state`], but also refuses unknown fields in flattened structs and in enums with
/// an internal tag or none.
pub(crate) fn load_state<S: Serialize + DeserializeOwned>(json: &str) -> Result<S, String> {
    let state = decode_state(json)?;
    match dropped::find(json, &state) {
        Some(path) => Err(at(&path, UNKNOWN)),
        None => Ok(state),
    }
}

enum Failure {
    Unknown(Vec<Step>),
    Invalid(Vec<Step>, String),
}

fn decode<S: DeserializeOwned>(json: &str) -> Result<S, Failure> {
    let mut format = serde_json::Deserializer::from_str(json);
    let mut has_skipped = false;
    match serde_ignored::deserialize(&mut format, |_| has_skipped = true) {
        Ok(state) if !has_skipped && format.end().is_ok() => Ok(state),
        _ => decode_slowly(json),
    }
}

/// Decodes with a record of the path, and stops at the first skipped field that is not `null`.
#[cold]
fn decode_slowly<S: DeserializeOwned>(json: &str) -> Result<S, Failure> {
    let input = Input {
        rest: Cell::new(json.as_bytes()),
        is_stopped: Cell::new(false),
    };
    // serde_ignored does not show the value. But it calls this before the value is read, and
    // serde_json does not read ahead of a colon, so the value is at the start of the rest.
    let mut on_skip = |path: serde_ignored::Path<'_>| {
        let is_null = input.rest.get().trim_ascii_start().starts_with(b"null");
        if matches!(path, serde_ignored::Path::Map { .. }) && !is_null {
            input.is_stopped.set(true);
        }
    };
    let mut format = serde_json::Deserializer::from_reader(&input);
    let watched = serde_ignored::Deserializer::new(&mut format, &mut on_skip);
    let error = match serde_path_to_error::deserialize(watched) {
        Ok(state) => {
            let end = format.end().map(|()| state);
            return end.map_err(|error| Failure::Invalid(Vec::new(), plain(&error)));
        }
        Err(error) => error,
    };
    let steps = error.path().iter().map(|segment| match segment {
        Segment::Seq { index } => Step::Index(*index),
        other => Step::Name(other.to_string()),
    });
    Err(match input.is_stopped.get() {
        true => Failure::Unknown(steps.collect()),
        false => Failure::Invalid(steps.collect(), plain(error.inner())),
    })
}

/// JSON that can be inspected and stopped while it is being parsed.
struct Input<'a> {
    rest: Cell<&'a [u8]>,
    is_stopped: Cell<bool>,
}

impl io::Read for &Input<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.is_stopped.get() {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut rest = self.rest.get();
        let length = rest.read(buffer)?;
        self.rest.set(rest);
        Ok(length)
    }
}
