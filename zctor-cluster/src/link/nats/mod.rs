//! The link through NATS servers.
//!
//! Core NATS delivers a message at most once, and drops messages in silence. A lane is a stream of
//! bytes on top of that: `flow.rs` numbers the messages and limits those on their way,
//! `budget.rs` lowers that limit on a slow connection, and `pump.rs` moves the bytes between a lane
//! and the client. `subjects.rs` names the subjects.
//!
//! `connect.rs` chooses the server, at the start and after a loss. `claim.rs` asks it whether
//! another node has this node's name.

mod budget;
mod claim;
mod config;
mod connect;
mod credentials;
mod endpoint;
mod flow;
mod login;
mod pipe;
mod pump;
mod race;
mod subjects;

pub use config::Nats;
