//! [`Host`]: this node, as the sessions with all other nodes share it.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use tokio::sync::Semaphore;
use zctor::System;

use crate::actors::exports::Exports;
use crate::actors::peer::Peer;
use crate::events::Subscribers;
use crate::guard::lock;

/// The most actors that other nodes have asked for, and whose start has not ended.
pub(crate) const MAX_STARTS: usize = 1 << 14;

/// Sizes in bytes.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) message: usize,
    /// Senders are refused when this much waits for one node.
    pub(crate) queue: usize,
}

pub(crate) struct Host {
    pub(crate) system: System,
    pub(crate) name: String,
    pub(crate) limits: Limits,
    pub(crate) exports: Exports,
    pub(crate) events: Subscribers,
    pub(crate) peers: Mutex<BTreeMap<String, Arc<Peer>>>,
    /// Called with the number of an exported actor that has ended, before other nodes are told.
    pub(super) at_end: Box<dyn Fn(u64) + Send + Sync>,
    /// The places of starts for other nodes. A start can outlive its session.
    pub(crate) starts: Arc<Semaphore>,
    /// A handle has led through a middle node at some time.
    pub(super) has_indirect: AtomicBool,
    began: Instant,
}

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
