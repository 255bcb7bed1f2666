//! Poison messages: those whose handlers end the whole process, for example by a stack overflow.
//!
//! Each repetition of such a message would end another node. But nodes also die of other causes, so one exit
//! is never enough to give a message up.
//!
//! A stored message has a row, in which `crashes.rs` counts. Begin there. The dispatcher passes each turn
//! through `screening.rs`, and `isolation.rs` keeps suspects apart. A call has no row, so the node of its
//! caller counts, in `calls.rs`.

#[cfg(feature = "postgres")]
pub(crate) mod calls;
pub(crate) mod crashes;
pub(crate) mod isolation;
pub(crate) mod screening;
