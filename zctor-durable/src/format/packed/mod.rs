//! Lets two releases exchange messages whose fields differ, without losing a value.
//!
//! The sender marks each field that has its default (`defaults.rs`, `marking.rs`). A receiver drops an
//! unknown field only if it has that mark (`reading.rs`), and a receipt remembers the marks of
//! its request (`repeats.rs`). serde shows neither defaults nor what it drops, so all of this edits the
//! encoded message (`zctor_codec::packed`), and observes what the real decoder makes of it.

mod defaults;
mod marking;
mod reading;
pub(crate) mod repeats;
#[cfg(test)]
mod tests;

use zctor_codec::packed::{items, losses, tree};

pub(crate) use defaults::{Source, forget_defaults};
pub(crate) use marking::mark;
pub(crate) use reading::{is_intact, is_marked, trim};
pub(crate) use tree::Frame;
