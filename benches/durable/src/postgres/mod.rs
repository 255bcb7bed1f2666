//! A temporary PostgreSQL server, a proxy that delays it, and what SQL shows of a store in it.

mod delay;
mod server;
mod tables;

pub use delay::Delay;
pub use server::{Postgres, connect, connect_prepared};
pub use tables::Tables;
