//! The state of an actor's batches that its handles and its incarnations share.
//!
//! A flush is not a message but a request, with the number of messages that were queued when the
//! actor saw it. So it needs no slot in a bounded mailbox, and no policy drops it. It may hand
//! over a few more messages than were sent before it.
//!
//! Collected messages take no slot in a bounded mailbox, so a batch may be larger than the
//! mailbox. At most a full mailbox and a batch are in memory.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Release};
use std::time::Duration;

use crate::mailbox::batch_settings::BatchPlan;
use crate::util::lock::lock;
use crate::util::platform::Instant;

/// The limits and flush requests of batches, by variant.
#[allow(missing_debug_implementations)]
pub struct SharedBatches<M, K> {
    plans: Box<[Mutex<BatchPlan>]>,
    /// True if `flushes` is not empty.
    asked: AtomicBool,
    /// The variants whose batches go to their handlers now.
    flushes: Mutex<Vec<usize>>,
    /// The messages that an incarnation has left for the next one.
    kept: Mutex<Option<Kept<M, K>>>,
}

/// Messages from the mailbox that an incarnation has taken and not handled: the batch, and those
/// that wait behind it.
pub(crate) struct Kept<M, K> {
    pub(crate) open: Option<Open<K>>,
    pub(crate) items: VecDeque<M>,
    pub(crate) waiting: VecDeque<M>,
}

/// A batch that is being collected.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Open<K> {
    pub(crate) kind: K,
    /// The time when its first message was taken.
    pub(crate) since: Instant,
}

impl<M, K> SharedBatches<M, K> {
    /// Takes the limits of each variant. A variant without batches gets some that are never read.
    pub(crate) fn new(plans: impl Iterator<Item = Option<BatchPlan>>) -> Self {
        let unread = BatchPlan::new(1, Duration::MAX);
        SharedBatches {
            plans: plans
                .map(|plan| Mutex::new(plan.unwrap_or(unread)))
                .collect(),
            asked: AtomicBool::new(false),
            flushes: Mutex::new(Vec::new()),
            kept: Mutex::new(None),
        }
    }

    pub fn plan(&self, kind: usize) -> Option<BatchPlan> {
        Some(*lock(self.plans.get(kind)?))
    }

    /// Changes the limits of a variant. The caller wakes the actor, as its batch may be due now.
    pub fn set_plan(&self, kind: usize, plan: BatchPlan) {
        if let Some(current) = self.plans.get(kind) {
            *lock(current) = plan;
        }
    }

    /// Requests that a batch goes to its handler now. The caller wakes the actor.
    pub fn ask_flush(&self, kind: usize) {
        let mut flushes = lock(&self.flushes);
        if !flushes.contains(&kind) {
            flushes.push(kind);
        }
        self.asked.store(true, Release);
    }

    #[inline]
    pub(crate) fn has_flushes(&self) -> bool {
        self.asked.load(Acquire)
    }

    /// Returns the variants that were requested since the last call.
    pub fn take_flushes(&self) -> Vec<usize> {
        // Without requests, the usual case, this takes no lock.
        if !self.has_flushes() {
            return Vec::new();
        }
        let mut flushes = lock(&self.flushes);
        self.asked.swap(false, AcqRel);
        std::mem::take(&mut *flushes)
    }

    pub(crate) fn keep(&self, kept: Kept<M, K>) {
        *lock(&self.kept) = Some(kept);
    }

    pub(crate) fn take_kept(&self) -> Option<Kept<M, K>> {
        lock(&self.kept).take()
    }
}
