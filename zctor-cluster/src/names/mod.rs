//! Names, groups and kinds: the ways to the first handle of an actor on another node.
//!
//! Each node is the authority for its own actors, and a lookup asks it. Nodes also tell one another
//! their names, so that a lookup knows where to ask, and a name that is taken is refused. Begin with
//! `directory.rs`; `find.rs` has the requests, `kinds.rs` starts actors for other nodes, and
//! `sessions.rs` connects all that to the driver.

pub(crate) mod directory;
pub(crate) mod find;
#[cfg(feature = "test")]
pub(crate) mod fuzz;
pub(crate) mod kinds;
pub(crate) mod sessions;
#[cfg(test)]
mod sessions_tests;
