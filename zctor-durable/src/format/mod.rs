//! The bytes and the JSON of users' values, as they are stored and sent. Later releases must read all of it.
//!
//! `json/` has keys and states, and `messages.rs` messages and replies. `body.rs` wraps a message that is a
//! request or an answer, and `packed/` handles the fields that only one of two releases has.

pub(crate) mod body;
pub(crate) mod bounds;
pub(crate) mod continuation;
pub(crate) mod entry;
pub(crate) mod json;
pub(crate) mod limits;
pub(crate) mod messages;
pub(crate) mod packed;
pub(crate) mod redact;
#[cfg(feature = "test")]
pub(crate) mod repack;
#[cfg(feature = "tracing")]
pub(crate) mod trace;
