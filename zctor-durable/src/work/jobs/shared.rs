//! [`Queues`]: the queues of a node's workers, and their part in the commits of others.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use zctor::extend::guard::lock;

use super::handoff::Askers;
use super::hosts::Hosts;
use super::slots::Limit;
use super::worker::{Bid, JobQueue};
use crate::backend::Head;
use crate::backend::batch::Batch;
use crate::backend::jobs::change::{Action, Condition, IfClaimed, Verdict};
use crate::backend::lookup::{Listed, start_of_kind};
use crate::backend::records::Message;
use crate::base::time::{Uptime, WallTime};
use crate::engine::hook::CommitHook;
use crate::engine::queue::Queue;

#[derive(Default)]
pub(crate) struct Queues {
    workers: Mutex<BTreeMap<Arc<str>, Arc<JobQueue>>>,
    /// The claims that were added to the batches in flight.
    bids: Mutex<Vec<(Arc<JobQueue>, Vec<Bid>)>>,
    /// The claims that the last batch has won. Their jobs start after its transactions are settled, or a quick job
    /// would not find its asker idle.
    won: Mutex<Vec<(Arc<JobQueue>, Vec<Bid>)>>,
    askers: Mutex<BTreeMap<Arc<str>, Weak<dyn Askers>>>,
    /// The workers for whose jobs other nodes should look.
    pub(crate) calls_for_help: Queue<Arc<str>>,
}

/// One worker on this node, for the health report.
pub(crate) struct Status {
    pub(crate) running: usize,
    pub(crate) concurrency: usize,
    /// The time since which some job has always been waiting.
    pub(crate) waiting_since: Option<Uptime>,
    pub(crate) limit: Option<Limit>,
    pub(crate) next_retry: Option<WallTime>,
    pub(crate) suspects: usize,
}

impl Queues {
    pub(super) fn add(&self, queue: &Arc<JobQueue>) {
        let mut workers = lock(&self.workers);
        // A queue refers to the store, and only `closed` breaks that cycle. A queue that was added later would
        // never be freed.
        if !queue.engine.is_closed() {
            workers.insert(Arc::clone(&queue.kind), Arc::clone(queue));
        }
    }

    pub(crate) fn add_askers(&self, kind: Arc<str>, askers: Weak<dyn Askers>) {
        lock(&self.askers).insert(kind, askers);
    }

    pub(crate) fn askers(&self, kind: &str) -> Option<Arc<dyn Askers>> {
        lock(&self.askers).get(kind)?.upgrade()
    }

    fn all(&self) -> Vec<Arc<JobQueue>> {
        lock(&self.workers).values().cloned().collect()
    }

    fn get(&self, kind: &str) -> Option<Arc<JobQueue>> {
        lock(&self.workers).get(kind).cloned()
    }

    /// Takes the news of a roster.
    #[cfg_attr(not(feature = "postgres"), allow(dead_code))]
    pub(crate) fn set_hosts(&self, hosts_of: impl Fn(&str) -> Hosts) {
        for queue in self.all() {
            let hosts = hosts_of(&queue.kind);
            let state = &mut *queue.state();
            if state.hosts != hosts {
                state.set_hosts(hosts);
                queue.bell.push(());
            }
        }
    }

    pub(crate) fn status(&self, kind: &str) -> Option<Status> {
        let queue = self.get(kind)?;
        let state = queue.state();
        Some(Status {
            running: state.slots.running(),
            concurrency: state.slots.total,
            waiting_since: state.waiting_since,
            limit: state.slots.limit,
            next_retry: state.next_retry,
            suspects: state.suspects.len(),
        })
    }

    /// The jobs of a batch that has failed do not exist, so their claims are simply forgotten.
    fn forget_bids(&self) {
        for (queue, bids) in std::mem::take(&mut *lock(&self.bids)) {
            for (choice, _) in bids {
                queue.state().undo(choice, Uptime::START);
            }
            queue.bell.push(());
        }
    }
}

impl CommitHook for Queues {
    /// Claims new jobs for free slots, unless others wait.
    fn complete(&self, batch: &mut Batch) {
        if batch.messages.is_empty() {
            return;
        }
        for queue in self.all() {
            let rows = batch
                .messages
                .range(start_of_kind(Arc::clone(&queue.kind))..);
            let rows = rows.take_while(|((lane, _), _)| lane.to.kind == queue.kind);
            let is_new = |job: &&Message| !job.lane.is_timer && job.due == WallTime::IMMEDIATELY;
            let mut jobs = rows
                .filter_map(|(_, row)| row.as_ref())
                .filter(is_new)
                .peekable();
            let Some(at) = jobs.peek().and_then(|_| queue.moment()) else {
                continue;
            };
            let (mut state, mut bids) = (queue.state(), Vec::new());
            while state.slots.may_claim(at.now)
                && !state.has_waiting()
                && state.waiting_since.is_none()
                && let Some(job) = jobs.next()
            {
                let choice = state.take(Listed::new(job.clone()), &at);
                bids.extend(choice.map(|it| queue.bid(it)));
            }
            drop(state);
            batch
                .jobs
                .extend(bids.iter().map(|(_, claim)| Arc::clone(claim)));
            if !bids.is_empty() {
                lock(&self.bids).push((queue, bids));
            }
        }
    }

    fn stored(&self, batch: &Batch, _: &[Head]) {
        let has = |(_, claim): &Bid| batch.jobs.iter().any(|it| Arc::ptr_eq(it, claim));
        let bids = Vec::from_iter(
            lock(&self.bids).extract_if(.., |(_, bids)| bids.first().is_some_and(has)),
        );
        for (queue, bids) in bids {
            let is_won = |(_, claim): &Bid| claim.verdict.get() == Some(&Verdict::Applied);
            let (won, others) = bids.into_iter().partition(is_won);
            queue.settle(others, true);
            lock(&self.won).push((queue, won));
        }
        let is_by_others = |action: &Action, condition| match action {
            Action::Withdraw { .. } => true,
            Action::Postpone { .. } => condition != Condition::Own,
            _ => false,
        };
        for change in &batch.jobs {
            let (lane, id) = &change.slot;
            if is_by_others(&change.action, change.condition)
                && change.may_apply()
                && let Some(queue) = self.get(&lane.to.kind)
            {
                let state = &mut *queue.state();
                match (&change.action, state.taken.get_mut(id)) {
                    (
                        Action::Withdraw {
                            if_claimed: IfClaimed::Stop,
                            ..
                        },
                        Some(taken),
                    ) => taken.stop(),
                    (Action::Postpone { record, .. }, _) => state.expect_retry(record.due),
                    _ => {
                        state.window.retain(|_| false);
                        state.search_from(Uptime::START);
                    }
                }
                queue.bell.push(());
            }
        }
    }

    fn settled(&self) {
        let won = std::mem::take(&mut *lock(&self.won));
        for (queue, bids) in won {
            queue.settle(bids, true);
        }
    }

    fn failed(&self) {
        self.forget_bids();
    }

    fn closed(&self) {
        self.forget_bids();
        // A queue has its worker, which refers to the store.
        let workers = std::mem::take(&mut *lock(&self.workers));
        drop((workers, self.calls_for_help.close()));
    }
}
