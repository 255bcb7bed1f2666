//! [`ShutdownState`]: how far a shutdown has come, and what it has killed or lost.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU8};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Duration;

use crate::id::ActorLabel;
use crate::system::registry::AnyActor;
use crate::system::shutdown::error::{DEFAULT_STOP_LIMIT, ShutdownError, Unfinished};
use crate::system::shutdown::losses::{Loss, Losses};
use crate::system::shutdown::schedule::{Moment, Schedule};
use crate::system::shutdown::sightings::Sightings;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// The steps of a shutdown, in their order.
#[derive(Clone, Copy)]
pub(crate) enum Step {
    /// Actors stop in their turns, and supervisors wait for the turns of their children.
    InOrder = 1,
    /// Supervisors wait for nothing outside their trees.
    TreesAreFree,
    /// All actors are told to stop, and none can be spawned or started.
    Closed,
}

/// The progress and the result of a shutdown, which is the same for all callers.
///
/// Callers do not wait for one another, since any of them may be a future that is not polled
/// again. An actor is added here before it is killed, so a caller that finds no actor left knows why.
#[derive(Default)]
pub(crate) struct ShutdownState {
    /// A [`Step`], or 0 before the shutdown.
    step: AtomicU8,
    begun: OnceLock<Begun>,
    /// The part of the limit that was left when the services learned of the shutdown.
    time_of_services: OnceLock<Duration>,
    pub(super) sightings: Sightings,
    /// `laggards.rs` has killed a child that was stopping, so that the next child of that tree has its turn.
    pub(super) has_killed_child: AtomicBool,
    outcome: Mutex<Outcome>,
    /// Its failure was written to the log.
    pub(crate) is_reported: AtomicBool,
}

pub(super) struct Begun {
    pub(super) schedule: Schedule,
    /// The time since the start of the system at which the shutdown kills the remaining actors. None without a limit.
    pub(super) deadline: Option<Duration>,
    /// False at the end of a simulation, which cuts all work off.
    pub(super) counts_losses: bool,
}

#[derive(Default)]
struct Outcome {
    /// The actors that did not stop within the limit, by number.
    killed: OrderedMap<u64, (Arc<dyn AnyActor>, Unfinished)>,
    /// The children that were killed earlier, by number.
    overdue: OrderedMap<u64, Overdue>,
    losses: Losses,
    result: Option<Result<(), ShutdownError>>,
}

struct Overdue {
    /// Weak, because the end of a simulation sets no result, which would release it.
    actor: Weak<dyn AnyActor>,
    label: ActorLabel,
    unfinished: Unfinished,
    /// See `ShutdownError::settings`.
    setting: Option<&'static str>,
}

impl ShutdownState {
    /// Returns true for the first call, whose values count.
    pub(super) fn begin(&self, begun: impl FnOnce() -> Begun) -> bool {
        self.begun.get_or_init(begun);
        self.advance(Step::InOrder)
    }

    /// Returns true if the shutdown had not come so far.
    pub(super) fn advance(&self, step: Step) -> bool {
        self.step.fetch_max(step as u8, SeqCst) < step as u8
    }

    pub(crate) fn has_reached(&self, step: Step) -> bool {
        self.step.load(SeqCst) >= step as u8
    }

    pub(super) fn schedule(&self) -> &Schedule {
        let begun = self.begun.get();
        &begun.expect("only a shutdown calls this").schedule
    }

    /// Returns the moment after which no stop waits for background work. Before the shutdown, that never comes.
    pub(crate) fn end_of_waits(&self, has_futures: bool) -> Moment {
        let schedule = self.begun.get().map(|it| &it.schedule);
        schedule.map_or_else(Moment::default, |it| match has_futures {
            true => it.after(it.time_for_order(false)),
            false => it.after(it.twelfths(8)),
        })
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.begun.get()?.deadline
    }

