//! The task that checks a sample of one enum's stored states, and later notices when a mismatch is repaired.
//! A stale row is no finding, but has its view filled again.
//!
//! A check runs the user's code, which may end the process for some state, and would do so again after each start.
//! So the first check of each key is an *errand*: it is recorded in the store before it runs, which lets a later
//! process find the cause (see `work/poison/`). Only a key's owner may write that record, so a node checks only the
//! keys of its own shards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use zctor::System;
use zctor::extend::guard::lock;
use zctor::extend::{LogEntry, Services};

use super::findings::{Sample, Samples};
use super::keys;
use super::record::{Cause, Checker, MAX_BYTES, Mismatch, PAUSE};
use crate::backend::records::Address;
use crate::base::error::StoreError;
use crate::engine::shared::Engine;
use crate::engine::tenure::Tenure;
use crate::format::json::shard_of;
use crate::rows::tables::Tables;
use crate::work::poison::errands::{Denial, Errands};
use crate::work::poison::work::Work;

const PAUSE_PER_KEY: Duration = Duration::from_millis(1);
const PAUSE_AFTER_ERROR: Duration = Duration::from_secs(10);

/// How long a sample waits for further shards, or for a failing database.
const MAX_DURATION: Duration = Duration::from_secs(5 * 60);

const FAILED: &str =
    "not checked, because the database kept failing; `Store::check` or the next start checks them";

/// A sample begins no further key after so many mismatches.
const MAX_MISMATCHES: usize = 32;

/// After a look for repairs, the task pauses for so many times its duration, within these limits.
const REPAIR_PAUSE_FACTOR: u32 = 100;
const MIN_REPAIR_PAUSE: Duration = Duration::from_secs(2);
const MAX_REPAIR_PAUSE: Duration = Duration::from_secs(5 * 60);

/// Starts the task. It calls the user's code, so it runs with the actors.
pub(crate) fn spawn(
    system: &System,
    errands: &Arc<Errands>,
    samples: &Arc<Samples>,
    name: &'static str,
    tables: &Arc<Tables>,
    checker: Checker,
) {
    let Errands { engine, kind, .. } = &**errands;
    let samples = Arc::clone(samples);
    let mut sampler = Sampler {
        engine: Arc::clone(engine),
        kind: Arc::clone(kind),
        sample: samples.add(name, tables),
        tables: Arc::clone(tables),
        checker,
        errands: Arc::clone(errands),
        waiting: Vec::new(),
        has_paused_keys: false,
        logged: BTreeSet::new(),
        started: engine.system.now(),
    };
    system.spawn(async move {
        if sampler.take_sample().await.is_err() && !sampler.engine.is_stopping() {
            sampler.report_unchecked(FAILED);
        }
        sampler.follow_repairs().await;
        let is_taken = lock(&sampler.sample.results).unchecked.is_none();
        if is_taken {
            samples.remove(&sampler.sample);
        }
    });
}

struct Sampler {
    engine: Arc<Engine>,
    kind: Arc<str>,
    sample: Arc<Sample>,
    tables: Arc<Tables>,
    checker: Checker,
    errands: Arc<Errands>,
    /// The chosen keys that have no verdict yet.
    waiting: Vec<Arc<str>>,
    /// True if the last round was not allowed to check some key.
    has_paused_keys: bool,
    logged: BTreeSet<Cause>,
    started: Instant,
}

impl Sampler {
    async fn take_sample(&mut self) -> Result<(), StoreError> {
        self.waiting = self.choose_keys().await?;
        self.check_keys().await
    }

    async fn choose_keys(&mut self) -> Result<Vec<Arc<str>>, StoreError> {
        while !self.engine.is_stopping() {
            let chosen = keys::choose(&*self.engine.backend, &self.kind).await;
            if chosen.is_ok() || self.engine.since(self.started) >= MAX_DURATION {
                return chosen;
            }
            self.engine.system.sleep(PAUSE_AFTER_ERROR).await;
        }
        Ok(Vec::new())
    }

    /// Repeats `round`, and returns its last result.
    async fn check_keys(&mut self) -> Result<(), StoreError> {
        let engine = Arc::clone(&self.engine);
        let begun = engine.system.now();
        let has_time = || !engine.is_stopping() && engine.since(begun) < MAX_DURATION;
        let mut result = Ok(());
        while has_time() && !self.waiting.is_empty() && self.has_budget(0) {
            // The keys of other nodes keep this loop running for minutes, and a repair must show sooner.
            let _ = self.forget_repaired(0).await;
            engine.system.sleep(PAUSE).await;
            result = self.round().await;
            if result.is_err() {
                engine.system.sleep(PAUSE_AFTER_ERROR).await;
            }
        }
        result
    }

    async fn round(&mut self) -> Result<(), StoreError> {
        let result = self.check_owned_keys().await;
        lock(&self.sample.unwritten).clear();
        self.log();
        result
    }

    fn mismatches(&self) -> usize {
        let results = lock(&self.sample.results);
        results.mismatches.values().map(BTreeMap::len).sum()
    }

    fn has_budget(&self, suspects: usize) -> bool {
        self.checker.bytes < MAX_BYTES && self.mismatches() + suspects < MAX_MISMATCHES
    }

