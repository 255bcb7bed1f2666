//! Replicated actors, as their users see them.

mod replica;
