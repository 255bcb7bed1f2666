//! The ring of the last frames, with their points and events.

use std::collections::VecDeque;
use std::mem::take;

use hyper::body::Bytes;

use super::lists::top;
use crate::model::event::Event;
use crate::model::frame::{FRAMES, Point};
use crate::model::health::Health;

/// The events that a frame keeps when there are too many in all.
const EVENT_SHARE: usize = 10;

pub(crate) struct Moment {
    pub(crate) point: Point,
    /// The encoded frame, which all clients share.
    pub(crate) frame: Bytes,
    pub(crate) events: Vec<Event>,
}

#[derive(Default)]
pub(crate) struct History {
    moments: VecDeque<Moment>,
    /// The events whose frames have left the ring, but which a problem still cites. Oldest first.
    evidence: Vec<Event>,
}

impl History {
    /// Adds a moment, and drops the oldest one except for the events that `health` cites.
    pub(super) fn push(&mut self, moment: Moment, health: &Health) {
        if self.moments.len() == FRAMES
            && let Some(oldest) = self.moments.pop_front()
        {
            self.evidence.extend(oldest.events);
        }
        self.evidence.retain(|event| health.cites(event.n));
        self.moments.push_back(moment);
        // A storm of events thins out its own frames, and leaves the time before it.
        let mut total: usize = self.moments.iter().map(|moment| moment.events.len()).sum();
        for Moment { events, .. } in &mut self.moments {
            if total > FRAMES * EVENT_SHARE && events.len() > EVENT_SHARE {
                total -= events.len() - EVENT_SHARE;
                *events = top(take(events), EVENT_SHARE, |event| {
                    (health.cites(event.n), event.level, event.has_backtrace)
                });
                events.sort_by_key(|event| event.n);
                events.shrink_to_fit();
            }
        }
    }

    /// Returns the moments after frame `n`, oldest first.
    pub(crate) fn since(&self, n: u64) -> impl DoubleEndedIterator<Item = &Moment> {
        let first = self.moments.partition_point(|moment| moment.point.n <= n);
        self.moments.range(first..)
    }

    /// Returns all events, oldest first.
    pub(crate) fn events(&self) -> impl Iterator<Item = &Event> {
        let in_ring = self.moments.iter().flat_map(|moment| &moment.events);
        self.evidence.iter().chain(in_ring)
    }

    /// Clears `has_backtrace` of the events whose backtrace is no longer kept.
    pub(super) fn forget_backtraces(&mut self, is_kept: impl Fn(u64) -> bool) {
        let in_ring = self.moments.iter_mut().flat_map(|it| &mut it.events);
        for event in self.evidence.iter_mut().chain(in_ring) {
            event.has_backtrace = event.has_backtrace && is_kept(event.n);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::event::Kind;

    #[test]
    fn storm_of_events_leaves_the_crashes_of_all_frames() {
        let mut history = History::default();
        for n in 1..=400 {
            let kind = |index| {
                if index == 50 {
                    Kind::Crashed
                } else {
                    Kind::Restarted
                }
            };
            let event = |index| Event {
                n: n * 100 + index,
                ..Event::new(0.0, kind(index), None, String::new())
            };
            let moment = Moment {
                point: Point {
                    n,
                    ..Point::default()
                },
                frame: Bytes::new(),
                events: (0..100).map(event).collect(),
            };
            history.push(moment, &Health::default());
        }
        assert!(history.since(0).map(|moment| moment.point.n).eq(101..=400));
        assert_eq!(history.events().count(), 3000);
        assert_eq!(
            history
                .events()
                .filter(|event| event.kind == Kind::Crashed)
                .count(),
            300
        );
        assert!(history.events().is_sorted_by_key(|event| event.n));
    }
}
