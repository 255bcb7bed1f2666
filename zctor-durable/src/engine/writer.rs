//! The task that commits, and delivers stored messages between two commits.
//!
//! Because scans and commits take turns, a scan never finds a message whose deletion is under way.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use zctor::extend::ShutdownHook;

use super::commit::Committer;
use super::courier::Courier;
use super::shared::{Engine, Work};
use super::tenure::Term;
use crate::backend::batch::Batch;

pub(super) async fn run(engine: Arc<Engine>, term: Arc<Term>, mut shutdown: ShutdownHook) {
    // Also if the task is dropped with its system. The queue would else keep its callers waiting.
    let _closes = Closes(Arc::clone(&engine));
    let mut committer = Committer::new(Arc::clone(&engine), term);
    let mut courier = Courier::new(Arc::clone(&engine));
    let mut tell_changes = 0;
    'work: while let Some(work) = next_work(&engine, &mut shutdown, courier.pause()).await {
        let mut transactions = Vec::with_capacity(work.len());
        for work in work {
            match work {
                Work::Commit(transaction) => transactions.push(transaction),
                Work::Finished(finished) => courier.finished(finished),
                Work::Register(kind, inbox) => courier.register(kind, inbox),
                Work::Close => break 'work,
                Work::Begin(term) => committer.term = term,
                Work::Look(kind) => courier.look(&kind, false),
                Work::Gained(kind) => {
                    courier.look(&kind, false);
                    courier.look(&kind, true);
                }
            }
        }
        let stored = &mut |batch: &Batch| {
            courier.stored(batch);
            tell_changes += batch
                .messages
                .keys()
                .filter(|(lane, _)| !lane.is_timer)
                .count() as u64;
        };
        committer.commit(&mut transactions, stored).await;
        drop(transactions);
        // A backlog is noticed before it is a tenth above its limit.
        if tell_changes > 0 && tell_changes >= engine.lowest_backlog() / 10 {
            tell_changes = 0;
            engine.request_survey();
        }
        courier.deliver().await;
    }
    if let Err(error) = engine.backend.close().await {
        engine.warn(format_args!("{error}"));
    }
}

/// Waits for work, at most for `pause`. Returns None when the system shuts down and none is left.
async fn next_work(
    engine: &Engine,
    shutdown: &mut ShutdownHook,
    pause: Option<Duration>,
) -> Option<Vec<Work>> {
    let (mut sleep, mut has_yielded) = (None, false);
    poll_fn(|cx| {
        // Other services get a turn, even if the database answers at once.
        if !std::mem::replace(&mut has_yielded, true) {
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        if let Poll::Ready(work) = engine.work.poll_all(cx) {
            return Poll::Ready(Some(work));
        }
        if shutdown.poll_due(cx).is_ready() {
            return Poll::Ready(None);
        }
        match pause {
            None => Poll::Pending,
            Some(Duration::ZERO) => Poll::Ready(Some(Vec::new())),
            Some(pause) => {
                let sleep = sleep.get_or_insert_with(|| engine.system.sleep(pause));
                Pin::new(sleep).poll(cx).map(|()| Some(Vec::new()))
            }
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
    }
}
