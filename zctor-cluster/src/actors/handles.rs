//! Handles inside messages.

use serde::{Deserializer, Serializer, de, ser};
use zctor::Handle;

use crate::codec::Remote;

const OUTSIDE: &str = "a handle can be encoded only inside a message between nodes";

/// Serializes a handle. Generated code calls this.
pub fn serialize_handle<P: Remote, S: Serializer>(_: &Handle<P>, _: S) -> Result<S::Ok, S::Error> {
    Err(ser::Error::custom(OUTSIDE))
}

/// Deserializes a handle. Generated code calls this.
pub fn deserialize_handle<'de, P: Remote, D: Deserializer<'de>>(
    _: D,
) -> Result<Handle<P>, D::Error> {
    Err(de::Error::custom(OUTSIDE))
}
