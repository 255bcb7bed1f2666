//! From the scope of a sender to the trace of an envelope, and from that trace to the scope of its handler.
//! `layers/trace/` has both, and without the feature `tracing` all this compiles to nothing.

use std::fmt::Display;

use zctor_trace::{Actor, HandlerScope, IS_ON, Scope, Sender, Trace};

use crate::cell::{Cell, Core};
use crate::protocol::{Kind, Protocol, Variant};

#[inline]
pub fn take_trace<P: Protocol>(envelope: &mut P::Envelope) -> Trace {
    P::trace(envelope).map(std::mem::take).unwrap_or_default()
}

#[inline]
pub fn put_trace<P: Protocol>(envelope: &mut P::Envelope, trace: Trace) {
    if let Some(slot) = P::trace(envelope) {
        *slot = trace;
    }
}

impl<P: Protocol> Cell<P> {
    /// Gives a message to this actor the trace of the running code. Returns the index of its variant.
    #[inline]
    pub(crate) fn stamp(&self, envelope: &mut P::Envelope) -> usize {
        let variant = P::kind(envelope).index();
        if IS_ON && (zctor_trace::may_have_cause() || self.follower_waits()) {
            put_trace::<P>(
                envelope,
                self.with_steps(Trace::of_mail(&self.core), variant),
            );
        }
        variant
    }

    /// Gives a trace to a message that does not come through the mailbox, and counts the message.
    #[inline]
    pub(crate) fn stamp_own(&self, envelope: &mut P::Envelope, cause: Trace) {
        if IS_ON {
            let variant = P::kind(envelope).index();
            if !cause.is_empty() || self.follower_waits() {
                put_trace::<P>(envelope, self.with_steps(cause, variant));
            }
            if let Some(follower) = self.system.follower.get() {
                follower.count(self.as_sender(), self, variant);
            }
        }
    }

    fn with_steps(&self, trace: Trace, variant: usize) -> Trace {
        let follower = self.system.follower.get();
        trace.map_steps(|parents| {
            follower.map_or_else(Vec::new, |it| it.steps(parents, self, variant))
        })
    }

    /// Counts a message of the running code that this actor has accepted.
    #[inline]
    pub(crate) fn count_flow(&self, variant: usize) {
        if IS_ON && let Some(follower) = self.system.follower.get() {
            follower.count(Sender::current(), self, variant);
        }
    }

    /// Begins the span and the steps of a message.
    #[inline]
    pub fn message_scope(&self, envelope: &mut P::Envelope) -> HandlerScope {
        HandlerScope::of_message(
            &self.core,
            P::kind(envelope).index(),
            take_trace::<P>(envelope),
        )
    }
}

impl Core {
    #[inline]
    pub fn scope_with(&self, trace: Trace) -> Scope {
        Scope::new(self, trace)
    }

    #[inline]
    fn follower_waits(&self) -> bool {
        self.system.follower.get().is_some_and(|it| it.waits())
    }
}

impl Actor for Core {
    #[inline]
    fn as_sender(&self) -> Sender {
        Sender {
            system: self.system_address(),
            protocol: std::ptr::from_ref(self.profile).addr(),
            id: self.id.get(),
        }
    }

    fn label(&self) -> impl Display {
        Core::label(self)
    }

    fn names(&self, variant: usize) -> (&'static str, &'static str) {
        let variant = self.profile.variants.get(variant);
        (self.profile.name, variant.map_or("", Variant::name))
    }

    fn is_service(&self) -> bool {
        Core::is_service(self)
    }
}
