//! Converts the collected envelopes of one variant into the [`Batch`] of its handler. Generated
//! code does this, as only it knows the variants.

use std::any::Any;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use crate::mailbox::batch::{Batch, BatchMemory};
use crate::util::catch_panic;
use crate::util::lock::lock;

/// The batch type of a protocol without batched messages.
#[doc(hidden)]
pub type NoBatch = Infallible;

/// The [`BatchMemory`] of one variant, without its type. None before the first batch, and after a
/// large one when the actor is idle.
pub(crate) type BatchSlot = Mutex<Option<Arc<dyn Any + Send + Sync>>>;

/// Collected envelopes of one variant.
#[doc(hidden)]
#[derive(Debug)]
pub struct Gathered<'a, M> {
    items: &'a mut VecDeque<M>,
    slot: &'a BatchSlot,
    skipped: u64,
}

impl<'a, M> Gathered<'a, M> {
    pub(crate) fn new(items: &'a mut VecDeque<M>, slot: &'a BatchSlot) -> Gathered<'a, M> {
        Gathered {
            items,
            slot,
            skipped: 0,
        }
    }

    /// Returns the number of asks that were left out, since their callers have gone.
    pub(crate) fn skipped(&self) -> u64 {
        self.skipped
    }

    /// Converts the envelopes into items. None if no items are left, since a handler never gets an
    /// empty batch.
    pub fn batch<T: Send + 'static>(&mut self, item: impl Fn(M) -> Option<T>) -> Option<Batch<T>> {
        let made = || Arc::new(BatchMemory::<T>::default()) as Arc<dyn Any + Send + Sync>;
        let memory = Arc::clone(lock(self.slot).get_or_insert_with(made));
        // This never fails, as all items of a variant have one type.
        let memory = memory.downcast::<BatchMemory<T>>().ok()?;
        let whole = self.items.len();
        // An ask that is left out is dropped here, which may panic.
        let item = |message| catch_panic::catch(|| item(message)).flatten();
        let batch = Batch::new(&memory, |items| {
            items.extend(self.items.drain(..).filter_map(item));
        });
        self.skipped += (whole - batch.len()) as u64;
        (!batch.is_empty()).then_some(batch)
    }
}
