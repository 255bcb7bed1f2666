//! Exit reasons and errors as plain data, which another node can be sent.

use std::fmt;

use crate::exit::crash::{RefusedFor, truncate};
use crate::exit::{Cause, Crash, Departure, Exit, ExitReason, Place, ShutdownReason, is_refusal};
use crate::failure::Failure;
use crate::id::{ActorId, ActorLabel};
use crate::mailbox::route_error::RouteError;
use crate::protocol::variant::Variant;

/// An [`ExitReason`] as plain data, which a transport can encode.
#[derive(Debug, Clone)]
pub struct ExitReport {
    /// The label of the linked actor that `origin` is about, if the exit came through a link.
    pub linked: Option<String>,
    /// The first exit in the chain of links.
    pub origin: ExitOrigin,
}

/// The exit at the beginning of a chain of links. The variants are those of [`ExitReason`].
// Exhaustive, because a transport must encode each variant.
#[derive(Debug, Clone)]
pub enum ExitOrigin {
    /// The actor was stopped, or has lost its last handle.
    Normal,
    /// The actor was shut down by its supervisor or its system.
    Shutdown,
    /// The actor was shut down for this reason.
    ShutdownFor(String),
    /// The actor was killed.
    Killed,
    /// The actor has panicked or returned an error.
    Crashed {
        /// The [`Place`] of the crash, as a number that is the same in all releases.
        place: u8,
        /// The name of the variant, if the place has one.
        message: String,
        /// True for a panic, and false for an error.
        is_panic: bool,
        /// The message of the panic or the error.
        cause: String,
    },
    /// The actor's node has left the cluster.
    NodeLeft {
        /// The name of the node.
        node: String,
        /// The reason why the node is considered gone.
        reason: String,
    },
}

/// The reason why a message was refused or got no reply, as plain data.
/// `settle` converts it into the caller's [`AskError`](crate::AskError).
// Exhaustive, because a transport must encode each variant.
#[derive(Debug, Clone)]
pub enum Unanswered {
    /// The mailbox was full.
    Full,
    /// The actor had exited or was stopping, for this reason if it is known.
    Stopped(Option<ExitReport>),
    /// The handler has crashed or, with `on_error = resume`, failed: for this reason if it is known.
    Crashed(Option<ExitReport>),
    /// The actor has dropped the reply.
    NoReply,
    /// The route has failed.
    Route(RouteError),
    /// Like `NoReply`: the actor has forwarded the ask, which failed with this message.
    ForwardFailed(String),
}

/// Stands for [`Place::Message`] if the handler has failed by the refusal of a stop. A release that does not know the
/// number reads it as that place too.
const REFUSED_IN_MESSAGE: u8 = u8::MAX;
/// Likewise, if the actor has continued by `on_error = resume`. [`Unanswered`] can have no further variant.
const RESUMED_IN_MESSAGE: u8 = u8::MAX - 1;

/// Returns all places. Their positions are sent to other nodes, so new ones go to the end.
fn places(message: &'static str) -> [Place; 13] {
    [
        Place::Message(message),
        Place::Ready(message),
        Place::Factory(message),
        Place::State,
        Place::Start,
        Place::Restart,
        Place::Children,
        Place::Timer,
        Place::Pipe,
        Place::Notice,
        Place::Stop,
        Place::Thread,
        Place::Task,
    ]
}

/// Returns the label of an actor of another node that has no proxy here.
pub fn foreign_label(text: &str) -> ActorLabel {
    ActorLabel::new("Remote", ActorId::NONE, Some(text.into()))
}

impl ExitReport {
    /// Describes `reason`, with strings of a limited length.
    #[must_use]
    pub fn of(reason: &ExitReason) -> ExitReport {
        ExitReport::from(match reason {
            ExitReason::Normal => ExitOrigin::Normal,
            ExitReason::Shutdown => ExitOrigin::Shutdown,
            ExitReason::ShutdownFor(reason) => ExitOrigin::ShutdownFor(truncate(reason)),
            ExitReason::Killed => ExitOrigin::Killed,
            ExitReason::Crashed(crash) => crashed(&crash.truncated()),
            ExitReason::NodeLeft(departure) => ExitOrigin::NodeLeft {
                node: departure.node().to_owned(),
                reason: truncate(&departure.reason()),
            },
            ExitReason::Linked(exit) => {
                return ExitReport {
                    linked: Some(truncate(exit.actor())),
                    ..ExitReport::of(exit.reason())
                };
            }
        })
    }

