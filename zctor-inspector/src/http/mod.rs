//! The HTTP server. All its tasks run on the inspector's thread.
//!
//! A request goes from `connection.rs` through `guard.rs` to `routes.rs`, which names the file of
//! each answer. Nothing is queued for a client: answers are made of shared buffers. Requests of
//! other nodes come through `node_reads.rs`.

mod actor;
mod answer;
mod connection;
mod events;
mod follow;
mod frames;
mod guard;
mod leases;
mod node_reads;
mod nodes;
mod routes;
mod server;

pub(crate) use self::connection::accept;
pub(crate) use self::node_reads::answer_nodes;
pub(crate) use self::server::Server;
