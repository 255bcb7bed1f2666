//! Decodes states, and refuses the unknown fields of plain structs.

use std::cell::Cell;
use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_path_to_error::Segment;
use zctor::extend::guard::catch;

use super::marks::is_droppable;
use super::path::{PathStep, at};
use super::written::AnyState;
use crate::format::redact;

pub(super) const UNKNOWN: &str = "this version of the program does not know the field, and would lose it; run \
    the newer version, keep the field, or remove it in an upgrade function \
    (`DurableBuilder::version`); a renamed field keeps its stored name with `#[serde(rename)]`";
const WRITE_ONLY: &str = "it is written but never read; use `#[serde(skip)]`, or read it too";

type Visit<'a> = &'a mut dyn FnMut(&dyn AnyState);

/// The `Deserialize` of a state, for code that is not compiled for each type.
#[derive(Clone, Copy)]
pub(super) struct Decoder {
    read: fn(&str, OnUnknown<'_>, Visit<'_>) -> Result<(), Failure>,
    is_lenient: bool,
}

/// The treatment of the fields that a plain struct skips.
enum OnUnknown<'a> {
    /// Refuses those that are not droppable.
    Refuse,
    Ignore,
    /// Notes the offsets of their values.
    Note(&'a mut Vec<usize>),
}

impl Decoder {
    pub(super) fn of<S: Serialize + DeserializeOwned>() -> Decoder {
        Decoder {
            read: |json, on_unknown, visit| {
                visit(&decode_with::<S>(json, on_unknown)?);
                Ok(())
            },
            is_lenient: false,
        }
    }

    /// Returns a decoder that ignores unknown fields.
    pub(super) fn lenient(self) -> Decoder {
        Decoder {
            is_lenient: true,
            ..self
        }
    }

    pub(super) fn read(self, json: &str, visit: Visit<'_>) -> Result<(), Failure> {
        let on_unknown = if self.is_lenient {
            OnUnknown::Ignore
        } else {
            OnUnknown::Refuse
        };
        (self.read)(json, on_unknown, visit)
    }

    /// Accepts unknown fields, and adds the offsets of their values to `skipped`.
    pub(super) fn read_noting(
        self,
        json: &str,
        skipped: &mut Vec<usize>,
        visit: Visit<'_>,
    ) -> Result<(), Failure> {
        (self.read)(json, OnUnknown::Note(skipped), visit)
    }

    /// Decodes a made-up text, on which users' code may fail or panic.
    pub(super) fn probe<T>(
        self,
        json: &str,
        look: impl Fn(&dyn AnyState) -> Option<T>,
    ) -> Option<T> {
        let mut seen = None;
        let _ = catch(|| self.read(json, &mut |state| seen = look(state)));
        seen
    }
}

pub(super) enum Failure {
    Unknown(Vec<PathStep>),
    Invalid(Vec<PathStep>, String),
}

impl Failure {
    pub(super) fn of_new_state(self) -> String {
        match self {
            Failure::Unknown(path) => at(&path, WRITE_ONLY),
            Failure::Invalid(path, error) => at(
                &path,
                format_args!(
                    "it could not be loaded again ({error}); make `Deserialize` accept what \
                 `Serialize` writes, for example with `#[serde(default)]` on a skipped field"
                ),
            ),
        }
    }

    pub(super) fn of_stored_state(self) -> String {
        match self {
            Failure::Unknown(path) => at(&path, UNKNOWN),
            Failure::Invalid(path, error) => at(&path, error),
        }
    }
}

/// A closure's type would differ for each state, so that no two states could share the code of a field.
type OnSkip<'a> = &'a mut dyn FnMut(serde_ignored::Path<'_>);

fn parse<S: DeserializeOwned>(json: &str, on_skip: OnSkip<'_>) -> Option<S> {
    let mut format = serde_json::Deserializer::from_str(json);
    match serde_ignored::deserialize(&mut format, on_skip) {
        Ok(state) if format.end().is_ok() => Some(state),
        _ => None,
    }
}

pub(super) fn decode<S: DeserializeOwned>(json: &str) -> Result<S, Failure> {
    decode_with(json, OnUnknown::Refuse)
}

fn decode_with<S: DeserializeOwned>(json: &str, on_unknown: OnUnknown<'_>) -> Result<S, Failure> {
    let mut has_skipped = false;
    match parse(json, &mut |_| has_skipped = true) {
        Some(state) if !has_skipped || matches!(on_unknown, OnUnknown::Ignore) => Ok(state),
        _ => decode_slowly(json, on_unknown),
    }
}

/// Decodes with a record of the path, and stops at the first skipped field that is refused.
#[cold]
fn decode_slowly<S: DeserializeOwned>(
    json: &str,
    mut on_unknown: OnUnknown<'_>,
) -> Result<S, Failure> {
    let input = Input {
        length: json.len(),
        rest: Cell::new(json.as_bytes()),
        is_stopped: Cell::new(false),
    };
    let mut on_skip: OnSkip<'_> = &mut |path| input.skip(&path, &mut on_unknown);
    let mut format = serde_json::Deserializer::from_reader(&input);
    let watched = serde_ignored::Deserializer::new(&mut format, &mut on_skip);
    match serde_path_to_error::deserialize(watched) {
        Ok(state) => match format.end() {
            Ok(()) => Ok(state),
            Err(error) => Err(Failure::Invalid(Vec::new(), redact::error(error))),
        },
        Err(error) => Err(input.explain(&error)),
    }
}

/// JSON that can be inspected and stopped while it is being parsed.
struct Input<'a> {
    length: usize,
    rest: Cell<&'a [u8]>,
    is_stopped: Cell<bool>,
}

impl Input<'_> {
    /// serde_ignored does not show the value. But it calls this before the value is read, and
    /// serde_json does not read ahead of a colon, so the value is at the start of the rest.
    fn skip(&self, path: &serde_ignored::Path<'_>, on_unknown: &mut OnUnknown<'_>) {
        let rest = self.rest.get();
        match on_unknown {
            _ if !matches!(path, serde_ignored::Path::Map { .. }) => {}
            OnUnknown::Refuse if !is_droppable(rest) => self.is_stopped.set(true),
            OnUnknown::Note(skipped) => skipped.push(self.length - rest.trim_ascii_start().len()),
            OnUnknown::Refuse | OnUnknown::Ignore => {}
        }
    }

    fn explain(&self, error: &serde_path_to_error::Error<serde_json::Error>) -> Failure {
        let steps = error.path().iter().map(|segment| match segment {
            Segment::Seq { index } => PathStep::Index(*index),
            other => PathStep::Name(other.to_string()),
        });
        if self.is_stopped.get() {
            Failure::Unknown(steps.collect())
        } else {
            Failure::Invalid(steps.collect(), redact::error(error.inner()))
        }
    }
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
