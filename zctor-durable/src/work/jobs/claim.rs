//! [`Claim`]: the right to run one job, until its result is committed.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::task::Poll;
use std::time::Duration;

use zctor::extend::BlockingWork;

use super::handoff::{Askers, Handoff};
use super::leftovers::keep_slot;
use super::state::Choice;
use super::suspects::released;
use super::worker::{Bid, JobQueue, PAUSE};
use crate::backend::jobs::change::{Action, Condition, JobChange, Verdict};
use crate::backend::jobs::{CLAIMED, NOT_BEGUN};
use crate::backend::lookup::{Listed, Lookup, WHOLE_BODY};
use crate::backend::records::{Failure, Message};
use crate::base::error::StoreError;
use crate::base::ids::Epoch;
use crate::base::time::{Uptime, WallTime, to_duration};
use crate::engine::tenure::Tenure;
use crate::engine::transaction::Lost;
use crate::format::body::is_job_key;
use crate::format::json::shard_of;

/// A finished job waits so long for the transaction of its asker, and then stores its outcome itself.
const PATIENCE: Duration = Duration::from_millis(20);

/// A larger outcome is always stored, because the dispatcher limits the memory of such messages.
const MAX_HANDOFF: usize = 16 << 10;

/// This node's claim on one job. If it is dropped before its [`end`](Claim::end), the stored claim stays until the
/// next *review*, which reads all claims of the worker.
pub(crate) struct Claim {
    queue: Arc<JobQueue>,
    choice: Choice,
    stopped: oneshot::AsyncReceiver<()>,
    has_slot: bool,
    has_begun: bool,
    has_ended: bool,
    /// The `is_decided` of its [`Handoff`].
    handoff: Option<Arc<AtomicBool>>,
    /// Tells an asker that was too late that the outcome is stored.
    late_asker: Option<oneshot::Sender<()>>,
    /// The claims of the next jobs, from a transaction of the asker that has failed.
    next: Vec<Bid>,
}

impl Claim {
    pub(super) fn new(
        queue: Arc<JobQueue>,
        choice: Choice,
        stopped: oneshot::AsyncReceiver<()>,
    ) -> Claim {
        let earlier = choice.job.failure.as_ref();
        Claim {
            has_begun: earlier.is_some_and(Failure::has_begun),
            queue,
            choice,
            stopped,
            has_slot: true,
            has_ended: false,
            handoff: None,
            late_asker: None,
            next: Vec::new(),
        }
    }

    /// Returns a tenure that lasts as long as the node's term, since a job does not leave with its shard.
    pub(crate) fn tenure(&self) -> Arc<Tenure> {
        Tenure::new(&self.choice.term, Epoch::default(), Uptime::START, None)
    }

    /// Returns the job with its record from before the claim, or None if it is gone or cannot be read now.
    pub(crate) async fn load(&mut self) -> Option<Listed> {
        let mut job = self.choice.job.clone();
        if !job.is_whole() {
            let engine = &self.queue.engine;
            let lookup: &dyn Lookup = &*engine.backend;
            let found = lookup.at(vec![job.message.message_key()], WHOLE_BODY).await;
            engine.note_scan(found.as_ref().err());
            job.message.body = found.ok()?.pop()?.message.body;
        }
        Some(job)
    }

    /// Runs the job's handler. Returns None if the job is cancelled or taken over, or the shutdown has no time left.
    pub(crate) async fn run<T>(&mut self, handler: impl Future<Output = T>) -> Option<T> {
        let trial = self.choice.trial.take();
        let (queue, choice) = (&self.queue, &self.choice);
        let refresh = |record| {
            let change = JobChange::new(
                choice.job.message.message_key(),
                Condition::Own,
                Action::Record(Some(record)),
            );
            queue.submit(&choice.term, Some(change), Vec::new(), drop);
        };
        let mut watch = trial.map(|it| Box::pin(it.watch(&queue.engine, &choice.record, refresh)));
        let mut handler = pin!(handler);
        let (stopped, has_begun) = (&mut self.stopped, &mut self.has_begun);
        let mut blocking = BlockingWork::default();
        let result = poll_fn(|cx| {
            if Pin::new(&mut *stopped).poll(cx).is_ready() {
                return Poll::Ready(None);
            }
            if let Some(watch) = &mut watch {
                let _ = watch.as_mut().poll(cx);
            }
            *has_begun = true;
            blocking.track(|| handler.as_mut().poll(cx)).map(Some)
        })
        .await;
        if let Some(work) = blocking.unfinished() {
            keep_slot(queue, choice, work);
        }
        result
    }

    /// Returns the record with which any node may take the job from `due` on.
    pub(crate) fn released(&self, due: WallTime) -> Failure {
        let mut record = released(&self.choice.record, due);
        if !self.has_begun {
            record.uptime = NOT_BEGUN;
        }
        record
    }

    /// Makes the job's next attempt wait for another node, if there is one.
    pub(crate) fn blame_node(&self, record: &mut Failure) {
        let hosts = &self.queue.state().hosts;
        record.set_failed_on(hosts.add_failure(record.failed_on(), self.choice.term.node));
    }

    /// Returns true if the shared limits have not admitted this claim, so the handler must not run.
    pub(crate) fn is_exempt(&self) -> bool {
        self.choice.is_exempt
    }

