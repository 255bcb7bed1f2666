//! `Cell` methods for the asks that are queued for an on-demand actor without a state.

use std::mem::replace;

use crate::cell::Cell;
use crate::cell::demand::Demand;
use crate::mailbox::Lane;
use crate::mailbox::route_error::RouteError;
use crate::protocol::any_reply::{AnyPort, PortSlot, PortTaker, caller_waits};
use crate::protocol::exit_report::Unanswered;
use crate::protocol::{Fault, Kind, Protocol};
use crate::trace::Trace;
use crate::util::catch_panic;

impl<P: Protocol> Cell<P> {
    /// Removes the asks at the front of the mailbox whose callers have left, and with a `refusal`
    /// the other asks there too. Returns the number of refused asks. Only the actor's task calls it.
    pub(crate) fn shed_asks(&self, demand: &Demand, refusal: Option<&str>) -> u64 {
        let mut refused = 0;
        let mut shed = |envelope| {
            let kind = P::kind(&envelope);
            let variant = &P::VARIANTS[kind.index()];
            // A `#[latest]` message may stand for a newer one.
            if !variant.is_ask() || variant.is_latest() {
                return Some(envelope);
            }
            let (envelope, awaited) = is_awaited::<P>(envelope);
            match (awaited, refusal) {
                (Some(false), _) => self.skip_unstarted(demand, envelope),
                (Some(true), Some(reason)) => {
                    refused += 1;
                    self.refuse_unstarted(envelope, reason);
                }
                _ => return Some(envelope),
            }
            None
        };
        for lane in [Lane::High, Lane::Ordinary] {
            self.mailbox.shed_front(lane, &mut shed);
        }
        refused
    }

    /// Counts an ask as the message loop would, if it skipped the ask.
    fn skip_unstarted(&self, demand: &Demand, envelope: P::Envelope) {
        let kind = P::kind(&envelope);
        self.at_message(kind);
        demand.discount_message();
        self.measure(|meter| {
            meter.begin(kind.index(), true);
            meter.end();
        });
        self.count_skipped();
        self.at_opening();
        self.observe_dropped(&envelope, Fault::Stopped);
        catch_panic::dispose(envelope);
    }

    fn refuse_unstarted(&self, envelope: P::Envelope, reason: &str) {
        struct Refuse<'a>(&'a str);

        impl PortTaker for Refuse<'_> {
            fn take<T: AnyPort>(&mut self, port: T) {
                let error = RouteError::Unavailable(self.0.to_owned());
                port.refuse_remote(Unanswered::Route(error));
            }
        }

        let kind = P::kind(&envelope);
        self.count_evicted(kind.index());
        self.observe_dropped(&envelope, Fault::Full);
        self.record_dropped(kind.name(), Fault::Full);
        catch_panic::catch(|| drop(P::open_with(envelope, &mut Refuse(reason))));
    }
}

/// Returns the envelope, and whether its caller waits: None if it never had a caller. Generated code
/// reaches a port only by opening the envelope, so this seals it again, with its hidden fields.
fn is_awaited<P: Protocol>(mut envelope: P::Envelope) -> (P::Envelope, Option<bool>) {
    let trace = P::trace(&mut envelope).map(|trace| replace(trace, Trace::NONE));
    let deadline = P::deadline(&mut envelope).map(Option::take);
    let attachment = P::attachment(&mut envelope).map(Option::take);
    let mut slot = PortSlot::default();
    let message = P::open_with(envelope, &mut slot);
    let awaited = slot.0.as_deref().and_then(caller_waits);
    let mut envelope = message.seal_with(&mut slot);
    restore(P::trace(&mut envelope), trace);
    restore(P::deadline(&mut envelope), deadline);
    restore(P::attachment(&mut envelope), attachment);
    (envelope, awaited)
}

fn restore<T>(field: Option<&mut T>, value: Option<T>) {
    if let (Some(field), Some(value)) = (field, value) {
        *field = value;
    }
}
