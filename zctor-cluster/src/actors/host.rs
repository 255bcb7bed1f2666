//! [`Host`]: this node, as the sessions with all other nodes share it.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::sync::Semaphore;
use zctor::System;
use zctor::extend::Services;
use zctor::extend::guard::lock;

use crate::actors::tables::{Exports, Host, Limits, Peer, Tables};
use crate::events::Subscribers;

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
            services: system.for_services(),
            name: name.to_owned(),
            limits,
            exports: Exports::default(),
            events: Subscribers::new(system),
            peers: Mutex::default(),
            at_end: Box::new(at_end),
            starts: Arc::new(Semaphore::new(MAX_STARTS)),
            has_indirect: AtomicBool::new(false),
            is_leaving: AtomicBool::new(false),
            began: system.now(),
            traces: Default::default(),
        })
    }

    pub(crate) fn peer(&self, name: &str) -> Option<Arc<Peer>> {
        lock(&self.peers).get(name).cloned()
    }

    /// Returns the sessions, by the names of their nodes.
    pub(crate) fn peers(&self) -> Vec<Arc<Peer>> {
        lock(&self.peers).values().cloned().collect()
    }

    /// Returns true if all messages and replies are sent, and all tells are confirmed.
    pub(crate) fn has_delivered_all(&self) -> bool {
        let is_done = |tables: &mut Tables| {
            tables.outbox.bytes() == 0 && !tables.is_sending && tables.tells.runs() == 0
        };
        let peers = self.peers();
        peers.iter().all(|peer| peer.with(is_done) != Some(false))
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
