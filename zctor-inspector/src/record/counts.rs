//! The counts of requests that the runtime's metrics give for a variant or a protocol.

use zctor::observe::{self, FailureKind, MessageMetrics, ProtocolMetrics};

use crate::model::frame::Failures;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RequestCounts {
    /// About all requests: a request that is waiting in a mailbox is not counted yet.
    pub(super) requests: u64,
    pub(super) failures: Failures,
    /// The refusals by actors that had exited.
    pub(super) after_exit: u64,
    pub(super) errors: u64,
    pub(super) skipped: u64,
}

impl RequestCounts {
    pub(super) fn of(message: &MessageMetrics) -> RequestCounts {
        RequestCounts {
            // Each replica counts the errors of its whole group, but handles none of its messages.
            errors: if message.handled > 0 {
                message.errors
            } else {
                0
            },
            skipped: message.skipped,
            ..RequestCounts::new(message.handled + message.forwarded, message.failures)
        }
    }

    pub(super) fn of_protocol(protocol: &ProtocolMetrics) -> RequestCounts {
        let sum = |count: fn(&MessageMetrics) -> u64| protocol.messages.iter().map(count).sum();
        let arrived = sum(|message| message.handled + message.forwarded);
        RequestCounts {
            skipped: sum(|message| message.skipped),
            ..RequestCounts::new(arrived, protocol.failures)
        }
    }

    /// Returns the failures of values that a `Recipient` returned before they had a variant. They
    /// are measured against all requests of the protocol.
    pub(super) fn without_variant(protocol: &ProtocolMetrics) -> RequestCounts {
        let all = RequestCounts::of_protocol(protocol);
        let variants = protocol.messages.iter().map(RequestCounts::of);
        RequestCounts {
            requests: all.requests,
            ..variants.fold(all, RequestCounts::since)
        }
    }

    fn new(arrived: u64, failures: observe::Failures) -> RequestCounts {
        let after_exit = failures.after_exit();
        let failures = Failures {
            timed_out: failures.of(FailureKind::TimedOut),
            cancelled: failures.of(FailureKind::Cancelled),
            refused: failures.of(FailureKind::Refused),
            crashed: failures.of(FailureKind::Crashed),
            unreachable: failures.of(FailureKind::Unreachable),
        };
        RequestCounts {
            requests: arrived + failures.refused + failures.unreachable,
            failures,
            after_exit,
            ..RequestCounts::default()
        }
    }

    pub(super) fn since(self, earlier: RequestCounts) -> RequestCounts {
        self.combine(earlier, u64::saturating_sub)
    }

    pub(super) fn plus(self, other: RequestCounts) -> RequestCounts {
        self.combine(other, u64::saturating_add)
    }

    fn combine(self, other: RequestCounts, operation: fn(u64, u64) -> u64) -> RequestCounts {
        let (left, right) = (self.failures, other.failures);
        RequestCounts {
            requests: operation(self.requests, other.requests),
            failures: Failures {
                timed_out: operation(left.timed_out, right.timed_out),
                cancelled: operation(left.cancelled, right.cancelled),
                refused: operation(left.refused, right.refused),
                crashed: operation(left.crashed, right.crashed),
                unreachable: operation(left.unreachable, right.unreachable),
            },
            after_exit: operation(self.after_exit, other.after_exit),
            errors: operation(self.errors, other.errors),
            skipped: operation(self.skipped, other.skipped),
        }
    }
}
