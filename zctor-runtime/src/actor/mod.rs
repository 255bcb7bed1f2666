//! Running actors: their tasks and message loops, the [`Context`](context::Context) of handlers,
//! and spawning.
//!
//! Begin with `task.rs`, which polls the message loop in `message_loop.rs`; `turn/` selects its
//! next message. These and the other files of this folder are what every actor runs. `spawning/` starts actors, and
//! `events/`, `kinds/` and `options/` have what only some actors use.

pub(crate) mod answer;
pub(crate) mod behavior;
pub(crate) mod context;
pub(crate) mod events;
mod extras;
pub(crate) mod failed_handler;
pub(crate) mod handler;
pub(crate) mod kinds;
pub mod message_loop;
pub(crate) mod options;
pub(crate) mod running;
pub(crate) mod spawning;
mod stop_order;
pub mod task;
mod turn;
