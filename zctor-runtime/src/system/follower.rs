//! [`Follower`]: the seam by which tools count and follow the messages between actors.

use std::any::Any;
use std::sync::Arc;

use zctor_trace::{Sender, Step, Steps};

use crate::system::registry::AnyActor;

/// Watches the messages between the actors of a system. A variant is named by its index.
pub trait Follower: Any + Send + Sync {
    /// Returns true if it may want to follow a message whose sender has no step.
    fn waits(&self) -> bool;
    /// Returns the steps of a message whose sender has the steps `parents`.
    fn steps(&self, parents: &[Arc<dyn Step>], to: &dyn AnyActor, variant: usize) -> Steps;
    /// A message was accepted.
    fn count(&self, from: Sender, to: &dyn AnyActor, variant: usize);
}
