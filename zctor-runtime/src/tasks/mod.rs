//! What the runtime adds to the tasks and threads of its executor: background futures, and `.wait()`.

#[cfg(feature = "extend")]
pub(crate) mod ask_depth;
pub(crate) mod background;
#[cfg(feature = "extend")]
pub(crate) mod blocking_work;
#[cfg(feature = "test")]
pub(crate) mod message_hooks;
pub(crate) mod wait;
