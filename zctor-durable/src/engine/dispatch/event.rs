//! [`Event`]: what the rest of a node tells a dispatcher.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::lock;

use super::offers::Offer;
use super::turn::{Ended, Ticket};
use crate::backend::rows::Lane;
use crate::engine::queue::Queue;

pub(crate) enum Event {
    Stored(Stored),
    /// Tells may have been stored without an announcement.
    Sweep,
    /// This node has new shards of the kind.
    Gained,
    /// The attempts of these messages are recorded, so their handlers may run.
    Recorded(Vec<Ticket>),
    Ended(Ended),
}

/// The new messages of one commit.
#[derive(Default)]
pub(crate) struct Stored {
    pub(crate) tells: Vec<NewTells>,
    /// The timers that are due already, with their times.
    pub(crate) due_timers: Vec<(Lane, i64)>,
    /// The earliest time of the other timers.
    pub(crate) next_timer: Option<i64>,
    /// The earliest time at which a message is tried again.
    pub(crate) next_retry: Option<i64>,
}

/// The tells that one commit has added to a lane.
pub(crate) struct NewTells {
    pub(crate) lane: Lane,
    /// The ID of the first.
    pub(crate) first: i64,
    pub(crate) offer: Option<Offer>,
}

/// The queues of the dispatchers, by kind.
#[derive(Default)]
pub(crate) struct Dispatchers(Mutex<BTreeMap<Arc<str>, Arc<Queue<Event>>>>);

impl Dispatchers {
    pub(super) fn add(&self, kind: &Arc<str>) -> Arc<Queue<Event>> {
        Arc::clone(lock(&self.0).entry(Arc::clone(kind)).or_default())
    }

    /// Does nothing for a kind that does not run here. Its dispatcher will begin with a sweep.
    pub(crate) fn notify(&self, kind: &str, event: Event) {
        let queue = lock(&self.0).get(kind).cloned();
        if let Some(queue) = queue {
            drop(queue.push(event, 0));
        }
    }

    fn all(&self) -> Vec<Arc<Queue<Event>>> {
        lock(&self.0).values().cloned().collect()
    }

    pub(crate) fn sweep_all(&self) {
        for queue in self.all() {
            drop(queue.push(Event::Sweep, 0));
        }
    }

    pub(crate) fn close(&self) {
        self.all().iter().for_each(|queue| drop(queue.close()));
    }
}
