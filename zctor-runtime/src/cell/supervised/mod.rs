//! An actor in a tree: its link to its supervisor, the time that it has to stop, and the failure of a root.

pub(crate) mod as_child;
pub(crate) mod parent_link;
mod requests;
pub(crate) mod root;
mod stop_time;
