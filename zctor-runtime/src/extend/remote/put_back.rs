//! Queues a message again that the target of a relay has not begun, or counts it as lost.

use crate::cell::deliver::lane_of;
use crate::cell::ends::MessageEnd;
use crate::cell::{Cell, Core};
use crate::metrics::failures::FailureKind;
use crate::protocol::{Kind, Protocol};
use crate::util::catch_panic;

impl<P: Protocol> Cell<P> {
    /// Queues `messages` before all others, even beyond the capacity. Called by the relay's own task.
    pub(super) fn put_back(&self, messages: Vec<P::Envelope>) {
        let mut first = Vec::with_capacity(messages.len());
        // The newest first, because of two messages with `#[latest]` that one stays.
        for mut envelope in messages.into_iter().rev() {
            P::number(&mut envelope).into_iter().for_each(|it| *it = 0);
            let kind = P::kind(&envelope);
            let is_replaced = || P::latest(&envelope).is_some_and(|it| !self.latest().put_back(it));
            // The key is the user's code.
            if catch_panic::catch(is_replaced) == Some(true) {
                self.replaced(kind, Some(envelope), None);
            } else {
                self.count_queued(kind.index());
                first.push((lane_of::<P>(&envelope), envelope));
            }
        }
        first.reverse();
        self.mailbox.hold_first(first, |it| P::kind(it).index());
    }
}

impl Core {
    /// Counts messages that a target has not finished, and that will not come back.
    pub(super) fn count_unfinished(
        &self,
        variant: usize,
        count: u64,
        kind: FailureKind,
        reason: &str,
    ) {
        let variant = &self.variants()[variant];
        match variant.is_ask() {
            // Their callers get an error, and count the failure.
            true => {
                (0..count).for_each(|_| self.count_end(Some(variant.name()), MessageEnd::Returned))
            }
            false => self.record_lost(variant.name(), count, kind, Some(reason)),
        }
    }
}
