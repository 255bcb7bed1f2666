//! A waker that sets a flag, for a future that is polled in a loop.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Wake, Waker};

pub(crate) struct WakeFlag {
    woken: AtomicBool,
    /// Is woken as well.
    outer: Waker,
}

impl WakeFlag {
    pub(crate) fn new(woken: bool, outer: &Waker) -> Arc<WakeFlag> {
        Arc::new(WakeFlag {
            woken: AtomicBool::new(woken),
            outer: outer.clone(),
        })
    }

    pub(crate) fn is_set(&self) -> bool {
        self.woken.load(SeqCst)
    }

    /// Clears the flag, and returns true if it was set.
    pub(crate) fn take(&self) -> bool {
        self.woken.swap(false, SeqCst)
    }
}

impl Wake for WakeFlag {
    fn wake(self: Arc<Self>) {
        self.woken.store(true, SeqCst);
        self.outer.wake_by_ref();
    }
}
