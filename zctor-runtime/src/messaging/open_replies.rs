//! Counts the deferred replies of an on-demand actor whose callers still wait. Such an actor is not
//! idle, because its stop would drop the replies.
//!
//! The count falls when the `Reply` is used or dropped, and also when the caller gives up while the
//! actor keeps the `Reply` for ever.

use std::cell::RefCell;
use std::sync::atomic::Ordering::AcqRel;
use std::sync::{Arc, Weak};

use crate::deadlock::HandedOver;
use crate::system::registry::AnyActor;

thread_local! {
    /// The on-demand actor that this thread polls, if its protocol has deferred replies.
    static POLLED: RefCell<Option<Weak<dyn AnyActor>>> = const { RefCell::new(None) };
}

/// Calls `poll`, and counts the replies that handlers get meanwhile for `actor`.
pub(crate) fn count_for<T>(actor: Weak<dyn AnyActor>, poll: impl FnOnce() -> T) -> T {
    // Restored even if a handler panics.
    let _before = scopeguard::guard(POLLED.replace(Some(actor)), |before| POLLED.set(before));
    poll()
}

/// Called when a handler gets a deferred reply. Returns a value that the `Reply` has to keep.
pub(super) fn count(handed_over: &HandedOver) -> Option<impl Send + Sync + use<>> {
    let actor = POLLED.try_with(|actor| actor.borrow().as_ref()?.upgrade());
    let actor = actor.ok()??;
    actor.demand()?.open_replies.fetch_add(1, AcqRel);
    let release = handed_over.keep(Box::new(Counted(Arc::downgrade(&actor))));
    Some(scopeguard::guard((), release))
}

struct Counted(Weak<dyn AnyActor>);

impl Drop for Counted {
    fn drop(&mut self) {
        if let Some(actor) = self.0.upgrade()
            && let Some(demand) = actor.demand()
            && demand.open_replies.fetch_sub(1, AcqRel) == 1
        {
            // It may be idle now, which its activator has to learn.
            actor.core().wake();
        }
    }
}
