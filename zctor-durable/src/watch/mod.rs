//! Watches: queries that run again after each commit of their key.
//!
//! `stream.rs` has the typed stream, and the rest works on bytes. `actor/watched.rs` calls the handler.
//! `client/` is the side of the watchers, and `owner/` the side of the key. Each is one task, which starts
//! with the first watch. They exchange the messages of `protocol.rs`, even within one process. Begin there.
//!
//! No watch is stored. The owner may forget a subscription at any time, because its client then subscribes
//! again, and each subscription begins with a linearizable read. That read also keeps the values in order
//! from one owner to the next.

pub(crate) mod client;
pub(crate) mod owner;
pub(crate) mod peers;
pub(crate) mod protocol;
mod round_robin;
pub(crate) mod stream;
mod task;
