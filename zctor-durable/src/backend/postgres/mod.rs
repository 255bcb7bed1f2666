//! A store in PostgreSQL, for any number of processes.
//!
//! A commit or a load is one statement, and so one transaction and one round trip. Behind a pooler no call
//! leaves anything in the session, so the next one may run on another connection. Most statements call the
//! functions in `migrations/`, whose plans the server keeps.

pub(super) mod bloat;
mod callers;
mod calls;
mod chores;
mod connection;
pub(crate) mod copy;
mod cursors;
mod delivery;
mod diagnosis;
mod endpoint;
mod errors;
mod flaws;
mod hosts;
mod indexes;
mod intake;
mod integers;
mod io_thread;
mod jobs;
mod lineage;
mod locked_reads;
mod lookup;
pub(super) mod migrations;
pub(crate) mod naming;
mod node_keys;
mod nodes;
mod opening;
mod pages;
mod pipeline;
mod pool;
mod poolers;
mod prepared;
mod process_id;
mod published;
mod reads;
mod rights;
mod roaming;
mod row_locks;
pub(crate) mod schema;
mod slots;
mod statement;
mod store_row;
mod support;
pub(crate) mod tables;
mod versions;
mod window;
mod writes;

use std::future::ready;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, OnceLock};

use futures_util::future::join;
use futures_util::{FutureExt, TryFutureExt};
use zctor::System;
use zctor::extend::guard::lock;
use zctor::extend::{LogEntry, Services};

use self::calls::{Via, erase};
use self::connection::Connection;
use self::cursors::Cursors;
pub(crate) use self::endpoint::{Password, Target, check_schema};
use self::errors::Fault;
use self::io_thread::IoThread;
use self::lineage::Lineage;
use self::locked_reads::LongLocks;
use self::pipeline::Pipeline;
use self::pool::{ConnectionUse, Pool};
use self::row_locks::RowLocks;
use self::statement::Scope;
use super::batch::Batch;
use super::delivery::{LanePage, LaneRead, Scan, ScanIndex, ScanPage};
use super::diagnosis::Diagnosis;
use super::erased::Erased;
use super::intake::IntakeTable;
use super::migration::Migration;
use super::node_keys::NodeKey;
use super::records::{Address, Dead};
use super::roster::{Applicant, Joined, Registry, Roster, Shards, Unreached, VersionRecord};
use super::seen::Seen;
use super::table::layout::{Cells, KeyColumn, Table};
use super::table::rename::Rename;
use super::table::selection::Selection;
use super::table::stamp::Stamp;
use super::{Answer, Backend, Commit, Failed, Fence, FenceMove, Found, Heads, Read, Survey};
use crate::base::error::{ErrorKind, StoreError};
use crate::base::ids::{IdClock, MessageId, NodeId, ProcessId};
use crate::base::time::WallTime;

/// A larger batch is encoded on the I/O thread, so that the committer can continue meanwhile.
const SMALL_ROWS: usize = 64;
const SMALL_BYTES: usize = 32 << 10;

#[derive(Clone)]
pub(crate) struct Postgres {
    thread: IoThread,
    pipeline: Pipeline,
    shared: Arc<Shared>,
}

/// The state of the tasks on the thread. They must not keep the thread itself alive.
struct Shared {
    pool: Pool,
    /// For the users' tables, whose reads must not delay a load or a heartbeat. Without tables it stays empty.
    table_pool: Pool,
    long_locks: LongLocks,
    row_locks: RowLocks,
    /// The way of the last commit to the server, for the health report.
    reach: Mutex<Option<&'static str>>,
    /// Quoted for SQL.
    schema: String,
    seen: Seen,
    lineage: Lineage,
    cursors: Mutex<Cursors>,
    /// `prepare_jobs` has succeeded.
    has_jobs: AtomicBool,
    /// Stored with each fence row.
    own_key: OnceLock<NodeKey>,
}

