//! [`Pass`]: what a message takes along from its gate to its handler.
//!
//! A message may wait for long after it has passed its gate, so the actor looks at the pass again before it starts the
//! handler (`cell/start.rs`).

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use crate::gate::refusals::CircuitOpen;

/// The state of one message at its gate. Sender and actor share it, because either of them may be the first to know
/// how the call has ended.
pub trait Passage: Any + Send + Sync {
    /// Asks the gate again, because the handler is about to start. `batch` is the run of a batch.
    fn start(&self, batch: Option<u64>) -> Result<(), CircuitOpen>;
    /// Frees the message's slot at its rate limit.
    fn leave_backlog(&self);
    /// Notes that a started call waits at another actor, as in a mailbox.
    fn wait_elsewhere(&self);
    /// Ends that wait. A call that `begins_now` is timed from now, even if its start was guessed before.
    fn start_elsewhere(&self, begins_now: bool);
    /// Counts a started call as refused, because the breaker has opened before the other actor has begun it.
    fn refuse(&self);

    /// Notes that the caller has left without a result.
    fn caller_left(self: Arc<Self>);
}

/// The hidden field of a message with `#[breaker]`, or with a `#[limit]` that waits. It is empty
/// if the message has bypassed its guards, or is an ask with a [`Call`](super::call::Call).
#[doc(hidden)]
pub struct Pass(pub Option<Arc<dyn Passage>>);

impl Pass {
    pub const NONE: Pass = Pass(None);

    /// Frees the message's slot at its rate limit.
    #[inline]
    pub(crate) fn leave_backlog(&self) {
        if let Some(admission) = &self.0 {
            admission.leave_backlog();
        }
    }
}

impl Drop for Pass {
    #[inline]
    fn drop(&mut self) {
        self.leave_backlog();
    }
}

impl fmt::Debug for Pass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pass")
    }
}
