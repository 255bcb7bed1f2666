//! The children of actors: the table in which a supervisor keeps its own, the queue of their
//! reports, and how children are stopped.
//!
//! A [`ChildSpec`](spec::ChildSpec) is a declaration, a [`ChildRecord`](record::ChildRecord) the
//! child itself. Decisions are made in `supervision`. This folder uses `system` and the folders
//! below it. Begin with `table.rs`.

pub(crate) mod arguments;
pub(crate) mod ending;
pub(crate) mod error;
pub(crate) mod factory;
pub(crate) mod info;
pub(crate) mod options;
pub(crate) mod pool_workers;
pub mod queue;
pub(crate) mod record;
pub(crate) mod requests;
pub(crate) mod restart_times;
pub(crate) mod spawned;
pub(crate) mod spec;
pub(crate) mod stop;
pub(crate) mod stop_time;
pub(crate) mod table;
pub(crate) mod tree;
pub mod tree_format;
pub(crate) mod wait_node;
