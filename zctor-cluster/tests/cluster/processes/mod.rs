//! Nodes as real processes, which are killed, frozen and restarted. Run with `--include-ignored`.
//!
//! A test starts its own program again for each node (`process.rs`), where it becomes `node.rs`.

mod node;
pub mod process;
mod scenarios;
