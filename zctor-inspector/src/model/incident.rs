//! Troubles that only events show.

use super::actor::ActorRef;
use super::recurrence::{Quote, Recurrence};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mishap {
    /// The runtime broke a deadlock.
    Deadlock,
    /// A child crashed in its factory or at its start.
    NotStarted,
    /// A supervisor needed more restarts than it allows.
    GaveUp,
    /// A child of `spawn_child` has used up its own budget.
    OutOfRestarts,
}

/// The actor whose crash has caused a mishap, or the failure of a tree.
#[derive(Debug)]
pub(crate) struct Crashed {
    pub(crate) who: ActorRef,
    pub(crate) protocol: &'static str,
    /// The number of the crash's event.
    pub(crate) event: Option<u64>,
}

/// The recent mishaps of one sort in one kind of actor.
#[derive(Debug)]
pub(crate) struct Incident {
    pub(crate) mishap: Mishap,
    pub(crate) protocol: &'static str,
    pub(crate) recent: Recurrence,
    /// A clause such as `packer panicked with "out of tape"`. It is empty if nothing crashed.
    pub(crate) cause: Quote,
    /// The actor in `cause`. It and the other fields describe one of the mishaps.
    pub(crate) crashed: Option<Crashed>,
    pub(crate) who: ActorRef,
    pub(crate) others: Vec<ActorRef>,
    pub(crate) detail: String,
    pub(crate) event: Option<u64>,
}

impl Incident {
    pub(crate) fn new(mishap: Mishap, protocol: &'static str, who: ActorRef) -> Incident {
        Incident {
            mishap,
            protocol,
            recent: Recurrence::default(),
            cause: Quote::default(),
            crashed: None,
            who,
            others: Vec::new(),
            detail: String::new(),
            event: None,
        }
    }
}

/// A root supervisor that has failed permanently.
#[derive(Debug)]
pub(crate) struct DeadTree {
    pub(crate) who: ActorRef,
    pub(crate) protocol: &'static str,
    pub(crate) at: f64,
    /// True if the program has declared that it can work without this tree.
    pub(crate) is_optional: bool,
    pub(crate) gave_up: bool,
    pub(crate) crashed: Option<Crashed>,
    pub(crate) is_panic: bool,
    pub(crate) cause: String,
}
