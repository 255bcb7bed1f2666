//! The names of a disk's files: the visible ones, the durable ones, and the changes between the two.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::sim::models::up_to;

type Names = BTreeMap<String, u64>;

#[derive(Default)]
pub(super) struct Directory {
    pub(super) visible: Names,
    durable: Names,
    unsynced: VecDeque<(u64, NameChange)>,
}

pub(super) enum NameChange {
    Create(String, u64),
    Rename(String, String),
    Remove(String),
}

impl NameChange {
    /// Returns the file that has lost its name.
    fn apply(&self, names: &mut Names) -> Option<u64> {
        match self {
            NameChange::Create(name, file) => names.insert(name.clone(), *file),
            NameChange::Rename(from, to) => {
                let file = names.remove(from)?;
                names.insert(to.clone(), file)
            }
            NameChange::Remove(name) => names.remove(name),
        }
    }

    fn names(&self) -> [&str; 2] {
        match self {
            NameChange::Create(name, _) | NameChange::Remove(name) => [name, name],
            NameChange::Rename(from, to) => [from, to],
        }
    }
}

impl Directory {
    /// Returns the file that has lost its name.
    pub(super) fn change(&mut self, number: u64, change: NameChange) -> Option<u64> {
        let removed = change.apply(&mut self.visible);
        self.unsynced.push_back((number, change));
        removed
    }

    /// Makes the changes durable, up to the one with the number `last`. Returns the files that no
    /// crash can bring back any more.
    pub(super) fn sync(&mut self, last: u64) -> Vec<u64> {
        let count = self.unsynced.partition_point(|(number, _)| *number <= last);
        let changes = self.unsynced.drain(..count);
        changes
            .filter_map(|(_, change)| change.apply(&mut self.durable))
            .collect()
    }

    /// Keeps some unsynced changes, and returns a phrase for each of the others. The changes of one
    /// name reach the disk in their order.
    pub(super) fn lose_power(&mut self, random: &mut fastrand::Rng) -> Vec<String> {
        let (whole, reorders) = (up_to(random, self.unsynced.len()), random.bool());
        let (mut stale, mut damage) = (BTreeSet::new(), Vec::new());
        for (position, (_, change)) in self.unsynced.iter().enumerate() {
            let can_overtake = reorders && !change.names().iter().any(|name| stale.contains(name));
            if position < whole || (can_overtake && random.bool()) {
                change.apply(&mut self.durable);
                continue;
            }
            stale.extend(change.names());
            damage.push(match change {
                NameChange::Create(name, _) => format!("loses the creation of {name:?}"),
                NameChange::Rename(from, to) => format!("loses the rename of {from:?} to {to:?}"),
                NameChange::Remove(name) => format!("loses the removal of {name:?}"),
            });
        }
        self.unsynced.clear();
        self.visible.clone_from(&self.durable);
        damage
    }
}
