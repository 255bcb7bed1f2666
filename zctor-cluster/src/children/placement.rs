//! [`Placement`]: the nodes on which the workers of one pool run.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

pub(crate) struct Placement {
    pub(super) kind: String,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    /// The workers that run or are starting, by the IDs of their relays.
    workers: BTreeMap<u64, Location>,
    /// The number of those workers on each node that has any.
    counts: BTreeMap<String, usize>,
    starts: u64,
    /// The time that the slowest successful start has taken.
    longest_start: Option<Duration>,
    /// The worker that has last given up its wait for a node, and when.
    gave_up: Option<(usize, Instant)>,
    /// The last node on which a worker did not start, and the reason.
    failure: Option<(String, String)>,
    /// The nodes to which a move has failed, by name.
    refusals: BTreeMap<String, Refusal>,
    /// The nodes on which the pool was charged a restart.
    charges: BTreeMap<String, Charge>,
    /// The worker that `rebalance` has moved last, until its next start has succeeded.
    moving: Option<u64>,
}

#[derive(Clone)]
pub(super) struct Location {
    pub(super) node: String,
    /// A number that differs for each start.
    pub(super) start: u64,
    pub(super) has_started: bool,
}

/// A restart that the budget remembers for the time `within`.
struct Charge {
    at: Instant,
    within: Duration,
}

impl Charge {
    fn lasts(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.at) <= self.within
    }
}

/// A failed move to a node.
#[derive(Clone)]
pub(super) struct Refusal {
    /// The start of the node's process, if it is another node.
    pub(super) instance: Option<u64>,
    pub(super) until: Instant,
    pub(super) reason: String,
}

/// Counts a worker for its node, until this is dropped.
pub(crate) struct Seat {
    placement: Arc<Placement>,
    worker: u64,
    start: u64,
    pub(super) node: String,
}

impl Table {
    fn count(&self, node: &str) -> usize {
        self.counts.get(node).copied().unwrap_or(0)
    }

    fn is_charged(&self, node: &str, now: Instant) -> bool {
        self.charges.get(node).is_some_and(|it| it.lasts(now))
    }
}

impl Placement {
    pub(crate) fn new(kind: &str) -> Arc<Placement> {
        let (kind, table) = (kind.to_owned(), Mutex::default());
        Arc::new(Placement { kind, table })
    }

    /// Takes the node with the fewest workers out of `nodes`. Of several, the workers take turns by their `index`. A
    /// worker that `rebalance` moves takes a node with a recent charge last.
    pub(super) fn choose(
        self: &Arc<Self>,
        worker: u64,
        index: usize,
        nodes: &mut Vec<String>,
        now: Instant,
    ) -> Option<Seat> {
        let mut table = lock(&self.table);
        let in_turn = (0..nodes.len()).map(|offset| (index + offset) % nodes.len());
        let is_moving = table.moving == Some(worker);
        let rank = |node| (is_moving && table.is_charged(node, now), table.count(node));
        let best = in_turn.min_by_key(|at| rank(&nodes[*at]))?;
        let node = nodes.remove(best);
        *table.counts.entry(node.clone()).or_default() += 1;
        table.starts += 1;
        let start = table.starts;
        table.workers.insert(
            worker,
            Location {
                node: node.clone(),
                start,
                has_started: false,
            },
        );
        Some(Seat {
            placement: Arc::clone(self),
            worker,
            start,
            node,
        })
    }

    pub(super) fn location(&self, worker: u64) -> Option<Location> {
        lock(&self.table).workers.get(&worker).cloned()
    }

    /// Returns a running worker whose move would make the numbers on `nodes` more even, and notes that it moves.
    pub(super) fn surplus(&self, nodes: &[String], now: Instant) -> Option<(u64, Location)> {
        let table = &mut *lock(&self.table);
        let fullest = nodes.iter().max_by_key(|node| table.count(node))?;
        let healthy = nodes.iter().filter(|node| !table.is_charged(node, now));
        let least = healthy.map(|node| table.count(node)).min()?;
        let mut workers = table
            .workers
            .iter()
            .rev()
            .filter(|_| table.count(fullest) > least + 1);
        let (worker, location) = workers.find(|(_, it)| it.has_started && it.node == *fullest)?;
        let (worker, location) = (*worker, location.clone());
        table.moving = Some(worker);
        Some((worker, location))
    }

    pub(super) fn add_refusal(&self, node: &str, refusal: Refusal) {
        lock(&self.table).refusals.insert(node.to_owned(), refusal);
    }

    /// Returns the refusals for which `holds` is true, and forgets the others.
    pub(super) fn refusals(
        &self,
        holds: impl Fn(&str, &Refusal) -> bool,
    ) -> BTreeMap<String, Refusal> {
        let mut table = lock(&self.table);
        table.refusals.retain(|node, refusal| holds(node, refusal));
        table.refusals.clone()
    }

    pub(super) fn longest_start(&self) -> Option<Duration> {
        lock(&self.table).longest_start
    }

    /// Returns true for one worker in each `period`, so that an outage costs the pool one restart in that time.
    ///
    /// It is the same worker for as long as that one waits, because each worker may have its own budget.
    pub(super) fn may_give_up(&self, index: usize, now: Instant, period: Duration) -> bool {
        let gave_up = &mut lock(&self.table).gave_up;
        let is_due = gave_up.is_none_or(|(worker, last)| match worker == index {
            true => now >= last + period,
            false => now >= last + 2 * period,
        });
        if is_due {
            *gave_up = Some((index, now));
        }
        is_due
    }

    pub(super) fn set_failure(&self, node: &str, reason: String) {
        lock(&self.table).failure = Some((node.to_owned(), reason));
    }

    pub(super) fn take_failure(&self) -> Option<(String, String)> {
        lock(&self.table).failure.take()
    }
}

impl Seat {
    pub(super) fn set_started(&self, took: Duration) {
        let (mut table, node, start) = (lock(&self.placement.table), self.node.clone(), self.start);
        table.workers.insert(
            self.worker,
            Location {
                node,
                start,
                has_started: true,
            },
        );
        table.longest_start = table.longest_start.max(Some(took));
        table.moving.take_if(|it| *it == self.worker);
    }

    pub(super) fn note_charge(&self, now: Instant, within: Duration) {
        let charges = &mut lock(&self.placement.table).charges;
        charges.retain(|_, it| it.lasts(now));
        charges.insert(self.node.clone(), Charge { at: now, within });
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        let mut table = lock(&self.placement.table);
        if table
            .workers
            .get(&self.worker)
            .is_some_and(|it| it.start == self.start)
        {
            table.workers.remove(&self.worker);
        }
        match table.counts.get_mut(&self.node) {
            Some(count @ 2..) => *count -= 1,
            _ => _ = table.counts.remove(&self.node),
        }
    }
}
