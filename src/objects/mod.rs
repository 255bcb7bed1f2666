//! Object pools, which reuse buffers and payloads.
//!
//! Begin with [`Pool`]. It lends an object as a [`Pooled`], which you can send in a message, and
//! which returns to the pool when it is dropped. The guide to
//! [memory](crate::guide::memory#object-pools) says when a pool pays off. For pools of actors, see
//! [`ActorPool`](crate::ActorPool).

// First, so that rustdoc begins with the constructors of `Pool`.
mod builder;

mod pool;
mod stats;
mod store;

pub use self::builder::{PoolBuilder, PoolError};
pub use self::pool::{Pool, Pooled};
pub use self::stats::PoolStats;
