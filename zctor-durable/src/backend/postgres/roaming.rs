//! Tasks of the I/O thread that another thread may poll, to save a wake-up.
//!
//! A small commit takes less time to encode and write than it takes to wake a sleeping thread. So the thread
//! that sends it polls the pipeline and the connection itself, and the I/O thread only wakes for the answer.

use std::cell::RefCell;
use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Wake, Waker};

use futures_util::future::{BoxFuture, FutureExt};
use futures_util::task::AtomicWaker;
use tokio::task::coop::unconstrained;
use zctor::extend::guard::{catch, lock};

/// One poll for the pipeline and one for its connection, and as many again to spare.
const MAX_POLLS: usize = 4;

thread_local! {
    /// The tasks that this thread has woken during [`run_here`].
    static WOKEN: RefCell<Option<Vec<Arc<Task>>>> = const { RefCell::new(None) };
}

struct Task {
    /// None when it has ended.
    work: Mutex<Option<BoxFuture<'static, ()>>>,
    home: AtomicWaker,
}

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        let kept = WOKEN.try_with(|woken| {
            woken
                .borrow_mut()
                .as_mut()
                .map(|all| all.push(Arc::clone(&self)))
        });
        if kept != Ok(Some(())) {
            self.home.wake();
        }
    }
}

impl Task {
    fn poll(self: &Arc<Self>, work: &mut Option<BoxFuture<'static, ()>>) -> Poll<()> {
        let waker = Waker::from(Arc::clone(self));
        let poll = || {
            work.as_mut()
                .map(|it| it.as_mut().poll(&mut Context::from_waker(&waker)))
        };
        if let Ok(Some(Poll::Pending)) = catch(poll) {
            return Poll::Pending;
        }
        *work = None;
        Poll::Ready(())
    }
}

/// Drops the work with its tokio task, although wakers still refer to it.
struct Home(Arc<Task>);

impl Drop for Home {
    fn drop(&mut self) {
        *lock(&self.0.work) = None;
    }
}

/// Returns the future to spawn on the I/O thread.
pub(super) fn task(work: BoxFuture<'static, ()>) -> impl Future<Output = ()> + Send {
    let home = Home(Arc::new(Task {
        work: Mutex::new(Some(work)),
        home: AtomicWaker::new(),
    }));
    poll_fn(move |cx| {
        let Home(task) = &home;
        task.home.register(cx.waker());
        task.poll(&mut lock(&task.work))
    })
}

/// Calls `wake`, and then polls the tasks that it has woken, and those that they wake. The caller must have
/// entered their runtime.
pub(super) fn run_here(wake: impl FnOnce()) {
    let outer = WOKEN.replace(Some(Vec::new()));
    wake();
    let next = || WOKEN.with_borrow_mut(|woken| woken.as_mut()?.pop());
    for task in std::iter::from_fn(next).take(MAX_POLLS) {
        let is_pending = async {
            let work = task.work.try_lock();
            work.is_ok_and(|mut work| task.poll(&mut work).is_pending())
        };
        // If the caller's task has spent its budget, tokio would leave the next wake-up to the caller's runtime.
        if unconstrained(is_pending).now_or_never() != Some(true) {
            task.home.wake();
        }
    }
    for task in WOKEN.replace(outer).into_iter().flatten() {
        task.home.wake();
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc::unbounded_channel;
    use tokio::task::coop::{consume_budget, has_budget_remaining};

    use super::*;

    #[tokio::test]
    async fn sender_runs_the_task_that_it_wakes_until_its_home_is_dropped() {
        let ((requests, mut received), (answers, mut answered)) =
            (unbounded_channel(), unbounded_channel());
        let mut home = Box::pin(task(Box::pin(async move {
            while let Some(number) = received.recv().await {
                answers.send(number).unwrap();
            }
        })));
        assert!(
            home.as_mut()
                .poll(&mut Context::from_waker(Waker::noop()))
                .is_pending()
        );
        while has_budget_remaining() {
            consume_budget().await;
        }
        run_here(|| requests.send(1).unwrap());
        assert_eq!(answered.try_recv(), Ok(1));
        requests.send(2).unwrap();
        assert!(
            answered.is_empty(),
            "another wake-up is left to the task's thread"
        );
        drop(home);
        assert!(requests.is_closed());
    }
}
