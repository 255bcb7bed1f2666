//! [`Pool`]: the three connections of a node, which are opened when they are needed.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use tokio::sync::{Mutex, MutexGuard};

use super::Target;
use super::connection::Connection;
use super::errors::Fault;

/// The use of a connection. Calls with the same purpose take turns.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    /// Commits, joins, scans and reads of the fence.
    Write,
    /// Loads and rosters, which must not wait for a sync.
    Load,
    /// Reads that may take long.
    Survey,
}

/// A connection, and the generation in which it was opened.
type Slot = Option<(Connection, u64)>;

pub(super) struct Pool {
    pub(super) target: Target,
    slots: [Mutex<Slot>; 3],
    /// Rises when a connection fails. The others are then replaced too, because they may lead to a
    /// server that is no longer the primary.
    generation: AtomicU64,
    is_closed: AtomicBool,
}

/// The exclusive use of a connection.
pub(super) struct Turn<'a> {
    pool: &'a Pool,
    slot: MutexGuard<'a, Slot>,
}

impl Pool {
    pub(super) fn new(target: Target) -> Pool {
        Pool {
            target,
            slots: Default::default(),
            generation: AtomicU64::new(0),
            is_closed: AtomicBool::new(false),
        }
    }

    pub(super) async fn turn(&self, purpose: Purpose) -> Turn<'_> {
        let slot = self.slots[purpose as usize].lock().await;
        Turn { pool: self, slot }
    }

    /// Fails later calls. Waits for the commit that is under way, but not for a slow read.
    pub(super) async fn close(&self) {
        self.is_closed.store(true, Relaxed);
        self.turn(Purpose::Write).await.slot.take();
        for mut slot in self.slots.iter().filter_map(|slot| slot.try_lock().ok()) {
            slot.take();
        }
    }
}

impl Turn<'_> {
    pub(super) async fn connection(&mut self) -> Result<&Connection, Fault> {
        let pool = self.pool;
        if pool.is_closed.load(Relaxed) {
            let cause = "it is closed, because its system has shut down";
            return Err(Fault::Unfit(cause.into()));
        }
        if self.slot.as_ref().is_some_and(|(open, _)| open.is_closed()) {
            self.discard();
        }
        let generation = pool.generation.load(Relaxed);
        let open = match self.slot.take().filter(|open| open.1 == generation) {
            Some(open) => open,
            None => (Connection::open(&pool.target).await?, generation),
        };
        Ok(&self.slot.insert(open).0)
    }

    /// Ends the turn, whose statements have had this result.
    pub(super) fn end<T>(mut self, result: &Result<T, Fault>) {
        if result.as_ref().is_err_and(Fault::needs_new_connection) {
            self.discard();
        } else if self.pool.is_closed.load(Relaxed) {
            self.slot.take();
        }
    }

    fn discard(&mut self) {
        if let Some((_, generation)) = self.slot.take() {
            self.pool.generation.fetch_max(generation + 1, Relaxed);
        }
    }
}
