//! Keeps a slot for the blocking work that outlives an attempt, because a thread cannot be cancelled.
//!
//! The job itself ends on time, so that its outcome or its retry does not wait for a thread that may hang. For
//! `total_concurrency`, the node stores a claim that has no job and no sender, like the claim of a purged job. The
//! other nodes count such a claim, and delete it if its node dies.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::Poll;

use zctor::extend::guard::plain;

use super::state::{Choice, Taken};
use super::worker::{JobQueue, PAUSE};
use crate::backend::records::{Failure, Write};
use crate::base::ids::MessageId;
use crate::base::time::to_duration;
use crate::engine::tenure::Term;
use crate::engine::transaction::{Chain, Transaction};
use crate::format::body::Body;

/// Work that continues for longer is logged, because its slot looks busy without a job.
const LONG: std::time::Duration = std::time::Duration::from_secs(60);

/// Takes another slot until `work` is ready. Call it before the attempt frees its own slot.
pub(super) fn keep_slot(
    queue: &Arc<JobQueue>,
    of: &Choice,
    work: impl Future<Output = ()> + Send + 'static,
) {
    let (engine, id) = (&queue.engine, queue.engine.ids.next());
    let (stop, mut stopped) = oneshot::async_channel();
    {
        let state = &mut *queue.state();
        state.slots.occupy();
        state.taken.insert(id, Taken::without_job(of, stop));
    }
    let has_claim = queue.limits.concurrency.is_some();
    if has_claim {
        let mut claim = of.record.clone();
        (claim.lane.name, claim.error) = Default::default();
        store_claim(queue, Arc::clone(&of.term), id, claim);
    }
    let variant = plain(Body::parse(&of.job.message.body).variant());
    let queue = Arc::clone(queue);
    engine.system.spawn(async move {
        let (engine, mut work) = (&queue.engine, pin!(work));
        let mut is_stopped = false;
        // A shutdown stops waiting for the thread, but a takeover must not free the slot of this process.
        let mut ended = poll_fn(|cx| {
            is_stopped = is_stopped || Pin::new(&mut stopped).poll(cx).is_ready();
            match is_stopped && engine.is_stopping() {
                true => Poll::Ready(()),
                false => work.as_mut().poll(cx),
            }
        });
        if engine.system.timeout(LONG, &mut ended).await.is_err() {
            engine.warn(format_args!(
                "an attempt of the job `{variant}` of {} has ended a minute ago, but its `spawn_blocking` still \
                 runs, and keeps one of the worker's slots",
                plain(&queue.kind)
            ));
            ended.await;
        }
        queue.state().taken.remove(&id);
        // The review that deletes the claim must find it stored.
        engine.barrier().await;
        let state = &mut *queue.state();
        state.slots.free();
        state.needs_review |= has_claim;
        queue.bell.push(());
    });
}

/// Queues the claim immediately, and again after each failed commit while the work runs.
fn store_claim(queue: &Arc<JobQueue>, term: Arc<Term>, id: MessageId, claim: Failure) {
    let (chain, writes) = (
        Chain::of(&term),
        vec![Write::Failure(id, Some(claim.clone()))],
    );
    let (engine, queue) = (&queue.engine, Arc::clone(queue));
    engine.submit(Transaction::new(Some(&chain), writes, move |stored| {
        if stored.is_err() && !term.has_ended() && !queue.engine.is_stopping() {
            queue.engine.system.clone().spawn(async move {
                queue.engine.system.sleep(to_duration(PAUSE)).await;
                if queue.state().taken.contains_key(&id) {
                    store_claim(&queue, term, id, claim);
                }
            });
        }
    }));
}
