//! The client behind a typed handle.
//!
//! The handle is a proxy. Its route (`route.rs`) encodes a message on the sender's thread, and
//! puts it into `queue.rs`. One task (`task.rs`) sorts the messages into three lanes: commands,
//! queries and stale queries. A lane (`lane.rs`) is a pure state machine that batches and repeats
//! the messages of its `window.rs`, and sends them to the node that `target.rs` chooses. Begin with
//! `lane.rs`. `silence.rs` reports a group that does not answer. The folder uses `machine` and `network`.

mod lane;
mod queue;
mod route;
mod silence;
mod target;
mod task;
#[cfg(test)]
mod tests;
mod window;

pub(crate) use route::handle;
