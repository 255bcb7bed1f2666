//! The task that commits all transactions that have gathered, one batch after the other.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::task::Poll;

use zctor::extend::ShutdownHook;

use super::backlog::Sampler;
use super::commit::Committer;
use super::dispatch::announce::announce;
use super::shared::{Engine, Work};
use super::tenure::Term;
use crate::backend::Head;
use crate::backend::batch::Batch;

pub(super) async fn run(engine: Arc<Engine>, term: Arc<Term>, mut shutdown: ShutdownHook) {
    // Also if the task is dropped with its system. The queue would else keep its callers waiting.
    let _closes = Closes(Arc::clone(&engine));
    let mut committer = Committer::new(Arc::clone(&engine), term);
    let mut sampler = Sampler::default();
    'work: while let Some(work) = next_work(&engine, &mut shutdown).await {
        let mut transactions = Vec::with_capacity(work.len());
        for work in work {
            match work {
                Work::Commit(transaction) => transactions.push(transaction),
                Work::Begin(term) => committer.begin(term),
                Work::Close => break 'work,
            }
        }
        let mut changed = Vec::new();
        let stored = &mut |batch: &Batch, heads: &[Head]| {
            if !batch.is_empty() {
                announce(&engine, batch, heads);
                sampler.stored(&engine, batch);
            }
            if engine.watched.load(SeqCst) > 0 {
                changed.extend(batch.changed_keys().cloned());
            }
        };
        committer.commit(&mut transactions, stored).await;
        // Only now, so that a watched query finds its key's transactions settled, and need not wait.
        if !changed.is_empty() {
            let _ = engine.changes.push(changed, 0);
        }
        if engine.ended.get().is_some() {
            drop(engine.changes.close());
        }
    }
    if engine.owned.sole.is_some() {
        committer.leave().await;
    }
    if let Err(error) = engine.backend.close().await {
        engine.warn(format_args!("{error}"));
    }
}

/// Waits for work. Returns None when the system shuts down and none is left.
async fn next_work(engine: &Engine, shutdown: &mut ShutdownHook) -> Option<Vec<Work>> {
    let mut has_yielded = false;
    poll_fn(|cx| {
        // Other services get a turn, even if the database answers at once.
        if !std::mem::replace(&mut has_yielded, true) {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        match engine.work.poll_all(cx) {
            Poll::Ready(work) => Poll::Ready(Some(work)),
            Poll::Pending => shutdown.poll_due(cx).map(|()| None),
        }
    })
    .await
}

struct Closes(Arc<Engine>);

impl Drop for Closes {
    fn drop(&mut self) {
        drop(self.0.work.close());
        drop(self.0.reads.close());
        drop(self.0.surveys.close());
        drop(self.0.counts.close());
        drop(self.0.changes.close());
        self.0.dispatchers.close();
    }
}
