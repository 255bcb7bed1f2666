//! The bank without zctor.

pub mod grouped;
pub mod pooled;
pub mod restate;
mod routes;
pub mod sqlite;
