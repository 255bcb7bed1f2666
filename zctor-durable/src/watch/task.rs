//! The parts that the tasks of both sides share.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Instant;

use zctor::System;
use zctor::timers::Sleep;

use super::protocol::TICK;
use crate::engine::queue::Queue;
use crate::engine::shared::Engine;

/// A task handles at most so many items of a kind in one poll, because commits share its thread.
pub(super) const SLICE: usize = 512;

/// Moves the queued items into `backlog`, and returns the first of them.
pub(super) fn next_slice<T>(
    queue: &Queue<T>,
    backlog: &mut VecDeque<T>,
    cx: &Context<'_>,
) -> Vec<T> {
    if let Poll::Ready(items) = queue.poll_all(cx) {
        backlog.extend(items);
    }
    if !backlog.is_empty() {
        // The queue has not kept the waker.
        cx.waker().wake_by_ref();
    }
    if backlog.len() > SLICE {
        return backlog.drain(..SLICE).collect();
    }
    std::mem::take(backlog).into()
}

/// The timer of a task.
pub(super) struct Alarm {
    system: System,
    sleep: Option<(Instant, Sleep)>,
    /// None in a store with one process, so that a simulation can skip years while a watch is open.
    tick: Option<Instant>,
}

impl Alarm {
    pub(super) fn new(engine: &Engine) -> Alarm {
        Alarm {
            system: engine.system.clone(),
            sleep: None,
            tick: engine.is_shared().then(|| engine.system.now()),
        }
    }

    /// Returns true once in each `TICK`.
    pub(super) fn ticks(&mut self, now: Instant) -> bool {
        let due = self.tick.as_mut().filter(|tick| **tick <= now);
        due.map(|tick| *tick = now + TICK).is_some()
    }

    /// Wakes the task at the time `at`, or earlier.
    pub(super) fn set(&mut self, at: Option<Instant>, cx: &mut Context<'_>) {
        let Some(at) = at.into_iter().chain(self.tick).min() else {
            return self.sleep = None;
        };
        self.sleep.take_if(|(set, _)| *set > at);
        let left = || at.saturating_duration_since(self.system.now());
        let (_, sleep) = self
            .sleep
            .get_or_insert_with(|| (at, self.system.sleep(left())));
        if Pin::new(sleep).poll(cx).is_ready() {
            self.sleep = None;
            cx.waker().wake_by_ref();
        }
    }
}
