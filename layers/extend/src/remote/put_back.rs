//! Queues a message again that the target of a relay has not begun, or counts it as lost.

use zctor_executor::util::catch_panic;
use zctor_runtime::internals::{Cell, Core, FailureKind, MessageEnd, lane_of};
use zctor_runtime::{Kind, Protocol};

use crate::cells::proxy::MaybeProxy;

/// Queues `messages` before all others, even beyond the capacity. Called by the relay's own task.
pub(super) fn put_back<P: Protocol>(relay: &Cell<P>, messages: Vec<P::Envelope>) {
    let mut first = Vec::with_capacity(messages.len());
    // The newest first, because of two messages with `#[latest]` that one stays.
    for mut envelope in messages.into_iter().rev() {
        P::number(&mut envelope).into_iter().for_each(|it| *it = 0);
        let kind = P::kind(&envelope);
        let is_replaced = || P::latest(&envelope).is_some_and(|it| !relay.latest().put_back(it));
        // The key is the user's code.
        if catch_panic::catch(is_replaced) == Some(true) {
            relay.replaced(kind, Some(envelope), None);
        } else {
            relay.count_queued(kind.index());
            first.push((lane_of::<P>(&envelope), envelope));
        }
    }
    first.reverse();
    relay.mailbox.hold_first(first, |it| P::kind(it).index());
}

/// Counts messages that a target has not finished, and that will not come back.
pub(super) fn count_unfinished(
    relay: &Core,
    variant: usize,
    count: u64,
    kind: FailureKind,
    reason: &str,
) {
    let variant = &relay.variants()[variant];
    match variant.is_ask() {
        // Their callers get an error, and count the failure.
        true => {
            (0..count).for_each(|_| relay.count_end(Some(variant.name()), MessageEnd::Returned))
        }
        false => relay.record_lost(variant.name(), count, kind, Some(reason)),
    }
}
