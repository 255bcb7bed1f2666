//! The part of `internals` that layers pass on to users. Rustdoc sees this part, and so demands its documentation.

pub use crate::actor::kinds::effects::{Effects, Timer};
pub use crate::cell::monitored::watchers::Observer;
pub use crate::cell::observed::inspection::{StateError, StateText};
pub use crate::cell::route::DirectCall;
pub use crate::cell::route::calls::{Caller, Command, Mark, Recall, RelayReply};
pub use crate::exit::brief::split_at_crash;
pub use crate::failure::NO_HANDLER;
pub use crate::mailbox::route_error::RouteError;
pub use crate::meter::FailureKind;
pub use crate::protocol::exit_report::{ExitOrigin, ExitReport, Unanswered};
pub use crate::system::key_set::{KeySet, Spawner};
pub use crate::system::log_entry::LogEntry;
pub use crate::system::phases::{ShutdownHook, ShutdownPhase};
pub use crate::tasks::blocking_work::BlockingWork;
