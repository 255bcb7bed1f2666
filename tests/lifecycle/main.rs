//! Starts, crashes and ends of actors and systems, with what ends with them: timers, links, monitors and background futures.

#[path = "../support/executors.rs"]
mod executors;
#[path = "../support/mod.rs"]
mod support;

mod actors;
mod any_handle;
mod async_states;
mod crashes;
mod ctx_fail;
mod durations;
mod error_conversions;
mod events;
mod links;
mod monitors;
mod on_demand;
mod panicking_drops;
mod panics_in_user_code;
mod reserved;
mod shutdown;
mod spawned_futures;
mod start_and_stop;
mod ticks;
mod timeouts;
mod timers;
mod with_context;
