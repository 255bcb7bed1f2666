//! A running system as tools see it, without typed handles.
//!
//! Begin with [`System::snapshot`](crate::System::snapshot). Points in time are durations since the
//! start of the system.

mod actor_snapshot;
mod backtraces;
mod control;
mod flows;
mod follow;
mod read_actor;
mod snapshot;

pub use crate::lifecycle::event_kinds::EventKinds;
pub use crate::observe::actor_snapshot::{
    ActorSnapshot, ActorState, RestartBudget, Role, WaitKind, WaitsFor,
};
pub use crate::observe::backtraces::Backtraces;
pub use crate::observe::control::RestartError;
pub use crate::observe::flows::Flows;
pub use crate::observe::follow::Follow;
pub use crate::observe::snapshot::Snapshot;
pub use crate::trace::records::{Flow, FlowCounts, Followed, Step};
