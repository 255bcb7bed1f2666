//! `Cell` methods for the batches of messages with `#[batch]`.

use std::any::Any;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};

use crate::cell::{Cell, Core};
use crate::mailbox::batch_shared::SharedBatches;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Protocol, Variant};

pub(crate) type Batches<P> = SharedBatches<<P as Protocol>::Envelope, <P as Protocol>::Kind>;

/// Box for the batches of an actor of any protocol, made when it collects the first one.
pub(crate) struct AnyBatches {
    /// How many messages are in the batch that is being collected.
    collected: AtomicUsize,
    /// How many messages a handler got last.
    handed_over: AtomicUsize,
    /// The numbers of the first and the last message of that batch, by the count `handled`.
    first: AtomicU64,
    last: AtomicU64,
    /// How many of its asks the handler has answered with an error.
    failed: AtomicUsize,
    /// A [`Batches`].
    shared: Box<dyn Any + Send + Sync>,
}

impl Core {
    fn any_batches(&self) -> Option<&AnyBatches> {
        Some(self.rare.get()?.batches.get()?)
    }

    /// Returns the number of messages in the batch that is being collected.
    pub fn collected(&self) -> usize {
        self.any_batches()
            .map_or(0, |batches| batches.collected.load(Relaxed))
    }

    pub(crate) fn set_collected(&self, messages: usize) {
        if let Some(batches) = self.any_batches() {
            batches.collected.store(messages, Relaxed);
        }
    }

    /// Notes that a handler gets the last `all` messages that were counted as handled, but for the `skipped` ones.
    pub(crate) fn hand_over(&self, all: u64, skipped: u64) {
        if let Some(batches) = self.any_batches() {
            let messages = usize::try_from(all.saturating_sub(skipped)).unwrap_or(usize::MAX);
            let last = self.handled.load(Relaxed);
            batches.handed_over.store(messages, Relaxed);
            batches.first.store(last + 1 - all, Relaxed);
            batches.last.store(last, Relaxed);
            batches.failed.store(0, Relaxed);
        }
    }

    fn running_batch(&self) -> Option<&AnyBatches> {
        let is_running = |it: &&AnyBatches| it.last.load(Relaxed) == self.handled.load(Relaxed);
        self.any_batches().filter(is_running)
    }

    /// Returns the number of the first message of the current handler.
    pub(super) fn run_in_hand(&self) -> u64 {
        self.running_batch()
            .map_or(&self.handled, |it| &it.first)
            .load(Relaxed)
    }

    /// Returns the number of messages that the current handler got, if it is the handler of a batch.
    pub(crate) fn batch_in_hand(&self) -> Option<usize> {
        self.variant_in_hand()?.batch()?;
        // A message that overtakes a batch is handled alone.
        Some(
            self.running_batch()
                .map_or(1, |it| it.handed_over.load(Relaxed)),
        )
    }

    /// Notes the failure of a message, if its handler is the current one. `run` is the number of that handler's
    /// first message.
    pub(crate) fn note_failed(&self, run: u64) {
        match self.running_batch() {
            Some(it) if it.first.load(Relaxed) == run => _ = it.failed.fetch_add(1, Relaxed),
            None if self.handled.load(Relaxed) == run => {
                self.rare().failed_at.store(run as u32, Relaxed)
            }
            _ => {}
        }
    }

    /// Returns the number of the current handler's messages that are not counted as failed yet.
    pub(crate) fn unfailed_in_hand(&self) -> usize {
        match self.running_batch() {
            Some(it) => it
                .handed_over
                .load(Relaxed)
                .saturating_sub(it.failed.load(Relaxed)),
            None => usize::from(
                self.rare().failed_at.load(Relaxed) != self.handled.load(Relaxed) as u32,
            ),
        }
    }
}

impl<P: Protocol> Cell<P> {
    /// Returns the number of waiting messages, with those of the batch that is being collected.
    pub fn queued(&self) -> usize {
        self.any().queued()
    }

    /// Returns the number of messages that wait anywhere, with the one that is being handled.
    pub fn load(&self) -> usize {
        self.mailbox.load_without(&self.taken) + self.collected() + self.waiting_outside()
    }

    pub fn batches(&self) -> &Batches<P> {
        let made = || {
            Box::new(AnyBatches {
                collected: AtomicUsize::new(0),
                handed_over: AtomicUsize::new(0),
                first: AtomicU64::new(0),
                last: AtomicU64::new(0),
                failed: AtomicUsize::new(0),
                shared: Box::new(Batches::<P>::new(P::VARIANTS.iter().map(Variant::batch))),
            })
        };
        let batches = self.rare().batches.get_or_init(made);
        let shared = batches.shared.downcast_ref();
        shared.expect("it is made here only")
    }

    /// Drops the messages of a batch that an ended incarnation has collected.
    pub(crate) fn discard_batches(&self) {
        if const { used_options(P::VARIANTS).batch } {
            for envelope in self.take_collected(|_| true) {
                self.discard(envelope, Fault::Stopped);
            }
        }
    }

    /// Takes the messages for which `is` returns true out of the batch that an ended incarnation has collected.
    pub fn take_collected(&self, is: fn(&P::Envelope) -> bool) -> Vec<P::Envelope> {
        let mut taken = Vec::new();
        if const { !used_options(P::VARIANTS).batch } || self.any_batches().is_none() {
            return taken;
        }
        let mut left = 0;
        if let Some(mut kept) = self.batches().take_kept() {
            for queue in [&mut kept.items, &mut kept.waiting] {
                for envelope in std::mem::take(queue) {
                    match is(&envelope) {
                        true => taken.push(envelope),
                        false => queue.push_back(envelope),
                    }
                }
                left += queue.len();
            }
            kept.open = kept.open.filter(|_| !kept.items.is_empty());
            if left > 0 {
                self.batches().keep(kept);
            }
        }
        self.set_collected(left);
        taken
    }
}
