//! Records the names of the types in a message, which its bytes do not have.
//!
//! A variant of an untagged enum is decoded as the first one that fits. zctor-durable notices that by
//! comparing the names before and after decoding. The record is a thread-local, because generated
//! code has no parameter for it.

use std::cell::RefCell;
use std::hash::{DefaultHasher, Hasher};

/// The names that a value has written in the evolvable format.
#[doc(hidden)]
#[derive(Debug, Default)]
pub struct TypeNames {
    /// The name of each struct and enum.
    pub types: Vec<&'static str>,
    /// The hash of each variant's name, and of each string, because an internal tag is a string.
    pub tags: Vec<u64>,
    /// For each map of the output, in order, the name of its struct or variant if its keys are fields.
    pub maps: Vec<Option<&'static str>>,
    literals: Vec<Box<str>>,
    expects_literal: bool,
}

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
}

thread_local! {
    static RECORD: RefCell<Option<TypeNames>> = const { RefCell::new(None) };
}

/// Calls `encode`, and returns the names that it has written.
#[doc(hidden)]
pub fn record_type_names<R>(encode: impl FnOnce() -> R) -> (R, TypeNames) {
    /// Puts the outer record back, even after a panic.
    struct Outer(Option<TypeNames>);

    impl Drop for Outer {
        fn drop(&mut self) {
            let _ = RECORD.try_with(|record| record.replace(self.0.take()));
        }
    }

    let replace = |names| RECORD.try_with(|record| record.replace(names)).ok()?;
    let _outer = Outer(replace(Some(TypeNames::default())));
    (encode(), replace(None).unwrap_or_default())
}

#[inline]
pub(crate) fn note(name: &'static str) {
    with_record(|names| names.types.push(name));
}

#[inline]
pub(crate) fn note_tag(tag: &str) {
    with_record(|names| {
        let mut hasher = DefaultHasher::new();
        hasher.write(tag.as_bytes());
        names.tags.push(hasher.finish());
        if std::mem::take(&mut names.expects_literal)
            && names.literals.len() < MAX_LITERALS
            && !names.is_literal(tag.as_bytes())
        {
            names.literals.push(tag.into());
        }
    });
}

pub(crate) fn note_map(name: Option<&'static str>) {
    with_record(|names| names.maps.push(name));
}

pub(crate) fn expect_literal() {
    with_record(|names| names.expects_literal = true);
}

#[inline]
fn with_record(add: impl FnOnce(&mut TypeNames)) {
    // The destructor of another thread-local may send a message after this one is gone.
    let _ = RECORD.try_with(|record| record.borrow_mut().as_mut().map(add));
}
