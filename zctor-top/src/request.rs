//! One round of calls to the API: the new frames, the user's actions, and the data of the open
//! page.

use std::fmt;

use serde::de::IgnoredAny;

use crate::api::{self, ActorDetail, ActorState, Event, Follow, Frame, Live};
use crate::client::Client;
use crate::error::Error;

/// The data that the screen needs next, and the actions that the user has confirmed.
pub struct Request {
    /// The inspector's instance and its newest frame, as far as known.
    pub(crate) known: Option<(String, u64)>,
    pub(crate) flows: bool,
    pub(crate) calls: Vec<Call>,
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request").finish_non_exhaustive()
    }
}

pub(crate) enum Call {
    Frame(u64),
    Actor(u64),
    State(u64),
    Event(u64),
    Follow(u64),
    SearchKeys(String),
    StartFollow { protocol: String, message: String },
    Control(Control),
}

/// A pause, resume, stop, kill or restart of an actor.
pub(crate) struct Control {
    pub verb: &'static str,
    pub id: u64,
    pub name: String,
}

/// The responses to a [`Request`]. Pass them to [`App::apply`](crate::App::apply).
pub struct Update {
    pub(crate) live: Live,
    pub(crate) answers: Vec<Result<Answer, Error>>,
}

impl fmt::Debug for Update {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Update").finish_non_exhaustive()
    }
}

pub(crate) enum Answer {
    Frame(Box<Frame>),
    Actor(Box<ActorDetail>),
    State(u64, ActorState),
    Event(Event),
    Follow(Follow),
    FollowStarted(Follow),
    KeysSearched,
    Done(Control),
}

impl Request {
    /// Sends the HTTP requests one after another, and blocks until each has a response or has
    /// failed.
    ///
    /// # Errors
    ///
    /// Fails if the inspector's new frames cannot be fetched. The errors of the other calls, for
    /// example of a refused kill, are part of the update: see [`Update::complete`].
    pub fn fetch(self, client: &Client) -> Result<Update, Error> {
        let flows = if self.flows { "&flows=1" } else { "" };
        let live: Live = match &self.known {
            Some((_, since)) => client.get(&format!("live?since={since}{flows}"))?,
            None => client.get("live")?,
        };
        if live.info.api != api::VERSION {
            return Err(client.no_inspector(format!("its API has version {}", live.info.api)));
        }
        if self
            .known
            .is_some_and(|(instance, _)| instance != live.info.instance)
        {
            // The program has started again, and the ids in the calls now mean other actors.
            return Ok(Update {
                live: client.get("live")?,
                answers: Vec::new(),
            });
        }
        let answers = self
            .calls
            .into_iter()
            .map(|call| call.make(client))
            .collect();
        Ok(Update { live, answers })
    }
}

impl Call {
    fn make(self, client: &Client) -> Result<Answer, Error> {
        Ok(match self {
            Call::Frame(n) => Answer::Frame(client.get(&format!("frames/{n}"))?),
            Call::Actor(id) => Answer::Actor(client.get(&format!("actors/{id}"))?),
            Call::State(id) => Answer::State(
                id,
                match client.get(&format!("actors/{id}/state")) {
                    // An actor that has ended keeps its row for some frames, but has no state.
                    Err(Error::Refused(text)) => ActorState { text, cut: false },
                    state => state?,
                },
            ),
            Call::Event(n) => Answer::Event(client.get(&format!("events/{n}"))?),
            Call::Follow(id) => Answer::Follow(client.get(&format!("follows/{id}"))?),
            Call::SearchKeys(text) => client.search_keys(&text).map(|_| Answer::KeysSearched)?,
            Call::StartFollow { protocol, message } => Answer::FollowStarted(
                client.post("follows", &[("protocol", &protocol), ("message", &message)])?,
            ),
            Call::Control(control) => {
                client
                    .post::<IgnoredAny>(&format!("actors/{}/{}", control.id, control.verb), &[])?;
                Answer::Done(control)
            }
        })
    }
}

impl Update {
    /// Returns the update if all of its calls have succeeded.
    ///
    /// # Errors
    ///
    /// Returns the error of the first call that has failed.
    pub fn complete(self) -> Result<Update, Error> {
        let answers = self
            .answers
            .into_iter()
            .map(|answer| answer.map(Ok))
            .collect::<Result<_, _>>()?;
        Ok(Update {
            live: self.live,
            answers,
        })
    }
}
