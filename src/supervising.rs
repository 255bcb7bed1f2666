//! Restart settings of supervisors, commands to them, and lists of their children.
//!
//! You declare a supervisor with [`#[supervisor]`](macro@crate::supervisor), and return a
//! [`Child`](crate::Child) from each factory. Begin with the guide to
//! [supervision](crate::guide::supervision). [`Strategy`] selects which children restart,
//! [`Restart`] after which exits, and [`Backoff`] after what delay. [`ChildInfo`] and [`Tree`] show
//! a running supervisor. A [`Task`] is a child that runs a future.
//!
//! The prelude imports the methods of [`SupervisorExt`] and [`SystemExt`].

pub use zctor_runtime::{Backoff, ChildName, Patience, StateSource};
#[cfg(feature = "supervision")]
pub use zctor_supervision::{
    Administer, AutoShutdown, ChildCounts, ChildError, ChildInfo, ChildState, Node, Restart,
    StartArguments, StartChild, Starting, StopSignal, Strategy, SupervisorExt, SystemExt, Task,
    Tree,
};
