//! The time that a supervisor may take to stop its children, computed at compile time.

use std::time::Duration;

use crate::children::factory::Supervises;
use crate::children::options::{LIMIT, Patience};

/// A stop time. None is unlimited.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StopTime(Option<Duration>);

impl StopTime {
    /// The stop time of an actor without children.
    pub const NONE: StopTime = StopTime(Some(Duration::ZERO));

    /// Returns the stop time of children that are stopped one after the other.
    pub const fn all(children: &[StopTime]) -> StopTime {
        let mut sum = Duration::ZERO;
        let mut next = 0;
        while next < children.len() {
            match children[next].0 {
                Some(time) => sum = sum.saturating_add(time),
                None => return StopTime(None),
            }
            next += 1;
        }
        StopTime(Some(sum))
    }

    pub const fn is_within(self, limit: Duration) -> bool {
        match self.0 {
            Some(time) => time.as_nanos() <= limit.as_nanos(),
            None => false,
        }
    }

    const fn of(patience: Patience) -> StopTime {
        match patience {
            Patience::Brutal => StopTime::NONE,
            Patience::Within(limit) => StopTime(Some(limit)),
            Patience::Infinity => StopTime(None),
        }
    }

    const fn times(self, count: usize) -> StopTime {
        let count = if count > u32::MAX as usize {
            u32::MAX
        } else {
            count as u32
        };
        match self.0 {
            Some(time) => StopTime(Some(time.saturating_mul(count))),
            None => self,
        }
    }
}

/// Returns the stop time of `count` children with the limit `given`. `supervises` and `needs` are
/// constants of their protocol.
#[doc(hidden)]
pub const fn stop_time(
    supervises: Option<&'static dyn Supervises>,
    needs: StopTime,
    given: Option<Patience>,
    count: usize,
) -> StopTime {
    let one = match (given, supervises) {
        // A supervisor without a limit of its own may take as long as its children.
        (None | Some(Patience::Infinity), Some(_)) => needs,
        (None, None) => StopTime::of(LIMIT),
        (Some(patience), _) => StopTime::of(patience),
    };
    one.times(count)
}

/// Returns the stop time of dynamic children, which are stopped at once. The time of supervisors
/// among them is not known.
#[doc(hidden)]
pub const fn dynamic_stop_time(given: Option<Patience>) -> StopTime {
    match given {
        Some(patience) => StopTime::of(patience),
        None => StopTime::NONE,
    }
}

/// Returns true if messages can be sent to an actor with these message variants. Those that a pool
/// gets are for its workers.
#[doc(hidden)]
pub const fn gets_messages<V>(variants: &[V], is_pool: bool) -> bool {
    is_pool || !variants.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn stop_times_of_children_add_up() {
        let three = StopTime(Some(3 * SECOND));
        let all = StopTime::all(&[three, StopTime::NONE, three.times(2)]);
        assert!(all.is_within(9 * SECOND));
        assert!(!all.is_within(9 * SECOND - Duration::from_nanos(1)));
        assert!(StopTime::all(&[]).is_within(Duration::ZERO));
    }

    #[test]
    fn one_unlimited_child_makes_all_unlimited() {
        let all = StopTime::all(&[StopTime::NONE, StopTime(None)]);
        assert!(!all.is_within(Duration::MAX));
        assert!(dynamic_stop_time(None).is_within(Duration::ZERO));
        assert!(!dynamic_stop_time(Some(Patience::Infinity)).is_within(Duration::MAX));
    }
}
