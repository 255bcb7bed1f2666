//! The ends of messages. [`Core::count_end`] writes each to the actor's `Stats`, the metrics and the event
//! log, so that these agree.
//!
//! A message is counted as *handled* when its turn comes (`current_activity.rs`), so `Failed` and `Skipped`
//! are parts of that count. A message with another end has had no turn. What the caller has seen is counted
//! separately, in `observed/failures.rs`.

use std::sync::atomic::Ordering::Relaxed;

use crate::cell::core::Core;
use crate::cell::flags::HOSTED;
use crate::lifecycle::event::{DropReason, EventKind};
use crate::lifecycle::event_kinds::EventKinds;
use crate::meter::{MessageEnd, Meter};
use crate::protocol::Fault;

impl MessageEnd {
    /// Returns the end of a message that the runtime has refused with `fault`.
    pub(crate) fn of(fault: Fault) -> MessageEnd {
        match fault {
            Fault::Full => MessageEnd::Overflowed,
            Fault::Stopped | Fault::Crashed => MessageEnd::Outlived,
            Fault::CircuitOpen => MessageEnd::Returned,
        }
    }
}

impl Core {
    /// Counts the end of a message. Without a name it is a value that was to become a message.
    pub fn count_end(&self, message: Option<&'static str>, end: MessageEnd) {
        let tally = &self.rare().tally;
        let count = match end {
            MessageEnd::Failed => &tally.failed,
            MessageEnd::Skipped => &tally.skipped,
            MessageEnd::Returned | MessageEnd::HandedBack => &tally.returned,
            _ => &tally.dropped,
        };
        count.fetch_add(1, Relaxed);
        // A hosted actor gets its messages from a relay, usually on another node, which counts this loss in its metrics.
        if !(matches!(end, MessageEnd::Outlived) && self.has_flag(HOSTED)) {
            self.measure(|meter| meter.message_ended(message, end));
        }

        let reason = match end {
            MessageEnd::Failed
            | MessageEnd::Returned
            | MessageEnd::Lost
            | MessageEnd::HandedBack => return,
            MessageEnd::Skipped => None,
            MessageEnd::Overflowed => Some(DropReason::Overflow),
            MessageEnd::Outlived | MessageEnd::Abandoned | MessageEnd::Unwanted => {
                Some(DropReason::Ended)
            }
            MessageEnd::Replaced | MessageEnd::ReplacedOwn => Some(DropReason::Replaced),
        };
        let (message, count) = (message.unwrap_or("?"), 1);
        self.record(EventKinds::DROPS, || match reason {
            Some(reason) => EventKind::Dropped {
                message,
                reason,
                count,
            },
            None => EventKind::Skipped { message, count },
        });
    }

    /// Counts the message whose turn has begun as skipped. That is no run of a handler, so it is not timed.
    pub(crate) fn count_skipped(&self) {
        self.measure(Meter::cancel);
        self.count_end(self.place_name(), MessageEnd::Skipped);
    }

    /// Adds the ends of a relay's messages to its `Stats`. They have happened at its target, whose metrics have them.
    pub fn count_remote_ends(&self, handled: u64, failed: u64, skipped: u64, dropped: u64) {
        self.handled
            .store(self.handled.load(Relaxed) + handled, Relaxed);
        let tally = &self.rare().tally;
        for (count, more) in [
            (&tally.failed, failed),
            (&tally.skipped, skipped),
            (&tally.dropped, dropped),
        ] {
            if more > 0 {
                count.fetch_add(more, Relaxed);
            }
        }
    }

    /// Counts a returned message as dropped instead: its sender ignores the error. In the metrics
    /// it stays returned, as it was never accepted.
    pub(crate) fn count_returned_as_dropped(&self) {
        let tally = &self.rare().tally;
        tally.dropped.fetch_add(1, Relaxed);
        tally.returned.fetch_sub(1, Relaxed);
    }
}
