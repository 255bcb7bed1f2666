//! [`Surveyor`]: the task that counts all waiting work on request, and its latest result.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicI64};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::extend::guard::lock;

use super::ages::Ages;
use super::kinds::Kinds;
use super::lateness::Lateness;
use crate::backend::batch::Batch;
use crate::backend::lookup::{Matches, start_of_kind};
use crate::backend::records::Address;
use crate::backend::{Head, KindSurvey, LATE, Survey};
use crate::base::ids::{IdClock, MessageId};
use crate::base::time::{Uptime, WallTime, millis};
use crate::engine::hook::CommitHook;
use crate::engine::meters::Activity;
use crate::engine::queue::Queue;
use crate::engine::shared::Engine;
use crate::format::body::{NEVER, time_of_job};

/// The time in which a program is expected to start all its durable enums.
const GRACE: Duration = Duration::from_secs(30);

/// The milliseconds for which a survey is considered fresh.
const FRESH: u64 = 1_000;

const RETRY: Duration = Duration::from_secs(3);

pub(crate) struct Surveyor {
    engine: Arc<Engine>,
    pub(crate) kinds: Kinds,
    requests: Queue<()>,
    refreshed_at: AtomicI64,
    survey: Mutex<Arc<Survey>>,
    /// True if `survey` lists an actor with many waiting tells. Without this flag, each tell would have to lock
    /// `survey`.
    has_crowded: AtomicBool,
    ages: Mutex<Ages>,
    lateness: Mutex<Lateness>,
    /// The kinds that were reported because no enum claims them.
    unclaimed: Mutex<BTreeSet<Arc<str>>>,
}

impl Surveyor {
    pub(crate) fn new(engine: &Arc<Engine>) -> Arc<Surveyor> {
        Arc::new(Surveyor {
            engine: Arc::clone(engine),
            kinds: Kinds::default(),
            requests: Queue::default(),
            refreshed_at: AtomicI64::new(0),
            survey: Mutex::default(),
            has_crowded: AtomicBool::new(false),
            ages: Mutex::default(),
            lateness: Mutex::default(),
            unclaimed: Mutex::default(),
        })
    }

    /// Requests a new count of the waiting work.
    pub(crate) fn request(&self) {
        self.requests.push(());
    }

    /// Like [`request`](Surveyor::request), but at most once a second.
    pub(crate) fn refresh(&self) {
        let now = self.engine.now();
        if now.0.abs_diff(self.refreshed_at.load(Relaxed)) >= FRESH {
            self.refreshed_at.store(now.0, Relaxed);
            self.request();
        }
    }

    pub(crate) fn survey(&self) -> Arc<Survey> {
        Arc::clone(&lock(&self.survey))
    }

    pub(crate) fn ages(&self) -> Ages {
        lock(&self.ages).clone()
    }

    /// Notes that a node has joined or left, or that shards have moved.
    pub(crate) fn note_move(&self) {
        lock(&self.lateness).note_move(self.engine.now());
    }

    /// Returns true if a kind has late timers that no move explains.
    pub(crate) fn stays_late(&self, kind: &str) -> bool {
        lock(&self.lateness).is_problem(kind)
    }

    pub(crate) fn note_loss(&self, at: WallTime) {
        Arc::make_mut(&mut lock(&self.survey)).loss = Some(at);
    }

    /// Returns true while the program may still be starting its enums.
    pub(crate) fn is_starting(&self) -> bool {
        self.engine.uptime() < Uptime::START + millis(GRACE)
    }

    /// Returns true if an enum with this stored name runs on any node, or its only node may be restarting.
    pub(crate) fn is_claimed(&self, kind: &str) -> bool {
        self.kinds.runs_here(kind) || self.kinds.is_hosted(kind, self.engine.system.now())
    }

