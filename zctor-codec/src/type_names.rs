//! Records the names of the types in a message, which its bytes do not have.
//!
//! A variant of an untagged enum is decoded as the first one that fits. That shows when the names
//! before and after decoding are compared. The record is a thread-local, because generated code
//! has no parameter for it.

use std::cell::RefCell;
use std::collections::BTreeMap;

use crate::error::CodecError;
use crate::packed::items::hash;

/// The names that a value has written in the evolvable format.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct TypeNames {
    /// The names of structs and enums.
    types: Counts<&'static str>,
    /// The hashes of the names of variants, and of [literals](Self::is_literal), such as internal tags.
    tags: Counts<u64>,
    /// For each map of the output, in order, the name of its struct or variant if its keys are fields.
    pub maps: Vec<Option<&'static str>>,
    /// True if `maps` stays empty.
    only_counts: bool,
    pub(crate) has_map: bool,
    /// True if the value has a handle, which only the receiver of its message can decode.
    pub(crate) has_handle: bool,
    literals: Vec<Box<str>>,
    expects_literal: bool,
}

/// How often each item was written.
type Counts<T> = BTreeMap<T, usize>;

/// Bounds the search, because a handwritten `Serialize` may pass its data as literals.
const MAX_LITERALS: usize = 256;

impl TypeNames {
    /// Returns true if a key or a field was this string, as a bare `str`.
    ///
    /// Derived code writes an internal tag and the names in a flattened struct in that way. Data is
    /// always a sized type, such as `String` or `&str`.
    #[must_use]
    pub fn is_literal(&self, text: &[u8]) -> bool {
        self.literals.iter().any(|it| it.as_bytes() == text)
    }

    /// Returns true if there is any such string.
    #[must_use]
    pub fn has_literals(&self) -> bool {
        !self.literals.is_empty()
    }

    /// Returns true if the value has no struct and no enum. A struct with a flattened field is
    /// written as a map, without its name.
    #[must_use]
    pub fn is_flat(&self) -> bool {
        self.types.is_empty() && !self.has_literals()
    }

    fn add_tag(&mut self, tag: &str) {
        *self.tags.entry(hash(0, tag.as_bytes())).or_default() += 1;
        if std::mem::take(&mut self.expects_literal)
            && self.literals.len() < MAX_LITERALS
            && !self.is_literal(tag.as_bytes())
        {
            self.literals.push(tag.into());
        }
    }

    /// Fails if decoding has replaced one type with another. The decoded value may have fewer or
    /// more parts, because a `Deserialize` may tidy up.
    pub fn check_decoded(&self, decoded: &TypeNames) -> Result<(), CodecError> {
        // A mix-up of untagged variants keeps the tags, so a replaced tag shows an intended conversion.
        match replaced(&self.types, &decoded.types) {
            Some((lost, gained)) if replaced(&self.tags, &decoded.tags).is_none() => {
                Err(CodecError::new(format_args!(
                    "a `{lost}` in it would be decoded as a `{gained}`; give its untagged enum a tag \
                     (old data stays readable if `{gained}` becomes the last variant, with \
                     `#[serde(untagged)]`), or if that is intended, give both types one \
                     `#[serde(rename = \"…\")]`"
                )))
            }
            _ => Ok(()),
        }
    }
}

/// Returns an item that has become rarer and one that has become more frequent, if there are both.
fn replaced<T: Copy + Ord>(before: &Counts<T>, after: &Counts<T>) -> Option<(T, T)> {
    let surplus = |more: &Counts<T>, fewer: &Counts<T>| {
        let found = more
            .iter()
            .find(|&(item, count)| fewer.get(item) < Some(count));
        found.map(|(item, _)| *item)
    };
    Some((surplus(before, after)?, surplus(after, before)?))
}

thread_local! {
    static RECORD: RefCell<Option<TypeNames>> = const { RefCell::new(None) };
}

/// Calls `encode`, and returns the names that it has written.
#[doc(hidden)]
pub fn record_type_names<R>(encode: impl FnOnce() -> R) -> (R, TypeNames) {
    record(TypeNames::default(), encode)
}

/// Like [`record_type_names`], but does not list the maps, so the record of a large state is small.
pub(crate) fn count_type_names<R>(encode: impl FnOnce() -> R) -> (R, TypeNames) {
    let empty = TypeNames {
        only_counts: true,
        ..TypeNames::default()
    };
    record(empty, encode)
}

fn record<R>(empty: TypeNames, encode: impl FnOnce() -> R) -> (R, TypeNames) {
    /// Puts the outer record back, even after a panic.
    struct Outer(Option<TypeNames>);

    impl Drop for Outer {
        fn drop(&mut self) {
            let _ = RECORD.try_with(|record| record.replace(self.0.take()));
        }
    }

    let replace = |names| RECORD.try_with(|record| record.replace(names)).ok()?;
    let _outer = Outer(replace(Some(empty)));
    (encode(), replace(None).unwrap_or_default())
}

#[inline]
pub(crate) fn note(name: &'static str) {
    with_record(|names| *names.types.entry(name).or_default() += 1);
}

#[inline]
pub(crate) fn note_variant(name: &str) {
    with_record(|names| names.add_tag(name));
}

/// Data is no tag, because a decoder may change it, or fill it in with a default.
#[inline]
pub(crate) fn note_text(text: &str) {
    with_record(|names| {
        if names.expects_literal {
            names.add_tag(text);
        }
    });
}

/// Notes that the value which is being encoded has the handle of an actor.
pub fn note_handle() {
    with_record(|names| names.has_handle = true);
}

pub(crate) fn note_map(name: Option<&'static str>) {
    with_record(|names| {
        names.has_map = true;
        if !names.only_counts {
            names.maps.push(name);
        }
    });
}

pub(crate) fn expect_literal() {
    with_record(|names| names.expects_literal = true);
}

#[inline]
fn with_record(add: impl FnOnce(&mut TypeNames)) {
    // The destructor of another thread-local may send a message after this one is gone.
    let _ = RECORD.try_with(|record| record.borrow_mut().as_mut().map(add));
}
