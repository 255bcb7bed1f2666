//! The codecs of fields and replies, and the compiler's messages for types that have none.
//!
//! Generated code gets all operations on a type from one function. So a type without serde gives
//! the same error at each use, and the compiler shows it once.

use std::convert::Infallible;
use std::fmt;

use serde::Serialize;
use serde::de::{DeserializeOwned, Deserializer, Visitor};

use crate::error::CodecError;
use crate::format::{Format, Read, read_all};
use crate::vocabulary::ShapeAt;

/// The operations on the values of one type, in one format.
pub struct Codec<T> {
    pub(crate) write: fn(&T, &mut Vec<u8>) -> Result<(), CodecError>,
    pub(crate) read: Read<T>,
    /// Returns the value of a field that was not sent, if the type is an `Option`.
    pub(crate) absent: fn() -> Option<T>,
    pub(crate) fingerprint: fn() -> u64,
    pub(crate) shape_at: ShapeAt,
}

/// Type that can be a field of a message to another node.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be sent to another node",
    label = "this field must be `Serialize + DeserializeOwned`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own; a handle needs `remote` on its actor",
    note = "a message that never leaves its node is marked `#[internal]`, and needs no serde"
)]
pub trait RemoteField: Sized {
    /// Returns the codec.
    fn codec<F: Format>() -> Codec<Self>;
}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> RemoteField for T {
    #[inline]
    fn codec<F: Format>() -> Codec<T> {
        Codec {
            write: F::write,
            read: F::read,
            absent: || F::EVOLVABLE.then(|| T::deserialize(Absent).ok())?,
            fingerprint: F::fingerprint::<T>,
            shape_at: F::shape_at::<T>,
        }
    }
}

/// Type that can be a reply from another node, or the error of one.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a reply from another node",
    label = "a reply and its error must be `Serialize + DeserializeOwned`",
    note = "add `#[derive(serde::Serialize, serde::Deserialize)]` to a type of your own; a handle needs `remote` on its actor"
)]
pub trait RemoteReply: Sized {
    /// Returns the codec.
    fn codec<F: Format>() -> Codec<Self>;
}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> RemoteReply for T {
    #[inline]
    fn codec<F: Format>() -> Codec<T> {
        field::<T, F>()
    }
}

/// Returns the codec of a field.
#[inline]
pub fn field<T: RemoteField, F: Format>() -> Codec<T> {
    T::codec::<F>()
}

type WriteReply<T, E> = fn(Result<&T, &E>, &mut Vec<u8>) -> Result<(), CodecError>;
type ReadReply<T, E> = fn(&[u8]) -> Result<Result<T, E>, CodecError>;

/// The functions that encode and decode the reply to an ask: its answer `T`, or its error `E`.
///
/// A [`PortSink`](crate::PortSink) and a [`PortSource`](crate::PortSource) get it with each ask. A
/// reply is one byte that tells an answer from an error, and then the value.
pub struct ReplyCodec<T, E> {
    /// Appends a reply.
    pub encode: WriteReply<T, E>,
    /// Decodes a reply that fills its input.
    pub decode: ReadReply<T, E>,
    /// Returns the fingerprints of the answer and of the declared error.
    pub(crate) fingerprints: fn() -> (u64, Option<u64>),
}

impl<T, E> fmt::Debug for ReplyCodec<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReplyCodec").finish_non_exhaustive()
    }
}

const ANSWER: u8 = 0;
const ERROR: u8 = 1;

/// Returns the codec of `#[reply(T)]`.
#[inline]
pub fn reply<T: RemoteReply, F: Format>() -> ReplyCodec<T, Infallible> {
    ReplyCodec {
        encode: |reply, out| match reply {
            Ok(answer) => write_reply::<T, F>(ANSWER, answer, out),
            Err(never) => match *never {},
        },
        decode: |bytes| read_answer::<T, F>(bytes).map(Ok),
        fingerprints: || ((T::codec::<F>().fingerprint)(), None),
    }
}

/// Returns the codec of `#[reply(T, error = E)]`.
#[inline]
pub fn fallible_reply<T: RemoteReply, E: RemoteReply, F: Format>() -> ReplyCodec<T, E> {
    ReplyCodec {
        encode: |reply, out| match reply {
            Ok(answer) => write_reply::<T, F>(ANSWER, answer, out),
            Err(error) => write_reply::<E, F>(ERROR, error, out),
        },
        decode: |bytes| match bytes {
            [ERROR, error @ ..] => read_all(error, E::codec::<F>().read).map(Err),
            _ => read_answer::<T, F>(bytes).map(Ok),
        },
        fingerprints: || {
            let (answer, error) = (T::codec::<F>().fingerprint, E::codec::<F>().fingerprint);
            (answer(), Some(error()))
        },
    }
}

fn write_reply<T: RemoteReply, F: Format>(
    kind: u8,
    value: &T,
    out: &mut Vec<u8>,
) -> Result<(), CodecError> {
    out.push(kind);
    (T::codec::<F>().write)(value, out)
}

fn read_answer<T: RemoteReply, F: Format>(bytes: &[u8]) -> Result<T, CodecError> {
    match bytes {
        [ANSWER, answer @ ..] => read_all(answer, T::codec::<F>().read),
        [ERROR, ..] => Err(CodecError::new(
            "it is an error, and this version of the ask declares none",
        )),
        _ => Err(CodecError::new("it is neither an answer nor an error")),
    }
}

/// The input of a field that was not sent. Only an `Option` can be made of it.
struct Absent;

impl<'de> Deserializer<'de> for Absent {
    type Error = CodecError;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, CodecError> {
        Err(CodecError::truncated())
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, CodecError> {
        visitor.visit_none()
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit
        unit_struct newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}
