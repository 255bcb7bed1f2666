//! Supervisors, pools and topics of zctor, which re-exports them.
//!
//! The runtime knows this layer only as the `Parent` of a child and the `Children` of a supervisor. Begin with
//! `children/table.rs` for what is stored, and with `supervision/planner/` for what is decided.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_debug_implementations, unreachable_pub)]
// Rustdoc does not see `internals`, so it demands documentation only of what users see.
#![cfg_attr(doc, warn(missing_docs))]

mod children;
mod routing;
mod supervision;
mod system;
mod system_ext;

pub use crate::children::error::{ChildError, StartArguments};
pub use crate::children::info::{ChildCounts, ChildInfo, ChildState};
pub use crate::children::options::{AutoShutdown, Restart, Strategy};
pub use crate::routing::pool::ActorPool;
pub use crate::routing::pool::PoolOf;
pub use crate::routing::pool::builder::{ActorPoolBuilder, SpawnPool};
pub use crate::routing::pool::resize::{Resize, ResizeError};
pub use crate::routing::publish_report::Published;
pub use crate::routing::topic::Topic;
pub use crate::routing::topic::TopicError;
pub use crate::routing::topic_subscribers::{Slow, Subscription};
pub use crate::supervision::handle::SupervisorExt;
pub use crate::supervision::handle_calls::{Administer, StartChild};
pub use crate::supervision::starting::Starting;
pub use crate::supervision::supervisor::Supervisor;
pub use crate::supervision::task::{StopSignal, Task};
pub use crate::supervision::tree::{Node, Tree};
pub use crate::system_ext::SystemExt;

/// The names that generated code uses, as a part of `zctor::__private`.
#[doc(hidden)]
pub mod private {
    pub use crate::children::options::{AutoShutdown, Restart, Strategy};
    pub use crate::children::spec::{ChildSpec, HasVariantsForChildren, Supervision};
    pub use crate::routing::pool::ActorPool;
    pub use crate::routing::pool::builder::{ActorPoolBuilder, SpawnPool};
    pub use crate::supervision::generated::{child, children, start_child, start_child_here};
    pub use crate::supervision::handle_calls::StartChild;
    pub use crate::supervision::supervisor::Supervisor;
}

/// The names that the layers above this one need.
#[cfg(not(doc))]
#[doc(hidden)]
pub mod internals {
    pub use crate::children::in_tree::InTree;
    pub use crate::children::parent_link::ParentLink;
    pub use crate::children::queue;
    pub use crate::children::queue::Cost;
    pub use crate::children::queue::QueueState;
    pub use crate::children::record::Key;
    pub use crate::children::spec::Supervision;
    pub use crate::children::table::ChildTable;
    pub use crate::supervision::own_restarts::OwnRestarts;
    pub use crate::supervision::tree_format;
    pub use crate::supervision::tree_format::Entities;
    pub use crate::system::roots::FailedRoot;
    pub use crate::system::roots::Roots;
}
