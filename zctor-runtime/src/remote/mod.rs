//! The runtime's part of actors on other nodes. It exists for `zctor-cluster` and `zctor-raft`, and
//! knows neither bytes nor connections.
//!
//! A remote handle points to a *stand-in*: a cell with no task, outside the registry, whose mailbox
//! is closed from the start. A sender that is refused looks for the cell's [`Route`], and gives it
//! the message on its own thread. So a local message passes no additional branch, and a remote one
//! no additional task.
//!
//! Begin with `cell/route.rs`. Here, `actor.rs` and `inbound.rs` act for other nodes, and `relay.rs`,
//! `credit.rs` and `predecessors.rs` are for the child of a supervisor whose state is elsewhere.
//! `applier.rs` calls the handlers of a replica, and `sim_trace.rs` shows remote messages in the
//! trace of a simulation. The folder uses all up to `routing`.

pub(crate) mod actor;
pub(crate) mod applier;
pub(crate) mod credit;
pub(crate) mod inbound;
pub(crate) mod predecessors;
pub(crate) mod relay;
pub(crate) mod service;
pub(crate) mod sim_trace;

pub use crate::cell::route::{Caller, Command, Route};
pub use crate::cell::watchers::Observer;
pub use crate::protocol::remote_report::{Ending, Problem, Report, Unanswered};

pub use crate::remote::actor::{Actor, Hold, WeakActor, stand_in};
pub use crate::remote::applier::Applier;
pub use crate::remote::inbound::{Inlet, Outcome, PendingReply, is_awaited, no_caller, settle};
pub use crate::remote::predecessors::Predecessors;
pub use crate::remote::relay::{child, pool};
pub use crate::remote::service::spawn_service;
pub use crate::remote::sim_trace::{Serial, trace_arrival, trace_departure, trace_request};