impl Postgres {
    async fn new(system: &System, target: Target) -> Result<Postgres, StoreError> {
        let target = target.reporting_to(system);
        let shared = Arc::new(Shared {
            schema: schema::identifier(target.schema()),
            pool: Pool::new(target.clone()),
            table_pool: Pool::new(target),
            long_locks: LongLocks::default(),
            row_locks: RowLocks::default(),
            reach: Mutex::default(),
            seen: Seen::default(),
            lineage: Lineage::default(),
            cursors: Mutex::default(),
            has_jobs: AtomicBool::new(false),
            own_key: OnceLock::new(),
        });
        let thread = IoThread::start().await?;
        let target = shared.pool.target.clone();
        thread
            .run(async move { hosts::choose(&target).await })
            .await??;
        let pipeline = Pipeline::start(thread.clone(), Arc::clone(&shared));
        Ok(Postgres {
            thread,
            pipeline,
            shared,
        })
    }

    /// Connects, checks the database, and creates or migrates the store.
    pub(crate) async fn connect(system: &System, target: Target) -> Result<Postgres, StoreError> {
        Postgres::connect_with(system, target, migrations::MIGRATIONS).await
    }

    pub(super) async fn connect_with(
        system: &System,
        target: Target,
        migrations: &'static [Migration],
    ) -> Result<Postgres, StoreError> {
        let postgres = Postgres::new(system, target).await?;
        let others = postgres.ask(ConnectionUse::Write, "open", |connection, shared| {
            naming::check(connection, &shared.pool.target).boxed()
        });
        let others = others.await?;
        let prepared = postgres.ask(ConnectionUse::Write, "open", |connection, shared| {
            let change = opening::prepare(connection, &shared.pool.target, migrations).boxed();
            published::watch(connection, &shared.pool.target, change).boxed()
        });
        for (setting, event) in prepared.await? {
            let target = &postgres.shared.pool.target;
            system.report(
                LogEntry::warn("durable"),
                format_args!(
                    "{setting} for the store {target}, so {event} can lose commits that were \
                     acknowledged; set it to `on`"
                ),
            );
        }
        naming::warn_of_others(&postgres.shared.pool.target, &others);
        postgres.limit_bloat(bloat::Pace::DEFAULT);
        Ok(postgres)
    }

    /// Begins to check for bloated indexes, and to rebuild them.
    pub(super) fn limit_bloat(&self, pace: bloat::Pace) {
        let shared = Arc::clone(&self.shared);
        // The task continues without its future, which would keep the thread alive.
        drop(self.thread.run(bloat::limit(shared, pace)));
    }
}

impl Shared {
    fn scope(&self) -> Scope<'_> {
        let (schema, seen) = (&*self.schema, self.seen.mark());
        Scope { schema, seen }
    }

    async fn commit(
        &self,
        on: &Connection,
        step: FenceMove,
        batch: Arc<Batch>,
    ) -> Result<(Commit, Heads), Fault> {
        let probe = || self.row_locks.probe(on, &self.schema, step, &batch).boxed();
        if self.row_locks.are_known() {
            probe().await?;
        }
        let answer = writes::commit(on, &self.schema, step, &batch, &self.cursors).await;
        if answer.as_ref().is_err_and(Fault::has_met_lock) {
            probe().await?;
        }
        let answer = answer?;
        self.seen.answered(step, answer.0);
        Ok(answer)
    }
}

