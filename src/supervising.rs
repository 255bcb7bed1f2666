//! Restart settings of supervisors, commands to them, and lists of their children.
//!
//! You declare a supervisor with [`#[supervisor]`](macro@crate::supervisor), and return a
//! [`Child`](crate::Child) from each factory. Begin with the guide to
//! [supervision](crate::guide::supervision). [`Strategy`] selects which children restart,
//! [`Restart`] after which exits, and [`Backoff`] after what delay. [`ChildInfo`] and [`Tree`] show
//! a running supervisor. A [`Task`] is a child that runs a future.

pub use zctor_runtime::{
    Administer, AutoShutdown, Backoff, ChildCounts, ChildError, ChildInfo, ChildName, ChildState,
    Node, Patience, Restart, StartArguments, StartChild, Starting, StateSource, StopSignal,
    Strategy, Task, Tree,
};
