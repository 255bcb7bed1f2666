//! A user's type as a function on bytes, through which `shapes/` explores the type.

use serde::Serialize;
use serde::de::DeserializeOwned;
use zctor_codec::{CodecError, decode_value, encode_value};

/// Decodes a value from MessagePack, and encodes it again.
pub(crate) type Repack = fn(&[u8]) -> Result<Vec<u8>, CodecError>;

pub(crate) fn repack<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    let mut written = Vec::new();
    encode_value(&decode_value::<T>(bytes)?, &mut written)?;
    Ok(written)
}
