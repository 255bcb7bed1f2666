//! Messages that do not come through the mailbox: from timers, pipes, streams, monitors and the actor itself.
//! Begin with `local_events.rs`.

pub(crate) mod background;
mod background_local;
pub(crate) mod context_timers;
pub(crate) mod local_events;
pub(crate) mod monitors;
pub(crate) mod own_messages;
mod pipe_results;
pub(crate) mod pipes;
mod read_ahead;
mod readers;
mod signal_queue;
pub(super) mod stop_wait;
pub(super) mod stopping;
pub(crate) mod timer_name;
pub(crate) mod timers;
pub(super) mod work;
