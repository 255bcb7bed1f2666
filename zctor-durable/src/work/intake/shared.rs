//! [`Intake`]: commits the jobs and tells that this node stores outside of handlers.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;
use zctor_health::Problem;

use super::ids::{check_repetition, receipts};
use super::rows::{admitted, node_sender};
use crate::backend::intake::Admission;
use crate::backend::records::Write;
use crate::base::backoff::Backoff;
use crate::base::error::StoreError;
use crate::engine::call::route::{Access, CallRouter};
use crate::engine::shared::Engine;
use crate::engine::transaction::{Chain, Lost, Transaction};
use crate::format::entry::Entry;

/// The most bytes that wait for their commits. In an outage, callers who have timed out would else fill the memory.
const MAX_OPEN: usize = 256 << 20;

/// The memory of a waiting entry beside its message, roughly.
const OVERHEAD: usize = 1 << 10;

const BACKOFF: Backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(1));

pub(super) const STUCK: &str = "jobs and tells from callers' transactions cannot be taken";

pub(crate) struct Intake {
    pub(super) engine: Arc<Engine>,
    /// Held from the choice of a message's ID until it is queued, so that the IDs in this node's lanes rise.
    order: Mutex<()>,
    open_bytes: AtomicUsize,
    /// Set if this node drains a table. The router has the store's parts, so a strong reference would be a cycle.
    pub(super) router: OnceLock<Weak<dyn CallRouter>>,
    /// The reason why the table has not been drained for a while.
    pub(super) stuck_by: Mutex<Option<String>>,
}

impl Intake {
    pub(crate) fn new(engine: &Arc<Engine>) -> Arc<Intake> {
        Arc::new(Intake {
            engine: Arc::clone(engine),
            order: Mutex::default(),
            open_bytes: AtomicUsize::new(0),
            router: OnceLock::new(),
            stuck_by: Mutex::default(),
        })
    }

    pub(crate) fn problem(&self) -> Option<Problem> {
        Some(Problem::warning(STUCK).detail(lock(&self.stuck_by).clone()?))
    }

    /// Stores an entry. On a shared store it outlasts a fail-over, as a call does, if that ends within `patience`.
    pub(crate) async fn store(
        self: &Arc<Self>,
        access: &Access,
        entry: &Entry,
        patience: Duration,
    ) -> Result<(), Lost> {
        let (engine, begun) = (&self.engine, self.engine.system.now());
        let attempt = || self.attempt(access, entry);
        let admission = self.insist(begun, patience, attempt).await?;
        let once = admission
            .as_ref()
            .and_then(|it| it.messages.first()?.once.as_ref());
        let Some(once) = once.filter(|it| !it.is_known_new()) else {
            return Ok(());
        };
        let read = || async move { receipts(engine, vec![once]).await.map_err(Lost::Aborted) };
        let found = self.insist(begun, patience, read).await;
        let first = found
            .map_err(|lost| Lost::Unknown(lost.into()))?
            .pop()
            .flatten();
        let checked = first.map(|first| check_repetition(&first, once, &entry.message));
        checked.unwrap_or(Ok(())).map_err(Lost::Refused)
    }

    /// Repeats an attempt that was aborted, on a shared store.
    async fn insist<T, F: Future<Output = Result<T, Lost>>>(
        &self,
        begun: Instant,
        patience: Duration,
        attempt: impl Fn() -> F,
    ) -> Result<T, Lost> {
        let (engine, mut pause) = (&self.engine, None);
        loop {
            let result = attempt().await;
            let pause = *pause.insert(BACKOFF.after(pause));
            let may_repeat = engine.is_shared()
                && !engine.is_stopping()
                && engine.since(begun) + 2 * pause < patience;
            match result {
                Err(Lost::Aborted(_)) if may_repeat => engine.system.sleep(pause).await,
                result => return result,
            }
        }
    }

    /// Returns the admission that it has committed, if the entry needs one.
    async fn attempt(
        self: &Arc<Self>,
        access: &Access,
        entry: &Entry,
    ) -> Result<Option<Arc<Admission>>, Lost> {
        let engine = &self.engine;
        // A plain write lets the same commit claim a job. But a lane must not mix both kinds of writes, and
        // tells share their lanes.
        let is_plain = entry.id.is_none() && entry.key.is_none();
        let term = match access {
            Access::Sole(tenure) => Ok(Arc::clone(&tenure.term)),
            Access::Shared(router) => router.serving_term(),
        };
        let chain =
            Chain::of(&term.map_err(|reason| Lost::Aborted(StoreError::unavailable(reason)))?);
        let (done, outcome) = oneshot::async_channel();
        {
            let _order = lock(&self.order);
            let (intake, bytes) = (Arc::clone(self), OVERHEAD + entry.message.len());
            if self.open_bytes.load(Relaxed) + bytes > MAX_OPEN {
                return Err(Lost::Refused(StoreError::unavailable(format_args!(
                    "{} MiB of jobs and tells wait for the database on this node, which is the limit; try again later",
                    MAX_OPEN >> 20
                ))));
            }
            self.open_bytes.fetch_add(bytes, Relaxed);
            let id = engine.tell_id();
            let new = admitted(entry, &node_sender(id), id, engine.now());
            let write = match is_plain {
                true => Write::Message(new.message.message_key(), Some(new.message)),
                false => Write::Admit(Arc::new(Admission {
                    messages: vec![new],
                    ..Admission::default()
                })),
            };
            let admission = match &write {
                Write::Admit(admission) => Some(Arc::clone(admission)),
                _ => None,
            };
            engine.submit(Transaction::new(Some(&chain), vec![write], move |stored| {
                intake.open_bytes.fetch_sub(bytes, Relaxed);
                drop(done.send(stored.map(|()| admission)));
            }));
        }
        outcome.await.map_err(|_| Lost::Unknown(engine.end()))?
    }
}
