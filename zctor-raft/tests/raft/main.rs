//! Replicated actors, as their users see them.

mod actor;
mod coordination;
mod explore;
mod replica;
mod stored;
