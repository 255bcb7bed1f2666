//! Several nodes in one simulation, each with a system, a clock, connections and a disk.
//!
//! The tasks of all nodes are in the one run queue of the simulation, so schedules, faults,
//! replays and traces cover them. Begin with `node.rs`. `process.rs` is the executor of a node's
//! system, and `lifecycle.rs` starts, freezes and ends it. The other files are handles to the
//! state in `models/`.

pub(crate) mod connection;
pub(crate) mod disk;
pub(crate) mod lifecycle;
pub(crate) mod node;
pub(crate) mod process;
pub(crate) mod route;
pub(crate) mod task;
