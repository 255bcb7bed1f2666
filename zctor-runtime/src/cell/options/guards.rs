//! [`Guards`]: the state of an actor's [gate](crate::messaging::gate), which its first guarded message makes.

use std::any::Any;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::fence;
use std::time::Duration;

use crate::cell::Core;
use crate::gate::refusals::CircuitState;

/// The circuit breakers and rate limits of one actor. Only `state` and `interrupt` include shared guards.
pub trait Guards: Any + Send + Sync {
    /// Returns the state in which a call of this variant would find its breaker. An unused one is closed.
    fn state(&self, variant: usize) -> CircuitState;
    /// Returns true if each breaker is closed.
    fn are_closed(&self) -> bool;
    /// Returns true if each breaker would let a call through now.
    fn admit(&self) -> bool;
    /// Returns how much longer a guard is in a state that a new one would not have.
    fn matter_for(&self) -> Duration;
    /// Wakes all senders that wait for permits. The limits of an actor that `has_exited` end with it.
    fn interrupt(&self, has_exited: bool);
}

impl Core {
    #[inline]
    pub fn guards(&self) -> Option<&dyn Guards> {
        Some(&**self.traffic_if_any()?.guards.get()?)
    }

    pub fn guards_or(&self, make: &dyn Fn() -> Box<dyn Guards>) -> &dyn Guards {
        &**self.traffic().guards.get_or_init(make)
    }

    /// [Interrupts](Guards::interrupt) the senders, because the mailbox has closed or the actor `has_exited`.
    pub fn interrupt_senders(&self, has_exited: bool) {
        if self.variants().iter().any(|it| it.limit().is_some()) {
            // Either this finds a limit, or the sender that makes it finds the mailbox closed, after its own fence.
            fence(SeqCst);
            self.guards().inspect(|it| it.interrupt(has_exited));
        }
    }
}
