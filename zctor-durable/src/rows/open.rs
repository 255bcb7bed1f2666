//! [`OpenTables`]: the users' tables that this process writes, as the committer and the inspector see them.
//!
//! Other programs may lock, alter or drop such a table. A commit then fails immediately, and is repeated
//! without the transactions that write the table. The table's enum is *blocked* for a pause, in which it
//! begins no command, so that few shared commits are spent on finding out whether the problem has ended.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;
use zctor_health::{Check, Panel, Problem, Report, Series, Severity};

use super::filling::Filling;
use super::renamed::RenamedColumns;
use super::tables::Tables;
use crate::backend::Head;
use crate::backend::batch::Batch;
use crate::backend::roster::Change;
use crate::backend::table::layout::Table;
use crate::backend::table::writes::{MarkChange, TableWrite};
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::engine::call::traffic::AllTraffic;
use crate::engine::hook::CommitHook;
use crate::engine::shared::Engine;

const MIN_PAUSE: Duration = Duration::from_millis(10);
const BACKOFF: Backoff = Backoff::new(MIN_PAUSE, Duration::from_secs(1));

/// If other writes to the table succeed in between, only some of its rows are locked. Each failure then costs
/// all enums a short wait, so the block continues with shorter pauses, and is forgotten sooner.
const ROW_BACKOFF: Backoff = Backoff::new(MIN_PAUSE, Duration::from_millis(250));
const ROW_MEMORY: Duration = Duration::from_secs(3);

/// A block is forgotten after this time without another failure.
const MEMORY: Duration = Duration::from_secs(15);

/// A shorter block is not reported, because even a vacuum locks a table for a moment.
const GRACE: Duration = Duration::from_secs(1);

const CHECK: Check = Check::new(
    "store_tables",
    "Tables",
    "a table of rows is locked, missing or changed, or a view cannot be filled",
);
const FILLING: Panel = Panel::new(
    "Views that are filling",
    &["Table", "Enum", "Shards left", "Keys written"],
)
.on_first_page();
const UNFILLED: Series = Series::gauge(
    "zctor_durable_unfilled_shards",
    "The shards of this node for which a view is not filled yet.",
);
const FILLED: Series = Series::counter(
    "zctor_durable_filled_keys_total",
    "The keys whose rows this node has written to fill a view.",
);

struct Block {
    kind: String,
    error: StoreError,
    since: Instant,
    failed_at: Instant,
    pause: Duration,
    /// True if a write has succeeded since the last failure.
    has_passed: bool,
}

impl Block {
    fn is_remembered(&self, now: Instant) -> bool {
        now < self.failed_at + if self.has_passed { ROW_MEMORY } else { MEMORY }
    }

    fn is_reported(&self, now: Instant) -> bool {
        let known_until = if self.has_passed { self.failed_at } else { now };
        self.is_remembered(now) && known_until >= self.since + GRACE
    }
}

pub(crate) struct OpenTables {
    engine: Arc<Engine>,
    state: Mutex<State>,
    pub(crate) renamed: RenamedColumns,
}

#[derive(Default)]
struct State {
    tables: Vec<Arc<Table>>,
    views: Vec<Arc<Filling>>,
    /// By the names of their tables.
    blocks: BTreeMap<String, Block>,
}

impl OpenTables {
    pub(crate) fn new(engine: &Arc<Engine>) -> Arc<OpenTables> {
        Arc::new(OpenTables {
            engine: Arc::clone(engine),
            state: Mutex::default(),
            renamed: RenamedColumns::default(),
        })
    }

    /// Notes an enum with tables. Call this before the node claims any of its shards.
    pub(crate) fn open(&self, tables: &Tables) {
        let mut state = lock(&self.state);
        state.tables.extend(tables.all().cloned());
        let fillings = tables.views.iter().map(|view| &view.filling);
        state.views.extend(fillings.cloned());
    }

    pub(crate) fn of(&self, kind: &str) -> Vec<Arc<Table>> {
        lock(&self.state)
            .tables
            .iter()
            .filter(|table| table.kind == kind)
            .cloned()
            .collect()
    }

    /// Returns true if a problem says that a table of this enum cannot be written.
    pub(crate) fn is_reported(&self, kind: &str, now: Instant) -> bool {
        lock(&self.state)
            .blocks
            .values()
            .any(|block| block.kind == kind && block.is_reported(now))
    }

    /// Returns true if a command may void a mark: see `omitted.rs`.
    pub(crate) fn omits_keys(&self) -> bool {
        let views = &lock(&self.state).views;
        views.iter().any(|view| !view.omitted.shards().is_empty())
    }

    pub(crate) fn omits_keys_of(&self, kind: &str) -> bool {
        let views = &lock(&self.state).views;
        views
            .iter()
            .any(|view| view.table.kind == kind && !view.omitted.shards().is_empty())
    }

