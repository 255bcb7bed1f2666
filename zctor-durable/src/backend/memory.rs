//! A database in memory, which can fail on purpose.

mod nodes;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::future::ready;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::System;
use zctor::extend::guard::lock;

use self::nodes::Nodes;
use super::batch::Batch;
use super::roster::{Contact, Registry, Roster};
use super::rows::{Address, Dead, Lane, Message, Receipt, Slot, StateRow};
use super::{
    Answer, Backend, Commit, Cursor, Failed, Fence, Found, KindSurvey, LATE, MAX_LATE, Page, Read,
    Scan, Session, Step, Survey,
};
use crate::error::StoreError;
use crate::json::shard_of;

/// The kind, the time, the key and the name of a timer.
type DueEntry = (Arc<str>, i64, Arc<str>, Arc<str>);

/// The rows, which outlive the processes of a simulation.
#[derive(Default)]
pub(crate) struct Tables {
    nodes: Nodes,
    pub(crate) states: BTreeMap<Address, StateRow>,
    pub(crate) tells: BTreeMap<Slot, Message>,
    pub(crate) timers: BTreeMap<Lane, Message>,
    /// The timers by kind and time.
    due: BTreeSet<DueEntry>,
    receipts: BTreeMap<(Address, Arc<str>), Receipt>,
    expiries: BTreeSet<(i64, Address, Arc<str>)>,
    dead: BTreeMap<i64, Dead>,
    /// Commits that were given up by their senders, and may still land.
    strays: Vec<(Step, Arc<Batch>)>,
    /// The share of calls that meet a fault.
    pub(crate) fault_rate: f64,
    pub(crate) is_down: bool,
    /// The names of the nodes whose calls all fail.
    pub(crate) cut_off: BTreeSet<String>,
}

fn lane(to: &Address, is_timer: bool, name: &Arc<str>) -> Lane {
    let (to, name) = (to.clone(), Arc::clone(name));
    Lane { to, is_timer, name }
}

impl Tables {
    /// Joins as the one process of the store.
    pub(crate) fn join(&mut self, now: i64) -> Session {
        self.nodes.take_over(now)
    }

    fn commit(&mut self, step: Step, batch: &Batch) -> Commit {
        if !self.nodes.raise(step) {
            return Commit::Fenced(self.nodes.fence(step.node));
        }
        for (id, message) in &batch.revived {
            if self.dead.remove(id).is_some() {
                self.tells.insert(message.slot(), message.clone());
            }
        }
        for (address, state) in &batch.states {
            put(&mut self.states, address, state);
        }
        for (slot, message) in &batch.messages {
            if !slot.0.is_timer {
                put(&mut self.tells, slot, message);
                continue;
            }
            let Lane { to, name, .. } = &slot.0;
            let entry = |due| (to.kind.clone(), due, to.key.clone(), name.clone());
            if let Some(old) = put(&mut self.timers, &slot.0, message) {
                self.due.remove(&entry(old.due));
            }
            self.due.extend(message.as_ref().map(|new| entry(new.due)));
        }
        for _ in 0..batch.receipts_to_purge() {
            if self
                .expiries
                .first()
                .is_some_and(|first| first.0 <= batch.now)
                && let Some((_, address, id)) = self.expiries.pop_first()
            {
                self.receipts.remove(&(address, id));
            }
        }
        for (key, receipt) in &batch.receipts {
            let entry = |expires| (expires, key.0.clone(), key.1.clone());
            if let Some(old) = self.receipts.insert(key.clone(), receipt.clone()) {
                self.expiries.remove(&entry(old.expires));
            }
            self.expiries.insert(entry(receipt.expires));
        }
        for (id, dead) in &batch.dead {
            put(&mut self.dead, id, dead);
        }
        for change in &batch.changes {
            self.nodes.change(step, change);
        }
        Commit::Applied
    }

    fn read(&self, read: Read) -> Found {
        match read {
            Read::Receipt(address, id) => {
                Found::Receipt(self.receipts.get(&(address, id)).cloned())
            }
            Read::Actor(address) => {
                let timers = self.timers.range(lane(&address, true, &"".into())..);
                let own = timers.take_while(|(lane, _)| lane.to == address);
                let names = own.map(|(lane, timer)| (lane.name.clone(), timer.id));
                Found::Actor(self.states.get(&address).cloned(), names.collect())
            }
        }
    }

