//! Remote actors under strict lints, and among names that shadow ours.

#![deny(
    warnings,
    missing_docs,
    rust_2018_idioms,
    unreachable_pub,
    unused_results
)]
#![deny(clippy::pedantic, clippy::nursery)]

/// A module with names that generated code uses too.
pub mod shadowed {
    use ::zctor_cluster as nodes;

    /// Not the one of the standard library.
    pub struct Ok;
    /// Not the one of the standard library.
    pub struct Default;
    /// Not the one of serde.
    pub struct Serialize;

    /// Parameters with the names that serde's methods use.
    #[::zctor::actor(remote(crate = nodes), evolvable)]
    #[tag("Store")]
    pub enum Cache<S, D> {
        /// Stores a value.
        #[tag("Put")]
        Insert(S, #[default] u8, #[default(u8::MAX)] u8),
        /// Returns a value.
        #[reply(D, error = S)]
        #[deprecated]
        Get(D),
    }
}

/// An actor without fields.
#[zctor::actor(remote)]
pub enum Bell {
    /// Rings.
    Ring,
}

/// An actor that other nodes can only monitor and stop.
#[zctor::actor(remote)]
pub enum Clock {
    /// Ticks.
    #[internal]
    Tick(&'static str),
}

/// A replicated actor.
#[zctor::actor(replicated(crate = ::zctor_raft), mailbox = 8)]
pub enum Register<T> {
    /// Writes.
    Write(T, #[default] u8),
    /// Reads.
    #[query]
    #[reply(T)]
    Read,
    /// Reads the local value.
    #[query(stale)]
    #[reply(T)]
    Peek,
}
