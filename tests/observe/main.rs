//! A running system as tools see it.

#[path = "../support/crew.rs"]
mod crew;
#[path = "../support/mod.rs"]
mod support;

mod backtraces;
mod control;
mod event_kinds;
mod house;
mod snapshots;
mod traces;
