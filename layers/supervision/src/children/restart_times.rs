//! The times of a supervisor's recent restarts, for snapshots. They are a copy of the planner's
//! lists, which other threads cannot reach.

use std::collections::VecDeque;
use std::time::Duration;

use zctor_executor::util::ordered_map::OrderedMap;

use crate::children::record::Key;

/// The restart times of each budget, oldest first. A budget is named by the key of its worker, or
/// by None if all children share it.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct RestartTimes {
    shared: VecDeque<Duration>,
    /// Has only the workers that were restarted.
    by_worker: OrderedMap<Key, VecDeque<Duration>>,
}

impl RestartTimes {
    /// Makes the copy of a budget equal to `times`.
    pub(crate) fn update(&mut self, worker: Option<Key>, times: &VecDeque<Duration>) {
        let copy = match worker {
            Some(worker) => self.by_worker.get_or_insert_with(worker, VecDeque::new),
            None => &mut self.shared,
        };
        // Copies only the change, since a list only loses times at its front and grows at its end.
        let gone = copy.partition_point(|time| times.front().is_none_or(|first| time < first));
        copy.drain(..gone);
        copy.extend(times.iter().skip(copy.len()));
    }

    /// Returns the number of restarts of a budget at `start` or later.
    pub fn count_since(&self, worker: Option<Key>, start: Duration) -> usize {
        let times = match worker {
            Some(worker) => self.by_worker.get(&worker),
            None => Some(&self.shared),
        };
        times.map_or(0, |times| {
            times.len() - times.partition_point(|time| *time < start)
        })
    }

    pub(crate) fn forget(&mut self, worker: Key) {
        self.by_worker.remove(&worker);
    }

    pub(crate) fn forget_workers(&mut self) {
        self.by_worker = OrderedMap::new();
    }
}
