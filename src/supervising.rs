//! Restart settings of supervisors, commands to them, and lists of their children.
//!
//! You declare a supervisor with [`#[supervisor]`](macro@crate::supervisor), and return a
//! [`Child`](crate::Child) from each factory. Begin with the guide to
//! [supervision](crate::guide::supervision). [`Strategy`] selects which children restart,
//! [`Restart`] after which exits, and [`Backoff`] after what delay. [`ChildInfo`] and [`Tree`] show
//! a running supervisor. A [`Task`] is a child that runs a future.
//!
//! The prelude imports the methods of [`SupervisorExt`] and [`SystemExt`].

pub use zctor_runtime::{
    AutoShutdown, Backoff, ChildName, Patience, Restart, StateSource, Strategy,
};
#[cfg(feature = "supervision")]
pub use zctor_supervision::{
    Administer, ChildCounts, ChildError, ChildInfo, ChildState, Node, StartArguments, StartChild,
    Starting, StopSignal, SupervisorExt, SystemExt, Task, Tree,
};
