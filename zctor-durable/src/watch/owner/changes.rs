//! [`ChangedKeys`]: the keys that commits have changed, on their way to the publisher.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use zctor::extend::guard::lock;

use crate::backend::Head;
use crate::backend::batch::Batch;
use crate::backend::records::Address;
use crate::engine::hook::CommitHook;
use crate::engine::queue::Queue;
use crate::engine::shared::Engine;

pub(crate) struct ChangedKeys {
    pub(super) engine: Arc<Engine>,
    /// The number of watched queries to this node's keys. While it is 0, no keys are collected.
    pub(super) watched: AtomicUsize,
    /// Held back, so that a watched query finds its key's transactions settled, and need not wait.
    unsettled: Mutex<Vec<Address>>,
    settled: Queue<Vec<Address>>,
}

impl ChangedKeys {
    pub(crate) fn new(engine: &Arc<Engine>) -> Arc<ChangedKeys> {
        Arc::new(ChangedKeys {
            engine: Arc::clone(engine),
            watched: AtomicUsize::new(0),
            unsettled: Mutex::default(),
            settled: Queue::default(),
        })
    }

    /// Takes the keys of the commits since the last call. The result is empty if the store has ended.
    pub(super) fn poll(&self, cx: &Context<'_>) -> Poll<Vec<Vec<Address>>> {
        self.settled.poll_all(cx)
    }
}

impl CommitHook for ChangedKeys {
    fn stored(&self, batch: &Batch, _: &[Head]) {
        if self.watched.load(SeqCst) > 0 {
            lock(&self.unsettled).extend(batch.changed_keys().cloned());
        }
    }

    fn settled(&self) {
        let keys = std::mem::take(&mut *lock(&self.unsettled));
        if !keys.is_empty() {
            self.settled.push(keys);
        }
        if self.engine.failure().is_some() {
            self.closed();
        }
    }

    fn closed(&self) {
        drop(self.settled.close());
    }
}
