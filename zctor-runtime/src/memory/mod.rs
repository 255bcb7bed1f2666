//! Reused memory: arenas for a message or a request (feature `arena`), and object pools.
//!
//! It uses only `util`. Begin with `arena` and `object_pool`.

// First, so that rustdoc begins with the constructors of `Pool`.
pub(crate) mod pool_builder;

#[cfg(feature = "arena")]
pub mod arena;
#[cfg(feature = "arena")]
pub(crate) mod arena_columns;
#[cfg(feature = "arena")]
pub(crate) mod arena_handle;
#[cfg(feature = "arena")]
pub(crate) mod arena_store;
#[cfg(feature = "arena")]
pub(crate) mod message_arena;
pub(crate) mod object_pool;
pub(crate) mod pool_stats;
pub(crate) mod pool_store;
#[cfg(feature = "arena")]
pub(crate) mod request_arena;
