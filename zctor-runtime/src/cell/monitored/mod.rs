//! Monitors and links: the actors that are told of this actor's exit.

pub(crate) mod links;
pub(crate) mod watchers;
