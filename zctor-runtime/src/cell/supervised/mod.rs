//! An actor in a tree: the seam to its supervisor and its children, and the time that it has to stop.

pub(crate) mod as_child;
pub(crate) mod family;
mod requests;
mod stop_time;
