//! Inspection of a running system, for tools that have no typed handles.
//!
//! Begin with [`System::snapshot`](crate::Observe::snapshot). Points in time are durations since the
//! start of the system.

pub use crate::actor_snapshot::{
    ActorSnapshot, ActorState, RestartBudget, Role, WaitKind, WaitsFor,
};
pub use crate::backtraces::Backtraces;
pub use crate::control::RestartError;
pub use crate::keys::ActiveKey;
pub use crate::meters::Metrics;
pub use crate::meters::actor::ActorMetrics;
pub use crate::meters::actor::InHand;
pub use crate::meters::failures::Failures;
pub use crate::meters::failures::LastError;
pub use crate::meters::protocol::MessageMetrics;
pub use crate::meters::protocol::ProtocolMetrics;
pub use crate::meters::times::Times;
pub use crate::meters::watched::HandledMessage;
pub use crate::meters::watched::Watched;
pub use crate::metrics::SystemMetrics;
pub use crate::snapshot::Snapshot;
pub use crate::state::StateRequest;
pub use crate::system::Observe;
pub use crate::traffic::flows::Flows;
pub use crate::traffic::follow::Follow;
pub use crate::traffic::records::{Flow, FlowCounts, Followed, Step};
pub use crate::watch::Watch;
pub use zctor_executor::load::WorkerMetrics;
#[doc(no_inline)]
pub use zctor_runtime::EventKinds;
pub use zctor_runtime::internals::FailureKind;
pub use zctor_runtime::internals::{StateError, StateText};
pub use zctor_supervision::internals::FailedRoot;
