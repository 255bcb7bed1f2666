//! Replicated actors, as their users see them.
