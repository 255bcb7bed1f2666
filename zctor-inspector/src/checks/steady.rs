//! Keeps problems from flapping.
//!
//! Many conditions come and go while their cause lasts. For example, an actor whose handlers each
//! take 6 s is stuck in only one frame of six. So a problem stays for a few frames after its
//! condition, and keeps its beginning, its severity and its position in the list.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::facts::Facts;
use super::finding::Key;
use super::merge::Candidate;
use super::stalls::PAUSED;
use crate::model::actor::{State, find};
use crate::model::health::{Check, Severity};

/// The number of frames for which a problem outlasts its condition.
pub(super) const HOLD: u64 = 6;

/// The problems of the last frames.
#[derive(Debug, Default)]
pub(crate) struct Memory {
    frame: u64,
    known: BTreeMap<Key, Known>,
    /// The problems of the frame before, in the order in which they were shown.
    order: Vec<Key>,
}

#[derive(Debug)]
struct Known {
    candidate: Candidate,
    /// The last frame in which it was found, and in which it was critical.
    found_in: u64,
    critical_in: Option<u64>,
    /// The last frame in which other actors waited for its actor.
    awaited_in: Option<u64>,
    /// The problem of which it was last a symptom, and the time.
    explained_by: Option<(Key, f64)>,
}

impl Memory {
    /// Returns a problem that is still being reported.
    pub(super) fn reported(&self, key: &Key) -> Option<&Candidate> {
        self.known.get(key).map(|known| &known.candidate)
    }

    /// Forgets the pauses whose actors have been resumed. A pause is a command, so it does not flap.
    pub(super) fn end_pauses(&mut self, facts: &Facts<'_>) {
        let is_paused =
            |id: &u64| find(facts.actors, *id).is_some_and(|it| it.state == State::Paused);
        let ended = self.known.extract_if(.., |key, known| {
            key.topic == PAUSED[1] && !known.candidate.blamed.iter().any(is_paused)
        });
        let ended: Vec<_> = ended.map(|(key, _)| key).collect();
        // A pause also explains the requests that have failed since the frame before.
        for (cause, at) in self.known.values_mut().flat_map(|it| &mut it.explained_by) {
            if ended.contains(cause) {
                *at = facts.clock.now;
            }
        }
    }

    /// Adds the candidates of a frame, and returns them with those that are still held.
    pub(super) fn hold(&mut self, found: Vec<Candidate>) -> Vec<Candidate> {
        self.frame += 1;
        let now = self.frame;
        self.known.retain(|_, known| now - known.found_in <= HOLD);
        for mut candidate in found {
            candidate.was_shown = self.order.contains(&candidate.key);
            let problem = &mut candidate.problem;
            let mut critical_in = (problem.severity == Severity::Critical).then_some(now);
            let mut explained_by = None;
            let mut awaited_in = (!problem.chain.is_empty()).then_some(now);
            if let Some(old) = self.known.remove(&candidate.key) {
                explained_by = old.explained_by;
                // Callers with a timeout wait for a stuck actor in some frames, and not in others.
                let before = &old.candidate.problem;
                if let Some(frame) = old.awaited_in.filter(|frame| now - frame <= HOLD)
                    && awaited_in.is_none()
                    && (&problem.who, problem.count) == (&before.who, before.count)
                {
                    problem.text.clone_from(&before.text);
                    awaited_in = Some(frame);
                }
                problem.since = problem.since.min(old.candidate.problem.since);
                critical_in = critical_in.or(old.critical_in.filter(|frame| now - frame <= HOLD));
            }
            if critical_in.is_some() {
                problem.severity = Severity::Critical;
            }
            let known = Known {
                candidate,
                found_in: now,
                critical_in,
                explained_by,
                awaited_in,
            };
            self.known.insert(known.candidate.key.clone(), known);
        }
        // A symptom that has ceased ends with its cause, and does not take over the headline.
        let outlasts_cause = |known: &Known| {
            let cause = known.explained_by.as_ref();
            cause.is_some_and(|(key, at)| {
                !self.known.contains_key(key) && known.candidate.seen_at <= *at
            })
        };
        let current = self.known.values().filter(|known| !outlasts_cause(known));
        current.map(|known| known.candidate.clone()).collect()
    }

    /// Notes the symptoms that have become parts of these problems.
    pub(super) fn note_symptoms(&mut self, problems: &[Candidate], now: f64) {
        for cause in problems {
            for symptom in &cause.ties.absorbed {
                if let Some(known) = self.known.get_mut(symptom) {
                    known.explained_by = Some((cause.key.clone(), now));
                }
            }
        }
    }

    /// Sorts problems by severity. Among equally severe ones, those that were shown keep their order.
    pub(super) fn sort(&mut self, problems: &mut [Candidate]) {
        let shown: BTreeMap<_, _> = self.order.iter().zip(0..).collect();
        problems.sort_by(|a, b| a.problem.since.total_cmp(&b.problem.since));
        problems.sort_by_cached_key(|each| {
            let position = shown.get(&each.key).copied().unwrap_or(usize::MAX);
            // These wait for an operator, and must not keep a new problem off the first line.
            let is_past = matches!(
                each.key.check,
                Check::Added("store_dead_letters" | "store_history")
            );
            (
                Reverse(each.problem.severity),
                is_past,
                position,
                each.key.check,
            )
        });
        self.order = problems.iter().map(|each| each.key.clone()).collect();
    }
}
