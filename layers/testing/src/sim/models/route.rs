//! The settings and faults of one direction between two nodes.

use std::ops::RangeInclusive;
use std::time::Duration;

pub(crate) struct RouteState {
    pub(crate) delay: RangeInclusive<Duration>,
    /// The most bytes of a connection that are written and not yet read.
    pub(crate) window: usize,
    pub(crate) silent: bool,
    /// The bytes that still arrive before a connection breaks.
    pub(crate) cut_after: Option<usize>,
    pub(crate) random: fastrand::Rng,
}

impl RouteState {
    pub(crate) fn new(random: fastrand::Rng) -> RouteState {
        RouteState {
            delay: Duration::from_micros(100)..=Duration::from_millis(1),
            window: 256 * 1024,
            silent: false,
            cut_after: None,
            random,
        }
    }

    pub(crate) fn heal(&mut self) {
        (self.silent, self.cut_after) = (false, None);
    }

    /// Counts bytes that arrive. Returns the number before the cut, if that is among them.
    pub(crate) fn count(&mut self, bytes: usize) -> Option<usize> {
        let left = self.cut_after?;
        self.cut_after = left.checked_sub(bytes);
        (bytes > left).then_some(left)
    }
}
