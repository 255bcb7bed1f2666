//! The bank and the orders without zctor.

pub mod grouped;
pub mod pooled;
pub mod restate;
mod routes;
pub mod sqlite;
