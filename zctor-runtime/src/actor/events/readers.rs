//! [`Readers`]: tells a stopping actor whether one of its streams may still yield an item.
//!
//! A stream is not polled once its actor's mailbox is closed. But another thread may be in the middle of a poll, and
//! that item has left its source. So the task of a stream counts itself in before it looks at the mailbox, and the actor
//! reads the count after it has seen the mailbox closed. Both write the count, so whichever comes second sees the other:
//! either the task finds the mailbox closed, or the actor finds the task, which wakes it at the end of its poll.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::AcqRel;

use crate::actor::events::work::BoxedWork;
use crate::system::registry::AnyActor;

/// The number of streams of one incarnation that are being polled. None until it has attached one.
#[derive(Default)]
pub(super) struct Readers(Option<Arc<AtomicUsize>>);

impl Readers {
    /// Counts each poll of the task of a stream. `work` must catch its panics.
    pub(super) fn count(&mut self, actor: Arc<dyn AnyActor>, mut work: BoxedWork) -> BoxedWork {
        let count = Arc::clone(self.0.get_or_insert_default());
        Box::pin(poll_fn(move |cx| {
            count.fetch_add(1, AcqRel);
            let polled = work.as_mut().poll(cx);
            if count.fetch_sub(1, AcqRel) == 1 && actor.mailbox_state().is_closed() {
                actor.wake();
            }
            polled
        }))
    }

    /// Returns false if all items have arrived. Call it only once the mailbox is closed.
    pub(super) fn are_reading(&self) -> bool {
        (self.0.as_ref()).is_some_and(|count| count.fetch_add(0, AcqRel) > 0)
    }
}
