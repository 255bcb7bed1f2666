//! The latest counts of waiting work, and the stored rows that cannot be read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicI64};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;

use super::health::ages::Ages;
use super::health::lateness::Lateness;
use super::health::retries::Retries;
use crate::backend::Survey;
use crate::backend::rows::Address;

/// The most unreadable rows that are remembered for reports.
const MAX_UNREADABLE: usize = 100;

/// The milliseconds for which a survey counts as fresh.
const FRESH: i64 = 1_000;

/// The time in which the only host of a kind is expected back from a restart.
const RESTART: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct Findings {
    survey: Mutex<Arc<Survey>>,
    /// The kinds that run on any node of a shared store.
    hosted: Mutex<BTreeSet<Arc<str>>>,
    /// The time at which each kind has last lost its only host.
    abandoned_at: Mutex<BTreeMap<Arc<str>, Instant>>,
    /// The kinds that were reported because no enum claims them.
    pub(super) unclaimed: Mutex<BTreeSet<Arc<str>>>,
    /// The workers whose jobs wait for a free slot, and the engine's uptime since which some always have.
    pub(super) saturated: Mutex<BTreeMap<Arc<str>, i64>>,
    pub(crate) ages: Mutex<Ages>,
    pub(crate) lateness: Mutex<Lateness>,
    /// The kinds of which a shard has no owner that this node reaches.
    pub(crate) unreached: Mutex<BTreeSet<Arc<str>>>,
    pub(crate) retries: Retries,
    /// Spares each tell the lock.
    has_crowded: AtomicBool,
    requested_at: AtomicI64,
    /// The errors, by actor and by whether the row is a message.
    unreadable: Mutex<BTreeMap<(Address, bool), String>>,
}

impl Findings {
    pub(crate) fn survey(&self) -> Arc<Survey> {
        Arc::clone(&lock(&self.survey))
    }

    pub(super) fn note_loss(&self, at: i64) {
        Arc::make_mut(&mut lock(&self.survey)).loss = Some(at);
    }

    pub(super) fn update(&self, survey: Survey, now: i64) {
        lock(&self.ages).update(&survey, now);
        lock(&self.lateness).update(&survey, now);
        self.has_crowded.store(!survey.crowded.is_empty(), Relaxed);
        *lock(&self.survey) = Arc::new(survey);
    }

    pub(crate) fn hosted(&self) -> BTreeSet<Arc<str>> {
        lock(&self.hosted).clone()
    }

    /// Returns true if a kind has a host, or has lost one that may only be restarting.
    pub(super) fn is_hosted(&self, kind: &str, now: Instant) -> bool {
        let hosted = lock(&self.hosted);
        let is_recent = |at: &Instant| now.saturating_duration_since(*at) < RESTART;
        hosted.contains(kind) || lock(&self.abandoned_at).get(kind).is_some_and(is_recent)
    }

    /// Returns true if the only host of a kind has just failed to come back in time.
    pub(crate) fn set_hosted(&self, kinds: BTreeSet<Arc<str>>, now: Instant) -> bool {
        let hosted = &mut *lock(&self.hosted);
        let abandoned = hosted
            .difference(&kinds)
            .map(|kind| (Arc::clone(kind), now));
        let mut abandoned_at = lock(&self.abandoned_at);
        abandoned_at.extend(abandoned);
        abandoned_at.retain(|kind, _| !kinds.contains(kind));
        *hosted = kinds;
        let awaited = abandoned_at.len();
        abandoned_at.retain(|_, at| now.saturating_duration_since(*at) < RESTART);
        abandoned_at.len() < awaited
    }

    /// Returns true about once a second. The caller then requests a survey.
    pub(crate) fn take_turn(&self, now: i64) -> bool {
        let is_due = now.abs_diff(self.requested_at.load(Relaxed)) >= FRESH.unsigned_abs();
        if is_due {
            self.requested_at.store(now, Relaxed);
        }
        is_due
    }

    /// Returns the number of tells that wait for an actor, if they are many.
    pub(crate) fn backlog(&self, to: &Address) -> Option<u64> {
        if !self.has_crowded.load(Relaxed) {
            return None;
        }
        let survey = self.survey();
        let place = survey.crowded.binary_search_by(|(other, _)| other.cmp(to));
        Some(survey.crowded[place.ok()?].1)
    }

    /// Replaces one actor's number in the last survey. None removes the actor from the crowded ones.
    pub(super) fn set_backlog(&self, to: &Address, tells: Option<u64>) {
        let survey = &mut *lock(&self.survey);
        let place = survey.crowded.binary_search_by(|(other, _)| other.cmp(to));
        match (place, tells) {
            (Ok(place), Some(tells)) => Arc::make_mut(survey).crowded[place].1 = tells,
            (Ok(place), None) => drop(Arc::make_mut(survey).crowded.remove(place)),
            (Err(place), Some(tells)) => Arc::make_mut(survey)
                .crowded
                .insert(place, (to.clone(), tells)),
            (Err(_), None) => {}
        }
        self.has_crowded.store(!survey.crowded.is_empty(), Relaxed);
    }

    /// Notes a row that cannot be read. Returns true if that is news.
    pub(crate) fn add_unreadable(&self, of: &Address, is_message: bool, error: &str) -> bool {
        let mut rows = lock(&self.unreadable);
        rows.len() < MAX_UNREADABLE
            && rows
                .insert((of.clone(), is_message), error.to_owned())
                .is_none()
    }

    /// Notes that such a row could be read, or is gone.
    pub(crate) fn clear_unreadable(&self, of: &Address, is_message: bool) {
        let mut rows = lock(&self.unreadable);
        if !rows.is_empty() {
            rows.remove(&(of.clone(), is_message));
        }
    }

    pub(crate) fn unreadable(&self) -> Vec<(Address, String)> {
        let rows = lock(&self.unreadable);
        rows.iter()
            .map(|((of, _), error)| (of.clone(), error.clone()))
            .collect()
    }
}
