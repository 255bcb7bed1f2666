//! The counts of requests that the runtime's metrics give for a variant.

use zctor::observe::{FailureKind, MessageMetrics};

use crate::model::frame::Failures;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RequestCounts {
    /// About all requests: a request that is waiting in a mailbox is not counted yet.
    pub(super) requests: u64,
    pub(super) failures: Failures,
    pub(super) errors: u64,
    pub(super) skipped: u64,
}

impl RequestCounts {
    pub(super) fn of(message: &MessageMetrics) -> RequestCounts {
        let failures = Failures {
            timed_out: message.failures.of(FailureKind::TimedOut),
            cancelled: message.failures.of(FailureKind::Cancelled),
            refused: message.failures.of(FailureKind::Refused),
            crashed: message.failures.of(FailureKind::Crashed),
            unreachable: message.failures.of(FailureKind::Unreachable),
        };
        RequestCounts {
            requests: message.handled + message.forwarded + failures.refused + failures.unreachable,
            failures,
            errors: message.errors,
            skipped: message.skipped,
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
            errors: operation(self.errors, other.errors),
            skipped: operation(self.skipped, other.skipped),
        }
    }
}
