//! Runs the state machines of `session` on a link, as tasks of a system and by its clock.
//!
//! Each lane has a task (`lane_task.rs`) that reads, calls the layer above and writes, without a
//! lock that other lanes take. One more task (`node_task.rs`) accepts and dials. They meet at the
//! membership, in `shared.rs`. Begin with `upper.rs`, the interface to the layer above.
//!
//! The folder uses `link`, `session` and `config`.

mod clock;
mod lane_task;
mod node_task;
mod shared;
mod start;
#[cfg(test)]
mod tests;
mod upper;

pub(crate) use start::Driver;
pub(crate) use upper::{Conversation, Upper};
