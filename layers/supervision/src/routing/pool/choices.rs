//! Counts the choices of a worker whose messages have not arrived. An ask is lazy, so a caller can make many
//! before it sends the first.
//!
//! A choice hands out a handle, and is open until a message arrives or that handle is dropped. So the open
//! choices are no more than the messages that are still expected, and no more than the handles that are new.

use std::sync::atomic::Ordering::Relaxed;

use zctor_runtime::internals::AnyActor;

use crate::children::in_tree::InTree;
use crate::children::parent_link::ParentLink;

/// The open choices of a worker, which fit into one atomic. Both counts wrap around.
#[derive(Clone, Copy)]
struct Choices {
    /// The worker's count of sent messages once all have arrived.
    expected: u32,
    /// Its handles before the first choice. The pool has one, so this is never 0.
    handles: u32,
}

impl Choices {
    /// Returns the state of a worker that has no open choice.
    fn none(worker: &dyn AnyActor) -> Choices {
        Choices {
            expected: worker.sent() as u32,
            handles: worker.holders() as u32,
        }
    }

    fn open_at(self, now: Choices) -> u32 {
        let missing = self.expected.wrapping_sub(now.expected).cast_signed();
        let handed_out = now.handles.saturating_sub(self.handles);
        missing.max(0).cast_unsigned().min(handed_out)
    }

    fn unpack(bits: u64) -> Option<Choices> {
        let (expected, handles) = ((bits >> 32) as u32, bits as u32);
        (handles > 0).then_some(Choices { expected, handles })
    }

    fn pack(self) -> u64 {
        u64::from(self.expected) << 32 | u64::from(self.handles)
    }
}

/// Returns the number of open choices.
pub(super) fn unsent(worker: &dyn AnyActor) -> u32 {
    let Some(ParentLink {
        choices: stored, ..
    }) = worker.parent_link()
    else {
        return 0;
    };
    let bits = stored.load(Relaxed);
    let Some(choices) = Choices::unpack(bits) else {
        return 0;
    };
    let open = choices.open_at(Choices::none(worker));
    if open == 0 {
        // A choice that another thread has made meanwhile stays.
        let _ = stored.compare_exchange(bits, 0, Relaxed, Relaxed);
    }
    open
}

/// Notes a choice, before its handle is cloned.
pub(super) fn note(worker: &dyn AnyActor) {
    let Some(ParentLink {
        choices: stored, ..
    }) = worker.parent_link()
    else {
        return;
    };
    let now = Choices::none(worker);
    let earlier = Choices::unpack(stored.load(Relaxed));
    let open = earlier.map_or(0, |earlier| earlier.open_at(now));
    let choices = Choices {
        expected: now.expected.wrapping_add(open + 1),
        handles: now.handles - open,
    };
    stored.store(choices.pack(), Relaxed);
}
