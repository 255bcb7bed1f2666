//! [`Traffic`]: what an actor knows of messages that are outside its mailbox, because they wait elsewhere or
//! are still being answered, and the state of its guards and its arena. It is made when an actor first needs it.

use std::any::Any;
use std::collections::VecDeque;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock};
use std::task::Waker;
use std::time::Duration;

use crate::cell::core::Core;
use crate::cell::options::guards::Guards;
use crate::exit::Crash;
use crate::request::Request;
use crate::util::lock::lock;
use crate::util::shrink;

#[derive(Default)]
pub(crate) struct Traffic {
    /// The circuit breaker and the rate limit of each variant.
    pub(super) guards: OnceLock<Box<dyn Guards>>,
    outside: Mutex<Outside>,
    /// See `open_reply.rs`.
    pub(super) open_replies: AtomicU32,
    /// The forwarded asks that wait for a slot, a permit or another node: see `open_reply.rs`.
    pub(super) waiting_forwards: AtomicU32,
    /// The last incarnation that has stopped with open replies, after it had waited for them in vain.
    pub(super) gave_up: AtomicU64,
    /// See `supervised/requests.rs`.
    pub(crate) request: Mutex<Option<Request>>,
    /// The crash that ends the current incarnation, from the failure of its handler on.
    pub(crate) crash: Mutex<Option<Crash>>,
    /// A relay's record of a target that it has killed, until the target has reported what it has not begun.
    remainder: Mutex<Option<Box<dyn Send>>>,
    /// Closed when the aborted futures and streams of the last incarnation are dropped: see `actor/events/work.rs`.
    aborted_work: Mutex<Option<oneshot::AsyncReceiver<()>>>,
    /// The memory that handlers keep from one message to the next, and reach through a shared context.
    scratch: OnceLock<Arc<dyn Scratch>>,
    /// See `work.rs`.
    pub(crate) after_poll: Mutex<Vec<Waker>>,
}

/// Memory of one incarnation, such as an arena.
pub trait Scratch: Any + Send + Sync {
    /// The incarnation has ended.
    fn empty(&self);
}

/// The messages that wait for a permit, or are the results of pipes.
#[derive(Default)]
struct Outside {
    /// The time since which each waits, in the order of their arrival. None marks one that has left out of that order.
    since: VecDeque<(u64, Option<Duration>)>,
    count: usize,
    arrived: u64,
}

impl Outside {
    fn remove(&mut self, arrival: u64) {
        let since = &mut self.since;
        let position = match since.front() {
            Some((first, _)) if *first == arrival => Ok(0),
            _ => since.binary_search_by_key(&arrival, |(arrival, _)| *arrival),
        };
        if let Ok(position) = position {
            since[position].1 = None;
            self.count -= 1;
        }
        while since.pop_front_if(|(_, time)| time.is_none()).is_some() {}
        if since.len() > 2 * self.count {
            since.retain(|(_, time)| time.is_some());
        }
        shrink::trim(since);
    }
}

/// Counts one message as waiting outside the mailbox, until this is dropped.
pub struct Waiting {
    traffic: Arc<Traffic>,
    arrival: u64,
}

impl Drop for Waiting {
    fn drop(&mut self) {
        lock(&self.traffic.outside).remove(self.arrival);
    }
}

impl Core {
    pub(crate) fn traffic(&self) -> &Arc<Traffic> {
        self.rare().traffic.get_or_init(Arc::default)
    }

    #[inline]
    pub(crate) fn traffic_if_any(&self) -> Option<&Traffic> {
        Some(self.rare.get()?.traffic.get()?)
    }

    #[inline]
    pub fn scratch(&self, make: fn() -> Arc<dyn Scratch>) -> &Arc<dyn Scratch> {
        self.traffic().scratch.get_or_init(make)
    }

    pub(crate) fn empty_scratch(&self) {
        if let Some(scratch) = self.traffic_if_any().and_then(|it| it.scratch.get()) {
            scratch.empty();
        }
    }

    pub fn wait_outside(&self) -> Waiting {
        let (traffic, now) = (self.traffic(), self.system.events.since_start());
        let mut outside = lock(&traffic.outside);
        outside.arrived += 1;
        let number = outside.arrived;
        outside.since.push_back((number, Some(now)));
        outside.count += 1;
        Waiting {
            traffic: Arc::clone(traffic),
            arrival: number,
        }
    }

    /// Stores the number of unfinished messages that the actor has sent to itself, or as a relay to its target.
    /// They come and go too often for a [`Waiting`] each.
    pub fn set_own_waiting(&self, messages: usize) {
        self.rare().own_waiting.store(messages, Relaxed);
    }

    /// Returns the number of messages that wait outside the mailbox.
    #[inline]
    pub fn waiting_outside(&self) -> usize {
        let own = self
            .rare
            .get()
            .map_or(0, |rare| rare.own_waiting.load(Relaxed));
        own + self
            .traffic_if_any()
            .map_or(0, |traffic| lock(&traffic.outside).count)
    }

    /// Returns how long the oldest of them has waited.
    pub fn oldest_outside(&self) -> Option<Duration> {
        let outside = lock(&self.traffic_if_any()?.outside);
        let since = outside.since.front()?.1?;
        Some(self.system.events.since_start().saturating_sub(since))
    }

    /// Keeps the remainder of a relay's incarnation. It refers to this cell, so each path must drop it again.
    pub fn keep_remainder(&self, remainder: Box<dyn Send>) {
        let earlier = lock(&self.traffic().remainder).replace(remainder);
        drop(earlier);
    }

    /// Drops the remainder, which puts its messages back into the mailbox.
    pub fn drop_remainder(&self) {
        let traffic = self.traffic_if_any();
        drop(traffic.and_then(|traffic| lock(&traffic.remainder).take()));
    }

    pub(crate) fn set_aborted_work(&self, all_dropped: oneshot::AsyncReceiver<()>) {
        *lock(&self.traffic().aborted_work) = Some(all_dropped);
    }

    #[inline]
    pub(crate) fn take_aborted_work(&self) -> Option<oneshot::AsyncReceiver<()>> {
        lock(&self.traffic_if_any()?.aborted_work).take()
    }
}