    #[doc(hidden)]
    pub fn reason(self, actor: ActorLabel, variants: &[Variant]) -> ExitReason {
        if let Some(linked) = self.linked {
            let linked = foreign_label(&linked);
            let reason = ExitReport::from(self.origin).reason(linked.clone(), &[]);
            return ExitReason::Linked(Exit::new(linked, 1, reason));
        }
        match self.origin {
            ExitOrigin::Normal => ExitReason::Normal,
            ExitOrigin::Shutdown => ExitReason::Shutdown,
            ExitOrigin::ShutdownFor(text) => {
                ExitReason::ShutdownFor(Box::new(ShutdownReason::Said(text.into())))
            }
            ExitOrigin::Killed => ExitReason::Killed,
            ExitOrigin::NodeLeft { node, reason } => {
                ExitReason::NodeLeft(Departure::new(node, reason))
            }
            ExitOrigin::Crashed {
                place,
                message,
                is_panic,
                cause,
            } => {
                let mut names = variants.iter().map(Variant::name);
                let places = places(names.find(|name| *name == message).unwrap_or("?"));
                let cause = match is_panic {
                    true => Cause::Panic(cause, None),
                    false if place == REFUSED_IN_MESSAGE => Cause::Error(RefusedFor(cause).into()),
                    false => Cause::Error(Failure::msg(cause)),
                };
                let is_resumed = place == RESUMED_IN_MESSAGE;
                let place = *places.get(usize::from(place)).unwrap_or(&places[0]);
                ExitReason::Crashed(Crash::new(actor, place, cause).resumed(is_resumed))
            }
        }
    }
}

fn crashed(crash: &Crash) -> ExitOrigin {
    let message = match crash.place() {
        Place::Message(name) | Place::Ready(name) | Place::Factory(name) => name,
        _ => "",
    };
    let mut numbered = (0..).zip(places(message));
    let place = numbered.find(|(_, place)| *place == crash.place());
    ExitOrigin::Crashed {
        place: match place {
            _ if crash.is_resumed() => RESUMED_IN_MESSAGE,
            Some((_, Place::Message(_)))
                if crash.failure().is_some_and(|it| is_refusal(it.as_error())) =>
            {
                REFUSED_IN_MESSAGE
            }
            place => place.map_or(0, |(number, _)| number),
        },
        message: message.to_owned(),
        is_panic: crash.is_panic(),
        cause: crash.cause(),
    }
}

impl From<ExitOrigin> for ExitReport {
    fn from(origin: ExitOrigin) -> ExitReport {
        let linked = None;
        ExitReport { linked, origin }
    }
}

#[doc(hidden)]
impl Unanswered {
    /// Returns the reason for [`AskError::HandlerFailed`](crate::AskError::HandlerFailed).
    #[must_use]
    pub fn resumed(cause: String) -> Unanswered {
        let origin = ExitOrigin::Crashed {
            place: RESUMED_IN_MESSAGE,
            message: String::new(),
            is_panic: false,
            cause,
        };
        Unanswered::Crashed(Some(origin.into()))
    }

    /// Returns the cause, if this is such a reason.
    #[must_use]
    pub fn resumed_cause(&self) -> Option<&str> {
        let Unanswered::Crashed(Some(report)) = self else {
            return None;
        };
        match &report.origin {
            ExitOrigin::Crashed { place, cause, .. } if *place == RESUMED_IN_MESSAGE => Some(cause),
            _ => None,
        }
    }
}

impl fmt::Display for Unanswered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            _ if self.resumed_cause().is_some() => "the handler failed",
            Unanswered::Full => "the mailbox was full",
            Unanswered::Stopped(_) => "the actor had stopped",
            Unanswered::Crashed(_) => "the actor crashed",
            Unanswered::NoReply | Unanswered::ForwardFailed(_) => "the actor did not reply",
            Unanswered::Route(problem) => return problem.fmt(f),
        })
    }
}

impl std::error::Error for Unanswered {}
