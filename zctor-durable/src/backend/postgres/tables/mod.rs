//! The users' tables in PostgreSQL.
//!
//! Each layout of a table has a function that writes it, whose plans the server keeps, and which never waits
//! long for a lock. A commit calls it in the same statement. `ddl.rs` has the SQL that creates both, `prepare.rs`
//! runs that at the start of an enum, and `statements.rs` has the calls.

pub(super) mod cells;
pub(crate) mod ddl;
pub(super) mod obstacles;
pub(super) mod partitions;
pub(super) mod prepare;
pub(super) mod statements;
