//! Children and pools whose actors run on other nodes: the choice of a node, and the wait for one.
//!
//! `start.rs` starts one child, `placement.rs` knows where the workers of a pool are, and `rebalance.rs` moves
//! them. The relay that passes messages to such an actor is in `layers/extend/src/remote/relay.rs`.

pub(crate) mod placement;
pub(crate) mod rebalance;
mod site;
pub(crate) mod start;
