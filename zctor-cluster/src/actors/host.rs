//! [`Host`]: this node, as the sessions with all other nodes share it.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::sync::Semaphore;
use zctor::System;

use crate::actors::tables::{Exports, Host, Limits, Peer};
use crate::events::Subscribers;
use crate::guard::lock;

/// The most actors that other nodes have asked for, and whose start has not ended.
pub(crate) const MAX_STARTS: usize = 1 << 14;

impl Host {
    pub(crate) fn new(
        system: &System,
        name: &str,
        limits: Limits,
        at_end: impl Fn(u64) + Send + Sync + 'static,
    ) -> Arc<Host> {
        Arc::new(Host {
            system: system.unowned(),
            name: name.to_owned(),
            limits,
            exports: Exports::default(),
            events: Subscribers::default(),
            peers: Mutex::default(),
            at_end: Box::new(at_end),
            starts: Arc::new(Semaphore::new(MAX_STARTS)),
            has_indirect: AtomicBool::new(false),
            began: system.now(),
        })
    }

    pub(crate) fn peer(&self, name: &str) -> Option<Arc<Peer>> {
        lock(&self.peers).get(name).cloned()
    }

    /// Returns the sessions, by the names of their nodes.
    pub(crate) fn peers(&self) -> Vec<Arc<Peer>> {
        lock(&self.peers).values().cloned().collect()
    }

    /// Returns a time as records have it.
    pub(crate) fn micros(&self, at: Instant) -> u64 {
        let since = at.saturating_duration_since(self.began);
        u64::try_from(since.as_micros()).unwrap_or(u64::MAX)
    }

    pub(crate) fn instant(&self, micros: u64) -> Option<Instant> {
        self.began.checked_add(Duration::from_micros(micros))
    }
}
