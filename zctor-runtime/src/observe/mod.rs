//! Inspection of a running system, for tools that have no typed handles.
//!
//! Begin with [`System::snapshot`](crate::System::snapshot). Points in time are durations since the
//! start of the system.

mod actor_snapshot;
mod backtraces;
mod control;
mod flows;
mod follow;
mod identity;
mod keys;
mod metrics;
mod read_actor;
mod snapshot;
mod state;
mod watch;

pub use crate::cell::observed::inspection::{StateError, StateText};
pub use crate::lifecycle::event_kinds::EventKinds;
pub use crate::metrics::actor::{ActorMetrics, InHand};
pub use crate::metrics::failures::{FailureKind, Failures, LastError};
pub use crate::metrics::protocol::{MessageMetrics, ProtocolMetrics};
pub use crate::metrics::times::Times;
pub use crate::metrics::watched::{HandledMessage, Watched};
pub use crate::observe::actor_snapshot::{
    ActorSnapshot, ActorState, RestartBudget, Role, WaitKind, WaitsFor,
};
pub use crate::observe::backtraces::Backtraces;
pub use crate::observe::control::RestartError;
pub use crate::observe::flows::Flows;
pub use crate::observe::follow::Follow;
pub use crate::observe::keys::ActiveKey;
pub use crate::observe::metrics::SystemMetrics;
pub use crate::observe::snapshot::Snapshot;
pub use crate::observe::state::StateRequest;
pub use crate::observe::watch::Watch;
pub use crate::system::roots::FailedRoot;
pub use crate::trace::records::{Flow, FlowCounts, Followed, Step};
pub use zctor_executor::load::WorkerMetrics;
