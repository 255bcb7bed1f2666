//! Exit reasons and errors as plain data, which another node can be sent.

use std::fmt;

use crate::exit::crash::truncate;
use crate::exit::{Cause, Crash, Departure, Exit, ExitReason, Place, ShutdownReason};
use crate::failure::Failure;
use crate::id::{ActorId, ActorLabel};
pub use crate::mailbox::refused::Problem;
use crate::protocol::variant::Variant;

/// An [`ExitReason`] as plain data.
#[derive(Debug, Clone)]
pub struct Report {
    /// The label of the linked actor that `ending` is about, if the end came by a link.
    pub linked: Option<String>,
    pub ending: Ending,
}

/// The end at the beginning of a chain of links.
#[derive(Debug, Clone)]
pub enum Ending {
    Normal,
    Shutdown,
    ShutdownFor(String),
    Killed,
    Crashed {
        place: u8,
        message: String,
        is_panic: bool,
        cause: String,
    },
    NodeLeft {
        node: String,
        reason: String,
    },
}

/// Reason why a message from or to another node was refused, or got no reply.
#[derive(Debug, Clone)]
pub enum Unanswered {
    Full,
    Stopped(Option<Report>),
    Crashed(Option<Report>),
    NoReply,
    Problem(Problem),
    /// Like `NoReply`: the actor has forwarded the ask, which failed with this message.
    ForwardFailed(String),
}

/// Returns all places. Their positions are sent to other nodes, so new ones go to the end.
fn places(message: &'static str) -> [Place; 12] {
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
    ]
}

/// Returns the label of an actor of another node that has no stand-in here.
pub(crate) fn foreign_label(text: &str) -> ActorLabel {
    ActorLabel::new("Remote", ActorId::NONE, Some(text.into()))
}

impl Report {
    /// Describes `reason`, with texts of a limited length.
    #[must_use]
    pub fn of(reason: &ExitReason) -> Report {
        Report::from(match reason {
            ExitReason::Normal => Ending::Normal,
            ExitReason::Shutdown => Ending::Shutdown,
            ExitReason::ShutdownFor(reason) => Ending::ShutdownFor(truncate(reason)),
            ExitReason::Killed => Ending::Killed,
            ExitReason::Crashed(crash) => crashed(&crash.truncated()),
            ExitReason::NodeLeft(departure) => Ending::NodeLeft {
                node: departure.node().to_owned(),
                reason: truncate(&departure.reason()),
            },
            ExitReason::Linked(exit) => {
                return Report {
                    linked: Some(truncate(exit.actor())),
                    ..Report::of(exit.reason())
                };
            }
        })
    }

    pub(crate) fn reason(self, actor: ActorLabel, variants: &[Variant]) -> ExitReason {
        if let Some(linked) = self.linked {
            let linked = foreign_label(&linked);
            let reason = Report::from(self.ending).reason(linked.clone(), &[]);
            return ExitReason::Linked(Exit::new(linked, 1, reason));
        }
        match self.ending {
            Ending::Normal => ExitReason::Normal,
            Ending::Shutdown => ExitReason::Shutdown,
            Ending::ShutdownFor(text) => {
                ExitReason::ShutdownFor(Box::new(ShutdownReason::Said(text.into())))
            }
            Ending::Killed => ExitReason::Killed,
            Ending::NodeLeft { node, reason } => ExitReason::NodeLeft(Departure::new(node, reason)),
            Ending::Crashed {
                place,
                message,
                is_panic,
                cause,
            } => {
                let mut names = variants.iter().map(Variant::name);
                let places = places(names.find(|name| *name == message).unwrap_or("?"));
                let place = *places.get(usize::from(place)).unwrap_or(&places[0]);
                let cause = match is_panic {
                    true => Cause::Panic(cause, None),
                    false => Cause::Error(Failure::msg(cause)),
                };
                ExitReason::Crashed(Crash::new(actor, place, cause))
            }
        }
    }
}

fn crashed(crash: &Crash) -> Ending {
    let message = match crash.place() {
        Place::Message(name) | Place::Ready(name) | Place::Factory(name) => name,
        _ => "",
    };
    let mut numbered = (0..).zip(places(message));
    let place = numbered.find(|(_, place)| *place == crash.place());
    Ending::Crashed {
        place: place.map_or(0, |(number, _)| number),
        message: message.to_owned(),
        is_panic: crash.is_panic(),
        cause: crash.cause(),
    }
}

impl From<Ending> for Report {
    fn from(ending: Ending) -> Report {
        let linked = None;
        Report { linked, ending }
    }
}

impl fmt::Display for Unanswered {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Unanswered::Full => "the mailbox was full",
            Unanswered::Stopped(_) => "the actor had stopped",
            Unanswered::Crashed(_) => "the actor crashed",
            Unanswered::NoReply | Unanswered::ForwardFailed(_) => "the actor did not reply",
            Unanswered::Problem(problem) => return problem.fmt(f),
        })
    }
}
