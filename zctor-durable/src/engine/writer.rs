//! The task that commits all transactions that have gathered, one batch after the other.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use zctor::extend::ShutdownHook;

use super::commit::Committer;
use super::hook::CommitHook;
use super::queue::yield_now;
use super::shared::{Engine, Work};
use super::tenure::Term;

pub(crate) async fn run(
    engine: Arc<Engine>,
    term: Arc<Term>,
    hooks: &[Arc<dyn CommitHook>],
    mut shutdown: ShutdownHook,
) {
    // Closes the queues even if the task is dropped with its system, or their callers would keep waiting.
    let _closes = Closes(&engine, hooks);
    let mut committer = Committer::new(Arc::clone(&engine), term, hooks);
    'work: while let Some(work) = next_work(&engine, &mut shutdown).await {
        let mut transactions = Vec::with_capacity(work.len());
        for work in work {
            match work {
                Work::Commit(transaction) => transactions.push(transaction),
                Work::Begin(term) => committer.begin(term),
                Work::Close => break 'work,
            }
        }
        committer.commit(&mut transactions).await;
        hooks.iter().for_each(|hook| hook.settled());
    }
    if !engine.is_shared() {
        committer.leave().await;
    }
    if let Err(error) = engine.backend.close().await {
        engine.warn(format_args!("{error}"));
    }
}

/// Waits for work. Returns None when the system shuts down and none is left.
async fn next_work(engine: &Engine, shutdown: &mut ShutdownHook) -> Option<Vec<Work>> {
    yield_now().await;
    poll_fn(|cx| match engine.poll_work(cx) {
        Poll::Ready(work) => Poll::Ready(Some(work)),
        Poll::Pending => shutdown.poll_due(cx).map(|()| None),
    })
    .await
}

struct Closes<'a>(&'a Engine, &'a [Arc<dyn CommitHook>]);

impl Drop for Closes<'_> {
    fn drop(&mut self) {
        self.0.close();
        self.1.iter().for_each(|hook| hook.closed());
    }
}
