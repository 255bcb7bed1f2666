//! The times of the last restarts by a supervisor, for other threads to read.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::time::Duration;

use crate::util::lock::lock;

/// A copy of the planner's list, which is out of reach while the supervisor works.
#[derive(Default)]
pub(crate) struct RestartTimes(Mutex<VecDeque<Duration>>);

impl RestartTimes {
    /// Copies the changes of `times`, which loses all before some time, and grows at its end.
    pub(crate) fn follow(&self, times: &VecDeque<Duration>) {
        let mut copy = lock(&self.0);
        let is_gone = |time: &Duration| times.front().is_none_or(|first| time < first);
        while copy.front().is_some_and(is_gone) {
            copy.pop_front();
        }
        while let Some(time) = times.get(copy.len()) {
            copy.push_back(*time);
        }
    }

    /// Returns the number of restarts at `start` or later.
    pub(crate) fn count_since(&self, start: Duration) -> usize {
        let times = lock(&self.0);
        times.len() - times.partition_point(|time| *time < start)
    }
}
