//! `Cell` methods for the batches of messages with `#[batch]`.

use std::any::Any;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use super::{Cell, Core};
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
    /// A [`Batches`].
    shared: Box<dyn Any + Send + Sync>,
}

impl Core {
    fn any_batches(&self) -> Option<&AnyBatches> {
        Some(self.rare.get()?.batches.get()?)
    }

    /// Returns the number of messages in the batch that is being collected.
    pub(crate) fn collected(&self) -> usize {
        self.any_batches()
            .map_or(0, |batches| batches.collected.load(Relaxed))
    }

    pub(crate) fn set_collected(&self, messages: usize) {
        if let Some(batches) = self.any_batches() {
            batches.collected.store(messages, Relaxed);
        }
    }

    /// Stores the number of messages that a handler gets at once.
    pub(crate) fn hand_over(&self, messages: u64) {
        if let Some(batches) = self.any_batches() {
            let messages = usize::try_from(messages).unwrap_or(usize::MAX);
            batches.handed_over.store(messages, Relaxed);
        }
    }

    /// Returns the number of messages that the current handler got, if it is that of a batch.
    pub(crate) fn batch_in_hand(&self) -> Option<usize> {
        self.variant_in_hand()?.batch()?;
        Some(self.any_batches()?.handed_over.load(Relaxed))
    }
}

impl<P: Protocol> Cell<P> {
    /// Returns the number of waiting messages, with those of the batch that is being collected.
    pub(crate) fn queued(&self) -> usize {
        self.any().queued()
    }

    /// Returns the number of messages that wait anywhere, with the one that is being handled.
    pub(crate) fn load(&self) -> usize {
        let handled = self.taken.load(Relaxed).saturating_sub(1);
        self.mailbox.load().saturating_sub(handled.into())
            + self.collected()
            + self.waiting_outside()
    }

    pub(crate) fn batches(&self) -> &Batches<P> {
        let made = || {
            Box::new(AnyBatches {
                collected: AtomicUsize::new(0),
                handed_over: AtomicUsize::new(0),
                shared: Box::new(Batches::<P>::new(P::VARIANTS.iter().map(Variant::batch))),
            })
        };
        let batches = self.rare().batches.get_or_init(made);
        let shared = batches.shared.downcast_ref();
        shared.expect("it is made here only")
    }

    /// Drops the messages of a batch that an ended incarnation has collected.
    pub(crate) fn discard_batches(&self) {
        if const { !used_options(P::VARIANTS).batch } || self.any_batches().is_none() {
            return;
        }
        let kept = self.batches().take_kept();
        for envelope in kept
            .into_iter()
            .flat_map(|kept| kept.items.into_iter().chain(kept.waiting))
        {
            self.discard(envelope, Fault::Stopped);
        }
        self.set_collected(0);
    }
}
