//! The messages that are queued for an on-demand actor without a state.

use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{
    AnyPort, Cell, FailureKind, Lane, MessageEnd, PortTaker, RouteError, Unanswered, is_unawaited,
    is_withdrawn,
};
use zctor_runtime::{ExitReason, Kind, Protocol};

use crate::cells::demand::Demand;

fn is_ask<P: Protocol>(envelope: &P::Envelope) -> bool {
    P::terms(envelope).is_some()
}

pub(crate) trait UnstartedMail {
    /// Fails the queued asks of an activation that has crashed before its first message, because their callers would
    /// otherwise wait through every further attempt. Returns the number of tells that are left, in which a sender
    /// that is delivering just now may be counted.
    fn fail_asks(&self, demand: &Demand, reason: &ExitReason) -> usize;

    /// Drops the messages that [`fail_asks`](UnstartedMail::fail_asks) has left.
    fn drop_tells(&self, reason: &ExitReason);

    /// Removes the withdrawn asks at the front of the mailbox, and with a `refusal`
    /// the other asks there too. Returns the number of refused asks. Only the actor's task calls it.
    fn shed_asks(&self, demand: &Demand, refusal: Option<&str>) -> u64;
}

impl<P: Protocol> UnstartedMail for Cell<P> {
    fn fail_asks(&self, demand: &Demand, reason: &ExitReason) -> usize {
        self.mailbox.close();
        let state = demand.state();
        if state.parked.is_none() {
            // No actor waits for the next attempt, so it must not start before others.
            demand.depth.store(0, Relaxed);
        }
        drop(state);
        for envelope in self.take_collected(is_ask::<P>) {
            fail_unstarted(self, envelope, reason);
        }
        for envelope in self.mailbox.take_all(is_ask::<P>) {
            fail_queued(self, envelope, reason);
        }
        self.queued()
    }

    fn drop_tells(&self, reason: &ExitReason) {
        let mut tells = 0;
        for envelope in self.take_collected(|_| true) {
            tells += 1;
            fail_unstarted(self, envelope, reason);
        }
        self.mailbox.empty(&mut |envelope| {
            // A sender that was counted in before the close may have pushed an ask since.
            tells += usize::from(!is_ask::<P>(&envelope));
            fail_queued(self, envelope, reason);
        });
        if tells > 0 && !self.is_durable_key() {
            self.note_failed_start(reason);
            let text = format_args!("has not started, so its tells are dropped: {tells}");
            self.system.report_cut_short(&self.label(), text);
        }
    }

    fn shed_asks(&self, demand: &Demand, refusal: Option<&str>) -> u64 {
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
                    refuse_unstarted(self, envelope, reason);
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
}

fn fail_queued<P: Protocol>(cell: &Cell<P>, envelope: P::Envelope, reason: &ExitReason) {
    cell.count_evicted(P::kind(&envelope).index());
    fail_unstarted(cell, cell.newest(envelope), reason);
}

/// Drops a message because its actor could not start. A caller gets the `reason`.
fn fail_unstarted<P: Protocol>(cell: &Cell<P>, envelope: P::Envelope, reason: &ExitReason) {
    let (message, is_ask) = (P::kind(&envelope).name(), is_ask::<P>(&envelope));
    cell.observe_dropped(&envelope, zctor_runtime::internals::Fault::Stopped);
    cell.count_end(Some(message), MessageEnd::Outlived);
    if is_unawaited::<P>(&envelope) {
        cell.note_dropped_tell(message);
    }
    answer::<P>(envelope, Unstarted::Failed(reason));
    // The caller of an ask counts its error itself.
    if !is_ask {
        let actor = cell.label();
        cell.count_failures(
            Some(message),
            FailureKind::Refused,
            1,
            &format_args!("`{message}` was not handled: the actor {actor} {reason}"),
        );
    }
}

fn refuse_unstarted<P: Protocol>(cell: &Cell<P>, envelope: P::Envelope, reason: &str) {
    let kind = P::kind(&envelope);
    cell.count_evicted(kind.index());
    cell.observe_dropped(&envelope, zctor_runtime::internals::Fault::Full);
    cell.count_end(Some(kind.name()), MessageEnd::Overflowed);
    answer::<P>(envelope, Unstarted::Unavailable(reason));
}

/// The reason why an actor has not started. One type for both, because `open_with` is compiled for each.
enum Unstarted<'a> {
    Failed(&'a ExitReason),
    Unavailable(&'a str),
}

impl PortTaker for Unstarted<'_> {
    fn take<T: AnyPort>(&mut self, port: T) {
        match *self {
            Unstarted::Failed(reason) => port.fail_start(reason),
            Unstarted::Unavailable(reason) => {
                port.refuse_remote(Unanswered::Route(RouteError::Unavailable(
                    reason.to_owned(),
                )));
            }
        }
    }
}

fn answer<P: Protocol>(envelope: P::Envelope, mut why: Unstarted<'_>) {
    catch_panic::catch(|| drop(P::open_with(envelope, &mut why)));
}
