//! The time for which a cycle must stand before it is a deadlock: see `deadlock/mod.rs`.
//!
//! The time belongs to waits, and not to cycles. An actor that waits for ten others, which all wait for it, is on ten
//! cycles, and they share one second.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Weak};
use std::task::{Wake, Waker};
use std::time::Duration;

use crate::deadlock::{Member, Waiter};
use crate::util::lock::spin_lock;

/// Longer than the timeouts with which actors poll one another, and short enough for a caller to wait for the error.
const GRACE: Duration = Duration::from_secs(1);

/// The waits of an actor that was found on a cycle, and their time.
pub(super) struct Stuck {
    waits: Vec<u64>,
    grace: Arc<Grace>,
}

/// A timer, which searches for the cycle again.
struct Grace {
    has_expired: AtomicBool,
    /// The actor that has closed the cycle is the first.
    members: Vec<Weak<dyn Waiter>>,
    search: fn(Arc<dyn Waiter>) -> bool,
}

impl Wake for Grace {
    fn wake(self: Arc<Self>) {
        self.has_expired.store(true, SeqCst);
        // The first member may have gone on, and have left the others on a smaller cycle.
        self.members
            .iter()
            .filter_map(Weak::upgrade)
            .any(self.search);
    }
}

/// Returns true if the time of all waits of these members has expired. Otherwise `search` is called when it has.
pub(super) fn has_stood(members: &[Member], search: fn(Arc<dyn Waiter>) -> bool) -> bool {
    let in_handlers = || members.iter().filter(|member| member.rests.is_some());
    let grace = Arc::new(Grace {
        has_expired: AtomicBool::new(false),
        members: Vec::from_iter(in_handlers().map(|it| Arc::downgrade(&it.waiter))),
        search,
    });
    let mut has_stood = true;
    for member in in_handlers() {
        let mut recorded = spin_lock(&member.waiter.waits().waiting);
        let Some(recorded) = recorded.as_deref_mut() else {
            // The actor has exited, which ends the cycle.
            has_stood = false;
            continue;
        };
        let is_known = |stuck: &Stuck| member.waits.iter().all(|id| stuck.waits.contains(id));
        recorded.stuck.take_if(|stuck| !is_known(stuck));
        let stuck = recorded.stuck.get_or_insert_with(|| {
            let (waits, grace) = (member.waits.clone(), Arc::clone(&grace));
            Stuck { waits, grace }
        });
        has_stood &= stuck.grace.has_expired.load(SeqCst);
    }
    // Even if all waits have a timer, because that timer may search for another cycle.
    if let Some(member) = in_handlers().next().filter(|_| !has_stood) {
        member.waiter.wake_after(GRACE, Waker::from(grace));
    }
    has_stood
}
