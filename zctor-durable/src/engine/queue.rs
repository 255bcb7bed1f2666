//! A queue with many senders, from which one task takes all items together.

use std::future::poll_fn;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};

use zctor::extend::guard::lock;

pub(crate) struct Queue<T>(Mutex<State<T>>);

struct State<T> {
    items: Vec<T>,
    weight: usize,
    waker: Option<Waker>,
    is_closed: bool,
}

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Queue(Mutex::new(State {
            items: Vec::new(),
            weight: 0,
            waker: None,
            is_closed: false,
        }))
    }
}

impl<T> Queue<T> {
    /// Adds an item without weight, or drops it if the task has ended.
    pub(crate) fn push(&self, item: T) {
        drop(self.try_push(item, 0));
    }

    /// Adds an item, and returns the weight of all items.
    ///
    /// # Errors
    /// Gives the item back if the task has ended.
    pub(crate) fn try_push(&self, item: T, weight: usize) -> Result<usize, T> {
        let mut state = lock(&self.0);
        if state.is_closed {
            return Err(item);
        }
        state.items.push(item);
        state.weight += weight;
        let (weight, waker) = (state.weight, state.waker.take());
        drop(state);
        waker.into_iter().for_each(Waker::wake);
        Ok(weight)
    }

    /// Takes all items. The result is empty only if the queue is closed.
    pub(crate) fn poll_all(&self, cx: &Context<'_>) -> Poll<Vec<T>> {
        let mut state = lock(&self.0);
        if state.items.is_empty() && !state.is_closed {
            state.waker = Some(cx.waker().clone());
            return Poll::Pending;
        }
        state.weight = 0;
        Poll::Ready(std::mem::take(&mut state.items))
    }

    /// Waits for [`poll_all`](Queue::poll_all).
    pub(crate) async fn take_all(&self) -> Vec<T> {
        poll_fn(|cx| self.poll_all(cx)).await
    }

    pub(crate) fn is_closed(&self) -> bool {
        lock(&self.0).is_closed
    }

    /// Refuses further items, and returns those that are left.
    pub(crate) fn close(&self) -> Vec<T> {
        let mut state = lock(&self.0);
        state.is_closed = true;
        let (items, waker) = (std::mem::take(&mut state.items), state.waker.take());
        drop(state);
        waker.into_iter().for_each(Waker::wake);
        items
    }
}

/// Gives other services a turn, even if a task's queue and database always answer immediately.
pub(crate) async fn yield_now() {
    let mut has_yielded = false;
    poll_fn(|cx| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
