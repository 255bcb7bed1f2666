//! The part of `internals` that layers pass on to users. Rustdoc sees this part, and so demands its documentation.

pub use crate::cell::monitored::watchers::Observer;
pub use crate::cell::observed::inspection::{StateError, StateText};
pub use crate::cell::remote::route_calls::{
    Caller, Command, Intake, Mark, Marks, Progress, Recall, RelayReply, Run,
};
pub use crate::exit::brief::split_at_crash;
pub use crate::failure::NO_HANDLER;
pub use crate::meter::FailureKind;
pub use crate::system::log_entry::LogEntry;

#[cfg(feature = "extend")]
pub use crate::{
    actor::kinds::effects::{Effects, Timer},
    cell::remote::role::DirectCall,
    mailbox::route_error::RouteError,
    protocol::exit_report::{ExitOrigin, ExitReport, Unanswered},
    system::key_set::{KeySet, Spawner},
    system::phases::{ShutdownHook, ShutdownPhase},
    system::services::ReservedName,
    tasks::blocking_work::BlockingWork,
};
