//! A pool of threads for blocking work.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

use crate::Job;
use crate::threads::thread_set::ThreadSet;
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The most threads that run jobs at a time. Further jobs wait.
const MAX_THREADS: usize = 512;

/// A pool that starts a thread when a job finds none idle, and ends a thread that was idle for
/// long.
pub(crate) struct BlockingPool {
    /// The word in the names of its threads.
    role: &'static str,
    state: Mutex<State>,
    changed: Condvar,
    /// How long an idle thread lives.
    idle_limit: Duration,
}

#[derive(Default)]
struct State {
    jobs: VecDeque<Job>,
    threads: usize,
    /// Threads that wait for a job. A thread that was woken counts until it runs again.
    idle: usize,
    closed: bool,
}

impl BlockingPool {
    pub(crate) fn new(role: &'static str, idle_limit: Duration) -> BlockingPool {
        BlockingPool {
            role,
            state: Mutex::default(),
            changed: Condvar::new(),
            idle_limit,
        }
    }

    /// Runs a job on one of the threads. The job is dropped if the pool is closed, or has no
    /// thread and the operating system gives none.
    pub(crate) fn run(self: &Arc<BlockingPool>, job: Job, threads: &Arc<ThreadSet>) {
        let mut state = lock(&self.state);
        if state.closed {
            drop(state);
            return drop(job);
        }
        state.jobs.push_back(job);
        // Each queued job needs an idle thread of its own, since any of them may take long.
        if state.jobs.len() <= state.idle {
            drop(state);
            return self.changed.notify_one();
        }
        if state.threads >= MAX_THREADS {
            return;
        }
        state.threads += 1;
        let role = format!("{}-{}", self.role, state.threads);
        drop(state);
        let (pool, context) = (Arc::clone(self), Arc::clone(threads));
        let work = move || {
            while let Some(job) = pool.next() {
                catch_panic::catch(|| context.context.enter(job));
            }
        };
        if threads.start(&role, Box::new(work)).is_err() {
            let mut state = lock(&self.state);
            state.threads -= 1;
            // Any other thread takes the job when it has ended its own.
            let lost = match state.threads {
                0 => std::mem::take(&mut state.jobs),
                _ => VecDeque::new(),
            };
            drop(state);
            catch_panic::drop_each(lost);
        }
    }

    /// Drops the queued jobs, and ends each thread after its current job.
    pub(crate) fn close(&self) {
        let mut state = lock(&self.state);
        state.closed = true;
        let jobs = std::mem::take(&mut state.jobs);
        drop(state);
        self.changed.notify_all();
        catch_panic::drop_each(jobs);
    }

    /// Waits for a job. None if the thread has to end.
    fn next(&self) -> Option<Job> {
        let mut state = lock(&self.state);
        if state.jobs.is_empty() && !state.closed {
            state.idle += 1;
            let waits = |state: &mut State| state.jobs.is_empty() && !state.closed;
            let waited = self
                .changed
                .wait_timeout_while(state, self.idle_limit, waits);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
            state.idle -= 1;
        }
        let job = state.jobs.pop_front();
        if job.is_none() {
            state.threads -= 1;
        }
        job
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::block_on::poll_until;
    use crate::tokio_context::TokioContext;
    use std::sync::mpsc;

    const LONG: Duration = Duration::from_secs(10);

    #[test]
    fn pool_grows_on_demand_and_shrinks_when_idle() {
        let threads = Arc::new(ThreadSet::new("test", None, TokioContext::default()));
        let pool = Arc::new(BlockingPool::new("blocking", Duration::from_millis(20)));
        let (open, gate) = mpsc::channel::<()>();
        let gate = Arc::new(Mutex::new(gate));
        let (arrived, arrivals) = mpsc::channel();
        for _ in 0..3 {
            let (gate, arrived) = (Arc::clone(&gate), arrived.clone());
            let job = move || {
                let _ = arrived.send(());
                let _ = lock(&gate).recv();
            };
            pool.run(Box::new(job), &threads);
        }
        // All run at the same time.
        for _ in 0..3 {
            assert!(arrivals.recv_timeout(LONG).is_ok());
        }
        assert_eq!(lock(&pool.state).threads, 3);
        drop(open);
        assert!(
            poll_until(LONG, || lock(&pool.state).threads == 0),
            "the threads end"
        );
        assert_eq!(lock(&pool.state).idle, 0);
    }

    #[test]
    fn idle_thread_is_used_again_after_a_panic() {
        let threads = Arc::new(ThreadSet::new("test", None, TokioContext::default()));
        let pool = Arc::new(BlockingPool::new("blocking", Duration::from_secs(100)));
        for _ in 0..100 {
            pool.run(Box::new(|| panic!("in a job")), &threads);
            let is_idle = || {
                let state = lock(&pool.state);
                state.idle == 1 && state.jobs.is_empty()
            };
            assert!(poll_until(LONG, is_idle), "the thread is idle again");
        }
        assert_eq!(lock(&pool.state).threads, 1);
        pool.close();
        assert!(
            poll_until(LONG, || lock(&pool.state).threads == 0),
            "the thread ends"
        );
        let (sender, dropped) = mpsc::channel::<()>();
        pool.run(Box::new(move || drop(sender)), &threads);
        assert!(dropped.recv().is_err(), "a job that is not run is dropped");
    }
}
