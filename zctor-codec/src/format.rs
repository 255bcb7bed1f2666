//! The two formats of values: postcard, and MessagePack with the names of fields.

use std::convert::Infallible;
use std::io;
use std::marker::PhantomData;

use postcard::{DecodeError, DeserializerError, SerializerError, UnexpectedEnd};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::bounded::{self, Dialect};
use crate::budget::Budget;
use crate::description::Described;
use crate::error::CodecError;
use crate::fingerprint::fingerprint;
use crate::lossless::{Checks, Lossless};
use crate::msgpack::{pack, unpack};
use crate::probe::{Shape, shape_at};
use crate::read_back::{ReadBack, Unchecked, unpack_sealed};

/// An encoding of serde's values.
pub trait Format {
    /// True if fields have names, so that they can be added and removed.
    const EVOLVABLE: bool;

    /// True if an unknown field of a message is an error, unless it is `None`.
    const STRICT: bool = false;

    /// Appends `value`, unless it would visibly be read as another value.
    fn write<T: Serialize + DeserializeOwned>(
        value: &T,
        out: &mut Vec<u8>,
    ) -> Result<(), CodecError>;

    /// Takes a value from the front of `bytes`.
    fn read<T: Serialize + DeserializeOwned>(
        bytes: &mut &[u8],
        budget: &Budget,
    ) -> Result<T, CodecError>;

    /// Returns a hash of those properties of the type on which two nodes must agree.
    fn fingerprint<T: DeserializeOwned>() -> u64;

    /// Returns the shape at a path in the type, if nodes describe their types to one another.
    fn shape_at<T: DeserializeOwned>(_path: &[usize]) -> Option<Shape> {
        None
    }
}

/// The format of `#[actor(remote)]`: postcard, with the names of variants.
pub enum Compact {}

impl Format for Compact {
    const EVOLVABLE: bool = false;

    #[inline]
    fn write<T: Serialize + DeserializeOwned>(
        value: &T,
        out: &mut Vec<u8>,
    ) -> Result<(), CodecError> {
        let checks = Checks::new(Some(Described::of::<T, false>()));
        let checked = Lossless::<_, false>::new(value, &checks);
        let written = postcard::serialize_with_flavor(&checked, out);
        written.map_err(|error| match (checks.refusal.take(), &error) {
            (Some(reason), _) => reason,
            (_, SerializerError::SeqLengthUnknown) => needs_names(),
            // postcard drops the text of the user's error. The other format keeps it.
            _ => match rmp_serde::encode::write_named(&mut io::sink(), value) {
                Err(with_text) => CodecError::new(with_text),
                Ok(()) => CodecError::new(error),
            },
        })
    }

    #[inline]
    fn read<T: Serialize + DeserializeOwned>(
        bytes: &mut &[u8],
        budget: &Budget,
    ) -> Result<T, CodecError> {
        let mut format = postcard::Deserializer::from_bytes(bytes);
        let value = bounded::decode::<_, true>(PhantomData, &mut format, Dialect::Compact, budget)
            .map_err(explain)?;
        *bytes = format.finalize().map_err(CodecError::new)?;
        Ok(value)
    }

    fn fingerprint<T: DeserializeOwned>() -> u64 {
        fingerprint::<T>()
    }
}

/// Words the errors of postcard, which displays only the names of its variants.
#[cold]
fn explain(error: CodecError) -> CodecError {
    use DeserializerError::*;

    let is = |known: DeserializerError<UnexpectedEnd, Infallible>| error == CodecError::new(known);
    let needing_names = [
        UnsupportedDeserAny,
        UnsupportedDeserIdent,
        UnsupportedDeserIgnoredAny,
    ];
    let malformed = [
        (DecodeError::BadVarint, "an integer"),
        (DecodeError::BadBool, "a bool"),
        (DecodeError::BadOption, "an option"),
        (DecodeError::BadUtf8, "a string"),
        (DecodeError::BadChar, "a character"),
    ];
    if needing_names.into_iter().any(is) {
        needs_names()
    } else if is(Decode(DecodeError::Pop(UnexpectedEnd))) {
        CodecError::truncated()
    } else if let Some((_, kind)) = malformed.into_iter().find(|it| is(Decode(it.0))) {
        CodecError::new(format_args!("the data is not {kind}"))
    } else {
        error
    }
}

