//! The events of a system, and the message counts of an actor.
//!
//! Begin with [`Events`], which reads what happens in a system, such as crashes and dropped
//! messages. [`Stats`] has the counts of one actor, and [`Metrics`] selects how a system measures
//! its messages. The measurements themselves, and snapshots of all actors, are in
//! [`observe`](crate::observe).

pub use zctor_runtime::{DropReason, Event, EventKind, EventKinds, Events, NextEvent, Stats};

#[cfg(feature = "observe")]
#[doc(no_inline)]
pub use crate::observe::Metrics;
