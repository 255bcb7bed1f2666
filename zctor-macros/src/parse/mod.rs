//! Parsers from tokens to the user's declaration.
//!
//! Begin with `item.rs`, which reads the enum, and `options.rs`, which reads the options of the
//! attributes. A parser collects an error and reads on, so that a user sees all mistakes at once.
//! The folder uses `syntax`, `model` and `wording`.

mod appends;
mod argument;
mod child;
mod conditional_parameters;
mod duration;
mod flow;
mod handling;
mod item;
mod keyed;
pub(crate) mod list;
mod marks;
pub(crate) mod options;
mod query;
mod remote;
mod settings;
mod supervisor;
mod unfinished;
pub(crate) mod value;
mod view;

pub(crate) use conditional_parameters::both_forms;
pub(crate) use item::{declaration, has_too_many, is_supervisor, item};
pub(crate) use options::options;
pub(crate) use supervisor::options as supervisor_options;