    fn scan(&self, scan: &Scan) -> Page {
        let empty: Arc<str> = "".into();
        let at = |key: &Arc<str>| Address {
            kind: scan.kind.clone(),
            key: key.clone(),
        };
        let rows: Box<dyn Iterator<Item = &Message>> = match &scan.after {
            Cursor::Timers { after, .. } => {
                let start = match after.clone() {
                    Some((due, key, name)) => Excluded((scan.kind.clone(), due, key, name)),
                    None => Included((scan.kind.clone(), i64::MIN, empty.clone(), empty)),
                };
                let due = self.due.range((start, Unbounded));
                let due = due.take_while(|(kind, ..)| *kind == scan.kind);
                Box::new(due.map(|(_, _, key, name)| &self.timers[&lane(&at(key), true, name)]))
            }
            tells => {
                let start = match tells {
                    Cursor::Lane(key, name) => (lane(&at(key), false, name), i64::MAX),
                    // The lanes of timers come after those of all tells to the key.
                    Cursor::Key(key) => (lane(&at(key), true, &empty), 0),
                    _ => (lane(&at(&empty), false, &empty), i64::MIN),
                };
                let rows = self.tells.range(start..).map(|(_, tell)| tell);
                Box::new(rows.take_while(|tell| tell.lane.to.kind == scan.kind))
            }
        };
        let rows = rows.filter(|message| scan.shards.contains(shard_of(&message.lane.to.key)));
        let Ok(page) = Page::of(scan, rows.cloned().map(Ok::<_, Infallible>));
        page
    }

    fn survey(&self, now: i64, crowded: u64) -> Survey {
        let mut kinds: BTreeMap<&Arc<str>, (u64, u64)> = BTreeMap::new();
        let mut actors: BTreeMap<&Address, u64> = BTreeMap::new();
        kinds.extend(self.states.keys().map(|address| (&address.kind, (0, 0))));
        for (lane, _) in self.tells.keys() {
            kinds.entry(&lane.to.kind).or_default().0 += 1;
            *actors.entry(&lane.to).or_default() += 1;
        }
        for (kind, due, ..) in &self.due {
            kinds.entry(kind).or_default().1 += u64::from(*due <= now - LATE);
        }
        let kinds = kinds.into_iter().map(|(kind, (tells, late))| KindSurvey {
            kind: kind.clone(),
            tells,
            late_timers: late.min(MAX_LATE as u64),
        });
        actors.retain(|_, tells| *tells >= crowded);
        Survey {
            kinds: kinds.collect(),
            crowded: Vec::from_iter(actors.into_iter().map(|(to, tells)| (to.clone(), tells))),
            dead_letters: self.dead.len() as u64,
            log_bytes: None,
        }
    }
}

fn put<K: Ord + Clone, V: Clone>(
    table: &mut BTreeMap<K, V>,
    key: &K,
    row: &Option<V>,
) -> Option<V> {
    match row {
        Some(row) => table.insert(key.clone(), row.clone()),
        None => table.remove(key),
    }
}

/// The connection of one process.
#[derive(Clone)]
pub(crate) struct Memory {
    pub(crate) system: System,
    pub(crate) tables: Arc<Mutex<Tables>>,
    /// The name of its node, in a shared store.
    pub(crate) name: String,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Fault {
    None,
    Fails,
    /// A commit is refused as if one of its rows were bad.
    Refuses,
    /// It is carried out, and the answer is lost.
    Unanswered,
    /// The caller gives up, and the commit may land later.
    Strays,
}

impl Memory {
    pub(crate) fn new(system: System, tables: Arc<Mutex<Tables>>) -> Memory {
        let name = String::new();
        Memory {
            system,
            tables,
            name,
        }
    }

    /// Waits for some time, or much longer by a fault. Without faults, time stands still.
    async fn travel(&self) {
        let rate = lock(&self.tables).fault_rate;
        if rate > 0.0 {
            let longest = if self.chance(rate / 4.0) {
                3_000_000
            } else {
                2_000
            };
            let delay = Duration::from_micros(self.system.random() % longest);
            self.system.sleep(delay).await;
        }
    }

    fn chance(&self, rate: f64) -> bool {
        rate > 0.0 && (self.system.random() as f64) < rate * u64::MAX as f64
    }

