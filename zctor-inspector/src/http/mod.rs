//! The HTTP server. All its tasks run on the inspector's thread.
//!
//! A request goes from `connection.rs` through `guard.rs` to `routes.rs`, which names the file of
//! each answer. Nothing is queued for a client: answers are made of shared buffers. Requests to the
//! user's own server come through `mounted.rs`, and those of other nodes through `node_reads.rs`.

mod actor;
mod answer;
mod connection;
mod events;
mod follow;
mod frames;
mod guard;
mod gzip;
mod keys;
mod leases;
mod mounted;
mod node_reads;
mod nodes;
mod probes;
mod query;
mod routes;
mod server;
mod store;
mod store_list;
mod target;

pub(crate) use self::connection::accept;
pub use self::mounted::InspectorService;
pub(crate) use self::mounted::{Call, answer_calls};
pub(crate) use self::node_reads::answer_nodes;
pub(crate) use self::server::Server;
