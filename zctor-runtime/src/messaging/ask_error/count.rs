//! Counts an [`AskError`] in the metrics of the actor that was asked.

use crate::cell::Core;
use crate::messaging::ask_error::AskError;
use crate::meter::FailureKind;

impl<E> AskError<E> {
    /// Counts the error as a failed request, and returns it. Each ask calls this at most once.
    #[cold]
    #[inline(never)]
    #[doc(hidden)]
    pub fn counted(self, actor: &Core) -> Self {
        if actor.meter.is_none() {
            return self;
        }
        // Only an error without an `E` can be displayed here, since `E` need not be `Debug`.
        match self.without_failed() {
            Ok(error) => {
                count(&error, actor);
                error.widen()
            }
            Err(declared) => AskError::Failed(declared),
        }
    }
}

fn count(error: &AskError, actor: &Core) {
    let kind = match error {
        AskError::Timeout { .. } => FailureKind::TimedOut,
        AskError::Crashed { .. } => FailureKind::Crashed,
        AskError::Unreachable { .. }
        | AskError::NodeLeft { .. }
        | AskError::Unavailable { .. }
        | AskError::OutcomeUnknown { .. } => FailureKind::Unreachable,
        AskError::Stopped { reason, .. } => FailureKind::of_exit(reason.as_ref()),
        _ => FailureKind::Refused,
    };
    let (_, message) = error.names();
    actor.count_failures(message, kind, 1, error);
}

/// Counts an ask that its caller has dropped while it waited. With `has_crashed`, the ask only
/// waited for the reason of a crash.
pub(in crate::messaging) fn count_dropped(actor: &Core, message: &'static str, has_crashed: bool) {
    if actor.meter.is_none() {
        return;
    }
    let label = actor.label();
    if has_crashed {
        let crashed = AskError::of_crash(None, label, message);
        return count(&crashed, actor);
    }
    actor.count_failures(
        Some(message),
        FailureKind::Cancelled,
        1,
        &format_args!("`{message}` was not answered: its caller stopped waiting for {label}"),
    );
}
