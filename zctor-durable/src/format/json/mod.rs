//! States and keys as text.
//!
//! Each error completes a sentence such as "its new state cannot be stored: …". The functions call
//! users' `Serialize` and `Deserialize`, which may panic.
//!
//! # Writing a state
//!
//! [`encode_state`] decodes what it has written, so that no key is left with a state that it cannot
//! load, and compares the shapes of the two states (`shape/`). It cannot notice a difference that
//! `Serialize` hides: a field with `skip` or `skip_serializing`, or two variants of an untagged enum
//! whose types have the same names for serde. It does not compare numbers and strings, because programs rely
//! on a `Deserialize` that rounds or normalizes them.
//!
//! # Reading a state
//!
//! An unknown field would be lost with the next write, so it is an error unless it is `null`.
//! `decode_state` finds the fields that a struct skips. It cannot see into `#[serde(flatten)]`
//! and internally tagged or untagged enums, which serde reads from its own buffer. [`load_state`]
//! also searches there, within the limits that `dropped.rs` lists. Neither function notices an
//! unknown variant that `#[serde(other)]` accepts.

mod dropped;
mod key;
mod path;
mod shape;
mod state;
#[cfg(test)]
mod tests;
mod upgrade;

pub(crate) use key::{decode_key, encode_key, fnv, shard_of, spelling};
pub(crate) use state::{encode_state, encode_value, load_state};
pub(crate) use upgrade::upgrade_text;
