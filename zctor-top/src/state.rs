//! The data from the inspector, and the user's choices.

use std::collections::HashSet;

use crate::api::{ActorDetail, ActorState, Event, Follow, Frame, Info, Live, Point};
use crate::request::{Answer, Control, Update};

/// As many events as the inspector keeps.
const EVENTS: usize = 3_000;

#[derive(Clone, Copy, Default, PartialEq)]
pub enum Page {
    #[default]
    Tree,
    Lists,
    Messages,
    Events,
    Flows,
    Checks,
    Kinds,
    Panels,
    Actor(u64),
    Event(u64),
    Follow(u64),
    Help,
}

/// The pages with a number key.
pub const TABS: [(Page, &str); 8] = [
    (Page::Tree, "tree"),
    (Page::Lists, "lists"),
    (Page::Messages, "messages"),
    (Page::Events, "events"),
    (Page::Flows, "flows"),
    (Page::Checks, "checks"),
    (Page::Kinds, "kinds"),
    (Page::Panels, "panels"),
];

/// The thing that Enter opens on a row.
#[derive(Clone, PartialEq)]
pub enum Link {
    Actor(u64),
    Event(u64),
    Message {
        protocol: String,
        message: String,
    },
    /// The actors of a protocol.
    Kind(String),
}

/// A page, and the user's position on it.
#[derive(Default)]
pub struct Place {
    pub page: Page,
    pub search: String,
    pub cursor: usize,
    /// The link under the cursor. The cursor follows it when rows move.
    pub link: Option<Link>,
    /// The first row in view.
    pub scroll: usize,
}

/// The order of siblings in the tree.
#[derive(Clone, Copy, Default, PartialEq)]
pub enum Order {
    #[default]
    Id,
    Mail,
    Rate,
    Mean,
    Restarts,
}

/// The receiver of the next key.
#[derive(Default)]
pub enum Mode {
    #[default]
    Browse,
    Search,
    Confirm(Control),
}

#[derive(Default)]
pub struct State {
    pub info: Option<Info>,
    pub ended: bool,
    pub newest: u64,
    pub points: Vec<Point>,
    events: Vec<Event>,
    present: Option<Frame>,
    pub past: Option<Box<Frame>>,
    pub actor: Option<Box<ActorDetail>>,
    pub actor_state: Option<(u64, ActorState)>,
    pub event: Option<Event>,
    pub follow: Option<Follow>,
    /// The error of the last request, while the inspector cannot be read.
    pub offline: Option<String>,
    /// A sentence in the last line, until the next key.
    pub notice: Option<String>,

    pub place: Place,
    /// The places that Esc returns to.
    pub trail: Vec<Place>,
    /// The number of the chosen frame; `None` for the present.
    pub moment: Option<u64>,
    pub folded: HashSet<u64>,
    pub order: Order,
    pub flows_by_actor: bool,
    pub mode: Mode,
}

impl State {
    /// Returns the frame that is shown.
    pub fn frame(&self) -> Option<&Frame> {
        self.past.as_deref().or(self.present.as_ref())
    }

    /// Returns the events up to a frame, the newest first.
    pub fn events_until(&self, frame: &Frame) -> impl Iterator<Item = &Event> {
        self.events
            .iter()
            .rev()
            .filter(|event| event.frame <= frame.n)
    }

    pub fn has_metrics(&self) -> bool {
        self.info.as_ref().is_some_and(|info| info.metrics != "off")
    }

    pub fn is_sampled(&self) -> bool {
        self.info
            .as_ref()
            .is_some_and(|info| info.metrics == "sampled")
    }

    pub fn has_controls(&self) -> bool {
        self.info.as_ref().is_some_and(|info| info.controls)
    }

    pub fn open(&mut self, page: Page) {
        if page != self.place.page {
            let place = Place {
                page,
                ..Place::default()
            };
            self.trail.push(std::mem::replace(&mut self.place, place));
        }
    }

    /// Moves through the history. A step past the newest frame returns to the present.
    pub fn travel(&mut self, frames: i64) {
        let Some(oldest) = self.points.first() else {
            return;
        };
        let wanted = self
            .moment
            .unwrap_or(self.newest)
            .saturating_add_signed(frames);
        self.moment = (wanted <= self.newest).then_some(wanted.max(oldest.n));
        if self.moment.is_none() {
            self.past = None;
        }
    }

    pub fn apply(&mut self, update: Update) {
        self.offline = None;
        self.take_news(update.live);
        for answer in update.answers {
            match answer {
                Ok(Answer::Frame(frame)) => self.past = self.moment.and(Some(frame)),
                Ok(Answer::Actor(actor)) => self.actor = Some(actor),
                Ok(Answer::State(id, state)) => self.actor_state = Some((id, state)),
                Ok(Answer::Event(event)) => self.event = Some(event),
                Ok(Answer::Follow(follow)) => self.follow = Some(follow),
                Ok(Answer::FollowStarted(follow)) => {
                    self.open(Page::Follow(follow.id));
                    self.follow = Some(follow);
                }
                Ok(Answer::KeysSearched) => {}
                Ok(Answer::Done(Control { verb, name, .. })) => {
                    self.notice = Some(format!("{verb} {name}: done"))
                }
                Err(error) => self.notice = Some(error.to_string()),
            }
        }
    }

    fn take_news(&mut self, live: Live) {
        self.info = Some(live.info);
        self.ended = live.ended;
        self.newest = live.n;
        self.points.extend(live.points);
        self.points.retain(|point| point.n >= live.oldest);
        let known = self.events.last().map(|event| event.n);
        self.events.extend(
            live.events
                .into_iter()
                .filter(|event| Some(event.n) > known),
        );
        self.events
            .drain(..self.events.len().saturating_sub(EVENTS));
        self.present = live.frame.or(self.present.take());
    }
}
