//! One value as MessagePack, with structs as maps.

use std::marker::PhantomData;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::bounded::{self, Dialect};
use crate::budget::Budget;
use crate::description::Described;
use crate::error::CodecError;
use crate::lossless::{Checks, Lossless};

/// Appends `value`. With a `reader`, refuses a tuple whose fields that type would misplace.
pub(crate) fn pack<T: Serialize + ?Sized>(
    value: &T,
    reader: Option<Described>,
    out: &mut Vec<u8>,
) -> Result<(), CodecError> {
    let checks = Checks::new(reader);
    let checked = Lossless::<_, true>::new(value, &checks);
    rmp_serde::encode::write_named(out, &checked).map_err(CodecError::new)
}

/// Decodes the value at the front of `bytes`, and ignores the rest.
pub(crate) fn unpack<T: DeserializeOwned>(bytes: &[u8], budget: &Budget) -> Result<T, CodecError> {
    let mut format = rmp_serde::Deserializer::from_read_ref(bytes);
    bounded::decode::<_, false>(PhantomData, &mut format, Dialect::Evolvable, budget)
}
