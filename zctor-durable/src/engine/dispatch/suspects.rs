//! Counts the attempts that end the whole process, for example by a stack overflow.
//!
//! Such an attempt cannot record itself afterwards, and recording each attempt in advance would cost a
//! commit. So attempts are recorded in advance only for the messages that a node has *inherited* from
//! one that ended uncleanly. A record that the next node finds is a *crash* of that message, which is
//! then a *suspect*. Most suspects are innocent, so each further *trial* proves more:
//!
//! | crashes | its trial begins | beside it |
//! |---|---|---|
//! | 1 | immediately | few such trials that began in the last second: the root of the number that wait |
//! | 2 | after a probation of at least 1 s | no such trial that began in the last second |
//! | 3 | after a probation of at least 3 s | no other trial at all |
//! | 4 | never: it is a dead letter | |
//!
//! So of n slow suspects, the first trials take about √n seconds, and about √n suspects get a second one.
//!
//! The *probation* tells a fatal message from a process that is killed again and again. The node must
//! first live twice as long without the message as the last node lived with it. Random kills can fit
//! that pattern by chance, so two rules ask for more:
//!
//! - If a node dies during a probation, the message was not the cause. Its probations then last 8 s.
//! - A fatal handler mostly ends its process immediately. If the last trial has run for a while, its
//!   crash counts only once the probations have grown to 15 s.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use zctor::extend::guard::lock;

use crate::backend::delivery::Waiting;
use crate::backend::rows::{Failure, Lane};
use crate::engine::tenure::Tenure;

/// The crashes that make a dead letter. The first exit of a process is not recorded.
pub(super) const FATAL: u32 = 4;

/// The milliseconds after which a trial's record gets the node's present uptime.
pub(super) const REFRESH: i64 = 250;

/// The milliseconds between two looks at suspects that wait for the trials of others.
const PAUSE: i64 = 20;

/// The uptime that a suspect is given if its node has died during its probation.
const ALIBI: i64 = 3_750;

/// The uptime from which a last trial counts, however long it has run.
const PROVEN: i64 = 15_000;

/// The uptime of a first trial includes at most this much of its wait for others. The next probation
/// would else grow with the number of innocent suspects. Later trials include all of it, so that kills
/// at a fixed interval cannot outlast a probation.
const COUNTED_WAIT: i64 = 5_000;

/// The first trials that may begin in one second, however few suspects wait.
const MIN_FIRST_TRIALS: usize = 8;

/// A job's trial delays the trials of tells and timers for at most this time, because a job may run
/// for hours.
const JOB_ALONE: i64 = 10_000;

const MAX_PROBATION: i64 = 5 * 60 * 1_000;

/// The `error` of a suspect.
const CRASHED: &str = "its process has ended during the attempt";

/// Returns the number of crashes of a message, including one that is not stored as such yet.
pub(super) fn crashes(waiting: &Waiting, tenure: &Tenure) -> u32 {
    waiting.failure.as_ref().map_or(0, |failure| {
        // After a clean handover, a record is from an attempt that has not begun or was cancelled.
        let is_foreign = failure.running_on > 0 && failure.running_on != tenure.term.node;
        let has_crashed = is_foreign && tenure.inheritance.is_some();
        failure.crashes.saturating_add(has_crashed.into())
    })
}

/// Returns true if the node before may have been handling this message when it ended.
pub(super) fn is_inherited(waiting: &Waiting, tenure: &Tenure) -> bool {
    let Waiting { message, .. } = waiting;
    (tenure.inheritance).is_some_and(|left| message.id <= left.last_id && message.due <= left.at)
}

/// Returns the milliseconds for which a node must have owned a suspect's key before its trial.
pub(super) fn probation(crashes: u32, last_uptime: i64) -> i64 {
    let least = match crashes {
        ..=1 => return 0,
        2 => 1_000,
        _ => 3_000,
    };
    // The record can be one refresh behind.
    let lived = last_uptime.saturating_add(REFRESH);
    lived.saturating_mul(2).clamp(least, MAX_PROBATION)
}

