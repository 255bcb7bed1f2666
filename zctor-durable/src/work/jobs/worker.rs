//! [`JobQueue`]: commits the claims of one worker, and starts the jobs that it wins.

use std::sync::{Arc, Mutex, MutexGuard};

use zctor::extend::guard::{lock, plain};

use super::expiry::Overdue;
use super::slots::Limit;
use super::state::{Choice, Moment, State};
use crate::backend::jobs::change::{Action, Condition, JobChange, SharedLimits, Verdict, Version};
use crate::backend::records::Write;
use crate::base::time::{Millis, Uptime};
use crate::engine::queue::Queue;
use crate::engine::shared::Engine;
use crate::engine::tenure::Term;
use crate::engine::transaction::{Chain, Lost, Transaction};
use crate::format::body::Body;
use crate::work::delivery::shared::Delivery;

/// The pause after a failed commit or read, and between two claims at the shared limit of concurrency.
pub(super) const PAUSE: Millis = 250;

/// The time for which a node keeps to its shards after it has lost a job to another node.
pub(super) const CONTENTION: Millis = 1_000;

/// Starts the attempt of a claimed job, which is cancelled when the receiver's other end is dropped.
pub(super) type Start =
    Box<dyn Fn(Arc<JobQueue>, Choice, oneshot::AsyncReceiver<()>) + Send + Sync>;

/// A claim that is in a commit.
pub(super) type Bid = (Choice, Arc<JobChange>);

pub(super) struct JobQueue {
    pub(super) engine: Arc<Engine>,
    pub(super) delivery: Arc<Delivery>,
    pub(super) kind: Arc<str>,
    pub(super) limits: SharedLimits,
    /// Wakes its task.
    pub(super) bell: Queue<()>,
    pub(super) state: Mutex<State>,
    pub(super) start: Start,
    pub(super) give_up: Box<dyn Fn(Overdue) + Send + Sync>,
}

impl JobQueue {
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    pub(super) fn moment(&self) -> Option<Moment> {
        Moment::of(&self.engine, &self.kind)
    }

    pub(super) fn is_limited(&self) -> bool {
        self.limits != SharedLimits::default()
    }

    /// Claims jobs for the free slots.
    pub(super) fn fill(self: &Arc<Self>, at: &Moment) {
        let chosen = self.state().choose(at, &self.delivery.isolation);
        if !chosen.is_empty() {
            self.submit(&at.term, None, chosen, drop);
        }
    }

    /// Frees the slot of a job that ends, and chooses the jobs that its commit claims.
    pub(super) fn pass_slot_on(&self, term: &Arc<Term>) -> Vec<Choice> {
        let at = self.moment().filter(|at| Arc::ptr_eq(&at.term, term));
        let mut state = self.state();
        state.slots.free();
        let had_work = state.has_waiting() || !state.suspects.is_empty();
        let next = at.map_or_else(Vec::new, |at| state.choose(&at, &self.delivery.isolation));
        if had_work && (next.is_empty() || state.is_low()) {
            self.bell.push(());
        }
        next
    }

    pub(super) fn bid(&self, choice: Choice) -> Bid {
        let (message, record) = (&choice.job.message, choice.record.clone());
        let seen = Version::of(message, choice.job.failure.as_ref());
        let action = if choice.is_parked() {
            Action::Record(Some(record))
        } else if choice.is_exempt {
            Action::Begin(record, SharedLimits::default())
        } else {
            Action::Begin(record, self.limits.clone())
        };
        let change = JobChange::new(
            message.message_key(),
            Condition::UnchangedOrOwn(seen),
            action,
        );
        (choice, change)
    }

    /// Commits a change together with claims.
    pub(super) fn submit(
        self: &Arc<Self>,
        term: &Arc<Term>,
        change: Option<Arc<JobChange>>,
        chosen: Vec<Choice>,
        then: impl FnOnce(Result<(), Lost>) + Send + 'static,
    ) {
        let bids = Vec::from_iter(chosen.into_iter().map(|choice| self.bid(choice)));
        let claims = bids.iter().map(|(_, claim)| Arc::clone(claim));
        let writes = change.into_iter().chain(claims).map(Write::Job).collect();
        let queue = Arc::clone(self);
        let settle = move |stored: Result<(), Lost>| {
            queue.settle(bids, stored.is_ok());
            then(stored);
        };
        self.engine
            .submit(Transaction::new(Some(&Chain::of(term)), writes, settle));
    }

