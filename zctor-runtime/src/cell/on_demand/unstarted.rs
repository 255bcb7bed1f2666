//! `Cell` methods for the messages that are queued for an on-demand actor without a state.

use std::sync::atomic::Ordering::Relaxed;

use crate::cell::Cell;
use crate::cell::on_demand::demand::Demand;
use crate::exit::ExitReason;
use crate::mailbox::Lane;
use crate::mailbox::route_error::RouteError;
use crate::meter::FailureKind;
use crate::meter::MessageEnd;
use crate::protocol::any_reply::{AnyPort, PortTaker};
use crate::protocol::exit_report::Unanswered;
use crate::protocol::{Kind, Protocol, is_unawaited, is_withdrawn};
use crate::util::catch_panic;

fn is_ask<P: Protocol>(envelope: &P::Envelope) -> bool {
    P::terms(envelope).is_some()
}

impl<P: Protocol> Cell<P> {
    /// Fails the queued asks of an activation that has crashed before its first message, because their callers would
    /// otherwise wait through every further attempt. Returns the number of tells that are left, in which a sender
    /// that is delivering just now may be counted.
    pub fn fail_asks(&self, demand: &Demand, reason: &ExitReason) -> usize {
        self.mailbox.close();
        let state = demand.state();
        if state.parked.is_none() {
            // No actor waits for the next attempt, so it must not start before others.
            demand.depth.store(0, Relaxed);
        }
        drop(state);
        for envelope in self.take_collected(is_ask::<P>) {
            self.fail_unstarted(envelope, reason);
        }
        for envelope in self.mailbox.take_all(is_ask::<P>) {
            self.fail_queued(envelope, reason);
        }
        self.queued()
    }

    /// Drops the messages that [`fail_asks`](Cell::fail_asks) has left.
    pub fn drop_tells(&self, reason: &ExitReason) {
        let mut tells = 0;
        for envelope in self.take_collected(|_| true) {
            tells += 1;
            self.fail_unstarted(envelope, reason);
        }
        self.mailbox.empty(&mut |envelope| {
            // A sender that was counted in before the close may have pushed an ask since.
            tells += usize::from(!is_ask::<P>(&envelope));
            self.fail_queued(envelope, reason);
        });
        if tells > 0 && !self.is_durable_key() {
            self.note_failed_start(reason);
            let text = format_args!("has not started, so its tells are dropped: {tells}");
            self.system.report_cut_short(&self.label(), text);
        }
    }

    fn fail_queued(&self, envelope: P::Envelope, reason: &ExitReason) {
        self.count_evicted(P::kind(&envelope).index());
        self.fail_unstarted(self.newest(envelope), reason);
    }

    /// Drops a message because its actor could not start. A caller gets the `reason`.
    fn fail_unstarted(&self, envelope: P::Envelope, reason: &ExitReason) {
        struct Fail<'a>(&'a ExitReason);

        impl PortTaker for Fail<'_> {
            fn take<T: AnyPort>(&mut self, port: T) {
                port.fail_start(self.0);
            }
        }

        let (message, is_ask) = (P::kind(&envelope).name(), is_ask::<P>(&envelope));
        self.observe_dropped(&envelope, crate::protocol::Fault::Stopped);
        self.count_end(Some(message), MessageEnd::Outlived);
        if is_unawaited::<P>(&envelope) {
            self.note_dropped_tell(message);
        }
        catch_panic::catch(|| drop(P::open_with(envelope, &mut Fail(reason))));
        // The caller of an ask counts its error itself.
        if !is_ask {
            let actor = self.label();
            self.count_failures(
                Some(message),
                FailureKind::Refused,
                1,
                &format_args!("`{message}` was not handled: the actor {actor} {reason}"),
            );
        }
    }

    /// Removes the withdrawn asks at the front of the mailbox, and with a `refusal`
    /// the other asks there too. Returns the number of refused asks. Only the actor's task calls it.
    pub fn shed_asks(&self, demand: &Demand, refusal: Option<&str>) -> u64 {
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
        self.observe_dropped(&envelope, crate::protocol::Fault::Full);
        self.count_end(Some(kind.name()), MessageEnd::Overflowed);
        catch_panic::catch(|| drop(P::open_with(envelope, &mut Refuse(reason))));
    }
}