/// Returns the row of a message that waits on this node, after so many crashes.
pub(super) fn record(waiting: &Waiting, crashes: u32, tenure: &Tenure, now: i64) -> Failure {
    let Waiting { message, failure } = waiting;
    let mut row = failure
        .clone()
        .unwrap_or_else(|| Failure::first(message, now));
    let parked_here = -tenure.term.node;
    if row.running_on < 0 && row.running_on != parked_here && tenure.inheritance.is_some() {
        row.uptime = row.uptime.max(ALIBI);
    }
    if crashes > 0 {
        row.error = CRASHED.into();
    }
    Failure {
        due: message.due,
        crashes,
        running_on: parked_here,
        ..row
    }
}

/// Returns the row of an attempt that begins, from its row in waiting.
pub(super) fn begun(row: &Failure, uptime: i64) -> Failure {
    Failure {
        running_on: -row.running_on,
        uptime: uptime.max(row.uptime),
        ..row.clone()
    }
}

/// Like [`begun`], for a trial that has been running for a while.
pub(super) fn refreshed(row: &Failure, uptime: i64) -> Failure {
    let is_inconclusive = row.crashes + 1 == FATAL && uptime < PROVEN;
    Failure {
        crashes: row.crashes - u32::from(is_inconclusive),
        ..begun(row, uptime)
    }
}

/// Returns the row of a periodic timer's next tick, after `fatal` has become a dead letter. The tick
/// runs the same handler with the same message, so one more crash is proof enough.
pub(crate) fn next_tick(fatal: &Failure, due: i64) -> Failure {
    Failure {
        due,
        scheduled: due,
        crashes: FATAL - 1,
        running_on: 0,
        uptime: PROVEN / 2,
        error: "the timer pauses, because its last tick has ended the process".into(),
        ..fatal.clone()
    }
}

/// Returns true if [`next_tick`] has made this row.
pub(crate) fn follows_fatal_tick(row: &Failure) -> bool {
    row.first_attempt < row.scheduled
}

/// An attempt of a suspect, until it is dropped.
pub(super) struct Trial {
    crashes: u32,
    begun: i64,
    /// The time for which the node has lived without the message.
    lived: i64,
    is_job: bool,
}

impl Trial {
    /// Returns the `uptime` for its row.
    pub(super) fn uptime(&self, now: i64) -> i64 {
        self.lived + now - self.begun
    }
}

/// The trials of all enums of a store.
#[derive(Default)]
pub(crate) struct Trials(Mutex<Running>);

#[derive(Default)]
struct Running {
    trials: Vec<Weak<Trial>>,
    /// A last trial waits for the others to end, so until then no other begins. The second time is for
    /// jobs, and the first for all other messages.
    reserved_until: [i64; 2],
    /// The numbers of the suspects that wait, by enum and by their crashes.
    parked: BTreeMap<Arc<str>, [usize; FATAL as usize]>,
}

impl Trials {
    /// Returns how many suspects with so many crashes may begin their trials. One that must wait asks
    /// again after `PAUSE`.
    pub(super) fn capacity(&self, crashes: u32, is_job: bool, now: i64) -> usize {
        lock(&self.0).capacity(crashes, is_job, now)
    }

    /// Begins a trial, if it may. Its suspect has waited for `probation`, and then for `waited`.
    pub(super) fn begin(
        &self,
        crashes: u32,
        (probation, waited): (i64, i64),
        is_job: bool,
        now: i64,
    ) -> Option<Arc<Trial>> {
        let running = &mut *lock(&self.0);
        (running.capacity(crashes, is_job, now) > 0).then(|| {
            let trial = Arc::new(Trial {
                crashes,
                begun: now,
                is_job,
                lived: match crashes {
                    ..=1 => waited.min(COUNTED_WAIT),
                    _ => probation + waited,
                },
            });
            running.trials.push(Arc::downgrade(&trial));
            trial
        })
    }

