//! The sending side of all requests to replicas, over remote actors.
//!
//! `wire` has the messages, and [`Peers`] finds the endpoint of a node. `connection` implements
//! openraft's network with them, and `pipeline` its stream of appends, which a leader steers by
//! `controls`. `replica/` answers.

mod connection;
mod controls;
mod peers;
mod pipeline;
pub(crate) mod wire;

pub(crate) use connection::Network;
pub(crate) use controls::Controls;
pub(crate) use peers::Peers;
pub(crate) use wire::{Call, CallError};
