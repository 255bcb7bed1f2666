//! Looks into encoded MessagePack, to find the fields that a decoder drops without an error.
//!
//! Inside `tag`, `untagged` and `flatten`, serde reads from its own buffer, and does not show what
//! it skips. So `losses.rs` edits the bytes (`items.rs`, `tree.rs`), and observes what the real
//! decoder makes of them. Replicas use that through `read_back.rs`, and zctor-durable directly.

pub mod items;
pub mod losses;
pub mod tree;
