//! The conversions of exit reports and errors of routes that need an actor or its metrics.

use crate::cell::Core;
use crate::exit::ExitReason;
use crate::mailbox::refused::Refused;
use crate::mailbox::route_error::RouteError;
use crate::meter::FailureKind;
use crate::protocol::exit_report::{ExitReport, Unanswered};

impl ExitReport {
    /// Returns the reason, as that of the proxy `actor`.
    #[doc(hidden)]
    pub fn reason_of(self, actor: &Core) -> ExitReason {
        self.reason(actor.label(), actor.profile.variants)
    }
}

impl Unanswered {
    #[doc(hidden)]
    pub fn refused(refused: Refused, actor: &Core) -> Unanswered {
        match refused {
            Refused::Closed => Unanswered::Stopped(actor.end_reason().as_ref().map(ExitReport::of)),
            Refused::Remote(problem) => Unanswered::Route(*problem),
            _ => Unanswered::Full,
        }
    }
}

impl RouteError {
    /// Returns the kind under which the metrics count a request with this error.
    #[must_use]
    pub fn failure_kind(&self) -> FailureKind {
        match self {
            RouteError::Unreachable(_)
            | RouteError::NodeLeft(_)
            | RouteError::Unavailable(_)
            | RouteError::OutcomeUnknown(_) => FailureKind::Unreachable,
            RouteError::Encoding(_)
            | RouteError::MessageEncoding(_)
            | RouteError::Lost { .. }
            | RouteError::Rejected(_) => FailureKind::Refused,
        }
    }
}
