//! [`Changes`]: the wait for the next command that a replica applies.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};

use tokio::sync::Notify;
use zctor::extend::guard::catch;

/// A subscription to the commands that one replica applies, from
/// [`Replica::changes`](crate::Replica::changes).
///
/// To watch a value, subscribe first, so that you miss no change. Then read the value with a
/// `#[query(stale)]`, and read it again after each [`next`](Changes::next). A slow subscriber sees
/// several changes as one.
#[derive(Clone, Debug)]
pub struct Changes {
    shared: Arc<Shared>,
    seen: u64,
}

#[derive(Debug, Default)]
struct Shared {
    index: AtomicU64,
    /// The number of changes of the index, which falls when a replica restarts.
    changes: AtomicU64,
    is_closed: AtomicBool,
    notify: Notify,
}

impl Changes {
    /// Returns a subscription that begins now.
    pub(crate) fn fresh(&self) -> Changes {
        Changes::of(&self.shared)
    }

    fn of(shared: &Arc<Shared>) -> Changes {
        Changes {
            shared: Arc::clone(shared),
            seen: shared.changes.load(SeqCst),
        }
    }

    /// Waits until a command has been applied since the subscription or the last call, and returns
    /// the log index of the latest command. Returns `None` when the replica has stopped.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the next call still sees the change.
    pub async fn next(&mut self) -> Option<u64> {
        loop {
            let notified = self.shared.notify.notified();
            let is_closed = self.shared.is_closed.load(SeqCst);
            let changes = self.shared.changes.load(SeqCst);
            if changes != self.seen {
                self.seen = changes;
                return Some(self.shared.index.load(SeqCst));
            }
            if is_closed {
                return None;
            }
            notified.await;
        }
    }
}

/// The machine's end of its subscriptions. Its drop ends them.
#[derive(Default)]
pub(super) struct Publisher(Arc<Shared>);

impl Publisher {
    pub(super) fn subscribe(&self) -> Changes {
        Changes::of(&self.0)
    }

    pub(super) fn index(&self) -> u64 {
        self.0.index.load(SeqCst)
    }

    pub(super) fn publish(&self, index: u64) {
        if self.0.index.swap(index, SeqCst) != index {
            self.0.changes.fetch_add(1, SeqCst);
        }
        self.wake();
    }

    fn wake(&self) {
        // The wakers may belong to any executor.
        let _ = catch(|| self.0.notify.notify_waiters());
    }
}

impl Drop for Publisher {
    fn drop(&mut self) {
        self.0.is_closed.store(true, SeqCst);
        self.wake();
    }
}
