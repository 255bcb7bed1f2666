//! The counts of requests that the runtime's metrics give for a variant or a protocol.

use zctor::observe::{self, FailureKind, MessageMetrics, ProtocolMetrics};
use zctor_health::Report;

use crate::model::frame::Failures;

/// Returns the messages of a variant whose handler was called. The runtime's count includes the
/// skipped asks.
pub(super) fn handled(message: &MessageMetrics) -> u64 {
    message.handled.saturating_sub(message.skipped)
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RequestCounts {
    /// The requests that have reached a handler or a route.
    arrived: u64,
    /// At most so many requests have reached neither. The runtime counts returned messages only for
    /// a whole protocol.
    turned_away: u64,
    /// The requests of which `errors` are a part.
    pub(super) answers: u64,
    pub(super) failures: Failures,
    /// The refusals by actors that had exited.
    pub(super) after_exit: u64,
    pub(super) errors: u64,
    pub(super) skipped: u64,
}

impl RequestCounts {
    pub(super) fn of(
        protocol: &ProtocolMetrics,
        message: &MessageMetrics,
        report: &Report,
    ) -> RequestCounts {
        let messages = std::slice::from_ref(message);
        RequestCounts::new(protocol, messages, message.failures, report)
    }

    pub(super) fn of_protocol(protocol: &ProtocolMetrics, report: &Report) -> RequestCounts {
        RequestCounts::new(protocol, &protocol.messages, protocol.failures, report)
    }

    /// Returns the failures of values that a `Recipient` returned before they had a variant. They
    /// are measured against all requests of the protocol.
    pub(super) fn without_variant(protocol: &ProtocolMetrics, report: &Report) -> RequestCounts {
        let all = RequestCounts::of_protocol(protocol, report);
        let variants = protocol.messages.iter();
        let variants = variants.map(|message| RequestCounts::of(protocol, message, report));
        RequestCounts {
            arrived: all.arrived,
            turned_away: all.turned_away,
            ..variants.fold(all, RequestCounts::since)
        }
    }

    fn new(
        protocol: &ProtocolMetrics,
        messages: &[MessageMetrics],
        failures: observe::Failures,
        report: &Report,
    ) -> RequestCounts {
        let sum = |count: fn(&MessageMetrics) -> u64| messages.iter().map(count).sum::<u64>();
        let forwarded = sum(|it| it.forwarded);
        let (arrived, turned_away, answers) = if report.routed.contains(&protocol.name) {
            // Each call passes a proxy once. The actors also get its further attempts, the calls of
            // other nodes, stored messages and the queries of watches.
            (forwarded, 0, sum(handled))
        } else {
            let arrived = sum(|it| it.handled) + forwarded;
            let turned_away = protocol.returned + sum(|it| it.dropped);
            (arrived, turned_away, sum(handled) + forwarded)
        };
        let after_exit = failures.after_exit();
        let failures = Failures {
            timed_out: failures.of(FailureKind::TimedOut),
            cancelled: failures.of(FailureKind::Cancelled),
            refused: failures.of(FailureKind::Refused),
            crashed: failures.of(FailureKind::Crashed),
            unreachable: failures.of(FailureKind::Unreachable),
        };
        RequestCounts {
            arrived,
            turned_away,
            answers,
            failures,
            after_exit,
            errors: sum(|it| it.errors),
            skipped: sum(|it| it.skipped),
        }
    }

    /// Returns about all requests, each once: one that fails after it has arrived is not added again.
    /// A request that is waiting in a mailbox is not counted yet.
    pub(super) fn requests(self) -> u64 {
        self.arrived
            + self
                .turned_away
                .min(self.failures.total() - self.failures.crashed)
    }

    /// Returns the failed requests, which include the declared errors.
    pub(super) fn failed(self) -> u64 {
        self.failures.total() + self.errors
    }

    /// Returns the share of the requests that have failed, from 0 to 1.
    pub(super) fn failed_share(self) -> f64 {
        let share = |part: u64, whole: u64| part as f64 / whole.max(1) as f64;
        // A store's node also answers the calls of other nodes, which are not its requests.
        let errors = share(self.errors, self.requests().max(self.answers));
        (share(self.failures.total(), self.requests()) + errors).min(1.0)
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
            arrived: operation(self.arrived, other.arrived),
            turned_away: operation(self.turned_away, other.turned_away),
            answers: operation(self.answers, other.answers),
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
