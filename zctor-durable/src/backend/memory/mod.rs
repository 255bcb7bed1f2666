//! A database in memory, which can fail on purpose.

mod audit;
mod chores;
mod delivery;
mod jobs;
mod lookup;
mod nodes;
mod records;
mod tables;

use std::collections::{HashMap, HashSet};
use std::future::ready;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::System;
use zctor::extend::guard::lock;

use self::audit::Audit;
use self::records::Records;
use super::batch::Batch;
use super::delivery::{LanePage, LaneRead, Scan, ScanPage};
use super::erased::Erased;
use super::lookup::{LetterSearch, Listed, Lookup, Matches, RetryPosition, SentJobs, Summary};
use super::records::{Address, Dead, MessageKey};
use super::roster::{Applicant, Joined, Registry, Roster, Shards, Unreached, VersionRecord};
use super::seen::Seen;
use super::table::layout::{Cells, KeyColumn, Table};
use super::table::rename::Rename;
use super::table::selection::Selection;
use super::table::stamp::Stamp;
use super::table::writes::MarkChange;
use super::{
    Answer, Backend, Commit, Failed, Fence, FenceMove, Found, Heads, Read, Session, Survey,
};
use crate::base::error::StoreError;
use crate::base::ids::{IdClock, MessageId, NodeId, ProcessId};
use crate::base::time::WallTime;

/// The rows and the faults, which outlive the processes of a simulation.
#[derive(Default)]
pub(crate) struct MemoryDatabase {
    pub(crate) rows: Records,
    /// An earlier moment of a shared store, as a standby or a former primary has it.
    standby: Option<Records>,
    /// Commits that were given up by their senders, and may still land.
    strays: Vec<(FenceMove, Arc<Batch>)>,
    /// The share of calls that meet a fault.
    pub(crate) fault_rate: f64,
    pub(crate) is_down: bool,
    pub(crate) lane_reads: u64,
    pub(crate) job_reads: u64,
    /// The names of the nodes whose calls all fail.
    pub(crate) cut_off: HashSet<String>,
    /// The names of the nodes whose calls reach another database.
    pub(crate) redirected: HashMap<String, Arc<Mutex<MemoryDatabase>>>,
}

impl MemoryDatabase {
    /// Joins as the one process of the store.
    pub(crate) fn join(&mut self, now: WallTime) -> Session {
        self.rows.nodes.take_over(now)
    }

    pub(crate) fn attempt_records(&self) -> usize {
        self.rows.failures.len()
    }

    pub(crate) fn live_fences(&self, name: &str) -> Vec<i64> {
        let members = self.rows.nodes.roster(false).members.into_iter();
        let named = members.filter(|it| it.contact.name == name);
        named.map(|it| it.node.0).collect()
    }
}

/// The connection of one process.
#[derive(Clone)]
pub(crate) struct Memory {
    pub(crate) system: System,
    pub(crate) tables: Arc<Mutex<MemoryDatabase>>,
    /// The name of its node in a shared store, and else empty.
    name: String,
    /// Set for a node of a shared store.
    audit: Option<Arc<Audit>>,
    seen: Arc<Seen>,
    /// Takes over the calls that concern the fence.
    #[cfg(test)]
    pub(crate) network: Option<Arc<dyn Network>>,
}

/// A test's own way to the database, with harsher faults.
#[cfg(test)]
pub(crate) trait Network: Send + Sync {
    fn commit(
        self: Arc<Self>,
        step: FenceMove,
        batch: Arc<Batch>,
    ) -> Answer<(Commit, Heads), Failed>;
    fn beat(self: Arc<Self>, step: FenceMove) -> Answer<bool>;
    fn fence(self: Arc<Self>, node: NodeId) -> Answer<Fence>;
    fn window(&self) -> usize;
}

/// The simulated fault of one call. A read that meets `Refuses`, `Unanswered` or `Strays` goes to the standby.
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

type Call = Box<dyn FnOnce(&mut MemoryDatabase, Fault) -> Erased + Send>;

impl Memory {
    pub(crate) fn new(system: System, tables: Arc<Mutex<MemoryDatabase>>) -> Memory {
        Memory {
            system,
            tables,
            name: String::new(),
            audit: None,
            seen: Arc::default(),
            #[cfg(test)]
            network: None,
        }
    }

