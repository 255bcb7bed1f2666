//! The task that commits all transactions that have gathered.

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
    'work: loop {
        match next(&engine, &mut committer, &mut shutdown).await {
            Next::Answer => {
                committer.land().await;
                yield_now().await;
            }
            Next::Work(all) => {
                for work in all {
                    match work {
                        Work::Commit(transaction) => committer.add(transaction),
                        Work::Begin(term) => committer.begin(term).await,
                        Work::Close => break 'work,
                    }
                }
            }
            Next::Shutdown => break,
        }
        committer.send();
    }
    committer.end().await;
    if let Err(error) = engine.backend.close().await {
        engine.warn(format_args!("{error}"));
    }
}

enum Next {
    /// The oldest batch in flight can land.
    Answer,
    Work(Vec<Work>),
    /// The system shuts down, and no work is left.
    Shutdown,
}

/// Work stays in its queue until it can be sent, because the length of that queue holds the actors back.
async fn next(engine: &Engine, committer: &mut Committer<'_>, shutdown: &mut ShutdownHook) -> Next {
    poll_fn(|cx| {
        if committer.poll_oldest(cx).is_ready() {
            Poll::Ready(Next::Answer)
        } else if committer.wants_more()
            && let Poll::Ready(work) = engine.poll_work(cx)
        {
            Poll::Ready(Next::Work(work))
        } else if committer.is_idle() {
            shutdown.poll_due(cx).map(|()| Next::Shutdown)
        } else {
            Poll::Pending
        }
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
