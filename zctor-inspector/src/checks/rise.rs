//! Decides whether a quantity rises steadily.
//!
//! A rise is judged by the floor of the quantity, which at each time is the lowest value that it
//! has had since. So a burst that was worked off neither hides a leak nor looks like one.

use crate::model::trend::{STEP, Trend};

/// The number of values by which a rise is judged.
pub(super) const VALUES: usize = 10;
/// The distances of those values in steps, for periods of 45 s and of 9 minutes.
pub(super) const STRIDES: [usize; 2] = [1, 12];
/// The steps for which an earlier level must have held to be considered ordinary.
const PLATEAU: usize = 5;

/// The floor of a quantity within a period, the oldest value first.
#[derive(Clone, Copy)]
pub(super) struct Rise {
    values: [u64; VALUES],
    pub(super) stride: usize,
}

impl Rise {
    pub(super) fn of(trend: &Trend, stride: usize) -> Option<Rise> {
        let mut floor = trend.backwards().scan(u64::MAX, |lowest, value| {
            *lowest = value.min(*lowest);
            Some(*lowest)
        });
        let mut values = [floor.next()?; VALUES];
        for value in values.iter_mut().rev().skip(1) {
            *value = floor.nth(stride - 1)?;
        }
        Some(Rise { values, stride })
    }

    /// Returns the rise if it is steady, at least `least`, and leads above each earlier level. A rise
    /// that `is_reported` only needs to continue, so that one flat step does not end it.
    pub(super) fn steady(
        trend: &Trend,
        stride: usize,
        least: u64,
        is_reported: bool,
    ) -> Option<Rise> {
        let rise = Rise::of(trend, stride)?;
        let (total, thirds) = (rise.total(), rise.thirds());
        let is_steady = if is_reported {
            total >= least / 2 && thirds[2] * 20 > total
        } else {
            let earlier: Vec<_> = trend.backwards().skip((VALUES - 1) * stride).collect();
            let mut plateaus = earlier
                .windows(PLATEAU)
                .filter_map(|steps| steps.iter().min());
            let is_large = total >= least.max(rise.values[0] / 100);
            // Each third has at least a third of its even share, and at most two steps are flat.
            let is_even = thirds.iter().all(|third| third * 9 >= total)
                && rise.steps().filter(|step| *step == 0).count() <= 2;
            // The whole last third must be higher, or the top of a wave would do.
            is_large && is_even && plateaus.all(|plateau| *plateau < rise.values[6])
        };
        is_steady.then_some(rise)
    }

    pub(super) fn steps(self) -> impl Iterator<Item = u64> {
        (1..VALUES).map(move |index| self.values[index] - self.values[index - 1])
    }

    /// Returns the growth in each third of the period.
    pub(super) fn thirds(self) -> [u64; 3] {
        [0, 3, 6].map(|index| self.values[index + 3] - self.values[index])
    }

    pub(super) fn total(self) -> u64 {
        self.last() - self.values[0]
    }

    pub(super) fn last(self) -> u64 {
        self.values[VALUES - 1]
    }

    pub(super) fn seconds(self) -> f64 {
        ((VALUES - 1) * self.stride) as f64 * STEP
    }

    /// Returns the mean growth in one minute.
    pub(super) fn a_minute(self) -> u64 {
        (self.total() as f64 * 60.0 / self.seconds()).round() as u64
    }

    /// Returns the growth from the first third to the last as a part of the later level, from 0 to 1.
    pub(super) fn part(self) -> f64 {
        let [first, last] =
            [&self.values[..4], &self.values[6..]].map(|third| third.iter().sum::<u64>());
        (last - first) as f64 / last.max(1) as f64
    }
}