    /// Makes it the connection of the node with this name in a shared store.
    #[cfg(feature = "postgres")]
    pub(crate) fn of_node(self, name: String) -> Memory {
        let audit = Some(Arc::default());
        Memory {
            name,
            audit,
            ..self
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
        call: impl FnOnce(&mut MemoryDatabase, Fault) -> Result<T, E> + Send + 'static,
    ) -> Answer<T, E>
    where
        T: Send + 'static,
        E: Send + 'static,
    {
        let done = self.carry_out(Box::new(|tables, fault| Erased::new(call(tables, fault))));
        Box::pin(async { done.await.restore() })
    }

    fn carry_out(&self, call: Call) -> Pin<Box<dyn Future<Output = Erased> + Send>> {
        let memory = self.clone();
        Box::pin(async move {
            memory.travel().await;
            let result = {
                let other = lock(&memory.tables).redirected.get(&memory.name).cloned();
                let tables = &mut *lock(other.as_ref().unwrap_or(&memory.tables));
                if !memory.name.is_empty() && memory.chance(tables.fault_rate / 4.0) {
                    tables.standby = Some(tables.rows.clone());
                }
                if !tables.strays.is_empty() && memory.chance(0.3) {
                    let (step, batch) = tables.strays.remove(0);
                    let _ = tables.rows.commit(step, &batch);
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

    /// Reads from the primary or, by a fault, from the standby. Like PostgreSQL's `zctor_check_1`, it
    /// fails there unless the node's last commit has arrived.
    fn query<T: Send + 'static>(
        &self,
        query: impl FnOnce(&Records) -> T + Send + 'static,
    ) -> Answer<T> {
        self.query_on(true, query)
    }

    fn query_on<T: Send + 'static>(
        &self,
        may_use_standby: bool,
        query: impl FnOnce(&Records) -> T + Send + 'static,
    ) -> Answer<T> {
        let mark = self.seen.mark();
        self.call(move |tables, fault| {
            let rows = match (fault, &tables.standby) {
                (Fault::Fails, _) => return Err(on_purpose()),
                (Fault::Refuses | Fault::Unanswered | Fault::Strays, Some(standby))
                    if may_use_standby =>
                {
                    standby
                }
                _ => &tables.rows,
            };
            if mark.is_some_and(|mark| rows.nodes.fence(mark.node).number < mark.number) {
                let behind = "the simulated database lacks the last commit of this node";
                return Err(StoreError::unavailable(behind));
            }
            Ok(query(rows))
        })
    }

    /// Carries out a call that a standby would refuse.
    fn on_primary<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut Records) -> T + Send + 'static,
    ) -> Answer<T> {
        self.call(|tables, fault| match fault {
            Fault::Fails => Err(on_purpose()),
            _ => Ok(call(&mut tables.rows)),
        })
    }
}

fn on_purpose() -> StoreError {
    StoreError::unavailable("the simulated database has failed on purpose")
}

impl Backend for Memory {
    fn commit(&self, step: FenceMove, batch: Arc<Batch>) -> Answer<(Commit, Heads), Failed> {
        #[cfg(test)]
        if let Some(network) = self.network.clone() {
            return network.commit(step, batch);
        }
        let audit = self.audit.clone();
        let seen = Arc::clone(&self.seen);
        let answered = Arc::clone(&batch);
        let answer = self.call(move |tables, fault| match fault {
            Fault::None => {
                audit.inspect(|audit| audit.commit(&tables.rows, step, &batch));
                let (commit, verdicts) = tables.rows.commit(step, &batch)?;
                Ok((commit, tables.rows.heads(&batch), verdicts))
            }
            Fault::Fails => Err(Failed::Unavailable(on_purpose())),
            Fault::Refuses => Err(Failed::Refused(on_purpose())),
            Fault::Unanswered => {
                let _ = tables.rows.commit(step, &batch);
                Err(Failed::Unknown(on_purpose()))
            }
            Fault::Strays => {
                tables.strays.push((step, batch));
                Err(Failed::Unknown(on_purpose()))
            }
        });
        Box::pin(async move {
            let (commit, heads, verdicts) = answer.await?;
            seen.answered(step, commit);
            verdicts.publish(&answered);
            Ok((commit, heads))
        })
    }

    fn window(&self) -> usize {
        #[cfg(test)]
        if let Some(network) = self.network.clone() {
            return network.window();
        }
        if self.name.is_empty() { 1 } else { 3 }
    }

    fn beat(&self, step: FenceMove) -> Answer<bool> {
        #[cfg(test)]
        if let Some(network) = self.network.clone() {
            return network.beat(step);
        }
        self.on_primary(move |rows| rows.nodes.beat(step))
    }

    fn fence(&self, node: NodeId) -> Answer<Fence> {
        #[cfg(test)]
        if let Some(network) = self.network.clone() {
            return network.fence(node);
        }
        self.on_primary(move |rows| rows.nodes.fence(node))
    }

    fn last_lost_host(&self, kind: Arc<str>) -> Answer<Option<IdClock>> {
        self.query(move |rows| rows.nodes.last_lost_host(&kind))
    }

    fn read(&self, reads: Vec<Read>) -> Answer<Vec<Result<Found, StoreError>>> {
        let audit = self.audit.clone();
        self.query(move |rows| {
            if let Some(audit) = audit {
                reads.iter().for_each(|read| audit.read(rows, read));
            }
            reads.into_iter().map(|read| Ok(rows.read(read))).collect()
        })
    }

    fn scan(&self, scan: Scan) -> Answer<ScanPage> {
        self.query_on(false, move |rows| rows.scan(&scan))
    }

    fn lanes(&self, read: LaneRead) -> Answer<Vec<LanePage>> {
        lock(&self.tables).lane_reads += 1;
        self.query_on(false, move |rows| rows.lanes(&read))
    }

    fn backlog(&self, to: Address) -> Answer<u64> {
        self.query(move |rows| rows.backlog(&to))
    }

    fn survey(&self, now: WallTime, crowded: u64) -> Answer<Survey> {
        self.query(move |rows| rows.survey(now, crowded))
    }

    fn keys(&self, kind: Arc<str>, after: Option<Arc<str>>, limit: usize) -> Answer<Vec<Arc<str>>> {
        self.query(move |rows| rows.keys(&kind, after, limit))
    }

    fn dead_letters(&self, from: MessageId, limit: usize) -> Answer<Vec<Dead>> {
        self.query(move |rows| rows.dead_letters(from, limit))
    }

    /// This meets no fault, because simulations expect the start of an enum to succeed.
    fn prepare_table(&self, table: Arc<Table>, node: NodeId) -> Answer<Vec<Rename>> {
        let rows = &mut lock(&self.tables).rows;
        let kind = table.kind.as_str().into();
        let may_have_states = rows.nodes.is_shared() || !rows.keys(&kind, None, 1).is_empty();
        let Records { tables, nodes, .. } = rows;
        let prepared = tables.prepare(&table, may_have_states);
        if prepared.is_ok() && !nodes.is_shared() {
            for view in table.stamp().iter().chain([&*table]) {
                tables.change_marks(nodes, node, view, &MarkChange::Carry);
            }
        }
        Box::pin(ready(prepared))
    }

    /// This meets no fault either.
    fn key_column(&self, table: String) -> Answer<KeyColumn> {
        Box::pin(ready(Ok(lock(&self.tables).rows.tables.key_column(&table))))
    }

    fn select(&self, selection: Selection) -> Answer<Vec<Cells>> {
        let rows = self.query_on(false, move |rows| rows.tables.select(&selection));
        Box::pin(async { rows.await? })
    }

    fn stamps(&self, view: Arc<Table>) -> Answer<Vec<Stamp>> {
        self.query_on(false, move |rows| rows.tables.stamps(&rows.nodes, &view))
    }

    fn filled_shards(&self, view: Arc<Table>) -> Answer<Shards> {
        self.query_on(false, move |rows| {
            rows.tables.filled_shards(&rows.nodes, &view)
        })
    }

    fn backup(&self, _: PathBuf) -> Answer<()> {
        Box::pin(ready(Err(StoreError::configuration(
            "a store in memory cannot be backed up",
        ))))
    }

    fn close(&self) -> Answer<()> {
        Box::pin(ready(Ok(())))
    }

    fn name(&self) -> String {
        "in memory".to_owned()
    }

    /// Sets no limit, because a test that skips a year would otherwise wake up for each second of that year.
    fn longest_sleep(&self) -> Duration {
        Duration::MAX
    }
}

impl Registry for Memory {
    fn join(&self, applicant: Applicant) -> Answer<Option<Joined>> {
        let seen = Arc::clone(&self.seen);
        self.call(move |tables, fault| {
            if fault == Fault::Fails {
                return Err(on_purpose());
            }
            let joined = tables.rows.nodes.join(applicant)?;
            if fault == Fault::Unanswered {
                return Err(on_purpose());
            }
            Ok(joined.inspect(|joined| seen.joined(joined.session.node)))
        })
    }

    fn exchange_links(&self, node: NodeId, unreached: Vec<ProcessId>) -> Answer<Unreached> {
        self.on_primary(move |rows| rows.nodes.exchange_links(node, unreached))
    }

    fn record_version(&self, record: VersionRecord) -> Answer<()> {
        self.on_primary(move |rows| rows.nodes.record_version(record))
    }

    fn leave_server(&self) {}

    fn roster(&self, with_shards: bool) -> Answer<Roster> {
        self.query(move |rows| rows.nodes.roster(with_shards))
    }
}

impl Lookup for Memory {
    fn summary(&self, of: Address) -> Answer<Summary> {
        self.query_on(false, move |rows| rows.summary(&of))
    }

    fn messages(
        &self,
        from: Vec<MessageKey>,
        limit: usize,
        max_body: usize,
    ) -> Answer<Vec<Listed>> {
        self.query_on(false, move |rows| {
            from.iter()
                .flat_map(|slot| rows.messages(slot, limit, max_body))
                .collect()
        })
    }

    fn sent(
        &self,
        sender: Arc<str>,
        from: MessageKey,
        limit: usize,
    ) -> Answer<Matches<MessageKey, MessageKey>> {
        self.query_on(false, move |rows| rows.sent(&sender, &from, limit))
    }

    fn jobs(&self, search: SentJobs) -> Answer<Matches<Listed, Arc<str>>> {
        self.query_on(false, move |rows| rows.sent_jobs(&search))
    }

    fn failing_jobs(
        &self,
        kind: Arc<str>,
        from: RetryPosition,
        limit: usize,
    ) -> Answer<Matches<MessageKey, RetryPosition>> {
        self.query_on(false, move |rows| rows.failing_jobs(&kind, from, limit))
    }

    fn letters(&self, search: LetterSearch) -> Answer<Matches<Listed, MessageId>> {
        self.query_on(false, move |rows| rows.letters(&search))
    }
}
