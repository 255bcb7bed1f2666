//! Background futures and `.wait()`, which the runtime adds to the tasks and threads of its executor.

pub mod ask_depth;
pub(crate) mod background;
pub(crate) mod blocking_work;
pub(crate) mod wait;
