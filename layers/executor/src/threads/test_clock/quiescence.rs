//! Counts the tasks of the systems that share the clock of a test, to find out when all are idle.
//!
//! A task counts as queued from the moment that it is scheduled, and as running from there to the
//! end of its turn. What it schedules meanwhile, itself included, is counted before that end. So
//! when the count is zero, nothing happens until a message comes from another thread, another
//! runtime wakes a task, or the clock moves.
//!
//! A turn that blocks its thread for long, or waits with `.wait()`, counts as idle.

use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};
use std::time::Duration;

use crate::StallHandler;
use crate::task::TaskTag;
use crate::test_waits::{Pause, WaitObserver, observe_waits};
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::platform::Instant;

#[derive(Default)]
pub(crate) struct Quiescence {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    systems: OrderedMap<u64, System>,
    turns: OrderedMap<u64, TaskRun>,
    /// The last number that a system or a turn was given.
    number: u64,
    /// The number of threads that wait in [`Quiescence::settle`].
    waiting: usize,
}

struct System {
    /// Tasks and jobs that wait for a thread.
    queued: usize,
    /// A turn that takes longer counts as idle.
    blocked_after: Duration,
    stall_handler: Option<Weak<dyn StallHandler>>,
}

/// A task or a job that a thread runs.
struct TaskRun {
    system: u64,
    /// None for a job.
    task: Option<TaskTag>,
    since: Instant,
    /// The `.wait()` that the thread is in.
    pause: Option<Pause>,
}

/// The activity of one system.
#[derive(Clone)]
pub(crate) struct Activity {
    all: Arc<Quiescence>,
    pub(crate) system: u64,
}

impl Quiescence {
    pub(crate) fn join(self: &Arc<Quiescence>, blocked_after: Duration) -> Activity {
        let mut state = lock(&self.state);
        let number = state.next_number();
        let system = System {
            queued: 0,
            blocked_after,
            stall_handler: None,
        };
        state.systems.insert(number, system);
        Activity {
            all: Arc::clone(self),
            system: number,
        }
    }

    pub(crate) fn is_idle(&self) -> bool {
        lock(&self.state).is_idle(Instant::now())
    }

    /// Waits until all systems are idle. After `limit` it returns a text that names what still runs.
    pub(crate) fn settle(&self, limit: Duration) -> Result<(), String> {
        let begun = Instant::now();
        let mut state = lock(&self.state);
        state.waiting += 1;
        let settled = loop {
            let now = Instant::now();
            if state.is_idle(now) {
                break Ok(());
            }
            let left = limit.saturating_sub(now.saturating_duration_since(begun));
            if left.is_zero() {
                break Err((state.active_turns(now), state.queued()));
            }
            let left = left.min(state.next_blocked(now));
            let waited = self.changed.wait_timeout(state, left);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        };
        state.waiting -= 1;
        drop(state);
        settled.map_err(|(turns, queued)| describe(turns, queued))
    }

    /// Changes the state, and tells the threads that wait for it.
    fn update<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = lock(&self.state);
        let result = change(&mut state);
        if state.waiting > 0 {
            self.changed.notify_all();
        }
        result
    }
}

impl State {
    fn next_number(&mut self) -> u64 {
        self.number += 1;
        self.number
    }

    fn is_idle(&self, now: Instant) -> bool {
        self.queued() == 0 && !self.turns.iter().any(|(_, turn)| self.is_active(turn, now))
    }

    fn queued(&self) -> usize {
        self.systems.iter().map(|(_, system)| system.queued).sum()
    }

    fn is_active(&self, turn: &TaskRun, now: Instant) -> bool {
        // None: the system has ended.
        let left = self.until_blocked(turn, now);
        match &turn.pause {
            // A woken turn is active again, however long it has waited.
            Some(pause) => pause.is_over() && left.is_some(),
            None => left.is_some_and(|left| !left.is_zero()),
        }
    }

    /// Returns the time after which a turn counts as idle. None if its system has ended.
    fn until_blocked(&self, turn: &TaskRun, now: Instant) -> Option<Duration> {
        let system = self.systems.get(&turn.system)?;
        let taken = now.saturating_duration_since(turn.since);
        Some(system.blocked_after.saturating_sub(taken))
    }

    /// Returns the time after which the next turn counts as idle.
    fn next_blocked(&self, now: Instant) -> Duration {
        let left = self.turns.pick(|turn| self.until_blocked(turn, now));
        let left = left.into_iter().filter(|left| !left.is_zero());
        left.min().unwrap_or(Duration::MAX)
    }

    fn active_turns(&self, now: Instant) -> Vec<ActiveRun> {
        self.turns.pick(|turn| {
            let system = self.systems.get(&turn.system)?;
            let active = (turn.task, system.stall_handler.clone());
            self.is_active(turn, now).then_some(active)
        })
    }
}

type ActiveRun = (Option<TaskTag>, Option<Weak<dyn StallHandler>>);

