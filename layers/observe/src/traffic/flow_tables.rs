//! The counts of messages by sender, receiver and variant: one table for each reader.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::sync::Mutex;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::util::lock::lock;
use zctor_runtime::ActorId;

use crate::traffic::records::{Flow, FlowCounts};
use crate::traffic::sampler::{Sample, new_period};

/// The sender, the receiver, and the index of the variant.
pub(crate) type Key = (Option<ActorId>, ActorId, usize);

#[derive(Default)]
pub(crate) struct FlowTables {
    /// The period of the sampler. Zero without readers; written under the lock.
    period: AtomicU64,
    /// (In a box, so that the lock is not in the cache line that each sender reads.)
    tables: Box<Mutex<Vec<(u64, Table)>>>,
}

#[derive(Default)]
struct Table {
    positions: HashMap<Key, usize, BuildHasherDefault<DefaultHasher>>,
    counts: FlowCounts,
}

impl Table {
    fn wants(&self, key: &Key) -> bool {
        self.positions.len() < FlowCounts::MAX_FLOWS && !self.positions.contains_key(key)
    }

    fn add(&mut self, key: Key, count: u64, new: Option<&Flow>) {
        if let Some(flow) = new.filter(|_| self.wants(&key)) {
            self.positions.insert(key, self.counts.flows.len());
            self.counts.flows.push(flow.clone());
        }
        match self.positions.get(&key) {
            Some(position) => self.counts.flows[*position].count += count,
            None => self.counts.left_out += count,
        }
    }
}

impl FlowTables {
    /// Returns the current period, if there is a reader.
    #[inline]
    pub(crate) fn period(&self) -> Option<u64> {
        Some(self.period.load(Relaxed)).filter(|period| *period != 0)
    }

    /// Adds a table, and returns the number of its reader.
    pub(crate) fn open(&self) -> u64 {
        let mut tables = lock(&self.tables);
        let reader = new_period();
        tables.push((reader, Table::default()));
        self.period.store(reader, Relaxed);
        reader
    }

    pub(crate) fn close(&self, reader: u64) {
        let mut tables = lock(&self.tables);
        tables.retain(|(other, _)| *other != reader);
        if tables.is_empty() {
            self.period.store(0, Relaxed);
        }
    }

    /// Empties the table of a reader, and begins a period.
    pub(crate) fn take(&self, reader: u64) -> FlowCounts {
        let mut tables = lock(&self.tables);
        let table = tables.iter_mut().find(|(other, _)| *other == reader);
        let table = table.map(|(_, table)| std::mem::take(table));
        self.period.store(new_period(), Relaxed);
        drop(tables);
        let mut counts = table.unwrap_or_default().counts;
        counts.flows.sort_by_key(|it| std::cmp::Reverse(it.count));
        counts
    }

    /// Counts a send. `describe` returns its flow with a count of zero. It is called outside the
    /// lock, and only for a flow that is new.
    pub(crate) fn add(&self, key: Key, sample: &Sample, describe: impl FnOnce() -> Option<Flow>) {
        let mut tables = lock(&self.tables);
        let mut new = None;
        if sample.weight > 0 && tables.iter().any(|(_, table)| table.wants(&key)) {
            drop(tables);
            new = describe();
            tables = lock(&self.tables);
        }
        for (_, table) in &mut *tables {
            table.counts.sampled |= sample.is_estimate;
            table.add(key, sample.weight, new.as_ref());
        }
    }
}

#[cfg(test)]
mod tests {
    use zctor_runtime::ActorLabel;

    use super::*;

    #[test]
    fn full_table_counts_new_flows_as_left_out() {
        let tables = FlowTables::default();
        let reader = tables.open();
        let sample = Sample {
            weight: 1,
            is_estimate: false,
        };
        for number in (0..FlowCounts::MAX_FLOWS as u64 + 5).chain([7]) {
            let id = ActorId::new(number);
            let flow = Flow {
                from: None,
                to: ActorLabel::new("Lamp", id, None),
                message: "On",
                count: 0,
            };
            tables.add((None, id, 0), &sample, || Some(flow));
        }
        let counts = tables.take(reader);
        assert_eq!(counts.flows.len(), FlowCounts::MAX_FLOWS);
        assert_eq!(counts.left_out, 5);
        assert_eq!(
            (counts.flows[0].to.id().get(), counts.flows[0].count),
            (7, 2)
        );
        tables.close(reader);
        assert_eq!(tables.period(), None);
    }
}
