//! [`Errands`]: does for errands what `screening.rs` does for stored messages.
//!
//! A record is written as if its attempt had crashed, and is deleted when the user's code returns. An [`Attempt`]
//! keeps its shard until then. So each record that a new owner finds is a crash.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::lock;
use zctor_health::Problem;

use super::crashes::{self, ERRAND_ISOLATION, ErrandRecord};
use super::isolation::{Isolation, PAUSE, Probe};
use super::known::{self, Known};
use super::ledger::{ErrandId, Ledger, hash_key};
use super::paused::{Paused, REMEDY};
use super::work::{Work, release};
use crate::backend::records::{Address, Write};
use crate::backend::{Found, Read};
use crate::base::error::StoreError;
use crate::base::ids::IdClock;
use crate::base::time::{Millis, to_duration};
use crate::engine::shared::Engine;
use crate::engine::tenure::{MOVING, Permit, Tenure};
use crate::engine::transaction::{Chain, Transaction};
use crate::format::json::{fnv, shard_of};

/// New watches are recorded for this long after a takeover. The watches of the lost node have returned by then.
const WARY_OF_WATCHES: Millis = 10 * 60 * 1_000;

/// A recorded sample lets all other work go first, so that it is not suspected of that work's crashes.
const SAMPLE_DELAY: Millis = 5_000;

/// The errands of each enum of a store.
#[derive(Default)]
pub(crate) struct AllErrands(Mutex<BTreeMap<Arc<str>, Arc<Errands>>>);

impl AllErrands {
    pub(crate) fn add(
        &self,
        engine: &Arc<Engine>,
        isolation: &Arc<Isolation>,
        kind: &Arc<str>,
        versions: Vec<u32>,
    ) -> Arc<Errands> {
        let errands = Arc::new(Errands {
            engine: Arc::clone(engine),
            isolation: Arc::clone(isolation),
            kind: Arc::clone(kind),
            versions,
            ledger: Ledger::of(kind),
            known: Arc::default(),
            paused: Paused::default(),
        });
        lock(&self.0).insert(Arc::clone(kind), Arc::clone(&errands));
        errands
    }

    fn of(&self, kind: &str) -> Option<Arc<Errands>> {
        lock(&self.0).get(kind).cloned()
    }

    pub(crate) fn problem(&self, kind: &str) -> Option<Problem> {
        let errands = self.of(kind)?;
        errands.paused.problem(&errands.engine)
    }

    /// Forgets a key that is being purged, and returns the writes that delete its records.
    pub(crate) async fn erase(&self, of: &Address) -> Result<Vec<Write>, StoreError> {
        let Some(errands) = self.of(&of.kind) else {
            return Ok(Vec::new());
        };
        let writes = errands.ledger.erase(&errands.engine, &of.key).await?;
        let key = hash_key(&of.key);
        (lock(&errands.known).entries.records).retain(|id, _| id.key != key);
        errands.paused.retain(|id| id.key != key);
        Ok(writes)
    }
}

pub(crate) struct Errands {
    pub(crate) engine: Arc<Engine>,
    pub(crate) kind: Arc<str>,
    /// Errands share it with stored messages.
    isolation: Arc<Isolation>,
    /// The versions of the views and of the state.
    versions: Vec<u32>,
    ledger: Ledger,
    known: Arc<Mutex<Known>>,
    paused: Paused,
}

/// The reason why an errand may not run now.
pub(crate) enum Denial {
    /// Other keys may run.
    Paused(String),
    /// The work has crashed for so many keys that it waits for all of them.
    Halted(String),
    Failed(StoreError),
}

impl From<StoreError> for Denial {
    fn from(error: StoreError) -> Denial {
        Denial::Failed(error)
    }
}

/// A key, and the tenure of its shard.
pub(crate) type OwnedKey<'a> = (Arc<str>, &'a Arc<Tenure>);

impl Errands {
    /// Returns true if a watch is known to need no [`Attempt`].
    pub(crate) fn is_clear(&self, work: Work<'_>, key: &str, tenure: &Tenure) -> bool {
        let is_known = lock(&self.known).covers(shard_of(key), tenure);
        is_known && !self.is_wary(work, tenure) && self.record_of(work, key).is_none()
    }

