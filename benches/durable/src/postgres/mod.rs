//! A temporary PostgreSQL server, and what SQL shows of a store in it.

mod server;
mod tables;

pub use server::{Postgres, connect};
pub use tables::Tables;