/// Describes what is active. Called without the lock, since it asks the system for names.
fn describe(turns: Vec<ActiveRun>, queued: usize) -> String {
    let mut text = String::new();
    for (task, stall_handler) in turns {
        let Some(task) = task else {
            text.push_str("blocking work goes on; ");
            continue;
        };
        let name = stall_handler.and_then(|it| it.upgrade()?.describe(task));
        text.push_str(name.as_deref().unwrap_or("a task beside the actors"));
        text.push_str(" is at work; ");
    }
    match queued {
        0 => text.push_str("nothing waits for a worker"),
        1 => text.push_str("1 task waits for a worker"),
        _ => text.push_str(&format!("{queued} tasks wait for a worker")),
    }
    text
}

impl Activity {
    fn change_queued(&self, change: impl FnOnce(usize) -> usize) {
        self.all.update(|state| {
            if let Some(system) = state.systems.get_mut(&self.system) {
                system.queued = change(system.queued);
            }
        });
    }

    /// Counts a task or a job that is queued.
    pub(crate) fn queued(&self) {
        self.change_queued(|queued| queued + 1);
    }

    /// Counts a queued task or job that is dropped.
    pub(crate) fn dropped(&self) {
        self.change_queued(|queued| queued.saturating_sub(1));
    }

    /// Counts a queued task, or without a tag a job, as running on this thread until the result is
    /// dropped.
    pub(crate) fn begin(&self, task: Option<TaskTag>) -> Running {
        let mut state = lock(&self.all.state);
        if let Some(system) = state.systems.get_mut(&self.system) {
            system.queued = system.queued.saturating_sub(1);
        }
        let number = state.next_number();
        let turn = TaskRun {
            system: self.system,
            task,
            since: Instant::now(),
            pause: None,
        };
        state.turns.insert(number, turn);
        drop(state);
        let turn = Arc::new(CurrentRun(Arc::clone(&self.all), number));
        let outer = observe_waits(Some(Arc::clone(&turn) as Arc<dyn WaitObserver>));
        Running { turn, outer }
    }

    pub(crate) fn set_stall_handler(&self, stall_handler: Weak<dyn StallHandler>) {
        if let Some(system) = lock(&self.all.state).systems.get_mut(&self.system) {
            system.stall_handler = Some(stall_handler);
        }
    }

    /// Removes a system that ends.
    pub(crate) fn leave(&self) {
        let left = self.all.update(|state| state.systems.remove(&self.system));
        drop(left);
    }
}

/// A turn that runs until this is dropped.
pub(crate) struct Running {
    turn: Arc<CurrentRun>,
    /// The observer of the turn that this one is a part of.
    outer: Option<Arc<dyn WaitObserver>>,
}

impl Drop for Running {
    fn drop(&mut self) {
        drop(observe_waits(self.outer.take()));
        let CurrentRun(all, number) = &*self.turn;
        let ended = all.update(|state| state.turns.remove(number));
        drop(ended);
    }
}

/// A turn, as it observes the waits on its thread.
struct CurrentRun(Arc<Quiescence>, u64);

impl CurrentRun {
    fn update(&self, change: impl FnOnce(&mut TaskRun)) {
        self.0
            .update(|state| state.turns.get_mut(&self.1).map(change));
    }
}

impl WaitObserver for CurrentRun {
    fn waits(&self, pause: Pause) {
        self.update(|turn| turn.pause = Some(pause));
    }

    fn goes_on(&self) {
        self.update(|turn| {
            turn.pause = None;
            // The time of the wait does not count.
            turn.since = Instant::now();
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_millis(20);
    const LONG: Duration = Duration::from_secs(10);

    #[test]
    fn idle_when_queued_tasks_have_had_their_turn() {
        let all = Arc::new(Quiescence::default());
        let activity = all.join(Duration::MAX);
        assert!(all.is_idle());
        activity.queued();
        assert!(!all.is_idle());
        let turn = activity.begin(Some(TaskTag::BACKGROUND));
        activity.queued();
        drop(turn);
        let told = all.settle(LIMIT);
        assert_eq!(told, Err("1 task waits for a worker".to_owned()));
        drop(activity.begin(Some(TaskTag::BACKGROUND)));
        assert_eq!(all.settle(LONG), Ok(()));
    }

    #[test]
    fn turn_that_blocks_its_thread_counts_as_idle() {
        let all = Arc::new(Quiescence::default());
        let (activity, other) = (all.join(LIMIT), all.join(Duration::MAX));
        activity.queued();
        let turn = activity.begin(None);
        assert!(!all.is_idle());
        assert_eq!(all.settle(LONG), Ok(()));
        other.queued();
        assert!(!all.is_idle());
        other.leave();
        assert!(all.is_idle());
        drop(turn);
    }

    #[test]
    fn dropped_job_does_not_count() {
        let all = Arc::new(Quiescence::default());
        let activity = all.join(LIMIT);
        activity.queued();
        assert!(!all.is_idle());
        activity.dropped();
        assert!(all.is_idle());
    }

    #[test]
    fn turn_counts_again_after_a_long_wait() {
        let all = Arc::new(Quiescence::default());
        let activity = all.join(LIMIT);
        activity.queued();
        let turn = activity.begin(None);
        // It has blocked its thread for longer than the limit.
        assert_eq!(all.settle(LONG), Ok(()));
        let number = lock(&all.state).turns.first_key().unwrap();
        CurrentRun(Arc::clone(&all), number).goes_on();
        assert!(!all.is_idle(), "its time begins anew");
        drop(turn);
        assert!(all.is_idle());
    }
}
