//! The limits of a batch, and the decision when it goes to its handler. Callers pass the time in,
//! so nothing here reads a clock.

use std::fmt;
use std::time::Duration;

use crate::util::platform::Instant;

/// The limits of a batch, as in `#[batch(max = 100, within = "10ms")]`: its maximum size, and the
/// longest time that its first message waits.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Disk {
///     #[batch(max = 500, within = "20ms")]
///     Write(Vec<u8>),
/// }
/// let plan = Disk::VARIANTS[0].batch().expect("it is batched");
/// assert_eq!((plan.max(), plan.within()), (500, Duration::from_millis(20)));
/// ```
#[doc(alias = "BatchConfig")]
#[doc(alias = "BatchLimits")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BatchPlan {
    max: usize,
    within: Duration,
}

impl BatchPlan {
    #[doc(hidden)]
    #[must_use]
    pub const fn new(max: usize, within: Duration) -> BatchPlan {
        BatchPlan { max, within }
    }

    /// Returns the number of messages at which the batch goes to its handler immediately.
    #[must_use]
    pub const fn max(&self) -> usize {
        self.max
    }

    /// Returns the time after which the batch goes to its handler, counted from its first message.
    #[must_use]
    pub const fn within(&self) -> Duration {
        self.within
    }

    /// Checks the limits.
    ///
    /// # Errors
    /// If the size or the time is zero.
    pub const fn check(&self) -> Result<(), InvalidBatch> {
        if self.max == 0 {
            return Err(InvalidBatch::NoRoom);
        }
        if self.within.is_zero() {
            return Err(InvalidBatch::NoTime);
        }
        Ok(())
    }

    /// Returns the plan if its limits are valid, and panics if not: for constants.
    #[doc(hidden)]
    #[must_use]
    pub const fn sound(self) -> BatchPlan {
        match self.check() {
            Ok(()) => self,
            Err(wrong) => panic!("{}", wrong.text()),
        }
    }

    /// Returns when a batch with `len` messages, the first of them taken at `since`, goes to its
    /// handler if no other message arrives.
    pub(crate) fn due(&self, len: usize, since: Instant, now: Instant) -> Due {
        if len >= self.max {
            return Due::Now;
        }
        match since.checked_add(self.within) {
            Some(at) if at <= now => Due::Now,
            Some(at) => Due::At(at),
            None => Due::WhenFull,
        }
    }
}

/// The time at which a batch goes to its handler.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Due {
    Now,
    At(Instant),
    /// The time limit is beyond the clock's range.
    WhenFull,
}

/// The error of batch limits that are zero.
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor::{Batch, InvalidBatch};
///
/// #[actor]
/// enum Disk { #[batch] Write(Vec<u8>) }
/// struct DiskState;
/// #[handlers]
/// impl DiskActor for DiskState { fn write(&mut self, batch: Batch<Vec<u8>>) { drop(batch) } }
///
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let disk = Disk::spawn(&system, DiskState);
/// assert_eq!(disk.configure_write(0, Duration::from_millis(1)), Err(InvalidBatch::NoRoom));
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum InvalidBatch {
    /// The batch would have no messages.
    NoRoom,
    /// The batch would not wait for a second message.
    NoTime,
}

impl InvalidBatch {
    /// Returns the error message.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            InvalidBatch::NoRoom => "a batch has room for one message or more",
            InvalidBatch::NoTime => "a batch that waits for no time has one message",
        }
    }
}

impl fmt::Display for InvalidBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

impl std::error::Error for InvalidBatch {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batch_is_due_by_size_or_by_age() {
        let ms = Duration::from_millis;
        let plan = BatchPlan::new(3, ms(10));
        let start = Instant::now();
        for (len, passed, due) in [
            (1, 0, Due::At(start + ms(10))),
            (2, 9, Due::At(start + ms(10))),
            (2, 10, Due::Now),
            (2, 11, Due::Now),
            (3, 0, Due::Now),
            (4, 0, Due::Now),
        ] {
            assert_eq!(
                plan.due(len, start, start + ms(passed)),
                due,
                "{len} {passed}"
            );
        }
        let patient = BatchPlan::new(3, Duration::MAX);
        assert_eq!(patient.due(2, start, start), Due::WhenFull);
        assert_eq!(patient.due(3, start, start), Due::Now);
    }

    #[test]
    fn limits_of_zero_are_errors() {
        let second = Duration::from_secs(1);
        assert_eq!(BatchPlan::new(0, second).check(), Err(InvalidBatch::NoRoom));
        assert_eq!(
            BatchPlan::new(1, Duration::ZERO).check(),
            Err(InvalidBatch::NoTime)
        );
        assert_eq!(BatchPlan::new(1, second).check(), Ok(()));
    }
}
