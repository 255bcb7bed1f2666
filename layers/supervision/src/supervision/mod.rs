//! Supervisors: actors that restart their children, like those of Erlang/OTP.
//!
//! The message loop of a supervisor polls its `engine` through `children.rs`. The engine gives reports and commands to
//! the `planner`, which is pure, and carries out the `actions` of the plan. Begin with `engine.rs`. A child of `spawn_child` has no
//! engine, and asks the planner itself: see `own_restarts.rs`.

pub(crate) mod actions;
mod children;
pub(crate) mod engine;
pub(crate) mod generated;
pub(crate) mod handle;
pub(crate) mod handle_calls;
mod interruptions;
mod lone_starts;
mod node_losses;
pub(crate) mod own_restarts;
pub(crate) mod plan;
pub(crate) mod planner;
#[cfg(all(feature = "signals", not(target_family = "wasm")))]
pub(crate) mod signals;
pub(crate) mod starting;
mod steps;
pub(crate) mod supervisor;
pub(crate) mod task;
pub(crate) mod tree;
pub mod tree_format;