    /// Returns the enums that have waiting suspects with several crashes, and the number of those.
    pub(crate) fn parked(&self) -> Vec<(Arc<str>, usize)> {
        let running = lock(&self.0);
        let counts = running.parked.iter();
        let counts = counts.map(|(kind, counts)| (Arc::clone(kind), counts[2..].iter().sum()));
        counts.filter(|(_, count)| *count > 0).collect()
    }
}

impl Running {
    fn capacity(&mut self, crashes: u32, is_job: bool, now: i64) -> usize {
        self.trials.retain(|trial| trial.strong_count() > 0);
        let counts = |trial: &Arc<Trial>| is_job || !trial.is_job || now - trial.begun < JOB_ALONE;
        let trials = Vec::from_iter(self.trials.iter().filter_map(Weak::upgrade).filter(counts));
        let most = match crashes {
            ..=1 => {
                let parked = self.parked.values().map(|counts| counts[1]);
                parked.sum::<usize>().isqrt().max(MIN_FIRST_TRIALS)
            }
            2 => 1,
            _ => {
                let waits_for_job = is_job && trials.iter().any(|trial| trial.is_job);
                self.reserved_until[usize::from(waits_for_job)..].fill(now + 5 * PAUSE);
                return usize::from(trials.is_empty());
            }
        };
        let is_reserved = now < self.reserved_until[usize::from(is_job)];
        if is_reserved || trials.iter().any(|trial| trial.crashes > 2) {
            return 0;
        }
        let is_rival = |trial: &&Arc<Trial>| trial.crashes == crashes && now - trial.begun < 1_000;
        most.saturating_sub(trials.iter().filter(is_rival).count())
    }
}

/// A suspect that waits for its trial.
pub(super) struct Suspect {
    pub(super) lane: Lane,
    pub(super) id: i64,
    pub(super) due: i64,
    pub(super) crashes: u32,
    /// The engine's uptime at which its probation ends.
    pub(super) from: i64,
}

/// The suspects of one enum that wait.
#[derive(Default)]
pub(super) struct Parked {
    kind: Arc<str>,
    are_jobs: bool,
    /// By their crashes, and then by the end of the probation and by ID.
    queues: [BTreeMap<(i64, i64), Suspect>; FATAL as usize],
    paused_until: i64,
}

impl Parked {
    pub(super) fn new(kind: &Arc<str>, are_jobs: bool) -> Parked {
        Parked {
            kind: Arc::clone(kind),
            are_jobs,
            ..Parked::default()
        }
    }

    pub(super) fn add(&mut self, suspect: Suspect, trials: &Trials) {
        self.queues[suspect.crashes as usize].insert((suspect.from, suspect.id), suspect);
        self.publish(trials);
    }

    fn publish(&self, trials: &Trials) {
        let counts = self.queues.each_ref().map(BTreeMap::len);
        let kind = Arc::clone(&self.kind);
        lock(&trials.0).parked.insert(kind, counts);
    }

    /// Ends the pause, because a trial has ended.
    pub(super) fn wake(&mut self) {
        self.paused_until = 0;
    }

    /// Takes the suspects whose trials may begin.
    pub(super) fn release(&mut self, trials: &Trials, now: i64) -> Vec<Suspect> {
        let mut released = Vec::new();
        if self.next_release().is_none_or(|time| time > now) {
            return released;
        }
        self.paused_until = now + PAUSE;
        for (crashes, queue) in self.queues.iter_mut().enumerate().rev() {
            let mut capacity = None;
            while let Some(first) = queue.first_entry().filter(|first| first.get().from <= now) {
                match capacity
                    .get_or_insert_with(|| trials.capacity(crashes as u32, self.are_jobs, now))
                {
                    0 => break,
                    capacity => *capacity -= 1,
                }
                released.push(first.remove());
            }
        }
        self.publish(trials);
        released
    }

    pub(super) fn next_release(&self) -> Option<i64> {
        let firsts = self.queues.iter().filter_map(|queue| queue.values().next());
        Some(firsts.map(|first| first.from).min()?.max(self.paused_until))
    }
}
