//! States and keys as text.
//!
//! Each error completes a sentence such as "its new state cannot be stored: …". The functions call
//! users' `Serialize` and `Deserialize`, which may panic.
//!
//! # Writing a state
//!
//! [`encode_state_with`] decodes what it has written, so that no key is left with a state that it cannot
//! load, and compares the shapes of the two states (`shape/`). It cannot notice a difference that
//! `Serialize` hides: a field with `skip` or `skip_serializing`, or two variants of an untagged enum
//! whose types have the same names for serde. It does not compare numbers and strings, because programs rely
//! on a `Deserialize` that rounds or normalizes them. It marks the fields that have their defaults
//! (`defaults/`, `marks.rs`).
//!
//! # Reading a state
//!
//! An unknown field would be lost with the next write, so it is an error unless it is *droppable*: marked
//! as a default, or an unmarked `null`. `decode.rs` finds the fields that a struct skips. It cannot see into
//! `#[serde(flatten)]` and internally tagged or untagged enums, which serde reads from its own buffer.
//! [`load_state_from`] also searches there (`dropped.rs`), and for unknown variants that `#[serde(other)]`
//! accepts (`replaced.rs`). Both files list their limits.
//!
//! With `unknown_fields = keep`, `kept/` takes the unknown fields out of the text first, and puts them back at each
//! commit.
//!
//! Only a *sealed* row is searched for such variants, and for fields that only their tags tell apart (`marks.rs`).
//! A service may rely on those losses for its other rows, which must still load.

mod comparison;
mod decode;
mod defaults;
mod denied;
mod dropped;
mod entries;
mod hash;
mod kept;
mod key;
mod marks;
mod path;
mod replaced;
#[cfg(test)]
mod rollback_tests;
mod shape;
mod state;
#[cfg(test)]
mod tests;
mod upgrade;
mod varying;
mod written;

pub(crate) use defaults::{Defaults, Unstorable};
pub(crate) use kept::{Kept, Risk};
pub(crate) use key::{MAX_KEY_BYTES, decode_key, encode_key, fnv, shard_of, spelling};
pub(crate) use marks::{is_same_state, is_sealed, seal, unmarked};
pub(crate) use state::{
    Source, encode_state_with, encode_value, load_state_from, load_state_keeping,
};
#[cfg(test)]
pub(crate) use state::{encode_state, load_state};
pub(crate) use upgrade::upgrade_text;
pub(crate) use varying::looks_like_now;