impl Backend for Postgres {
    fn commit(&self, step: FenceMove, batch: Arc<Batch>) -> Answer<(Commit, Heads), Failed> {
        let shared = Arc::clone(&self.shared);
        if batch.bytes() > self.max_transaction() {
            let limit = self.max_transaction() >> 20;
            let fault = Fault::Unfit(format!("a transaction has more than {limit} MiB"));
            let error = fault.explain("write to", &shared.pool.target);
            return Box::pin(ready(Err(Failed::Refused(
                error.with_kind(ErrorKind::Unstorable),
            ))));
        }
        let is_small = batch.rows() <= SMALL_ROWS && batch.bytes() <= SMALL_BYTES;
        let is_one_statement = !shared.row_locks.are_known()
            && !batch.tables.iter().any(tables::statements::needs_check);
        let work = erase::<(Commit, Heads)>(move |connection, shared| {
            shared.commit(connection, step, batch).boxed()
        });
        let done = self.pipeline.send(work, is_one_statement, is_small);
        Box::pin(async move {
            let result = done.await.map_err(Failed::Unknown)?;
            let result = result.map(Erased::restore::<(Commit, Heads)>);
            result.map_err(|fault| fault.into_failed(&shared.pool.target))
        })
    }

    fn window(&self) -> usize {
        // A commit then waits for its probe, so a follower would only gather fewer calls.
        if self.shared.row_locks.are_known() {
            return 1;
        }
        self.pipeline.window()
    }

    fn beat(&self, step: FenceMove) -> Answer<bool> {
        self.ask(Via::Spare, "write to", move |connection, shared| {
            nodes::beat(connection, &shared.schema, step).boxed()
        })
    }

    fn fence(&self, node: NodeId) -> Answer<Fence> {
        // This read is never cancelled, because it decides the outcome of a commit.
        let work = erase::<Fence>(move |connection, shared| {
            nodes::fence(connection, &shared.schema, node).boxed()
        });
        Box::pin(
            self.explained("read", self.pipeline.send(work, true, true))
                .map_ok(Erased::restore),
        )
    }

    fn last_lost_host(&self, kind: Arc<str>) -> Answer<Option<IdClock>> {
        // Watches wait for this after each gain of shards, which also starts the longest scans.
        self.query(Via::Prompt, move |connection, shared| {
            nodes::last_lost_host(connection, &shared.schema, kind).boxed()
        })
    }

    fn read(&self, reads: Vec<Read>) -> Answer<Vec<Result<Found, StoreError>>> {
        let found = self.query(ConnectionUse::Load, move |connection, shared| {
            Box::pin(async move { reads::read(connection, shared.scope(), &reads).await })
        });
        Box::pin(found.map_ok(|found| found.into_iter().map(Ok).collect()))
    }

    fn scan(&self, scan: Scan) -> Answer<ScanPage> {
        // A node that gains shards scans three indexes for each enum. None of an enum's timers fires before
        // their scan has ended, whereas new tells need no scan.
        let via = if !delivery::is_long(&scan) {
            Via::Own(ConnectionUse::Load)
        } else if scan.index == ScanIndex::Timers {
            Via::Timers
        } else {
            Via::Own(ConnectionUse::Survey)
        };
        self.query(via, move |connection, shared| {
            Box::pin(async move { delivery::scan(connection, shared.scope(), &scan).await })
        })
    }

    fn lanes(&self, read: LaneRead) -> Answer<Vec<LanePage>> {
        self.query(ConnectionUse::Load, move |connection, shared| {
            Box::pin(async move { delivery::lanes(connection, shared.scope(), &read).await })
        })
    }

