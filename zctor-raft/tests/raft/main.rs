//! Replicated actors, as their users see them.

#[path = "../../../tests/support/executors.rs"]
mod executors;
#[path = "../../../tests/support/mod.rs"]
mod support;

mod actor;
mod coordination;
mod explore;
mod replica;
mod reports;
mod stored;
