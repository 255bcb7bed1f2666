//! The children of a supervisor: their table, the queue of their reports, and the link of each.
//!
//! A [`ChildSpec`](spec::ChildSpec) is a declaration, a [`ChildRecord`](record::ChildRecord) the child itself.
//! Decisions are made in `supervision/`. Begin with `table.rs`.

pub(crate) mod ending;
pub(crate) mod error;
pub(crate) mod in_tree;
pub(crate) mod info;
pub(crate) mod last_restarts;
pub(crate) mod options;
pub(crate) mod parent_link;
pub(crate) mod pool_workers;
pub mod queue;
pub(crate) mod record;
pub(crate) mod requests;
pub(crate) mod restart_times;
pub(crate) mod root;
pub(crate) mod settings;
pub(crate) mod spec;
pub(crate) mod table;
pub(crate) mod wait_node;
