//! The conversions of reports for other nodes that need the state of an actor.

use crate::cell::Core;
use crate::exit::ExitReason;
use crate::mailbox::refused::Refused;
use crate::protocol::remote_report::{Report, Unanswered};

impl Report {
    /// Returns the reason, as that of the stand-in `actor`.
    pub(crate) fn reason_of(self, actor: &Core) -> ExitReason {
        self.reason(actor.label(), actor.profile.variants)
    }
}

impl Unanswered {
    pub(crate) fn refused(refused: Refused, actor: &Core) -> Unanswered {
        match refused {
            Refused::Closed => Unanswered::Stopped(actor.end_reason().as_ref().map(Report::of)),
            Refused::Remote(problem) => Unanswered::Problem(*problem),
            _ => Unanswered::Full,
        }
    }
}
