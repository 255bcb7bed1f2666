//! Replaces `numbered.rs` without the feature `extend`: no actor has a relay, so no message has a number.

use crate::cell::remote::route_calls::Mark;
use crate::cell::{Cell, Core};
use crate::protocol::Protocol;

impl Core {
    pub(crate) fn finish_numbered(&self) {}

    pub(crate) fn fail_numbered_in_hand(&self, _: usize) {}

    pub(crate) fn fail_numbered(&self) {}

    pub(crate) fn held_for_relay(&self) -> usize {
        0
    }
}

impl<P: Protocol> Cell<P> {
    pub fn mark_numbered(&self, _: &mut P::Envelope, _: Mark) {}

    pub(crate) fn replace_numbered(&self, _: u64) {}

    pub(crate) fn skip_numbered(&self, _: &mut P::Envelope) {}

    pub(crate) fn begin_numbered(&self, _: &mut P::Envelope) -> bool {
        true
    }

    pub(crate) fn outlives(&self, _: &mut P::Envelope) -> bool {
        false
    }

    pub(crate) fn hand_back(&self, _: P::Envelope) {}

    pub(crate) fn queue_beyond_capacity(&self, envelope: P::Envelope) -> Option<P::Envelope> {
        Some(envelope)
    }
}
