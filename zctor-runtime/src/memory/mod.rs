//! Arenas: memory for the time of a message or a request. Begin with `arena`.

pub mod arena;
pub(crate) mod arena_columns;
pub(crate) mod arena_handle;
pub(crate) mod arena_store;
pub(crate) mod message_arena;
pub(crate) mod request_arena;
