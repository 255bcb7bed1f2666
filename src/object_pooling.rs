//! Object pools, which reuse buffers and payloads.
//!
//! Begin with [`Pool`]. It lends an object as a [`Pooled`], which you can send in a message, and
//! which returns to the pool when it is dropped. The guide to
//! [memory](crate::guide::memory#object-pools) says when a pool pays off. For pools of actors, see
//! [`ActorPool`](crate::ActorPool).

pub use zctor_runtime::{Pool, PoolBuilder, PoolError, PoolStats, Pooled};
