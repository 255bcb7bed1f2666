//! [`State`]: what a node knows of one worker's queue, and its choice of the next jobs. It does no I/O.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::sync::Arc;

use super::hosts::Hosts;
use super::slots::{Limit, Slots};
use super::suspects::{Trial, needs_probe};
use super::window::Window;
use crate::backend::jobs::{CLAIMED, NodeSet};
use crate::backend::lookup::Listed;
use crate::backend::records::{Failure, RunningOn};
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime, WallTime};
use crate::engine::shared::Engine;
use crate::engine::tenure::{KindShards, Term};
use crate::format::body::Body;
use crate::format::json::shard_of;
use crate::work::poison::crashes::{MAX_CRASHES, begun, cooldown};
use crate::work::poison::isolation::Isolation;

/// The age from which the window of waiting jobs must be read again before a job is taken from it. An older window
/// may lack a retry or a sender that should go first.
const FRESH: Millis = 1_000;

/// After so many failures in a row, a node keeps to its shards, until it has not failed for `FAILING`. A broken node
/// is the fastest, and would else use up an attempt of nearly every job.
const STREAK: u32 = 8;
const FAILING: Millis = 5_000;

/// The variants of unreadable jobs are remembered for longer than such a job pauses.
const DISTRUST: Millis = 60_000;
const MAX_UNREADABLE: usize = 64;

/// A job that this node has chosen, with the claim that it stores for it.
pub(super) struct Choice {
    pub(super) job: Listed,
    pub(super) record: Failure,
    pub(super) term: Arc<Term>,
    pub(super) trial: Option<Trial>,
    /// True if the claim passes the shared limits by, so the handler must not run.
    pub(super) is_exempt: bool,
}

impl Choice {
    pub(super) fn is_parked(&self) -> bool {
        matches!(self.record.running_on, RunningOn::Parked(_))
    }
}

/// A job from its choice until the outcome of its last commit.
pub(super) struct Taken {
    pub(super) term: Arc<Term>,
    /// Dropping it cancels the attempt.
    pub(super) stop: Option<oneshot::Sender<()>>,
    pub(super) is_stopped: bool,
}

impl Taken {
    /// Returns the entry of the blocking work that an attempt has left behind.
    pub(super) fn without_job(of: &Choice, stop: oneshot::Sender<()>) -> Taken {
        Taken {
            term: Arc::clone(&of.term),
            stop: Some(stop),
            is_stopped: false,
        }
    }

    pub(super) fn stop(&mut self) {
        (self.stop, self.is_stopped) = (None, true);
    }
}

pub(super) struct State {
    pub(super) hosts: Hosts,
    pub(super) is_limited: bool,
    /// The variants of which a job could not be read here, each until it is trusted again.
    unreadable: Vec<(String, Uptime)>,
    pub(super) slots: Slots,
    pub(super) window: Window,
    pub(super) read_at: Uptime,
    /// The size of the window at which it is read again, if the store has more jobs.
    pub(super) refill_at: Option<usize>,
    /// The time from which the store may have jobs that the last search has not found.
    pub(super) search_at: Option<Uptime>,
    /// Set if a claim may be stored that no task will end.
    pub(super) needs_review: bool,
    /// Set if other nodes should look for jobs.
    pub(super) has_released: bool,
    pub(super) taken: BTreeMap<MessageId, Taken>,
    /// The jobs that were let go since the last search began, so that the window may still show them.
    pub(super) ended: HashSet<MessageId>,
    /// Jobs that a shared limit has refused. They keep their turns.
    pub(super) refused: VecDeque<Listed>,
    /// The jobs during which a process has ended, which wait for an isolated attempt: see `suspects.rs`. Each has
    /// the time at which its wait began.
    pub(super) suspects: Vec<(Choice, Uptime)>,
    pub(super) starts: usize,
    /// Until then the node keeps to its shards, because another one has claimed the same jobs.
    pub(super) contended_until: Uptime,
    failures: (u32, Uptime),
    /// The time since which some job has always been waiting.
    pub(super) waiting_since: Option<Uptime>,
    pub(super) next_retry: Option<WallTime>,
    /// Set if jobs may have begun to wait since the index of deadlines was read.
    pub(super) has_unseen_deadlines: bool,
}

/// The surroundings of one round of choices.
pub(super) struct Moment {
    pub(super) now: Uptime,
    pub(super) time: WallTime,
    pub(super) owned: KindShards,
    pub(super) term: Arc<Term>,
}