    pub(crate) fn note_unreadable(&self) {
        let now = self.queue.engine.uptime();
        self.queue.state().note_unreadable(&self.choice.job, now);
    }

    pub(crate) fn note_attempt(&self, has_succeeded: bool) {
        let engine = &self.queue.engine;
        match has_succeeded {
            true => self.queue.state().note_success(),
            false => self.queue.state().note_failure(engine.uptime()),
        }
    }

    /// Returns the tenure of the asker's shard, if the outcome may be handed off now.
    ///
    /// Only a job without a record qualifies. So a continuation that ends the process repeats its job at most once,
    /// and the first crash counts against no job.
    pub(crate) fn reserve_asker(&self, outcome: &Message) -> Option<Arc<Tenure>> {
        let (engine, job, asker) = (&self.queue.engine, &self.choice.job, &outcome.lane.to);
        let owned = engine.owned.of(&asker.kind);
        let tenure = owned.tenure(shard_of(&asker.key))?;
        let is_usual = job.failure.is_none()
            // The outcomes of an enum that has become a worker share a lane, whose order they must keep.
            && is_job_key(&job.message.lane.to.key, job.message.id)
            && outcome.body.len() <= MAX_HANDOFF
            && Arc::ptr_eq(&tenure.term, &self.choice.term)
            && !engine.is_stopping();
        (is_usual && engine.holds.reserve_idle(asker)).then(|| Arc::clone(tenure))
    }

    /// Lets the asker finish the job. If this returns false, the job still needs its [`end`](Claim::end).
    pub(crate) async fn hand_off(
        &mut self,
        outcome: Message,
        askers: Arc<dyn Askers>,
        tenure: Arc<Tenure>,
    ) -> bool {
        let (committed, mut commit) = oneshot::async_channel();
        let (late_asker, stored_by_job) = oneshot::async_channel();
        let handoff = Handoff {
            tenure,
            job: self.choice.job.message.message_key(),
            queue: Arc::clone(&self.queue),
            is_decided: Arc::clone(self.handoff.insert(Arc::default())),
            committed,
            stored_by_job,
        };
        askers.hand_off(outcome, handoff);
        let early = self
            .queue
            .engine
            .system
            .timeout(PATIENCE, &mut commit)
            .await;
        self.close_handoff();
        if self.has_slot {
            self.late_asker = Some(late_asker);
            return false;
        }
        let result = match early {
            Ok(result) => result,
            Err(_) => commit.await,
        };
        match result.unwrap_or(Err(Vec::new())) {
            Ok(()) => self.has_ended = true,
            Err(next) => self.next = next,
        }
        self.has_ended
    }

    fn close_handoff(&mut self) {
        self.has_slot &= !self.handoff.take().is_some_and(|it| it.swap(true, SeqCst));
    }

    /// Commits the job's result, with the claim of the next job. A job can be long, so its result outlasts a fault
    /// of the store. It is dropped if the job is no longer this node's.
    ///
    /// # Errors
    /// The database refuses this result, and the claim stays.
    pub(crate) async fn end(&mut self, action: Action) -> Result<(), StoreError> {
        let (queue, term) = (Arc::clone(&self.queue), Arc::clone(&self.choice.term));
        let system = &queue.engine.system;
        let mut pause = 2;
        while !term.has_ended() && !system.has_ended() && !queue.engine.is_closed() {
            let slot = self.choice.job.message.message_key();
            let change = JobChange::new(slot, Condition::Own, action.clone());
            let (done, stored) = oneshot::async_channel();
            let next = self.pass_slot_on();
            queue.submit(&term, Some(Arc::clone(&change)), next, |it| {
                drop(done.send(it))
            });
            let (stored, verdict) = (stored.await, change.verdict.get());
            // The asker waits only for the first attempt, or an outage would block its calls.
            if let (Some(asker), Some(Verdict::Applied)) = (self.late_asker.take(), verdict) {
                let _ = asker.send(());
            }
            match (stored, verdict) {
                (Ok(Err(Lost::Refused(error))), _) => return Err(error),
                (Ok(Ok(())), Some(Verdict::Applied | Verdict::Stale)) => break,
                _ => system.sleep(to_duration(pause)).await,
            }
            pause = (4 * pause).min(2 * PAUSE);
        }
        self.has_ended = true;
        if let Action::Postpone { record, .. } | Action::Record(Some(record)) = action {
            // `Claim::drop` reads the record's `due`, and tells the queue when to look for the job again.
            self.choice.record = record;
        }
        Ok(())
    }

    fn pass_slot_on(&mut self) -> Vec<Choice> {
        if !std::mem::take(&mut self.has_slot) {
            return self.next.drain(..).map(|(choice, _)| choice).collect();
        }
        self.queue.pass_slot_on(&self.choice.term)
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.close_handoff();
        self.queue.settle(std::mem::take(&mut self.next), false);
        let (queue, due) = (&self.queue, self.choice.record.due);
        let mut state = queue.state();
        if self.has_slot {
            state.slots.free();
        }
        state.let_go(self.choice.job.message.id);
        state.needs_review |= !self.has_ended;
        let comes_again = due < CLAIMED;
        if comes_again {
            state.expect_retry(due);
        }
        if comes_again || !self.has_ended || queue.engine.is_stopping() {
            queue.bell.push(());
        }
    }
}
