//! [`Watchers`]: passes the reports of actors and of blocking jobs to those that wait for quiet: see `quiet.rs`.

use std::cell::RefCell;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::task::{Context, Waker};

use crate::id::ActorId;
use crate::util::catch_panic;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

#[derive(Default)]
pub(crate) struct Watchers {
    inboxes: Mutex<OrderedMap<u64, Inbox>>,
    /// The users' jobs of `spawn_blocking` that wait or run.
    blocking_jobs: AtomicUsize,
}

#[derive(Default)]
struct Inbox {
    /// A set of the actors' numbers.
    reports: OrderedMap<u64, ()>,
    waker: Option<Waker>,
}

/// Receives all reports until it is dropped.
pub(crate) struct Watcher {
    all: Arc<Watchers>,
    key: u64,
}

/// Counts a blocking job as work until it is dropped.
pub(crate) struct BlockingJob(Arc<Watchers>);

thread_local! {
    /// The blocking job that this thread runs.
    static JOB: RefCell<Option<BlockingJob>> = const { RefCell::new(None) };
}

impl Watchers {
    pub(crate) fn add(self: &Arc<Self>) -> Watcher {
        let mut inboxes = lock(&self.inboxes);
        let key = inboxes.iter().next_back().map_or(0, |(last, _)| last + 1);
        inboxes.insert(key, Inbox::default());
        let all = Arc::clone(self);
        Watcher { all, key }
    }

    /// Wakes all watchers, and has them look at `actor` again. `unmark` runs under the lock, because a second sender
    /// that finds no mark makes no report, and relies on this one.
    pub(crate) fn report(&self, actor: Option<ActorId>, unmark: impl FnOnce()) {
        let mut inboxes = lock(&self.inboxes);
        unmark();
        let mut wakers = Vec::new();
        inboxes.for_each_mut(|_, inbox| {
            if let Some(actor) = actor {
                inbox.reports.insert(actor.get(), ());
            }
            wakers.extend(inbox.waker.take());
        });
        drop(inboxes);
        catch_panic::wake_all(wakers);
    }

    pub(crate) fn begin_blocking_job(self: &Arc<Self>) -> BlockingJob {
        self.blocking_jobs.fetch_add(1, SeqCst);
        BlockingJob(Arc::clone(self))
    }

    /// Counts the job of this thread as work no longer, because it is about to wait until there is none.
    pub(crate) fn excuse_this_thread(self: &Arc<Self>) {
        let is_ours = |job: &mut BlockingJob| Arc::ptr_eq(&job.0, self);
        drop(JOB.try_with(|job| job.borrow_mut().take_if(is_ours)));
    }

    pub(crate) fn blocking_jobs(&self) -> usize {
        self.blocking_jobs.load(SeqCst)
    }
}

impl Watcher {
    /// Returns the reports since the last call. The next one wakes this task, and so does the end of the last
    /// blocking job.
    pub(crate) fn take_reports(&self, cx: &Context<'_>) -> Vec<u64> {
        let empty = Inbox {
            reports: OrderedMap::new(),
            waker: Some(cx.waker().clone()),
        };
        let inbox = lock(&self.all.inboxes).insert(self.key, empty);
        inbox.unwrap_or_default().reports.keys()
    }

    /// Calls `work` unless there is another watcher.
    pub(crate) fn if_alone(&self, work: impl FnOnce()) {
        if lock(&self.all.inboxes).len() == 1 {
            work();
        }
    }

    pub(crate) fn has_reports(&self) -> bool {
        let inboxes = lock(&self.all.inboxes);
        inboxes
            .get(&self.key)
            .is_some_and(|it| !it.reports.is_empty())
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let inbox = lock(&self.all.inboxes).remove(&self.key);
        drop(inbox);
    }
}

impl BlockingJob {
    pub(crate) fn run(self, work: impl FnOnce()) {
        let _outer = scopeguard::guard(JOB.replace(Some(self)), |outer| drop(JOB.replace(outer)));
        work();
    }
}

impl Drop for BlockingJob {
    fn drop(&mut self) {
        if self.0.blocking_jobs.fetch_sub(1, SeqCst) == 1 {
            self.0.report(None, || ());
        }
    }
}
