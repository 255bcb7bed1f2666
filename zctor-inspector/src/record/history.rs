//! The ring of the last frames, with their points and events.

use std::collections::VecDeque;
use std::mem::take;

use hyper::body::Bytes;

use super::lists::top;
use crate::model::event::Event;
use crate::model::frame::{FRAMES, Point};

/// The events that a frame keeps when there are too many in all.
const EVENT_SHARE: usize = 10;

pub(crate) struct Moment {
    pub(crate) point: Point,
    /// The encoded frame, which all clients share.
    pub(crate) frame: Bytes,
    pub(crate) events: Vec<Event>,
}

#[derive(Default)]
pub(crate) struct History(VecDeque<Moment>);

impl History {
    pub(super) fn push(&mut self, moment: Moment) {
        if self.0.len() == FRAMES {
            self.0.pop_front();
        }
        self.0.push_back(moment);
        // A storm of events thins out its own frames, and leaves the time before it.
        let mut total: usize = self.0.iter().map(|moment| moment.events.len()).sum();
        for Moment { events, .. } in &mut self.0 {
            if total > FRAMES * EVENT_SHARE && events.len() > EVENT_SHARE {
                total -= events.len() - EVENT_SHARE;
                *events = top(take(events), EVENT_SHARE, |event| {
                    (event.level, event.has_backtrace)
                });
                events.sort_by_key(|event| event.n);
                events.shrink_to_fit();
            }
        }
    }

    /// Returns the moments after frame `n`, oldest first.
    pub(crate) fn since(&self, n: u64) -> impl DoubleEndedIterator<Item = &Moment> {
        self.0
            .range(self.0.partition_point(|moment| moment.point.n <= n)..)
    }

    pub(crate) fn events(&self) -> impl DoubleEndedIterator<Item = &Event> {
        self.0.iter().flat_map(|moment| &moment.events)
    }

    /// Clears `has_backtrace` of the events before number `n`.
    pub(super) fn forget_backtraces_before(&mut self, n: u64) {
        let events = self.0.iter_mut().flat_map(|moment| &mut moment.events);
        events
            .take_while(|event| event.n < n)
            .for_each(|event| event.has_backtrace = false);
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
            history.push(Moment {
                point: Point {
                    n,
                    ..Point::default()
                },
                frame: Bytes::new(),
                events: (0..100).map(event).collect(),
            });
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
