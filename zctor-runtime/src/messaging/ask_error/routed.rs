//! Makes an [`AskError`] from the reasons that the route of a proxy gives.

use crate::exit::ExitReason;
use crate::exit::brief::split_at_crash;
use crate::failure::{Failure, NO_HANDLER};
use crate::id::ActorLabel;
use crate::mailbox::route_error::RouteError;
use crate::messaging::ask_error::AskError;
use crate::messaging::ask_error::details::Details;
use crate::protocol::exit_report::Unanswered;
use crate::system::registry::AnyActor;

impl<E> AskError<E> {
    /// Converts the reason why a route has refused the message.
    #[doc(hidden)]
    pub fn of_route(error: RouteError, actor: ActorLabel, message: &'static str) -> Self {
        let cause = match &error {
            RouteError::Rejected(reason) if !reason.ends_with(NO_HANDLER) => Some(reason.clone()),
            other => split_at_crash(&other.to_string()).1.map(str::to_owned),
        };
        let error = match error {
            RouteError::Unreachable(node) => AskError::Unreachable {
                actor,
                message,
                node: node.into(),
                details: Details::NONE,
            },
            RouteError::NodeLeft(node) => AskError::NodeLeft {
                actor,
                message,
                node: node.into(),
                details: Details::NONE,
            },
            RouteError::Rejected(reason) => AskError::Rejected {
                actor,
                message,
                reason: reason.into(),
                details: Details::NONE,
            },
            RouteError::OutcomeUnknown(reason) => AskError::OutcomeUnknown {
                actor,
                message,
                reason: reason.into(),
                details: Details::NONE,
            },
            RouteError::Unavailable(reason) => AskError::Unavailable {
                actor,
                message,
                reason: reason.into(),
                details: Details::NONE,
            },
            other => AskError::Encoding {
                actor,
                message,
                problem: other.to_string().into(),
                details: Details::NONE,
            },
        };
        match cause {
            Some(cause) => error.caused_by(&cause),
            None => error,
        }
    }

    /// Returns the code of `extend::refuse`, or 0.
    #[doc(hidden)]
    pub fn code(&self) -> u8 {
        self.facts().map_or(0, |facts| facts.code)
    }

    pub(in crate::messaging) fn coded(self, code: u8) -> Self {
        if code == 0 {
            return self;
        }
        self.with(|facts| facts.code = code)
    }

    /// Converts the reason why the actor behind a proxy gave no reply.
    #[cold]
    pub(crate) fn of_remote(why: Unanswered, asked: &dyn AnyActor, message: &'static str) -> Self {
        let actor = asked.label();
        match why {
            Unanswered::Full => AskError::Full {
                actor,
                message,
                details: Details::NONE,
            },
            Unanswered::NoReply => AskError::no_reply(actor, message),
            Unanswered::ForwardFailed(error) => {
                AskError::no_reply(actor, message).forwarded(Failure::msg(error))
            }
            Unanswered::Route(
                problem @ (RouteError::MessageEncoding(_) | RouteError::Unavailable(_)),
            ) => {
                // The client of a replicated actor repeats a query whose reply is lost, so an
                // earlier attempt may have been handled.
                let mut variants = asked.profile.variants.iter();
                let is_query = variants.any(|it| it.name() == message && it.is_query());
                AskError::refused(problem.into(), asked, message).handled(is_query)
            }
            Unanswered::Route(problem) => AskError::refused(problem.into(), asked, message),
            Unanswered::Stopped(report) => {
                let reason = report
                    .map(|report| report.reason_of(asked))
                    .or_else(|| asked.end_reason());
                AskError::stopped(actor, message, reason)
            }
            Unanswered::Crashed(report) => {
                let crash = match report.map(|report| report.reason_of(asked)) {
                    Some(ExitReason::Crashed(crash)) => Some(crash),
                    _ => None,
                };
                AskError::of_crash(crash, actor, message)
            }
        }
    }
}
