//! The runtime's part of actors on other nodes. It exists for `zctor-cluster` alone, and knows
//! neither bytes nor connections.
//!
//! A remote handle points to a *stand-in*: a cell with no task, outside the registry, whose mailbox
//! is closed from the start. A sender that is refused looks for the cell's [`Route`], and gives it
//! the message on its own thread. So a local message passes no additional branch, and a remote one
//! no additional task.
//!
//! Begin with `route.rs`. It and `report.rs` belong to the layer of `cell`, and are used by
//! `messaging`. The other files are above `routing`: `actor.rs` and `inbound.rs` act for other
//! nodes, and `relay.rs` with `predecessors.rs` is the child of a supervisor whose state is
//! elsewhere.

pub(crate) mod actor;
pub(crate) mod inbound;
pub(crate) mod predecessors;
pub(crate) mod relay;
pub(crate) mod report;
pub(crate) mod route;

pub use crate::lifecycle::watchers::Observer;
pub use crate::remote::actor::{Actor, Hold, WeakActor, stand_in};
pub use crate::remote::inbound::{Inlet, Outcome, PendingReply, is_awaited, no_caller, settle};
pub use crate::remote::predecessors::Predecessors;
pub use crate::remote::relay::{child, pool};
pub use crate::remote::report::{Ending, Problem, Report, Unanswered};
pub use crate::remote::route::{Caller, Command, Route};
