//! The message and the source of an [`AskError`].
//!
//! It implements `Error` only if `E` is `Debug`, since an error must be able to show itself. `Failed` is transparent:
//! it has the message and the source of its `E`, so a chain of causes shows each message once.

use std::fmt;

use crate::exit::ExitReason;
use crate::exit::brief::{Brief, HasExited};
use crate::exit::poll_errors::Declared;
use crate::failure::{NO_HANDLER, RefusedByStop};
use crate::gate::refusals::{CircuitOpen, Limited};
use crate::messaging::ask_error::AskError;
use crate::messaging::ask_error::name::name_of;
use crate::protocol::declared_errors::with_display;
use crate::tasks::wait::WaitInHandler;
use crate::util::in_full::{ForOperator, in_full, is_in_full};

impl<E: fmt::Debug> fmt::Display for AskError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let (_, Some(message)) = self.names() {
            write!(f, "`{message}` was not answered: ")?;
        }
        if let Some((actor, error)) = self.forward_error() {
            return write!(f, "{actor} forwarded it, and {}", Brief(error));
        }
        match self {
            AskError::Failed(error) => match with_display(error) {
                Some(error) => error.fmt(f),
                None if is_in_full() => write!(f, "{error:?}"),
                None => f.write_str(&name_of(error)),
            },
            AskError::Timeout { actor, limit, .. } => {
                write!(f, "{actor} took longer than {limit:?}")
            }
            AskError::Stopped { actor, reason, .. } => {
                HasExited(actor, self.failure().or(reason.as_ref())).fmt(f)
            }
            // This may be another actor, which had the reply.
            AskError::Crashed {
                crash: Some(crash), ..
            } => write!(
                f,
                "the actor {} {}",
                crash.actor(),
                Brief(format_args!("crashed {crash}"))
            ),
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
            AskError::Encoding { actor, problem, .. } => {
                write!(f, "{actor}: {}", Brief(problem))
            }
            AskError::Unavailable { actor, reason, .. } => write!(
                f,
                "{actor} is unavailable, and has not applied it: {}",
                Brief(reason)
            ),
            AskError::OutcomeUnknown { actor, reason, .. } => write!(
                f,
                "{actor} may apply it or not, so check before repeating it: {}",
                Brief(reason)
            ),
            AskError::Rejected { actor, reason, .. } if reason.ends_with(NO_HANDLER) => {
                write!(f, "{actor} has refused it: {}", Brief(reason))
            }
            AskError::Rejected { actor, reason, .. }
            | AskError::HandlerFailed {
                actor,
                cause: reason,
                ..
            } => {
                write!(f, "the handler of {actor} failed{}", ForOperator(reason))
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
        match self {
            AskError::Failed(error) => f.debug_tuple("Failed").field(error).finish(),
            _ => in_full(|| write!(f, "{}({self})", self.names().0)),
        }
    }
}

impl<E: fmt::Debug> std::error::Error for AskError<E> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        if let Some((_, error)) = self.forward_error() {
            return Some(error.as_error());
        }
        match self {
            AskError::Failed(error) => match with_display(error)? {
                Declared::Error(_, error) => error.source(),
                Declared::Display(_) | Declared::Debug(_) => None,
            },
            AskError::Stopped { reason, .. } => match self.failure() {
                Some(failure) => failure.as_source(),
                None => Some(ExitReason::as_cause_of_refusal(reason.as_ref())),
            },
            AskError::NoReply { .. } if self.was_given_up() => Some(&RefusedByStop),
            AskError::Crashed { crash, .. } => Some(crash.as_ref()?.as_source()),
            _ => Some(self.facts()?.cause.as_ref()?.as_error()),
        }
    }
}
