//! The layout of a message: the tag of its variant, then its fields.
//!
//! A tag is one byte of length, and UTF-8. In the compact format the values follow one another. In
//! the evolvable one, each has its tag and its length (`u32`, little-endian) before it, so that an
//! unknown field is skipped without being parsed.

use std::cell::Cell;
use std::marker::PhantomData;

use crate::budget::Budget;
use crate::error::CodecError;
use crate::format::Format;
use crate::values::Codec;

/// The encoder of one message.
pub struct Writer<'a, F> {
    tag: &'static str,
    out: &'a mut Vec<u8>,
    format: PhantomData<F>,
}

impl<'a, F: Format> Writer<'a, F> {
    /// Appends the tag of the variant.
    #[inline]
    pub fn begin(tag: &'static str, out: &'a mut Vec<u8>) -> Result<Self, CodecError> {
        write_tag(tag, out)?;
        Ok(Writer {
            tag,
            out,
            format: PhantomData,
        })
    }

    /// Appends a field.
    #[inline]
    pub fn field<T>(&mut self, name: &str, codec: Codec<T>, value: &T) -> Result<(), CodecError> {
        let written = match F::EVOLVABLE {
            true => write_named(name, self.out, &|out| (codec.write)(value, out)),
            false => (codec.write)(value, self.out),
        };
        written.map_err(|error| in_field(self.tag.as_bytes(), name, &error))
    }
}

#[inline]
fn write_tag(tag: &str, out: &mut Vec<u8>) -> Result<(), CodecError> {
    out.push(u8::try_from(tag.len()).map_err(|_| CodecError::new("a tag is too long"))?);
    out.extend_from_slice(tag.as_bytes());
    Ok(())
}

fn write_named(
    name: &str,
    out: &mut Vec<u8>,
    write: &impl Fn(&mut Vec<u8>) -> Result<(), CodecError>,
) -> Result<(), CodecError> {
    write_tag(name, out)?;
    out.extend_from_slice(&[0; 4]);
    let start = out.len();
    write(out)?;
    let length =
        u32::try_from(out.len() - start).map_err(|_| CodecError::new("it has 4 GiB or more"))?;
    out[start - 4..start].copy_from_slice(&length.to_le_bytes());
    Ok(())
}

thread_local! {
    /// It is a thread-local, because generated code has no parameter for it.
    static SKIPS_UNKNOWN: Cell<bool> = const { Cell::new(false) };
}

/// Calls `decode`, in which even a strict format skips the unknown fields of a message.
pub fn skipping_unknown_fields<R>(decode: &dyn Fn() -> R) -> R {
    /// Puts the outer setting back, even after a panic.
    struct Outer(bool);

    impl Drop for Outer {
        fn drop(&mut self) {
            SKIPS_UNKNOWN.set(self.0);
        }
    }

    let _outer = Outer(SKIPS_UNKNOWN.replace(true));
    decode()
}

fn skips_unknown() -> bool {
    SKIPS_UNKNOWN.get()
}

/// The decoder of one message.
pub struct Reader<'a, F> {
    tag: &'a [u8],
    /// The fields that have not been passed yet.
    rest: &'a [u8],
    budget: Budget,
    /// In a strict format, the fields that were looked for and may still be in `rest`.
    known: Vec<&'a str>,
    format: PhantomData<F>,
}

impl<'a, F: Format> Reader<'a, F> {
    /// Reads the tag of the variant.
    #[inline]
    pub fn begin(bytes: &'a [u8]) -> Result<Self, CodecError> {
        let (tag, rest) = split_tag(bytes).ok_or_else(CodecError::truncated)?;
        Ok(Reader {
            tag,
            rest,
            budget: Budget::of(bytes).strict(F::STRICT && !skips_unknown()),
            known: Vec::new(),
            format: PhantomData,
        })
    }

    /// Lifts the limit of memory for a committed message. The limit depends on the sizes of types
    /// in this build, and the leader has applied its own.
    pub fn set_committed(&mut self, is_committed: bool) {
        if is_committed {
            self.budget = Budget::unlimited().strict(self.budget.is_strict);
        }
    }

    /// Returns the tag of the variant.
    #[inline]
    pub fn tag(&self) -> &'a [u8] {
        self.tag
    }

    /// Returns the error for a tag that no variant has. An internal variant has no tag.
    pub fn unknown(&self, actor: &str) -> CodecError {
        let tag = String::from_utf8_lossy(self.tag);
        CodecError::new(format_args!(
            "the receiver's version of `{actor}` has no remote variant `{tag}`"
        ))
    }

    /// Reads a field. `default` makes the value if the sender's version has no such field.
    #[inline]
    pub fn field<T>(
        &mut self,
        name: &'a str,
        codec: Codec<T>,
        default: Option<fn() -> T>,
    ) -> Result<T, CodecError> {
        let before = self.rest.len();
        let value = match F::EVOLVABLE {
            true => match (find(&mut self.rest, name)?, default) {
                (Some(mut bytes), _) => (codec.read)(&mut bytes, &self.budget),
                (None, Some(default)) => Ok(default()),
                (None, None) => (codec.absent)().ok_or_else(|| CodecError::new(NOT_SENT)),
            },
            false => (codec.read)(&mut self.rest, &self.budget),
        };
        if F::STRICT && self.rest.len() == before {
            self.known.push(name);
        }
        value.map_err(|error| in_field(self.tag, name, &error))
    }

    /// Checks that nothing is left, except for whole fields of another version.
    #[inline]
    pub fn end(&mut self) -> Result<(), CodecError> {
        while F::EVOLVABLE
            && let Some((tag, value, rest)) = split_named(self.rest)
        {
            if F::STRICT
                && self.budget.is_strict
                && value != NONE
                && !self.known.iter().any(|it| it.as_bytes() == tag)
            {
                let error = CodecError::new("the receiver's version does not have it");
                return Err(in_field(self.tag, &String::from_utf8_lossy(tag), &error));
            }
            self.rest = rest;
        }
        CodecError::unless_empty(self.rest)
    }
}

/// `None` in MessagePack.
pub(crate) const NONE: &[u8] = &[0xc0];

const NOT_SENT: &str =
    "the sender's version does not have it; make it an `Option`, or mark it `#[default]`";

/// Returns the value of a named field. The first field is also removed, so that fields in the
/// expected order are found at once.
fn find<'a>(fields: &mut &'a [u8], name: &str) -> Result<Option<&'a [u8]>, CodecError> {
    let mut unseen = *fields;
    while !unseen.is_empty() {
        let (tag, value, rest) = split_named(unseen).ok_or_else(CodecError::truncated)?;
        if tag == name.as_bytes() {
            if unseen.len() == fields.len() {
                *fields = rest;
            }
            return Ok(Some(value));
        }
        unseen = rest;
    }
    Ok(None)
}

#[inline]
pub(crate) fn split_tag(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first()?;
    rest.split_at_checked(usize::from(*length))
}

/// Returns the tag and the value of the first field, and the other fields.
pub(crate) fn split_named(bytes: &[u8]) -> Option<(&[u8], &[u8], &[u8])> {
    let (tag, rest) = split_tag(bytes)?;
    let (length, rest) = rest.split_first_chunk()?;
    let (value, rest) = rest.split_at_checked(u32::from_le_bytes(*length).try_into().ok()?)?;
    Some((tag, value, rest))
}

#[cold]
pub(crate) fn in_field(variant: &[u8], field: &str, error: &CodecError) -> CodecError {
    let variant = String::from_utf8_lossy(variant);
    CodecError::new(format_args!("field `{field}` of `{variant}`: {error}"))
}
