//! A running system as tools see it.

#[path = "../support/crew.rs"]
mod crew;
#[path = "../support/mod.rs"]
mod support;

mod backtraces;
mod between_messages;
mod control;
mod event_kinds;
mod failed_roots;
mod failures;
mod house;
mod inspect_attribute;
mod metrics;
mod own_observer;
mod reports;
mod snapshots;
mod traces;