    fn backlog(&self, to: Address) -> Answer<u64> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            Box::pin(async move { delivery::backlog(connection, shared.scope(), &to).await })
        })
    }

    fn survey(&self, now: WallTime, crowded: u64) -> Answer<Survey> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            reads::survey(connection, shared.scope(), now, crowded).boxed()
        })
    }

    fn keys(&self, kind: Arc<str>, after: Option<Arc<str>>, limit: usize) -> Answer<Vec<Arc<str>>> {
        // The start of an enum reads one key, and must not wait for the long scans of the enum before it.
        let via = match limit {
            1 => Via::Prompt,
            _ => Via::Own(ConnectionUse::Survey),
        };
        self.query(via, move |connection, shared| {
            Box::pin(async move {
                reads::keys(connection, shared.scope(), &kind, after.as_deref(), limit).await
            })
        })
    }

    fn dead_letters(&self, from: MessageId, limit: usize) -> Answer<Vec<Dead>> {
        self.query(ConnectionUse::Survey, move |connection, shared| {
            reads::dead_letters(connection, shared.scope(), from, limit).boxed()
        })
    }

    fn prepare_table(&self, table: Arc<Table>, _: NodeId) -> Answer<Vec<Rename>> {
        self.ask(
            Via::Tables,
            "prepare a table in",
            move |connection, shared| {
                let change =
                    tables::prepare::prepare(connection, &shared.pool.target, table).boxed();
                published::watch(connection, &shared.pool.target, change).boxed()
            },
        )
    }

    fn key_column(&self, table: String) -> Answer<KeyColumn> {
        self.query(Via::Tables, move |connection, shared| {
            tables::prepare::key_column(connection, shared.pool.target.schema(), table).boxed()
        })
    }

    fn select(&self, selection: Selection) -> Answer<Vec<Cells>> {
        self.select_patiently(selection)
    }

    fn stamps(&self, view: Arc<Table>) -> Answer<Vec<Stamp>> {
        self.query(Via::Tables, move |connection, shared| {
            Box::pin(
                async move { tables::statements::stamps(connection, shared.scope(), &view).await },
            )
        })
    }

    fn filled_shards(&self, view: Arc<Table>) -> Answer<Shards> {
        self.query(Via::Tables, move |connection, shared| {
            Box::pin(async move {
                tables::statements::filled_shards(connection, shared.scope(), &view).await
            })
        })
    }

    fn backup(&self, _: PathBuf) -> Answer<()> {
        let fault = Fault::Unfit("use `pg_dump`, or the backups of the server".into());
        let error = fault.explain("back up", &self.shared.pool.target);
        Box::pin(ready(Err(error)))
    }

    fn close(&self) -> Answer<()> {
        let shared = Arc::clone(&self.shared);
        Box::pin(self.thread.run(async move {
            join(shared.table_pool.close(), shared.pool.close()).await;
        }))
    }

    fn name(&self) -> String {
        self.shared.pool.target.server()
    }

    fn diagnosis(&self) -> Option<&dyn Diagnosis> {
        Some(self)
    }

    fn intake(&self) -> Option<&dyn IntakeTable> {
        Some(self)
    }

    /// The server takes no message and no array of 1 GiB.
    fn max_transaction(&self) -> usize {
        512 << 20
    }
}

impl Registry for Postgres {
    fn join(&self, applicant: Applicant) -> Answer<Option<Joined>> {
        self.ask(ConnectionUse::Write, "join", move |connection, shared| {
            Box::pin(async move {
                let joined = nodes::join(connection, shared, &applicant).await?;
                if joined.is_some() {
                    shared.seen.joined(applicant.node);
                    // A restore of the database brings deleted rows back.
                    *lock(&shared.cursors) = Cursors::default();
                }
                Ok(joined)
            })
        })
    }

    fn exchange_links(&self, node: NodeId, unreached: Vec<ProcessId>) -> Answer<Unreached> {
        self.ask(
            ConnectionUse::Write,
            "write to",
            move |connection, shared| {
                nodes::links(connection, shared.scope(), node, unreached).boxed()
            },
        )
    }

    fn record_version(&self, record: VersionRecord) -> Answer<()> {
        self.ask(
            ConnectionUse::Write,
            "write to",
            move |connection, shared| versions::record(connection, shared.scope(), record).boxed(),
        )
    }

    fn leave_server(&self) {
        self.shared.pool.leave_server();
        self.shared.table_pool.leave_server();
    }

    fn roster(&self, with_shards: bool) -> Answer<Roster> {
        self.query(ConnectionUse::Load, move |connection, shared| {
            nodes::roster(connection, shared, with_shards).boxed()
        })
    }
}
