//! Starts, crashes and ends of actors and systems, with what ends with them: timers, links, monitors and background futures.

#[path = "../support/executors.rs"]
mod executors;
#[path = "../support/mod.rs"]
mod support;

mod actors;
mod any_handle;
mod async_states;
mod backlogs_in_stops;
mod crashes;
mod crashes_in_stops;
mod ctx_fail;
mod durations;
mod error_conversions;
mod events;
mod idle;
mod links;
mod monitors;
mod on_demand;
mod panicking_drops;
mod panics_in_user_code;
mod reserved;
mod scripted;
mod shutdown;
mod shutdown_losses;
mod shutdown_of_trees;
mod shutdown_on_threads;
mod shutdown_order;
mod shutdown_times;
mod spawned_futures;
mod start_and_stop;
mod streams;
mod streams_beside_handlers;
mod ticks;
mod timeouts;
mod timers;
mod with_context;
mod work_in_stops;