impl Moment {
    /// Returns None if the node must take no job. One that is cut off, or on a former primary, has no shards.
    pub(super) fn of(engine: &Engine, kind: &str) -> Option<Moment> {
        let owned = engine.owned.of(kind);
        let term = Arc::clone(&owned.any_open()?.term);
        (!engine.is_stopping()).then(|| Moment {
            now: engine.uptime(),
            time: engine.now(),
            owned,
            term,
        })
    }

    pub(super) fn is_too_late_for(&self, job: &Listed) -> bool {
        let deadline = Body::parse(&job.message.body).header.deadline;
        deadline.is_some_and(|end| end <= self.time)
    }

    pub(super) fn owns(&self, job: &Listed) -> bool {
        let shard = shard_of(&job.message.lane.to.key);
        self.owned.tenure(shard).is_some()
    }
}

impl State {
    pub(super) fn new(concurrency: usize, is_limited: bool) -> State {
        State {
            hosts: Hosts::default(),
            is_limited,
            unreadable: Vec::new(),
            slots: Slots::new(concurrency),
            window: Window::default(),
            read_at: Uptime::START,
            refill_at: None,
            search_at: Some(Uptime::START),
            needs_review: true,
            has_released: false,
            taken: BTreeMap::new(),
            ended: HashSet::new(),
            refused: VecDeque::new(),
            suspects: Vec::new(),
            starts: 0,
            contended_until: Uptime::START,
            failures: (0, Uptime::START),
            waiting_since: None,
            next_retry: None,
            has_unseen_deadlines: true,
        }
    }

    /// A node that has gone may have left claims, and retries that were waiting for it.
    pub(super) fn set_hosts(&mut self, hosts: Hosts) {
        self.hosts = hosts;
        self.needs_review = true;
        self.search_from(Uptime::START);
    }

    pub(super) fn search_from(&mut self, time: Uptime) {
        self.search_at = Some(self.search_at.map_or(time, |at| at.min(time)));
    }

    /// Notes a job that any node may take from this time on.
    pub(super) fn expect_retry(&mut self, due: WallTime) {
        self.next_retry = Some(self.next_retry.map_or(due, |next| next.min(due)));
        self.has_released = true;
    }

    pub(super) fn has_waiting(&self) -> bool {
        !self.window.is_empty() || !self.refused.is_empty() || self.refill_at.is_some()
    }

    pub(super) fn is_stale(&self, now: Uptime) -> bool {
        now - self.read_at >= FRESH
    }

    pub(super) fn is_low(&self) -> bool {
        self.window.len() <= self.refill_at.unwrap_or(0)
    }

    pub(super) fn is_failing(&self, now: Uptime) -> bool {
        self.failures.0 >= STREAK && now - self.failures.1 < FAILING
    }

    pub(super) fn note_failure(&mut self, now: Uptime) {
        self.failures = (self.failures.0.saturating_add(1), now);
    }

    pub(super) fn note_success(&mut self) {
        self.failures.0 = 0;
    }

    pub(super) fn let_go(&mut self, id: MessageId) {
        /// A search clears `ended`, but a node that learns of all jobs from their commits never searches. So the
        /// set is also cleared at this size. A forgotten job only costs a claim that fails.
        const MAX_ENDED: usize = 1 << 14;
        self.taken.remove(&id);
        if self.ended.len() >= MAX_ENDED {
            self.ended.clear();
        }
        self.ended.insert(id);
    }

    /// Drops waiting jobs that have given up.
    pub(super) fn forget(&mut self, gone: &HashSet<MessageId>) {
        let waits = |job: &Listed| !gone.contains(&job.message.id);
        self.window.retain(waits);
        self.refused.retain(waits);
        for (suspect, _) in self.suspects.extract_if(.., |(it, _)| !waits(&it.job)) {
            self.taken.remove(&suspect.job.message.id);
        }
        self.search_from(Uptime::START);
    }

    /// Chooses a job for each free slot.
    pub(super) fn choose(&mut self, at: &Moment, isolation: &Isolation) -> Vec<Choice> {
        let mut chosen = self.choose_probes(at.now, isolation);
        loop {
            // Even without a free slot, or a running job would be reported as waiting.
            self.window.skip(|job| {
                self.taken.contains_key(&job.message.id) || self.ended.contains(&job.message.id)
            });
            if !self.slots.may_claim(at.now) {
                break;
            }
            let next = match self.refused.pop_front() {
                None if !self.is_stale(at.now) => self.window.next(),
                // This copy of the job may be out of date, so it is read again. The job may have given up on
                // another node, and be back from the dead letters without its deadline.
                Some(job) if at.is_too_late_for(&job) => {
                    self.search_from(Uptime::START);
                    continue;
                }
                refused => refused,
            };
            let Some(job) = next else { break };
            chosen.extend(self.take(job, at));
        }
        chosen
    }