    /// Acts on the verdicts of claims.
    pub(super) fn settle(self: &Arc<Self>, bids: Vec<Bid>, is_stored: bool) {
        for (choice, claim) in bids {
            match claim.verdict.get().copied() {
                _ if !is_stored => self.lose(choice, None),
                Some(Verdict::Applied) if choice.is_parked() => self.park(choice),
                Some(Verdict::Applied) => self.begin(choice),
                // The commit has landed without an answer. Repeating a claim changes nothing, and has a verdict.
                None => self.submit(&Arc::clone(&choice.term), None, vec![choice], drop),
                verdict => self.lose(choice, verdict),
            }
        }
    }

    fn begin(self: &Arc<Self>, choice: Choice) {
        let (stop, stopped) = oneshot::async_channel();
        let mut state = self.state();
        state.slots.confirm();
        if let Some(taken) = state.taken.get_mut(&choice.job.message.id) {
            taken.stop = (!taken.is_stopped).then_some(stop);
        }
        drop(state);
        if self.is_limited() {
            self.bell.push(());
        }
        (self.start)(Arc::clone(self), choice, stopped);
    }

    fn park(&self, choice: Choice) {
        let (message, crashes) = (&choice.job.message, choice.record.crashes);
        if crashes > 1 {
            let (name, lane) = (plain(Body::parse(&message.body).variant()), &message.lane);
            self.engine.warn(format_args!(
                "the process has ended during each of the last {crashes} attempts of the stored `{name}` \
                 to {} ({lane}); it is tried again after a pause, apart from other such messages",
                lane.to
            ));
        }
        self.state().suspects.push((choice, self.engine.uptime()));
        self.bell.push(());
    }

    /// Without a verdict, the commit has failed.
    fn lose(&self, mut choice: Choice, verdict: Option<Verdict>) {
        let (now, at) = (self.engine.uptime(), self.moment());
        let id = choice.job.message.id;
        if verdict == Some(Verdict::Stale) {
            choice.trial = None;
        }
        let state = &mut *self.state();
        let job = state.undo(choice, now);
        match verdict {
            Some(Verdict::Full) => state.meet(Limit::Concurrency, now + PAUSE, job),
            Some(Verdict::Early(time)) => {
                let mut wait = time.saturating_since(self.engine.now()).clamp(1, 60_000);
                // A node whose jobs keep failing waits longer, so that healthy nodes get the starts that the rate
                // allows.
                if state.is_failing(now) && state.hosts.rivals().next().is_some() {
                    wait += wait.clamp(PAUSE, 2_000);
                }
                state.meet(Limit::Rate, now + wait, job);
            }
            Some(Verdict::Locked) if self.is_limited() || job.is_none() => {
                state.slots.meet_lock(now, self.engine.system.random());
                job.into_iter().for_each(|job| state.window.push(job));
            }
            Some(verdict) => {
                state.let_go(id);
                // The transaction that has the lock may fail, or stay open.
                state.search_from(if verdict == Verdict::Locked {
                    now + PAUSE
                } else {
                    now
                });
                // Under a shared limit, one node may have all the slots, and must serve all shards.
                if state.contended_until <= now && !self.is_limited() {
                    state.contended_until = now + CONTENTION;
                    let is_own = |job: &_| at.as_ref().is_some_and(|at| at.owns(job));
                    state.window.retain(is_own);
                    state.search_from(now);
                } else if self.is_limited() {
                    state.window.retain(|_| false);
                }
            }
            None => {
                state.slots.paused_until = now + PAUSE;
                state.needs_review = true;
                state.search_from(Uptime::START);
            }
        }
        self.bell.push(());
    }
}
