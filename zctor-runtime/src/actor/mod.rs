//! Running actors: their tasks and message loops, the [`Context`](context::Context) of handlers,
//! and spawning.
//!
//! Begin with `task.rs`, which polls the message loop in `message_loop.rs`; `turn/` selects its
//! next message. Events that do not come through the mailbox, such as timers, are in
//! `local_events.rs`. The folder uses all folders below it: `cell` has the state that an actor shares
//! with its handles, and `supervision` what the loop of a supervisor runs besides. `routing` and
//! `testing` use this folder.

pub(crate) mod answer;
#[cfg(feature = "arena")]
pub(crate) mod arena;
pub(crate) mod background;
pub(crate) mod batching;
pub(crate) mod behavior;
pub(crate) mod builder;
pub(crate) mod child;
pub(crate) mod context;
pub(crate) mod context_timers;
pub(crate) mod durable;
#[cfg(feature = "extend")]
pub(crate) mod effects;
pub(crate) mod failed_handler;
pub(crate) mod handler;
pub(crate) mod launch;
pub(crate) mod local_events;
pub(crate) mod local_source;
pub(crate) mod local_state;
pub(crate) mod message_loop;
pub(crate) mod monitors;
pub(crate) mod own_messages;
mod pipe_results;
pub(crate) mod pipes;
pub(crate) mod replicated;
pub(crate) mod reserve;
pub(crate) mod running;
pub(crate) mod shared_call;
pub(crate) mod spawn;
pub(crate) mod spawn_child;
pub(crate) mod spawn_error;
pub(crate) mod state_source;
mod stop_order;
mod stopping;
pub(crate) mod task;
pub(crate) mod timer_name;
pub(crate) mod timers;
mod turn;
mod work;
