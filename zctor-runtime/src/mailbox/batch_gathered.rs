//! Converts the collected envelopes of one variant into the [`Batch`] of its handler. Generated
//! code does this, as only it knows the variants.

use std::collections::VecDeque;
use std::convert::Infallible;

use crate::mailbox::batch::Batch;
use crate::util::catch_panic;

/// The batch type of a protocol without batched messages.
#[doc(hidden)]
pub type NoBatch = Infallible;

/// Collected envelopes of one variant.
#[doc(hidden)]
#[derive(Debug)]
pub struct Gathered<'a, M> {
    items: &'a mut VecDeque<M>,
    skipped: u64,
}

impl<'a, M> Gathered<'a, M> {
    pub(crate) fn new(items: &'a mut VecDeque<M>) -> Gathered<'a, M> {
        Gathered { items, skipped: 0 }
    }

    /// Returns the number of asks that were left out, because they were withdrawn.
    pub(crate) fn skipped(&self) -> u64 {
        self.skipped
    }

    /// Converts the envelopes into items. None if no items are left, since a handler never gets an
    /// empty batch.
    pub fn batch<T: Send + 'static>(&mut self, item: impl Fn(M) -> Option<T>) -> Option<Batch<T>> {
        let whole = self.items.len();
        let (mut items, mut messages) = (Vec::with_capacity(whole), self.items.drain(..));
        let mut convert = || {
            for message in &mut messages {
                if let Some(item) = item(message) {
                    items.push(item);
                }
            }
        };
        // An ask that is left out is dropped here, which may panic. The next round continues behind it.
        while catch_panic::catch(&mut convert).is_none() {}
        let batch = Batch::from(items);
        self.skipped += (whole - batch.len()) as u64;
        (!batch.is_empty()).then_some(batch)
    }
}
