//! `Cell` methods for the asks that are queued for an on-demand actor without a state.

use crate::cell::Cell;
use crate::cell::ends::MessageEnd;
use crate::cell::on_demand::demand::Demand;
use crate::mailbox::Lane;
use crate::mailbox::route_error::RouteError;
use crate::protocol::any_reply::{AnyPort, PortTaker};
use crate::protocol::exit_report::Unanswered;
use crate::protocol::{Kind, Protocol, is_withdrawn};
use crate::util::catch_panic;

impl<P: Protocol> Cell<P> {
    /// Removes the withdrawn asks at the front of the mailbox, and with a `refusal`
    /// the other asks there too. Returns the number of refused asks. Only the actor's task calls it.
    pub(crate) fn shed_asks(&self, demand: &Demand, refusal: Option<&str>) -> u64 {
        let mut refused = 0;
        let mut shed = |envelope| {
            match (P::terms(&envelope), refusal) {
                _ if is_withdrawn::<P>(&envelope) => {
                    self.skip(envelope);
                    demand.discount_message();
                    self.at_opening();
                }
                (Some(_), Some(reason)) => {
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
        #[cfg(feature = "test")]
        self.observe_dropped(&envelope, crate::protocol::Fault::Full);
        self.count_end(Some(kind.name()), MessageEnd::Overflowed);
        catch_panic::catch(|| drop(P::open_with(envelope, &mut Refuse(reason))));
    }
}
