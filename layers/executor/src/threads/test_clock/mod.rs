//! The clock of a test, which moves only when all tasks of its systems are idle.

mod manual_clock;
mod quiescence;

pub(crate) use self::manual_clock::SystemClock;
pub use self::manual_clock::{FURTHEST, ManualClock, SETTLE_LIMIT};
pub(crate) use self::quiescence::Activity;
