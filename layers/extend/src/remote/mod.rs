//! The parts that a transport needs in order to connect actors on several nodes. They know neither
//! bytes nor connections.
//!
//! On the sending node, a [`proxy`](super::proxy()) passes each message to the transport. On the
//! receiving node, the transport puts it into the actor's [`Inlet`]. An [`Observer`] learns of the
//! actor's exit, which travels back as an [`ExitReport`] and reaches the proxy's monitors through
//! [`Actor::exited`].
//!
//! [`child`] and [`pool`] let a supervisor restart actors that run on another node. The functions
//! `trace_…` let the trace of a simulation follow a message between nodes.

pub(super) mod actor;
mod batches;
mod credit;
mod inlet;
pub(super) mod kept;
mod numbers;
mod pace;
mod pacing;
mod parcel;
mod predecessors;
mod put_back;
mod relay;
pub(super) mod sim_trace;
mod window;

pub use crate::remote::actor::{Actor, StrongActor, WeakActor};
pub use crate::remote::inlet::Inlet;
pub use crate::remote::predecessors::Predecessors;
pub use crate::remote::relay::{child, pool};
pub use crate::remote::sim_trace::{
    Arriving, Serial, trace_arrival, trace_departure, trace_request,
};
pub use zctor_runtime::internals::Observer;
pub use zctor_runtime::internals::RelayReply;
pub use zctor_runtime::internals::{ExitOrigin, ExitReport};

#[doc(hidden)]
pub use crate::cells::progress::{Intake, Marks, Progress, Run};
#[doc(hidden)]
pub use crate::proxy::{RoutedAndKept, waiting_proxy};
#[doc(hidden)]
pub use crate::remote::kept::{Kept, KeptAsk, caller_waits};
#[doc(hidden)]
pub use crate::remote::relay::{NoTarget, Site, placed_child};
#[doc(hidden)]
pub use zctor_runtime::internals::{Mark, Recall};
#[doc(hidden)]
pub use zctor_trace::{at_trace_depth, trace_depth};