    /// Returns the number of tells that wait for an actor, if they are many.
    pub(super) fn backlog(&self, to: &Address) -> Option<u64> {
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

    /// Requests a survey, so that an enum that was renamed is reported even without an inspector.
    pub(crate) async fn request_after_start(self: Arc<Self>) {
        self.engine.system.sleep(GRACE).await;
        self.request();
    }

    pub(crate) async fn run(self: Arc<Self>) {
        let engine = &self.engine;
        let mut last_took = RETRY;
        while !self.requests.take_all().await.is_empty() {
            let begun = engine.system.now();
            let is_starting = self.is_starting();
            let now = engine.now();
            let survey = engine.backend.survey(now, self.kinds.lowest_backlog());
            let survey = engine.timed(Activity::Survey, survey).await;
            engine
                .meters
                .surveyed(survey.as_ref().err(), engine.uptime());
            let has_failed = survey.is_err();
            if let Ok(mut survey) = survey {
                self.date_scheduled_jobs(&mut survey, now).await;
                if !is_starting {
                    self.report_unclaimed(&survey);
                }
                lock(&self.ages).update(&survey, now);
                lock(&self.lateness).update(&survey, now);
                self.has_crowded.store(!survey.crowded.is_empty(), Relaxed);
                *lock(&self.survey) = Arc::new(survey);
            }
            let took = engine.since(begun);
            let pause = pause_after_survey(took, has_failed, &mut last_took);
            if !pause.is_zero() {
                engine.system.sleep(pause).await;
            }
        }
    }

    /// A job with a start time keeps the ID from when it was stored, and would seem to have waited since then. Its
    /// key has the time at which it became due, so an old ID is raised to the time in the worker's first key.
    async fn date_scheduled_jobs(&self, survey: &mut Survey, now: WallTime) {
        for KindSurvey { kind, oldest, .. } in &mut survey.kinds {
            let Some(oldest) = oldest.as_mut().filter(|id| id.sent_at() < now - LATE) else {
                continue;
            };
            let first =
                self.engine
                    .backend
                    .sent(Arc::default(), start_of_kind(Arc::clone(kind)), 0);
            if let Ok(Matches {
                next: Some((lane, id)),
                ..
            }) = first.await
                && let Some(due) = time_of_job(&lane.to.key, id)
            {
                *oldest = MessageId::new(IdClock::at(due), 0).max(*oldest);
            }
        }
    }

    fn report_unclaimed(&self, survey: &Survey) {
        for name in survey.kinds.iter().map(|kind| &kind.kind) {
            if !self.is_claimed(name) && lock(&self.unclaimed).insert(Arc::clone(name)) {
                self.engine.warn(format_args!(
                    "no enum claims the stored kind {name:?}, so its tells and timers wait; start its \
                     actors or its worker, or give a renamed enum `#[tag({name:?})]`; if you have removed it \
                     and will not roll back, `store.retire({name:?})` deletes its data permanently"
                ));
            }
        }
    }
}

impl CommitHook for Surveyor {
    /// Requests a survey if a message was stored for a kind that no enum claims, so that the kind is reported.
    fn stored(&self, batch: &Batch, _: &[Head]) {
        let mut last = None;
        for message in batch.new_messages().filter(|message| message.due != NEVER) {
            let kind = &message.lane.to.kind;
            // A batch is sorted by kind, so this takes the locks once for each.
            if last.replace(kind) != Some(kind)
                && !self.is_claimed(kind)
                && !self.is_starting()
                && !lock(&self.unclaimed).contains(kind)
            {
                self.request();
            }
        }
    }

    fn closed(&self) {
        drop(self.requests.close());
    }
}

/// A survey reads every waiting tell, so surveys get at most a fifth of the time. One that has waited
/// through an outage must not keep the health out of date afterwards, so the pause depends on the faster
/// of the last two that succeeded.
fn pause_after_survey(took: Duration, has_failed: bool, last_took: &mut Duration) -> Duration {
    if has_failed {
        // A failure can be immediate, and each commit may request another survey.
        (4 * took).clamp(Duration::from_millis(100), RETRY)
    } else {
        4 * took.min(std::mem::replace(last_took, took))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn surveys_that_wait_for_a_lock_do_not_delay_the_first_one_after_it() {
        let mut last_took = Duration::from_millis(5);
        let mut pause = |took, has_failed| {
            pause_after_survey(Duration::from_millis(took), has_failed, &mut last_took).as_millis()
        };
        assert_eq!(pause(0, true), 100);
        assert_eq!(pause(3_000, true), 3_000);
        assert_eq!(pause(2_900, false), 20);
        // Now the store is large.
        assert_eq!(pause(2_900, false), 11_600);
    }
}
