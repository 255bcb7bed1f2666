//! A user's table as a database sees it, without Rust types. `rows/` has the rest of that feature.
//!
//! `layout.rs` has the description of a table, and `value.rs` its cells. `difference.rs` compares a table with
//! the one that a database has, `remedy.rs` has the SQL for a difference, and `rename.rs` finds columns that
//! seem renamed. `selection.rs` is a read, and `writes.rs` a part of a batch. `stamp.rs` says for which
//! version of the state a view was filled, and `gap.rs` why it lacks rows.

pub(crate) mod difference;
pub(crate) mod gap;
pub(crate) mod layout;
pub(crate) mod remedy;
pub(crate) mod rename;
pub(crate) mod selection;
pub(crate) mod sql;
pub(crate) mod stamp;
pub(crate) mod text;
pub(crate) mod value;
pub(crate) mod writes;
