//! The message and the source of an [`AskError`].
//!
//! It implements `Error` only if `E` is `Debug`, since an error must be able to show itself. The
//! `E` of `Failed` is not offered as the source, for which it would have to be an error itself.

use std::fmt;

use crate::executor::block_on::WaitInHandler;
use crate::exit::{ExitReason, HasExited};
use crate::failure::{NO_HANDLER, RefusedByStop};
use crate::messaging::ask_error::AskError;
use crate::resilience::breaker::state::CircuitOpen;
use crate::resilience::rate_limiter::Limited;

impl<E: fmt::Debug> fmt::Display for AskError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (_, Some(message)) = self.names() {
            write!(f, "`{message}` was not answered: ")?;
        }
        if let Some((actor, error)) = self.forward_error() {
            return write!(f, "{actor} forwarded it, and {error}");
        }
        match self {
            AskError::Failed(error) => write!(f, "the handler answered with an error: {error:?}"),
            AskError::Timeout { actor, limit, .. } => {
                write!(f, "{actor} took longer than {limit:?}")
            }
            AskError::Stopped { actor, reason, .. } => {
                HasExited(actor, self.failure().or(reason.as_ref())).fmt(f)
            }
            // This may be another actor, which had the reply.
            AskError::Crashed {
                crash: Some(crash), ..
            } => write!(f, "the actor {} crashed {crash}", crash.actor()),
            AskError::Crashed { actor, .. } => write!(f, "the actor {actor} crashed"),
            AskError::Full { actor, .. } => write!(f, "the mailbox of {actor} is full"),
            AskError::NoReply { actor, .. } if self.was_given_up() => {
                write!(
                    f,
                    "the actor {actor} has stopped before its background work had a reply"
                )
            }
            AskError::NoReply { actor, .. } => write!(f, "{actor} dropped it without a reply"),
            AskError::Deadlock { cycle, .. } => write!(f, "deadlock: {cycle}"),
            &AskError::CircuitOpen { retry_after, .. } => CircuitOpen { retry_after }.fmt(f),
            &AskError::Limited { retry_after, .. } => Limited { retry_after }.fmt(f),
            AskError::WaitInHandler { .. } => f.write_str(WaitInHandler::TEXT),
            AskError::WaitInRuntime { .. } => f.write_str(WaitInHandler::RUNTIME_TEXT),
            AskError::Unreachable { actor, node, .. } => write!(
                f,
                "the node `{node}` of {actor} has left, and nothing was sent; look the actor up again"
            ),
            AskError::NodeLeft { actor, node, .. } => write!(
                f,
                "the node `{node}` of {actor} has left, and may have handled it or not"
            ),
            AskError::Encoding { actor, problem, .. } => write!(f, "{actor}: {problem}"),
            AskError::Unavailable { actor, reason, .. } => write!(
                f,
                "{actor} is unavailable, and has not applied it: {reason}"
            ),
            AskError::OutcomeUnknown { actor, reason, .. } => write!(
                f,
                "{actor} may apply it or not, so check before repeating it: {reason}"
            ),
            AskError::Rejected { actor, reason, .. } if reason.ends_with(NO_HANDLER) => {
                write!(f, "{actor} has refused it: {reason}")
            }
            AskError::Rejected { actor, reason, .. }
            | AskError::HandlerFailed {
                actor,
                cause: reason,
                ..
            } => {
                write!(f, "the handler of {actor} failed: {reason}")
            }
        }
    }
}

impl<E> AskError<E> {
    fn failure(&self) -> Option<&ExitReason> {
        self.facts()?.failure.as_ref()
    }

    fn was_given_up(&self) -> bool {
        self.facts().is_some_and(|facts| facts.was_given_up)
    }
}

impl<E: fmt::Debug> fmt::Debug for AskError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}({self})", self.names().0)
    }
}

impl<E: fmt::Debug> std::error::Error for AskError<E> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        if let Some((_, error)) = self.forward_error() {
            return Some(error.as_error());
        }
        match self {
            AskError::Stopped { reason, .. } => match self.failure() {
                Some(failure) => failure.as_source(),
                None => Some(ExitReason::as_cause_of_refusal(reason.as_ref())),
            },
            AskError::NoReply { .. } if self.was_given_up() => Some(&RefusedByStop),
            AskError::Crashed { crash, .. } => Some(crash.as_ref()?.as_source()),
            _ => None,
        }
    }
}
