//! The protocol between nodes, as state machines without clock, tasks or sockets.
//!
//! A [`Session`] runs one lane: hello, numbered frames, heartbeats, goodbye. The [`Membership`] of
//! a node decides which session holds a name, and by `seeds.rs` and `targets.rs` which addresses to
//! dial. Sessions report [`Event`]s to the membership, which answers with [`Command`]s. A point in
//! time is the duration since the start of the node.
//!
//! Begin with `internals/cluster-protocol.md`, then read `machine.rs` and `membership.rs`. The folder
//! uses only the error type and the frame limit of `link`.

mod departures;
mod end;
mod event;
mod frame;
#[cfg(feature = "test")]
pub(crate) mod fuzz;
mod join_error;
mod joining;
pub(crate) mod limits;
mod machine;
mod membership;
mod node;
mod outgoing;
mod overview;
mod problems;
mod release;
mod retry;
mod seeds;
mod targets;
#[cfg(test)]
mod tests;

pub(crate) use departures::Departure;
pub(crate) use end::End;
pub(crate) use event::{Action, Command, Event, LaneId};
pub(crate) use frame::Hello;
pub use join_error::JoinError;
pub(crate) use machine::Session;
pub(crate) use membership::Membership;
pub use node::Node;
pub(crate) use overview::Overview;
pub(crate) use release::{LEVEL, RELEASE};
