//! [`Hostile`]: a network that reorders calls, loses answers, and keeps attempts for the worst moment.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use zctor::extend::guard::lock;

use super::ledger::{Ledger, commands};
use crate::backend::batch::Batch;
use crate::backend::memory::{Memory, Network};
use crate::backend::row_id::RowId;
use crate::backend::seen::Seen;
use crate::backend::{Answer, Backend, Commit, Failed, Fence, FenceMove, Heads};
use crate::base::error::StoreError;
use crate::base::ids::NodeId;
use crate::engine::fencing::LARGE_BATCH;
use crate::engine::flight::CommitAnswer;

pub(super) struct Hostile {
    /// It has no faults, and so answers immediately.
    pub(super) database: Memory,
    pub(super) ledger: Arc<Mutex<Ledger>>,
    pub(super) seen: Seen,
    /// The percentage of calls that meet a fault.
    pub(super) faults: AtomicU64,
    /// The fence of a term that has ended without a revocation.
    pub(super) abandoned: Mutex<Option<NodeId>>,
    strays: Mutex<Vec<(FenceMove, Arc<Batch>)>>,
}

pub(super) fn on_purpose() -> StoreError {
    StoreError::unavailable("on purpose")
}

impl Hostile {
    pub(super) fn new(database: Memory, faults: u64) -> Arc<Hostile> {
        Arc::new(Hostile {
            database,
            ledger: Arc::default(),
            seen: Seen::default(),
            faults: faults.into(),
            abandoned: Mutex::default(),
            strays: Mutex::default(),
        })
    }

    pub(super) fn below(&self, limit: u64) -> u64 {
        self.database.system.random() % limit
    }

    /// Returns true if all calls fail. They then take equally long, so the window never runs empty by chance.
    fn is_down(&self) -> bool {
        self.faults.load(Relaxed) == 100
    }

    fn fails(&self) -> bool {
        self.below(100) < self.faults.load(Relaxed)
    }

    pub(super) fn stored_fence(&self, node: NodeId) -> Fence {
        self.database.fence(node).now_or_never().unwrap().unwrap()
    }

    fn apply(&self, step: FenceMove, batch: &Arc<Batch>) -> CommitAnswer {
        let ledger = &mut *lock(&self.ledger);
        let fence = self.stored_fence(step.node);
        if step.begins_at(fence) && commands(batch).iter().any(|id| ledger.entries[*id].is_bad) {
            return Err(Failed::Refused(on_purpose()));
        }
        ledger.meet(fence.number < step.from, "a follower that is early");
        ledger.meet(
            fence.is_revoked && step.follows,
            "a follower after a takeover",
        );
        let answer = self
            .database
            .commit(step, Arc::clone(batch))
            .now_or_never()
            .unwrap()?;
        if answer.0 == Commit::Applied {
            ledger.land(step, batch);
            ledger.meet(step.follows, "a follower that lands");
            ledger.meet(fence.number > step.from, "a commit after heartbeats");
            ledger.meet(step.to > step.from.raised_by(step.slack + 2), "a jump");
        }
        Ok(answer)
    }

    /// Delivers this percentage of the strays that the fence would admit now. All others keep waiting.
    pub(super) fn deliver_strays(&self, percent: u64) {
        lock(&self.strays).retain(|(step, batch)| {
            let fence = self.stored_fence(step.node);
            if step.begins_at(fence) && self.below(100) < percent {
                let lands = self.apply(*step, batch).is_ok();
                lock(&self.ledger).meet(lands && step.follows, "a stray follower that lands");
                return false;
            }
            !fence.is_revoked && fence.number < step.to
        });
    }

    async fn travel(&self, more_millis: u64) {
        let jitter = self.below(if self.below(6) == 0 { 60 } else { 6 });
        let millis = 1 + more_millis + if self.is_down() { 5 } else { jitter };
        self.database
            .system
            .sleep(Duration::from_millis(millis))
            .await;
    }

    /// Runs `call` between two delays, even if its caller has gone.
    fn send<T: Send + 'static, E: Send + 'static>(
        self: Arc<Self>,
        upload_millis: u64,
        call: impl FnOnce(&Self) -> Result<T, E> + Send + 'static,
        on_answer: impl FnOnce(&Self, &Result<T, E>) + Send + 'static,
    ) -> Answer<T, E> {
        let (done, answer) = oneshot::async_channel();
        self.database.system.clone().spawn(async move {
            self.travel(upload_millis).await;
            self.deliver_strays(30);
            let result = call(&self);
            self.deliver_strays(30);
            self.travel(0).await;
            on_answer(&self, &result);
            drop(done.send(result));
        });
        Box::pin(async { answer.await.unwrap() })
    }

    fn attempt(&self, step: FenceMove, batch: Arc<Batch>) -> CommitAnswer {
        if !self.fails() {
            return self.apply(step, &batch);
        }
        match self.below(11) {
            0 | 1 => return Err(Failed::Unavailable(on_purpose())),
            2 => return Err(Failed::Refused(on_purpose())),
            3 => return Err(Failed::Exhausted(on_purpose())),
            4 => return Err(Failed::Table(String::new(), on_purpose())),
            10 => {
                let row = RowId::of_batch(&batch).pop_first();
                let rows = row.into_iter().map(|row| (row, on_purpose()));
                return Err(Failed::Locked(rows.collect(), on_purpose()));
            }
            5 | 6 => drop(self.apply(step, &batch)),
            _ => lock(&self.strays).push((step, batch)),
        }
        Err(Failed::Unknown(on_purpose()))
    }
}

impl Network for Hostile {
    fn commit(
        self: Arc<Self>,
        step: FenceMove,
        batch: Arc<Batch>,
    ) -> Answer<(Commit, Heads), Failed> {
        let ids = commands(&batch);
        for id in &ids {
            let ledger = &mut *lock(&self.ledger);
            let is_allowed =
                *lock(&self.abandoned) != Some(step.node) || ledger.entries[*id].open_attempts > 0;
            ledger.check(is_allowed, "an ended term sends only what is in doubt");
            ledger.entries[*id].open_attempts += 1;
        }
        let is_large = batch.bytes() >= LARGE_BATCH;
        let upload = u64::from(is_large) * [0, 700, 1_000, 1_500, 11_000][self.below(5) as usize];
        let on_answer = move |it: &Self, answer: &CommitAnswer| {
            match answer {
                Ok((commit, _)) => it.seen.answered(step, *commit),
                Err(Failed::Unknown(_)) => return,
                Err(_) => {}
            }
            for id in ids {
                lock(&it.ledger).entries[id].open_attempts -= 1;
            }
        };
        self.send(upload, move |it| it.attempt(step, batch), on_answer)
    }

    fn beat(self: Arc<Self>, step: FenceMove) -> Answer<bool> {
        let delay = self.below(2) * self.below(500);
        self.send(
            delay,
            move |it| it.database.beat(step).now_or_never().unwrap(),
            |_, _| {},
        )
    }

    fn fence(self: Arc<Self>, node: NodeId) -> Answer<Fence> {
        let read = move |it: &Self| {
            (!it.fails())
                .then(|| it.stored_fence(node))
                .ok_or_else(on_purpose)
        };
        self.send(0, read, |_, _| {})
    }

    fn window(&self) -> usize {
        if self.is_down() {
            4
        } else {
            2 + self.below(4) as usize
        }
    }
}
