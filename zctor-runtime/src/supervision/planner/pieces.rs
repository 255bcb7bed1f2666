//! The expansion of a plan into actions, one piece at a time.
//!
//! A decision about many children names a range of keys. The planner comes to these children, and
//! changes their states, when it is asked for the piece that has their actions.

use std::ops::Range;

use crate::children::options::Restart;
use crate::children::record::Key;
use crate::supervision::plan::{Action, Batch, Part};
use crate::supervision::planner::{Planner, State};

impl Planner {
    /// Returns true if the plan has another piece.
    pub(crate) fn has_more(&self) -> bool {
        !self.parts.is_empty()
    }

    /// Returns the next actions of the plan, after the ones before were carried out. A piece may be
    /// empty although more follow.
    pub(crate) fn next_piece(&mut self) -> Vec<Action> {
        self.extend_piece(Vec::with_capacity(self.piece_steps))
    }

    /// Appends the next piece to an empty list.
    pub(crate) fn extend_piece(&mut self, mut piece: Vec<Action>) -> Vec<Action> {
        self.starts.clear();
        for _ in 0..self.piece_steps {
            let Some(part) = self.parts.pop_front() else {
                break;
            };
            piece.extend(self.step(part));
        }
        piece
    }

    /// Expands a part for one child, and puts the rest of the part back.
    fn step(&mut self, part: Part) -> Option<Action> {
        match part {
            Part::Action(action) => Some(action),
            Part::Add(mut keys, rules) => {
                self.add(keys.next()?, rules, 0);
                self.parts.push_front(Part::Add(keys, rules));
                None
            }
            Part::Start(mut keys) => {
                let (key, child) = self.children.next_in(&mut keys)?;
                self.parts.push_front(Part::Start(keys));
                child.set(State::Running, &mut self.significant);
                child.start += 1;
                child.since = self.now;
                self.starts.push(key);
                Some(Action::Start {
                    child: key,
                    start: child.start,
                })
            }
            Part::StopGroup { keys, ended, batch } => self.batch_last_child(keys, ended, batch),
            Part::StopAll(mut keys, mut children) => {
                let Some((key, child)) = self.children.next_in(&mut keys) else {
                    let keep = false;
                    return (!children.is_empty()).then_some(Action::Stop { children, keep });
                };
                let before = child.set(State::Stopped, &mut self.significant);
                if before == State::Running {
                    children.push(key);
                }
                self.parts.push_front(Part::StopAll(keys, children));
                matches!(before, State::Restarting { .. }).then_some(Action::Release(key))
            }
            Part::Forget(mut keys) => {
                let (key, _) = self.children.next_back_in(&mut keys)?;
                self.parts.push_front(Part::Forget(keys));
                self.forget(key);
                Some(Action::Forget(key))
            }
        }
    }

    /// Adds the last child of a group to the batch. Returns the stop of a batch that is complete.
    fn batch_last_child(
        &mut self,
        mut keys: Range<Key>,
        ended: Key,
        mut batch: Option<Batch>,
    ) -> Option<Action> {
        let Some((key, child)) = self.children.next_back_in(&mut keys) else {
            return self.stop_batch(batch?);
        };
        let rules = child.rules;
        let complete = batch.take_if(|batch| !batch.takes(rules));
        // The child that has ended may wait for its retry already.
        if key != ended {
            if child.set(State::Stopped, &mut self.significant) == State::Running {
                let children = Vec::new();
                batch
                    .get_or_insert(Batch { rules, children })
                    .children
                    .push(key);
            } else if rules.restart == Restart::Temporary {
                self.forget(key);
            }
        }
        self.parts
            .push_front(Part::StopGroup { keys, ended, batch });
        self.stop_batch(complete?)
    }

    fn stop_batch(&mut self, Batch { rules, children }: Batch) -> Option<Action> {
        let keep = rules.restart != Restart::Temporary;
        if !keep {
            let keys = *children.last()?..*children.first()? + 1;
            self.parts.push_front(Part::Forget(keys));
        }
        Some(Action::Stop { children, keep })
    }
}
