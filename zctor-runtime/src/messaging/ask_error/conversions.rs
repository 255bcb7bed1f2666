//! Makes an [`AskError`] from the reasons that mailboxes and reply channels give.

use std::time::Duration;

use crate::exit::{Crash, ExitReason};
use crate::id::ActorLabel;
use crate::mailbox::refused::Refused;
use crate::messaging::ask_error::AskError;
use crate::messaging::ask_error::details::Details;
use crate::protocol::Fault;
use crate::protocol::any_reply::FailedForward;
use crate::system::registry::AnyActor;

impl<E> AskError<E> {
    #[doc(hidden)]
    pub fn timeout(actor: ActorLabel, message: &'static str, limit: Duration) -> Self {
        AskError::Timeout {
            actor,
            message,
            limit,
            details: Details::NONE,
        }
    }

    pub(crate) fn stopped(
        actor: ActorLabel,
        message: &'static str,
        reason: Option<ExitReason>,
    ) -> Self {
        AskError::Stopped {
            actor,
            message,
            reason,
            details: Details::NONE,
        }
    }

    #[doc(hidden)]
    pub fn no_reply(actor: ActorLabel, message: &'static str) -> Self {
        AskError::NoReply {
            actor,
            message,
            details: Details::NONE,
        }
    }

    #[doc(hidden)]
    pub fn handler_failed(actor: ActorLabel, message: &'static str, cause: &str) -> Self {
        AskError::HandlerFailed {
            actor,
            message,
            cause: cause.into(),
            details: Details::NONE,
        }
    }

    /// Converts the reason why the message was not queued.
    #[cold]
    #[doc(hidden)]
    pub fn refused(refused: Refused, actor: &dyn AnyActor, message: &'static str) -> Self {
        let reason = match refused {
            Refused::Closed => actor.end_reason(),
            _ => None,
        };
        let actor = actor.label();
        match refused {
            Refused::Full => AskError::Full {
                actor,
                message,
                details: Details::NONE,
            },
            Refused::Closed => AskError::stopped(actor, message, reason),
            Refused::Deadlock(cycle) => AskError::Deadlock {
                actor,
                message,
                cycle,
                details: Details::NONE,
            },
            Refused::Limited(limited) => AskError::Limited {
                actor,
                message,
                retry_after: limited.retry_after(),
                details: Details::NONE,
            },
            Refused::CircuitOpen(open) => AskError::CircuitOpen {
                actor,
                message,
                retry_after: open.retry_after(),
                details: Details::NONE,
            },
            Refused::WaitInHandler(refused) if refused.is_in_runtime() => AskError::WaitInRuntime {
                actor,
                message,
                details: Details::NONE,
            },
            Refused::WaitInHandler(_) => AskError::WaitInHandler {
                actor,
                message,
                details: Details::NONE,
            },
            Refused::Remote(error) => AskError::of_route(*error, actor, message),
        }
    }

    /// Converts the reason why a queued message was dropped.
    #[cold]
    pub(crate) fn of_fault(fault: Fault, actor: &dyn AnyActor, message: &'static str) -> Self {
        match fault {
            Fault::Stopped => AskError::refused(Refused::Closed, actor, message).handled(false),
            Fault::Full => AskError::refused(Refused::Full, actor, message),
            // `Guard::report` fills in `retry_after` later, because it has the breaker's refusal.
            Fault::CircuitOpen => AskError::CircuitOpen {
                actor: actor.label(),
                message,
                retry_after: None,
                details: Details::NONE,
            },
            // A panic outside of any actor has dropped the message, so there is no report of a crash.
            Fault::Crashed => AskError::of_crash(None, actor.label(), message),
        }
    }

    /// Returns the error of an ask whose handler has failed.
    #[doc(hidden)]
    pub fn of_crash(crash: Option<Crash>, actor: ActorLabel, message: &'static str) -> Self {
        match crash {
            Some(failed) if failed.is_resumed() => {
                let cause = failed.cause();
                let error = AskError::handler_failed(actor, message, cause.as_str());
                error.caused_by(&cause)
            }
            crash => AskError::Crashed {
                actor,
                message,
                crash,
                details: Details::NONE,
            },
        }
    }

    /// Returns the error of an ask whose reply was dropped for no known reason.
    pub(crate) fn dropped(actor: &dyn AnyActor, message: &'static str) -> Self {
        if actor.is_ending() {
            return AskError::refused(Refused::Closed, actor, message);
        }
        AskError::no_reply(actor.label(), message)
    }

    /// Returns the error of an ask whose reply a stopping actor has waited for in vain.
    pub(crate) fn given_up(actor: &dyn AnyActor, message: &'static str) -> Self {
        AskError::no_reply(actor.label(), message).with(|facts| facts.was_given_up = true)
    }
}

impl AskError {
    /// Returns the same error for an ask with a declared error.
    #[doc(hidden)]
    pub fn widen<E>(self) -> AskError<E> {
        self.without_failed().unwrap_or_else(|never| match never {})
    }

    /// Returns the error of an ask whose reply was dropped with the state or the background work of `actor`.
    pub(crate) fn of_ended_state(
        failure: Option<ExitReason>,
        actor: &dyn AnyActor,
        message: &'static str,
    ) -> AskError {
        let Some(failure) = failure else {
            return AskError::refused(Refused::Closed, actor, message);
        };
        // The field `reason` stays None for an actor that is restarted.
        let reason = actor
            .end_reason()
            .or_else(|| (!actor.may_be_back()).then(|| failure.clone()));
        AskError::stopped(actor.label(), message, reason)
            .with(|facts| facts.failure = Some(failure))
    }

    /// Converts the failure of an ask that `actor` has passed on. The error keeps its kind.
    #[cold]
    #[doc(hidden)]
    pub fn of_forward(
        failed: FailedForward,
        actor: &dyn AnyActor,
        message: &'static str,
    ) -> AskError {
        let error = match (failed.fault, failed.error.downcast_ref::<AskError>()) {
            (Some(fault), _) => AskError::of_fault(fault, actor, message),
            // The handler of `actor` has run, whatever the kind says of the forwarded ask.
            (None, Some(cause)) => cause.same_kind(actor.label(), message).handled(true),
            (None, None) => AskError::no_reply(actor.label(), message),
        };
        error.forwarded(failed.error)
    }
}
