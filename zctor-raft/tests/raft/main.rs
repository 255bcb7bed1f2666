//! Replicated actors, as their users see them.

mod actor;
mod coordination;
mod replica;