    /// Checks the waiting keys that this node owns now.
    async fn check_owned_keys(&mut self) -> Result<(), StoreError> {
        let engine = Arc::clone(&self.engine);
        let shards = engine.owned.of(&self.kind);
        let owned = Vec::from_iter(self.waiting.iter().filter_map(|key| {
            let address = Address::new(Arc::clone(&self.kind), Arc::clone(key));
            Some((address, shards.tenure(shard_of(key))?))
        }));
        let errands = Arc::clone(&self.errands);
        let mut has_paused_keys = false;
        self.checker.forget_marks();
        let mut suspects = Vec::new();
        for (key, tenure) in owned {
            if engine.is_stopping() || tenure.is_over() || !self.has_budget(suspects.len()) {
                continue;
            }
            let attempt = match errands
                .begin(Work::Sample, &[(Arc::clone(&key.key), tenure)])
                .await
            {
                Ok(attempt) => attempt,
                Err(Denial::Paused(_) | Denial::Halted(_)) => {
                    has_paused_keys = true;
                    continue;
                }
                Err(Denial::Failed(_)) if tenure.is_over() => continue,
                Err(Denial::Failed(error)) => return Err(error),
            };
            lock(&self.sample.unwritten).insert(key.clone());
            let mismatches = self.checker.check(&*engine.backend, &key).await?;
            attempt.returned();
            if mismatches.is_empty() {
                self.settle(&key, mismatches);
            } else {
                suspects.push((key, tenure, mismatches));
            }
            engine.system.sleep(PAUSE_PER_KEY).await;
        }
        self.has_paused_keys = has_paused_keys;
        if !suspects.is_empty() {
            engine.system.sleep(PAUSE).await;
        }
        for (key, tenure, mismatches) in suspects {
            self.confirm(&key, tenure, &mismatches).await?;
        }
        Ok(())
    }

    /// Keeps the mismatches that a second look finds too, unless someone may have written the key meanwhile.
    async fn confirm(
        &mut self,
        key: &Address,
        tenure: &Tenure,
        first: &[Mismatch],
    ) -> Result<(), StoreError> {
        if self.engine.is_stopping() {
            return Ok(());
        }
        self.checker.forget_marks();
        let mut second = self.checker.check(&*self.engine.backend, key).await?;
        // The reads may have seen a commit whose answer has not arrived yet.
        self.engine.barrier().await;
        let is_unwritten = !tenure.is_over() && lock(&self.sample.unwritten).contains(key);
        second.retain(|again| is_unwritten && first.iter().any(|it| it.is_same(again)));
        self.settle(key, second);
        Ok(())
    }

    fn settle(&mut self, key: &Address, mismatches: Vec<Mismatch>) {
        self.waiting.retain(|other| *other != key.key);
        lock(&self.sample.unwritten).remove(key);
        lock(&self.sample.results).checked += 1;
        for Mismatch { cause, error, .. } in mismatches {
            if let Cause::StaleView(table) = cause {
                self.refill(&table);
            } else {
                let known = &mut lock(&self.sample.results).mismatches;
                known.entry(cause).or_default().insert(key.clone(), error);
            }
        }
    }

    fn refill(&self, table: &str) {
        let mut views = self.tables.views.iter().map(|view| &view.filling);
        if views.any(|view| view.table.name == table && view.refill()) {
            let name = self.sample.name;
            let text = format!(
                "the view `{table}` of `{name}` has stale rows, so this node fills it again"
            );
            match self.engine.is_shared() {
                // Each node samples and fills only its own shards.
                true => self.engine.warn(format_args!(
                    "{text}; another node may miss its stale rows, so raise the view's version"
                )),
                false => self
                    .engine
                    .system
                    .report(LogEntry::info("durable"), format_args!("{text}")),
            }
        }
    }

    /// Logs a warning, because a lower level is invisible without a subscriber of `tracing`.
    fn report_unchecked(&self, status: &'static str) {
        lock(&self.sample.results).unchecked = Some(status);
        let name = self.sample.name;
        self.engine
            .warn(format_args!("the stored states of `{name}` are {status}"));
    }

    fn log(&mut self) {
        for finding in self.sample.findings() {
            if self.logged.insert(finding.cause) {
                let problem = finding.problem;
                self.engine
                    .warn(format_args!("{}: {}", problem.text, problem.detail));
            }
        }
    }

    /// Checks the mismatched and the paused keys again whenever a report has read the findings, until none is left.
    /// It does not poll, because a simulation that skips years would have to run each tick of the timer.
    async fn follow_repairs(&mut self) {
        let engine = Arc::clone(&self.engine);
        let mut turn = 0;
        while (self.mismatches() > 0 || self.has_paused_keys) && !engine.is_stopping() {
            if self.sample.requests.take_all().await.is_empty() {
                return;
            }
            let begun = engine.system.now();
            // After an error, the findings stay until the next report.
            let _ = self.forget_repaired(turn).await;
            if self.has_paused_keys {
                let _ = self.round().await;
            }
            turn += 1;
            let pause = engine.since(begun) * REPAIR_PAUSE_FACTOR;
            engine
                .system
                .sleep(pause.clamp(MIN_REPAIR_PAUSE, MAX_REPAIR_PAUSE))
                .await;
        }
    }

    /// Checks the keys of each cause until one still has it. Each turn begins with another key.
    async fn forget_repaired(&mut self, turn: usize) -> Result<(), StoreError> {
        self.checker.forget_marks();
        let known = lock(&self.sample.results).mismatches.clone();
        for (cause, keys) in known {
            let first = turn % keys.len().max(1);
            for key in keys.keys().cycle().skip(first).take(keys.len()) {
                let found = self.checker.check(&*self.engine.backend, key).await?;
                if found.iter().any(|mismatch| mismatch.cause == cause) {
                    break;
                }
                if let Some(keys) = lock(&self.sample.results).mismatches.get_mut(&cause) {
                    keys.remove(key);
                }
            }
        }
        Ok(())
    }
}
