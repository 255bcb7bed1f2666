//! [`Call`]: the state of a guarded ask, which its caller and its actor share through the reply channel.

use std::any::Any;
use std::sync::Arc;

use crate::gate::pass::Passage;
use crate::gate::refusals::CircuitOpen;

/// It stays in its reply slot for the next ask, so most asks allocate nothing. One that fails, waits, is batched or may be
/// replaced, or goes to another node, gets a [`Passage`].
pub trait Call: Any + Send + Sync {
    /// Like [`Passage::start`]. It has no effect after the first time, or after [`take_pass`](Call::take_pass).
    fn start(&self) -> Result<(), CircuitOpen>;

    /// Returns the passage for the message's pass, which takes the place of [`start`](Call::start).
    fn take_pass(&self) -> Option<Arc<dyn Passage>>;

    /// Returns the passage of an ask that is not over.
    fn passage(&self) -> Option<Arc<dyn Passage>>;

    /// Like [`passage`](Call::passage), and leaves this free for the next ask.
    fn finish(&self) -> Option<Arc<dyn Passage>>;
}