fn needs_names() -> CodecError {
    CodecError::new("the type needs a self-describing format; write `#[actor(remote, evolvable)]`")
}

/// The format of `#[actor(remote, evolvable)]`: MessagePack, with structs as maps.
pub enum Evolvable {}

impl Format for Evolvable {
    const EVOLVABLE: bool = true;

    fn write<T: Serialize + DeserializeOwned>(
        value: &T,
        out: &mut Vec<u8>,
    ) -> Result<(), CodecError> {
        let reader = Described::of::<T, true>();
        if reader.is_plain() {
            return pack(value, Some(reader), out);
        }
        let unchecked = Unchecked::new(value, reader)?;
        out.extend_from_slice(unchecked.bytes());
        unchecked.check().map(drop)
    }

    /// Takes all of `bytes`: the borrowing deserializer does not tell where a value ends.
    fn read<T: Serialize + DeserializeOwned>(
        bytes: &mut &[u8],
        budget: &Budget,
    ) -> Result<T, CodecError> {
        unpack(std::mem::take(bytes), budget)
    }

    fn fingerprint<T: DeserializeOwned>() -> u64 {
        0
    }
}

/// The format of `#[actor(replicated)]`: like [`Evolvable`], but strict, since a replica that skips
/// a field would diverge.
pub enum Logged {}

impl Format for Logged {
    const EVOLVABLE: bool = true;
    const STRICT: bool = true;

    fn write<T: Serialize + DeserializeOwned>(
        value: &T,
        out: &mut Vec<u8>,
    ) -> Result<(), CodecError> {
        let (reader, read_back) = (Described::of::<T, true>(), ReadBack::current());
        // zctor-durable reads back whole messages, and has its own marks.
        if read_back == ReadBack::Off || reader.is_plain() {
            return pack(value, Some(reader), out);
        }
        let unchecked = Unchecked::new(value, reader)?;
        out.extend_from_slice(unchecked.bytes());
        match read_back {
            ReadBack::Seal => unchecked.seal().map(|seal| out.extend(seal)),
            _ => unchecked.check().map(drop),
        }
    }

    fn read<T: Serialize + DeserializeOwned>(
        bytes: &mut &[u8],
        budget: &Budget,
    ) -> Result<T, CodecError> {
        unpack_sealed(std::mem::take(bytes), budget)
    }

    fn fingerprint<T: DeserializeOwned>() -> u64 {
        0
    }

    fn shape_at<T: DeserializeOwned>(path: &[usize]) -> Option<Shape> {
        shape_at::<T>(path, Dialect::Evolvable)
    }
}

/// Decodes the output of [`encode_value`] from your own storage.
///
/// A field that `T` does not have is an error unless it is `None`, because its data would be lost.
/// Memory is not limited, so use [`decode_value`] for bytes that you do not trust.
pub fn decode_stored<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    unpack(bytes, &Budget::unlimited().strict(true))
}

/// Appends a value to `out`, as MessagePack with the names of fields.
///
/// Fails for `Some(None)` and `Some(())`, because they would be decoded as `None`. After an error,
/// `out` may have a part of the value.
pub fn encode_value<T: Serialize + ?Sized>(value: &T, out: &mut Vec<u8>) -> Result<(), CodecError> {
    pack(value, None, out)
}

/// Decodes the output of [`encode_value`] from another process.
///
/// Fields that `T` does not have are skipped. Depth and memory are limited as in
/// [`Remote::decode`](crate::Remote::decode).
pub fn decode_value<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    unpack(bytes, &Budget::of(bytes))
}

/// A function that takes a value from the front of its input.
pub(crate) type Read<T> = fn(&mut &[u8], &Budget) -> Result<T, CodecError>;

/// Decodes a value that fills `bytes`.
#[inline]
pub(crate) fn read_all<T>(mut bytes: &[u8], read: Read<T>) -> Result<T, CodecError> {
    let budget = Budget::of(bytes);
    let value = read(&mut bytes, &budget)?;
    CodecError::unless_empty(bytes)?;
    Ok(value)
}
