//! The bounded queue from the senders of a handle to its task.

use std::sync::Mutex;
use std::task::Waker;
use std::time::Instant;

use bytes::Bytes;
use futures_util::task::AtomicWaker;
use zctor::extend::guard::{catch, lock};
use zctor_codec::WaitingCaller;

use super::lane::Access;

/// The most unanswered messages of an actor without `mailbox = …`.
const MAX_MESSAGES: usize = 1 << 16;

/// The size of unanswered messages at which the queue is full.
const MAX_BYTES: usize = 64 << 20;

pub(super) struct Queued {
    pub(super) access: Access,
    /// The name of the variant.
    pub(super) name: &'static str,
    pub(super) bytes: Bytes,
    /// The time at which an ask withdraws itself, if its caller polls it.
    pub(super) deadline: Option<Instant>,
    /// None for a tell.
    pub(super) caller: Option<WaitingCaller>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    #[default]
    Open,
    /// The client takes no new message, and ends when all are answered.
    Stopping,
    Killed,
}

/// The changes since the task looked last.
#[derive(Default)]
pub(super) struct Updates {
    pub(super) messages: Vec<(u64, Queued)>,
    pub(super) cancelled: Vec<u64>,
}

#[derive(Default)]
struct State {
    updates: Updates,
    phase: Phase,
    last_id: u64,
    /// No message below this id is unanswered.
    answered_below: u64,
    /// The count and the size of the unanswered messages.
    messages: usize,
    bytes: usize,
    senders: Vec<Waker>,
}

pub(super) struct Queue {
    state: Mutex<State>,
    capacity: usize,
    task: AtomicWaker,
}

impl Queue {
    pub(super) fn new(capacity: Option<usize>) -> Queue {
        Queue {
            state: Mutex::default(),
            capacity: capacity.unwrap_or(MAX_MESSAGES),
            task: AtomicWaker::new(),
        }
    }

    /// Returns None if the queue is closed. If it is full, `waker` is woken when that changes.
    pub(super) fn has_room(&self, waker: Option<&Waker>) -> Option<bool> {
        // Cloned and dropped outside of the lock.
        let mut waker = waker.cloned();
        let mut state = lock(&self.state);
        if state.phase != Phase::Open {
            return None;
        }
        let has_room = state.messages < self.capacity && state.bytes < MAX_BYTES;
        let last = state.senders.last();
        let waits = waker.take_if(|it| !has_room && !last.is_some_and(|last| last.will_wake(it)));
        state.senders.extend(waits);
        Some(has_room)
    }

    /// Returns the id of the message, or gives it back if the queue is closed.
    pub(super) fn push(&self, message: Queued) -> Result<u64, Queued> {
        let mut state = lock(&self.state);
        if state.phase != Phase::Open {
            return Err(message);
        }
        state.last_id += 1;
        state.messages += 1;
        state.bytes += message.bytes.len();
        let id = state.last_id;
        state.updates.messages.push((id, message));
        drop(state);
        self.task.wake();
        Ok(id)
    }

    /// Withdraws a message. Each ask calls this at its end, also after its reply.
    pub(super) fn cancel(&self, id: u64) {
        let mut state = lock(&self.state);
        if id >= state.answered_below && state.phase != Phase::Killed {
            state.updates.cancelled.push(id);
            drop(state);
            self.task.wake();
        }
    }

    pub(super) fn close(&self, phase: Phase) {
        self.change(|state| state.phase = state.phase.max(phase));
        self.task.wake();
    }

    pub(super) fn take(&self, task: &Waker) -> (Updates, Phase) {
        self.task.register(task);
        let mut state = lock(&self.state);
        (std::mem::take(&mut state.updates), state.phase)
    }

    /// Frees the places of answered messages.
    pub(super) fn release(&self, messages: usize, bytes: usize, answered_below: u64) {
        self.change(|state| {
            state.messages -= messages;
            state.bytes -= bytes;
            state.answered_below = answered_below;
        });
    }

    /// Changes the state, and wakes the senders that wait.
    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = lock(&self.state);
        change(&mut state);
        let senders = std::mem::take(&mut state.senders);
        drop(state);
        for sender in senders {
            let _ = catch(|| sender.wake());
        }
    }
}
