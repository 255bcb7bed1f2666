//! Converts the types of `#[derive(Row)]` to tables, and their values to cells and back.
//!
//! Begin with `row.rs`. For each of a row's `fields.rs`, `probe.rs` finds the column, and `encode.rs` and
//! `decode.rs` convert the value. `order.rs` says whether the column sorts like the field.

mod decode;
mod encode;
pub(crate) mod fields;
mod json;
mod key;
mod order;
mod probe;
pub(crate) mod row;
#[cfg(test)]
mod tests;