    /// Returns the position of a key that must be given to [`begin`](Errands::begin) alone.
    pub(crate) async fn find_suspect(
        &self,
        work: Work<'_>,
        keys: &[OwnedKey<'_>],
    ) -> Result<Option<usize>, StoreError> {
        self.learn(keys).await?;
        let record =
            |(at, (key, _)): (usize, &OwnedKey<'_>)| Some((at, self.record_of(work, key)?));
        let suspects = keys.iter().enumerate().filter_map(record);
        // Paused keys go first, so that they are named even if the work is halted.
        let first = suspects.min_by_key(|(_, record)| !record.has_failed_probe());
        Ok(first.map(|(at, _)| at))
    }

    /// Waits until the work may run for these keys. In a healthy service, that writes nothing.
    pub(crate) async fn begin<'a>(
        &'a self,
        work: Work<'_>,
        keys: &[OwnedKey<'a>],
    ) -> Result<Attempt<'a>, Denial> {
        let engine = &self.engine;
        self.learn(keys).await?;
        if let [(key, tenure)] = keys {
            if let Some(earlier) = self.record_of(work, key) {
                return self.probe(work, key, tenure, &earlier).await;
            }
            if matches!(work, Work::Sample) && self.has_failed_probe(key) {
                return Err(Denial::Paused(
                    "other work of this key is paused".to_owned(),
                ));
            }
        }
        // Crashes for many keys halt the work for all keys. Watches are exempt, or a few bad keys would end the
        // watches of all others.
        if !matches!(work, Work::Watch(_)) {
            self.check_halt(work)?;
        }
        let Some((key, tenure)) = keys.iter().find(|(_, it)| self.is_wary(work, it)) else {
            return Ok(Attempt(None));
        };
        if matches!(work, Work::Sample) {
            self.outlive(tenure, SAMPLE_DELAY).await;
        }
        let writes = if keys.len() == 1 {
            let id = ErrandId::new(key, work);
            let put = self.ledger.put(id, &ErrandRecord::first(), engine.now());
            [put, self.ledger.delete(id)]
        } else {
            let keys = Vec::from_iter(keys.iter().map(|(key, _)| Arc::clone(key)));
            self.ledger.chunk(engine, work, &keys)
        };
        Ok(self.record(tenure, writes, None).await?)
    }

    async fn learn(&self, keys: &[OwnedKey<'_>]) -> Result<(), StoreError> {
        if self.engine.is_shared() {
            // The next heartbeat stores the clock, which dates a loss of this node.
            self.engine.ids.pass(IdClock::at(self.engine.now()));
        }
        for (key, tenure) in keys {
            while !lock(&self.known).covers(shard_of(key), tenure) {
                tenure.enter().map_err(StoreError::unavailable)?;
                known::refresh(&self.known, &self.engine, &self.kind).await?;
            }
        }
        Ok(())
    }

    fn record_of(&self, work: Work<'_>, key: &str) -> Option<ErrandRecord> {
        let entries = &lock(&self.known).entries;
        if entries.records.is_empty() && entries.in_chunks.is_empty() {
            return None;
        }
        entries.get(ErrandId::new(key, work))
    }

    fn has_failed_probe(&self, key: &str) -> bool {
        let (key, known) = (hash_key(key), lock(&self.known));
        (known.entries.records.iter()).any(|(id, it)| id.key == key && it.has_failed_probe())
    }

    /// Returns true if attempts must be recorded in advance.
    fn is_wary(&self, work: Work<'_>, tenure: &Tenure) -> bool {
        let is_late = || self.engine.uptime() - tenure.since > WARY_OF_WATCHES;
        (tenure.inheritance.is_some() || lock(&self.known).follows_loss)
            && !(matches!(work, Work::Watch(_)) && is_late())
    }

    fn check_halt(&self, work: Work<'_>) -> Result<(), Denial> {
        let (code, now) = (work.code(), self.engine.now());
        let known = lock(&self.known);
        // The sample runs the upgrade and each view, and no caller waits for it.
        let counts = |id: &ErrandId| id.code == code || matches!(work, Work::Sample);
        let records = known.entries.records.iter();
        let records = records.filter_map(|(id, record)| counts(id).then_some(record));
        if crashes::is_halted(records, || release(&self.versions), now) {
            return Err(Denial::Halted(format!(
                "the process has ended during {work} for several keys, so that waits for 10 minutes; \
                 the logs name the keys; {REMEDY}"
            )));
        }
        Ok(())
    }

    async fn outlive(&self, tenure: &Tenure, time: Millis) {
        let left = tenure.since + time - self.engine.uptime();
        if left > 0 {
            self.engine.system.sleep(to_duration(left)).await;
        }
    }

    async fn probe<'a>(
        &'a self,
        work: Work<'_>,
        key: &Arc<str>,
        tenure: &'a Arc<Tenure>,
        earlier: &ErrandRecord,
    ) -> Result<Attempt<'a>, Denial> {
        let engine = &self.engine;
        let of = Address::new(Arc::clone(&self.kind), Arc::clone(key));
        let mut found = engine.read(vec![Read::Actor(of.clone())]).await;
        let state = match found.pop().transpose()? {
            Some(Found::Actor(Some(state), _)) => fnv(state.json.bytes()),
            _ => 0,
        };
        let release = release(&self.versions);
        let until = earlier.paused_until(work, release, state);
        if engine.now() < until {
            let error = self.paused.add(engine, (&of, work), tenure, until);
            return Err(Denial::Paused(error));
        }
        self.check_halt(work)?;
        self.outlive(tenure, crashes::cooldown(ERRAND_ISOLATION, 0))
            .await;
        let probe = self.isolate(tenure).await?;
        let (id, now) = (ErrandId::new(key, work), engine.now());
        let record = earlier.after_probe(release, state, now);
        let writes = [self.ledger.put(id, &record, now), self.ledger.delete(id)];
        Ok(self.record(tenure, writes, Some((id, probe))).await?)
    }