    /// Returns None if the job is left to another node.
    pub(super) fn take(&mut self, job: Listed, at: &Moment) -> Option<Choice> {
        let is_left = self.is_failing(at.now) && job.failure.is_none() && !at.owns(&job);
        if is_left || self.taken.contains_key(&job.message.id) {
            return None;
        }
        let earlier = job.failure.clone();
        let mut record = earlier.unwrap_or_else(|| Failure::first(&job.message, at.time));
        if !record.has_begun() {
            (record.first_attempt, record.uptime) = (at.time, 0);
        }
        record.due = CLAIMED;
        record.running_on = if needs_probe(&record) {
            RunningOn::Parked(at.term.node)
        } else {
            self.slots.reserve();
            RunningOn::Begun(at.term.node)
        };
        let taken = Taken {
            term: Arc::clone(&at.term),
            stop: None,
            is_stopped: false,
        };
        self.taken.insert(job.message.id, taken);
        self.starts += 1;
        Some(Choice {
            is_exempt: self.is_limited && self.will_not_run(&job, at),
            job,
            record,
            term: Arc::clone(&at.term),
            trial: None,
        })
    }

    pub(super) fn note_unreadable(&mut self, job: &Listed, now: Uptime) {
        let variant = Body::parse(&job.message.body).variant();
        self.unreadable
            .retain(|(other, until)| other != variant && now < *until);
        self.unreadable.truncate(MAX_UNREADABLE);
        self.unreadable.push((variant.to_owned(), now + DISTRUST));
    }

    /// Returns true if the job will give up, or probably cannot be read. After a rollback, such jobs would use up
    /// the rate. One that can be read after all is released without `failed_on`, and then gets an ordinary claim.
    fn will_not_run(&self, job: &Listed, at: &Moment) -> bool {
        let (body, record) = (Body::parse(&job.message.body), job.failure.as_ref());
        let is_doubted =
            |(variant, until): &(String, Uptime)| variant == body.variant() && at.now < *until;
        body.header.deadline.is_some_and(|end| end <= at.time)
            || record.is_some_and(|it| it.crashes >= MAX_CRASHES)
            || record.is_none_or(|it| it.failed_on() != NodeSet::default())
                && self.unreadable.iter().any(is_doubted)
    }

    fn choose_probes(&mut self, now: Uptime, isolation: &Isolation) -> Vec<Choice> {
        let (mut chosen, mut is_refused) = (Vec::new(), [false; MAX_CRASHES as usize]);
        let mut index = 0;
        while let Some((choice, since)) = self.suspects.get(index)
            && self.slots.may_claim(now)
        {
            let crashes = choice.record.crashes;
            let cooldown = cooldown(crashes, choice.record.uptime);
            let waited = now - *since - cooldown;
            if waited >= 0 && !is_refused[crashes as usize] {
                if let Some(probe) = isolation.begin(crashes, (cooldown, waited), true, now) {
                    let (mut choice, _) = self.suspects.remove(index);
                    let uptime = probe.uptime(now);
                    choice.trial = Some(Trial::new(probe, &choice.record, now));
                    choice.record = begun(&choice.record, uptime);
                    self.slots.reserve();
                    chosen.push(choice);
                    continue;
                }
                is_refused[crashes as usize] = true;
            }
            index += 1;
        }
        chosen
    }

    /// Gives up a choice whose claim was not stored, and returns its job. A suspect stays parked instead.
    pub(super) fn undo(&mut self, mut choice: Choice, now: Uptime) -> Option<Listed> {
        if !choice.is_parked() {
            self.slots.cancel();
        }
        if choice.trial.take().is_some() {
            let Failure {
                crashes, uptime, ..
            } = choice.record;
            choice.record.running_on = RunningOn::Parked(choice.term.node);
            choice.record.uptime = choice.job.failure.as_ref().map_or(uptime, |it| it.uptime);
            let since = now - cooldown(crashes, choice.record.uptime);
            self.suspects.push((choice, since));
            return None;
        }
        self.taken.remove(&choice.job.message.id);
        Some(choice.job)
    }

    pub(super) fn meet(&mut self, limit: Limit, until: Uptime, job: Option<Listed>) {
        self.slots.meet(limit, until);
        // Refused jobs are taken before all others. Keeping more than two would delay the jobs that should go first
        // when the limit allows the next start.
        if self.refused.len() < 2 {
            self.refused.extend(job);
        } else {
            self.search_from(Uptime::START);
        }
    }
}
