//! The users' tables in a file. Their statements are made from their layouts, so the test in `rows.rs` checks
//! their plans.

pub(crate) mod cells;
pub(super) mod marks;
pub(super) mod rows;
pub(crate) mod schema;
