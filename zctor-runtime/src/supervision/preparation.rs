//! The work on the table that comes before a plan for many children, in turns.

use std::ops::Range;

use crate::children::record::{ALL_KEYS, Key};
use crate::children::table::ChildTable;
use crate::children::turns::TURN;
use crate::supervision::plan::Event;
use crate::supervision::planner::Planner;

pub(crate) enum Preparation {
    /// Gives the declared children with these keys to a new planner.
    Declare(Range<Key>),
    /// Adds `count` more workers to a pool. `first` is the first that was added.
    Grow { count: usize, first: Option<Key> },
    /// Finds the last `count` of the `listed` workers of a pool, then unlists them in one step.
    Shrink { count: usize, listed: Range<Key> },
}

impl Preparation {
    pub(crate) fn resize(from: usize, to: usize) -> Preparation {
        let count = from.abs_diff(to);
        match to > from {
            true => Preparation::Grow { count, first: None },
            false => Preparation::Shrink {
                count,
                listed: ALL_KEYS,
            },
        }
    }

    /// Does the work of one turn. Returns the event for the planner if all is done.
    pub(crate) fn advance(&mut self, table: &ChildTable, planner: &mut Planner) -> Option<Event> {
        match self {
            Preparation::Declare(keys) => table
                .restore(keys, |key, child| {
                    planner.add(key, child.spec.rules, child.start)
                })
                .then_some(Event::Start),
            Preparation::Grow { count, first } => {
                let new = table.add_workers(take_turn(count));
                let (from, to) = (*first.get_or_insert(new.start), new.end);
                (*count == 0).then(|| match table.record(from, |child| child.spec.rules) {
                    Some(rules) => Event::AddAll { from, to, rules },
                    // No worker was added, and the plan only answers.
                    None => Event::RemoveFrom(Key::MAX),
                })
            }
            Preparation::Shrink { count, listed } => {
                table.skip_last(take_turn(count), listed);
                (*count == 0).then(|| {
                    table.unlist_from(listed.end);
                    Event::RemoveFrom(listed.end)
                })
            }
        }
    }
}

/// Takes the children of one turn from a count.
fn take_turn(count: &mut usize) -> usize {
    let taken = TURN.min(*count);
    *count -= taken;
    taken
}
