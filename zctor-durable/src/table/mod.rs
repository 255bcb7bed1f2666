//! The tables that users describe with `#[derive(Row)]`, apart from any database.
//!
//! `layout.rs` has the description of a table, and `value.rs` its cells. `row.rs` makes both from a Rust type:
//! for each of its `fields.rs`, `probe.rs` finds the column, and `encode.rs` and `decode.rs` convert the value.
//! `migration.rs` compares a table with the one that a database has, and `selection.rs` is a read.

mod decode;
mod encode;
pub(crate) mod fields;
mod json;
mod key;
pub(crate) mod layout;
pub(crate) mod migration;
mod probe;
pub(crate) mod row;
pub(crate) mod selection;
pub(crate) mod sql;
#[cfg(test)]
mod tests;
pub(crate) mod text;
pub(crate) mod value;
