//! The row of one actor.

use std::rc::Rc;

use serde::Serialize;

use super::track::Track;

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct ActorRef {
    pub(crate) id: u64,
    pub(crate) name: Rc<str>,
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct Actor {
    pub(crate) id: u64,
    pub(crate) name: Rc<str>,
    pub(crate) protocol: &'static str,
    pub(crate) state: State,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) role: Role,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) parent: Option<u64>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) child_name: Option<Rc<str>>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) children: u32,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) group: Option<Rc<str>>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) dedicated: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) mail: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) capacity: Option<u64>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) oldest_mail: f64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) rate: f64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) mean: f64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) max: f64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) handled: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) failed: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) lost: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) returned: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) restarts: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) restarts_left: Option<u32>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) budget: Option<Budget>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) in_hand: Option<InHand>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) waits_for: Vec<Wait>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) breakers: Vec<Breaker>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) trouble: Option<Trouble>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) stuck: bool,
    #[serde(skip)]
    pub(crate) is_keyed: bool,
    #[serde(skip)]
    pub(crate) age: f64,
    /// The part of `mail` that waits in an open batch.
    #[serde(skip)]
    pub(crate) collected: u64,
    /// The part of `mail` that waits for a permit or is the output of a pipe, and its greatest age.
    #[serde(skip)]
    pub(crate) outside: u64,
    #[serde(skip)]
    pub(crate) oldest_outside: f64,
    #[serde(skip)]
    pub(crate) mail_by_variant: Vec<(&'static str, u64)>,
    #[serde(skip)]
    pub(crate) track: Track,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum State {
    Starting,
    #[default]
    Running,
    Paused,
    Restarting,
    Stopping,
    Ended,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Role {
    #[default]
    Worker,
    Supervisor,
    Pool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Trouble {
    Hurt,
    Cause,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Budget {
    pub(crate) left: u32,
    pub(crate) max: u32,
    pub(crate) within: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct InHand {
    pub(crate) message: &'static str,
    pub(crate) since: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Wait {
    pub(crate) actor: ActorRef,
    pub(crate) message: &'static str,
    pub(crate) kind: Awaited,
    #[serde(skip)]
    pub(crate) protocol: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Awaited {
    Answer,
    Capacity,
    Start,
    End,
    Command,
    Supervisor,
    Other,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Breaker {
    pub(crate) message: &'static str,
    pub(crate) state: Circuit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Circuit {
    Closed,
    HalfOpen,
    Open,
}

impl Actor {
    pub(crate) fn in_mailbox(&self) -> u64 {
        self.mail.saturating_sub(self.collected + self.outside)
    }

    pub(crate) fn reference(&self) -> ActorRef {
        ActorRef {
            id: self.id,
            name: Rc::clone(&self.name),
        }
    }

    /// Returns the key of its node in the graph.
    pub(crate) fn group_key(&self) -> &str {
        self.group.as_deref().unwrap_or(self.protocol)
    }
}

/// Finds an actor among rows that are ordered by id.
pub(crate) fn position(actors: &[Actor], id: u64) -> Option<usize> {
    actors.binary_search_by_key(&id, |actor| actor.id).ok()
}

pub(crate) fn find(actors: &[Actor], id: u64) -> Option<&Actor> {
    position(actors, id).map(|index| &actors[index])
}

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