    /// Returns true for the first call.
    pub(super) fn tell_services(&self, time_left: Duration) -> bool {
        self.time_of_services.set(time_left).is_ok()
    }

    /// Returns None until the services know of the shutdown.
    pub(crate) fn time_of_services(&self) -> Option<Duration> {
        self.time_of_services.get().copied()
    }

    pub(crate) fn result(&self) -> Option<Result<(), ShutdownError>> {
        lock(&self.outcome).result.clone()
    }

    /// Makes the shutdown fail, if it has begun.
    pub(crate) fn note_loss(&self, count: usize, loss: impl FnOnce() -> Loss) {
        if count > 0 && self.begun.get().is_some_and(|it| it.counts_losses) {
            // It has values of the user's, so it is made, displayed and dropped without the lock.
            let loss = loss();
            let text = loss.to_string();
            let mut outcome = lock(&self.outcome);
            if outcome.result.is_none() {
                outcome.losses.add(&loss, text, count);
            }
        }
    }

    /// Notes the kill of a child before the limit. Only an actor's first kill is noted, here or in `add_killed`.
    pub(crate) fn add_overdue(&self, child: &Arc<dyn AnyActor>, setting: Option<&'static str>) {
        let overdue = Overdue {
            actor: Arc::downgrade(child),
            label: child.core().label(),
            unfinished: unfinished(&**child),
            setting,
        };
        let mut outcome = lock(&self.outcome);
        if !outcome.has(child.id.get()) {
            outcome.overdue.insert(child.id.get(), overdue);
        }
    }

    pub(super) fn add_killed(&self, actors: &[Arc<dyn AnyActor>]) {
        for actor in actors {
            let killed = (Arc::clone(actor), unfinished(&**actor));
            let mut outcome = lock(&self.outcome);
            if !outcome.has(actor.id.get()) {
                outcome.killed.insert(actor.id.get(), killed);
            }
        }
    }

    /// Sets the result, unless another caller has done so. Returns the result, and whether it was
    /// set by this call.
    pub(super) fn finish(
        &self,
        system: &str,
        limit: Duration,
    ) -> (Result<(), ShutdownError>, bool) {
        let mut outcome = lock(&self.outcome);
        if let Some(result) = &outcome.result {
            return (result.clone(), false);
        }
        let late = outcome.killed.take_all();
        let overdue = outcome.overdue.take_all();
        let alive = Vec::from_iter(overdue.iter().filter_map(|(_, it)| it.actor.upgrade()));
        let mut error = ShutdownError {
            system: system.into(),
            limit: if late.is_empty() && overdue.iter().all(|(_, it)| it.setting.is_some()) {
                DEFAULT_STOP_LIMIT
            } else {
                limit
            },
            killed: Vec::new(),
            unfinished: Vec::new(),
            settings: Vec::new(),
            stuck: Vec::new(),
            losses: std::mem::take(&mut outcome.losses),
        };
        for (_, (actor, unfinished)) in &late {
            error.killed.push(actor.core().label());
            error.unfinished.push(*unfinished);
        }
        for (_, child) in overdue {
            error.killed.push(child.label);
            error.unfinished.push(child.unfinished);
            error.settings.push(child.setting);
        }
        for actor in late.iter().map(|(_, (actor, _))| actor).chain(&alive) {
            if actor.is_given_up() {
                error.stuck.push(actor.core().label());
            }
        }
        let is_clean = error.killed.is_empty() && error.losses.is_empty();
        let result = if is_clean { Ok(()) } else { Err(error) };
        outcome.result = Some(result.clone());
        drop(outcome);
        drop((late, alive));
        (result, true)
    }
}

impl Outcome {
    fn has(&self, number: u64) -> bool {
        self.killed.get(&number).is_some() || self.overdue.get(&number).is_some()
    }
}

fn unfinished(actor: &dyn AnyActor) -> Unfinished {
    Unfinished {
        place: actor.place_of_own_work(),
        queued: actor.queued(),
    }
}
