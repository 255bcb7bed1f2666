//! Makes an [`AskError`] from the reasons that mailboxes, reply channels and other nodes give.

use crate::exit::ExitReason;
use crate::failure::Failure;
use crate::mailbox::refused::{Problem, Refused};
use crate::messaging::ask_error::AskError;
use crate::protocol::Fault;
use crate::protocol::any_reply::FailedForward;
use crate::protocol::remote_report::Unanswered;
use crate::system::registry::AnyActor;

impl<E> AskError<E> {
    /// Converts the reason why the message was not queued.
    #[cold]
    pub(crate) fn refused(refused: Refused, actor: &dyn AnyActor, message: &'static str) -> Self {
        let reason = match refused {
            Refused::Closed => actor.end_reason(),
            _ => None,
        };
        let actor = actor.label();
        match refused {
            Refused::Full => AskError::Full { actor, message },
            Refused::Closed => AskError::Stopped {
                actor,
                message,
                reason,
            },
            Refused::Deadlock(cycle) => AskError::Deadlock {
                actor,
                message,
                cycle,
            },
            Refused::Limited(limited) => AskError::Limited {
                actor,
                message,
                retry_after: limited.retry_after(),
            },
            Refused::CircuitOpen(open) => AskError::CircuitOpen {
                actor,
                message,
                retry_after: open.retry_after(),
            },
            Refused::WaitInHandler(refused) if refused.is_in_runtime() => {
                AskError::WaitInRuntime { actor, message }
            }
            Refused::WaitInHandler(_) => AskError::WaitInHandler { actor, message },
            Refused::Remote(problem) => match *problem {
                Problem::Unreachable(node) => AskError::Unreachable {
                    actor,
                    message,
                    node: node.into(),
                },
                Problem::NodeLeft(node) => AskError::NodeLeft {
                    actor,
                    message,
                    node: node.into(),
                },
                Problem::Rejected(reason) => AskError::Rejected {
                    actor,
                    message,
                    reason: reason.into(),
                },
                Problem::OutcomeUnknown(reason) => AskError::OutcomeUnknown {
                    actor,
                    message,
                    reason: reason.into(),
                },
                Problem::Unavailable(reason) => AskError::Unavailable {
                    actor,
                    message,
                    reason: reason.into(),
                },
                other => AskError::Encoding {
                    actor,
                    message,
                    problem: other.to_string().into(),
                },
            },
        }
    }

    /// Converts the reason why an actor of another node gave no reply.
    #[cold]
    pub(crate) fn of_remote(why: Unanswered, asked: &dyn AnyActor, message: &'static str) -> Self {
        let actor = asked.label();
        match why {
            Unanswered::Full => AskError::Full { actor, message },
            Unanswered::NoReply => AskError::NoReply { actor, message },
            Unanswered::ForwardFailed(error) => {
                AskError::NoReply { actor, message }.forwarded(Failure::msg(error))
            }
            Unanswered::Problem(
                problem @ (Problem::MessageEncoding(_) | Problem::Unavailable(_)),
            ) => {
                // The client of a replicated actor repeats a query whose reply is lost, so an
                // earlier attempt may have been handled.
                let mut variants = asked.profile.variants.iter();
                let is_query = variants.any(|it| it.name() == message && it.is_query());
                AskError::refused(problem.into(), asked, message).handled(is_query)
            }
            Unanswered::Problem(problem) => AskError::refused(problem.into(), asked, message),
            Unanswered::Stopped(report) => AskError::Stopped {
                actor,
                message,
                reason: report
                    .map(|report| report.reason_of(asked))
                    .or_else(|| asked.end_reason()),
            },
            Unanswered::Crashed(report) => AskError::Crashed {
                actor,
                message,
                crash: match report.map(|report| report.reason_of(asked)) {
                    Some(ExitReason::Crashed(crash)) => Some(crash),
                    _ => None,
                },
            },
        }
    }

    /// Converts the reason why a queued message was dropped.
    #[cold]
    pub(crate) fn of_fault(fault: Fault, actor: &dyn AnyActor, message: &'static str) -> Self {
        match fault {
            Fault::Stopped => AskError::refused(Refused::Closed, actor, message).handled(false),
            Fault::Full => AskError::refused(Refused::Full, actor, message),
            // By a panic outside of actors.
            Fault::Crashed => AskError::Crashed {
                crash: None,
                actor: actor.label(),
                message,
            },
        }
    }

    /// Converts the failure of an ask that `actor` has passed on.
    #[cold]
    pub(crate) fn of_forward(
        failed: FailedForward,
        actor: &dyn AnyActor,
        message: &'static str,
    ) -> Self {
        let error = match failed.fault {
            Some(fault) => AskError::of_fault(fault, actor, message),
            None if actor.is_ending() => AskError::refused(Refused::Closed, actor, message),
            None => AskError::NoReply {
                actor: actor.label(),
                message,
            },
        };
        error.forwarded(failed.error)
    }
}
