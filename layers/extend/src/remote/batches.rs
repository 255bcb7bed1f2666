//! [`BatchOrders`]: passes the calls `flush_…` and `configure_…` from a relay to its target.

use std::collections::BTreeMap;

use zctor_runtime::internals::{Cell, Variant};
use zctor_runtime::{BatchPlan, Protocol};

use crate::remote::inlet::Inlet;

#[derive(Default)]
pub(super) struct BatchOrders {
    /// The settings that the target has, by variant.
    plans: Vec<Option<BatchPlan>>,
    /// The variants to flush, each with the value of `taken` at which all earlier messages have left.
    flushes: Vec<(usize, u64)>,
    /// For each variant, the number of the first message after its last flush.
    flushed: BTreeMap<usize, u64>,
    /// The messages that the relay has taken from its mailbox.
    pub(super) taken: u64,
}

impl BatchOrders {
    /// `next` is the number for the next message, or 0 if the target hands none back.
    pub(super) fn update<P: Protocol>(&mut self, relay: &Cell<P>, target: &Inlet<P>, next: u64) {
        if self.plans.is_empty() {
            self.plans.extend(P::VARIANTS.iter().map(Variant::batch));
        }
        let batches = relay.batches();
        for (index, known) in self.plans.iter_mut().enumerate() {
            if let Some(plan) =
                known.and_then(|known| batches.plan(index).filter(|it| *it != known))
            {
                *known = Some(plan);
                target.batch(P::VARIANTS[index].name(), Some((plan.max(), plan.within())));
            }
        }
        for index in batches.take_flushes() {
            self.flushes
                .push((index, self.taken + relay.queued() as u64));
        }
        self.flushes.retain(|&(index, behind)| {
            // Some of the earlier messages may have been dropped.
            let is_due = self.taken >= behind || relay.queued() == 0;
            if is_due {
                target.batch(P::VARIANTS[index].name(), None);
                self.flushed.insert(index, next);
            }
            !is_due
        });
    }

    /// Leaves flushes to the relay's next incarnation: those that are not due, and those whose messages may come back.
    /// `oldest` is the number of the first such message.
    pub(super) fn put_back<P: Protocol>(&mut self, relay: &Cell<P>, oldest: u64) {
        self.flushed.retain(|_, next| oldest < *next);
        for (index, _) in self
            .flushes
            .drain(..)
            .chain(std::mem::take(&mut self.flushed))
        {
            relay.batches().ask_flush(index);
        }
    }
}