    async fn isolate(&self, tenure: &Tenure) -> Result<Arc<Probe>, StoreError> {
        let (engine, isolation) = (&self.engine, &self.isolation);
        while !engine.is_stopping() && !tenure.is_over() {
            if let Some(probe) = isolation.begin(ERRAND_ISOLATION, (0, 0), false, engine.uptime()) {
                return Ok(probe);
            }
            // Suspects that woke together would get one probe for each pause.
            let jitter = (engine.system.random() % PAUSE.unsigned_abs()).cast_signed();
            engine.system.sleep(to_duration(PAUSE + jitter)).await;
        }
        Err(StoreError::unavailable(MOVING))
    }

    async fn record<'a>(
        &'a self,
        tenure: &'a Tenure,
        [put, delete]: [Write; 2],
        probe: Option<(ErrandId, Arc<Probe>)>,
    ) -> Result<Attempt<'a>, StoreError> {
        let recorded = Recorded {
            _permit: tenure.enter().map_err(StoreError::unavailable)?,
            errands: self,
            tenure,
            delete,
            probe,
        };
        let chain = Chain::of(&tenure.term);
        self.engine.commit(Some(&chain), vec![put]).await?;
        Ok(Attempt(Some(recorded)))
    }
}

/// The permission to run the user's code. If it is only dropped, a suspect keeps its earlier record.
#[derive(Default)]
pub(crate) struct Attempt<'a>(Option<Recorded<'a>>);

impl Attempt<'_> {
    /// Notes that the process has survived the user's code, even if that has failed.
    pub(crate) fn returned(self) {
        if let Some(Recorded {
            errands,
            probe: Some((id, _)),
            ..
        }) = &self.0
        {
            errands.paused.retain(|other| other != *id);
            let entries = &mut lock(&errands.known).entries;
            entries.records.remove(id);
            entries.in_chunks.remove(&id.blurred());
        }
    }
}

struct Recorded<'a> {
    errands: &'a Errands,
    tenure: &'a Tenure,
    delete: Write,
    probe: Option<(ErrandId, Arc<Probe>)>,
    _permit: Permit<'a>,
}

impl Drop for Recorded<'_> {
    /// Queues its write before the probe ends, so the crash of the next probe cannot leave this record behind.
    fn drop(&mut self) {
        let Errands {
            engine,
            known,
            ledger,
            ..
        } = self.errands;
        let earlier = self.probe.as_ref().and_then(|(id, _)| {
            let record = lock(known).entries.get(*id)?;
            Some(ledger.put(*id, &record, engine.now()))
        });
        let writes = vec![earlier.unwrap_or_else(|| self.delete.clone())];
        let chain = Chain::of(&self.tenure.term);
        engine.submit(Transaction::new(Some(&chain), writes, drop));
    }
}
