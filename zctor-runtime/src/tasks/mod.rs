//! Background futures and `.wait()`, which the runtime adds to the tasks and threads of its executor.

#[cfg(feature = "extend")]
pub mod ask_depth;
pub(crate) mod background;
#[cfg(feature = "extend")]
pub(crate) mod blocking_work;
pub(crate) mod wait;