    /// Carries out `call` between two delays.
    fn call<T, E>(
        &self,
        call: impl FnOnce(&mut Tables, Fault) -> Result<T, E> + Send + 'static,
    ) -> Answer<T, E>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        let memory = self.clone();
        Box::pin(async move {
            memory.travel().await;
            let result = {
                let tables = &mut *lock(&memory.tables);
                if !tables.strays.is_empty() && memory.chance(0.3) {
                    let (step, batch) = tables.strays.remove(0);
                    tables.commit(step, &batch);
                }
                let faults = [
                    Fault::Fails,
                    Fault::Refuses,
                    Fault::Unanswered,
                    Fault::Strays,
                ];
                let fault = if tables.is_down || tables.cut_off.contains(&memory.name) {
                    Fault::Fails
                } else if memory.chance(tables.fault_rate) {
                    faults[memory.system.random() as usize % faults.len()]
                } else {
                    Fault::None
                };
                call(tables, fault)
            };
            memory.travel().await;
            result
        })
    }

    fn look<T: Send + 'static>(
        &self,
        look: impl FnOnce(&Tables) -> T + Send + 'static,
    ) -> Answer<T> {
        self.call(|tables, fault| match fault {
            Fault::Fails => Err(on_purpose()),
            _ => Ok(look(tables)),
        })
    }
}

fn on_purpose() -> StoreError {
    StoreError::new("the simulated database has failed on purpose")
}

impl Backend for Memory {
    fn commit(&self, step: Step, batch: Arc<Batch>) -> Answer<Commit, Failed> {
        self.call(move |tables, fault| match fault {
            Fault::None => Ok(tables.commit(step, &batch)),
            Fault::Fails => Err(Failed::Unavailable(on_purpose())),
            Fault::Refuses => Err(Failed::Refused(on_purpose())),
            Fault::Unanswered => {
                tables.commit(step, &batch);
                Err(Failed::Unknown(on_purpose()))
            }
            Fault::Strays => {
                tables.strays.push((step, batch));
                Err(Failed::Unknown(on_purpose()))
            }
        })
    }

    fn fence(&self, node: i64) -> Answer<Fence> {
        self.look(move |tables| tables.nodes.fence(node))
    }

    fn read(&self, reads: Vec<Read>) -> Answer<Vec<Result<Found, StoreError>>> {
        self.look(|tables| {
            reads
                .into_iter()
                .map(|read| Ok(tables.read(read)))
                .collect()
        })
    }

    fn scan(&self, scan: Scan) -> Answer<Page> {
        self.look(move |tables| tables.scan(&scan))
    }

    fn survey(&self, now: i64, crowded: u64) -> Answer<Survey> {
        self.look(move |tables| tables.survey(now, crowded))
    }

    fn keys(&self, kind: Arc<str>, after: Option<Arc<str>>, limit: usize) -> Answer<Vec<Arc<str>>> {
        self.look(move |tables| {
            let at = |key| Address {
                kind: kind.clone(),
                key,
            };
            let start = after.map_or_else(|| Included(at("".into())), |key| Excluded(at(key)));
            let states = tables.states.range((start, Unbounded));
            let own = states.take_while(|(address, _)| address.kind == kind);
            own.take(limit)
                .map(|(address, _)| address.key.clone())
                .collect()
        })
    }

    fn dead_letters(&self, from: i64, limit: usize) -> Answer<Vec<Dead>> {
        self.look(move |tables| {
            let dead = tables.dead.range(from..).take(limit);
            dead.map(|(_, dead)| dead.clone()).collect()
        })
    }

    fn backup(&self, _: PathBuf) -> Answer<()> {
        Box::pin(ready(Err(StoreError::new(
            "a store in memory cannot be backed up",
        ))))
    }

    fn close(&self) -> Answer<()> {
        Box::pin(ready(Ok(())))
    }

    /// A test that skips a year must not pay for each second of it.
    fn longest_sleep(&self) -> Duration {
        Duration::MAX
    }
}

impl Registry for Memory {
    fn join(&self, node: i64, contact: Contact, now: i64) -> Answer<Session> {
        self.call(move |tables, fault| match fault {
            Fault::Fails => Err(on_purpose()),
            Fault::Unanswered => tables.nodes.join(node, contact, now).and(Err(on_purpose())),
            _ => tables.nodes.join(node, contact, now),
        })
    }

    fn roster(&self, with_shards: bool) -> Answer<Roster> {
        self.look(move |tables| tables.nodes.roster(with_shards))
    }
}