    /// Returns the reason why an enum begins no command now.
    pub(crate) fn refusal(&self, kind: &str) -> Option<StoreError> {
        let now = || self.engine.system.now();
        let is_paused =
            |block: &&Block| block.kind == kind && now() < block.failed_at + block.pause;
        Some(
            lock(&self.state)
                .blocks
                .values()
                .find(is_paused)?
                .error
                .clone(),
        )
    }

    /// Notes a failed write. Returns true if the block is to be logged now.
    fn block(&self, table: &Table, error: StoreError, now: Instant) -> bool {
        let blocks = &mut lock(&self.state).blocks;
        let before = blocks
            .remove(&table.name)
            .filter(|block| block.is_remembered(now));
        let (since, pause) = before.as_ref().map_or((now, MIN_PAUSE), |block| {
            let backoff = if block.has_passed {
                ROW_BACKOFF
            } else {
                BACKOFF
            };
            (block.since, backoff.after(Some(block.pause)))
        });
        let (kind, failed_at) = (table.kind.clone(), now);
        blocks.insert(
            table.name.clone(),
            Block {
                kind,
                error,
                since,
                failed_at,
                pause,
                has_passed: false,
            },
        );
        before.is_some_and(|block| block.failed_at < since + GRACE && now >= since + GRACE)
    }

    pub(crate) fn describe(&self, now: Instant, traffic: &AllTraffic, report: &mut Report) {
        let state = lock(&self.state);
        if state.tables.is_empty() {
            return;
        }
        report.check(CHECK);
        for problem in self.renamed.problems() {
            report.problem(CHECK, problem);
        }
        for (name, block) in &state.blocks {
            if block.is_reported(now) {
                let mut problem =
                    Problem::critical(format!("the table `{name}` cannot be written"));
                problem.protocols.extend(
                    traffic
                        .all()
                        .get(&*block.kind)
                        .map(|traffic| traffic.protocol),
                );
                report.problem(
                    CHECK,
                    problem
                        .detail(block.error.to_string())
                        .explains_unreachable(),
                );
            }
        }
        for view in &state.views {
            let (name, status) = (&view.table.name, lock(&view.status).clone());
            report.sample(UNFILLED, &[("table", name)], status.shards as f64);
            report.sample(FILLED, &[("table", name)], status.keys as f64);
            if status.shards > 0 {
                let severity = if status.error.is_some() {
                    Severity::Warning
                } else {
                    Severity::Ok
                };
                report.row(
                    FILLING,
                    severity,
                    [
                        name.clone(),
                        view.table.kind.clone(),
                        status.shards.to_string(),
                        status.keys.to_string(),
                    ],
                );
            }
            if let Some(problem) = view.omitted.problem(&view.table) {
                report.problem(CHECK, problem);
            }
            let is_blocked = state
                .blocks
                .get(name)
                .is_some_and(|block| block.is_reported(now));
            if let Some(error) = status.error.filter(|_| !is_blocked) {
                let problem = Problem::warning(format!("the view `{name}` cannot be filled"));
                report.problem(CHECK, problem.detail(error));
            }
        }
    }
}

impl CommitHook for OpenTables {
    /// Adds the rows of fillings that are still current, and lets each claim carry the marks of its shard.
    fn complete(&self, batch: &mut Batch) {
        let fills = std::mem::take(&mut batch.fills);
        for view in &lock(&self.state).views {
            for (address, table, rows) in &fills {
                if Arc::ptr_eq(table, &view.table)
                    && view.is_untouched(&address.key)
                    && !batch.states.contains_key(address)
                {
                    batch
                        .table(Arc::clone(table))
                        .add(TableWrite::View(rows.clone()));
                }
            }
            view.omitted.correct_marks(&view.table, batch);
            let is_claim = |change: &Change| matches!(change, Change::Claim { kind, .. } if **kind == *view.table.kind);
            if batch.changes.iter().any(is_claim) {
                for table in view.stamp.iter().chain([&view.table]) {
                    batch.marks.push((Arc::clone(table), MarkChange::Carry));
                }
            }
        }
    }

    fn stored(&self, batch: &Batch, _: &[Head]) {
        let mut state = lock(&self.state);
        for rows in &batch.tables {
            if let Some(block) = state.blocks.get_mut(&rows.table.name) {
                block.has_passed = true;
            }
        }
        state.views.iter().for_each(|view| view.stored(batch));
        let problems = Vec::from_iter(
            state
                .views
                .iter()
                .filter_map(|view| view.omitted.problem_to_log(&view.table)),
        );
        drop(state);
        for Problem { text, detail, .. } in problems {
            self.engine.warn(format_args!("{text}: {detail}"));
        }
    }

    fn closed(&self) {
        let views = lock(&self.state).views.clone();
        for view in views {
            view.refills.close();
        }
    }

    fn blocked(&self, table: &Table, error: &StoreError) {
        if self.block(table, error.clone(), self.engine.system.now()) {
            let kind = &table.kind;
            self.engine
                .warn(format_args!("the commands of `{kind}` wait: {error}"));
        }
    }
}
