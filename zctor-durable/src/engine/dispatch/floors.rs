//! [`Floors`]: the last handled tell of each recent lane, so that a read can begin behind it.
//!
//! While another program keeps a snapshot open, PostgreSQL removes no deleted row from an index. A busy
//! lane that was read from its start would pass over all of its handled tells each time.

use std::collections::HashMap;

use crate::backend::rows::Lane;
use crate::engine::tenure::Tenure;

/// The lanes of one generation. Two generations are kept.
const CAPACITY: usize = 32_768;

/// The node and the epoch of the tenure, and the ID. Another tenure may follow a restore of the
/// database, which brings handled tells back.
type Floor = ((i64, i64), i64);

#[derive(Default)]
pub(super) struct Floors {
    recent: HashMap<Lane, Floor>,
    older: HashMap<Lane, Floor>,
}

impl Floors {
    /// Returns the ID behind which a lane is read. `lowest` is an ID that was announced, which is below
    /// the floor if a dead letter was retried.
    pub(super) fn of(&self, lane: &Lane, tenure: &Tenure, lowest: i64) -> i64 {
        match self.recent.get(lane).or_else(|| self.older.get(lane)) {
            Some((of, id)) if *of == (tenure.term.node, tenure.epoch) => {
                lowest.saturating_sub(1).min(*id)
            }
            _ => i64::MIN,
        }
    }

    pub(super) fn set(&mut self, lane: Lane, tenure: &Tenure, id: i64) {
        if self.recent.len() >= CAPACITY {
            self.older = std::mem::take(&mut self.recent);
        }
        let floor = ((tenure.term.node, tenure.epoch), id);
        self.recent.insert(lane, floor);
    }
}
