//! Deterministic simulation: runs your actors unchanged on one thread, in virtual time, in an order
//! that a seed decides.
//!
//! Nothing waits in a simulation. When no actor can run, the clock jumps to the next timer, so an
//! hour takes milliseconds. When several actors can run, the seed decides which one does. So the
//! same seed repeats a run exactly, and many seeds try many interleavings.
//!
//! This module needs zctor's feature `test`, so enable the feature in your dev-dependencies.
//!
//! ```
//! use std::time::Duration;
//! use zctor::prelude::*;
//! use zctor::sim::Sim;
//!
//! #[actor]
//! enum Clock {
//!     #[internal]
//!     Tick,
//!     #[reply(u32)]
//!     Ticks,
//! }
//!
//! #[derive(Default)]
//! struct ClockState { ticks: u32 }
//!
//! #[handlers]
//! impl ClockActor for ClockState {
//!     fn on_start(&mut self, ctx: &mut Context<Clock>) {
//!         ctx.send_every(Duration::from_secs(1), || Clock::Tick);
//!     }
//!     fn tick(&mut self) { self.ticks += 1 }
//!     fn ticks(&self) -> u32 { self.ticks }
//! }
//!
//! # fn main() -> zctor::Result<()> {
//! let sim = Sim::new(42);
//! let clock = Clock::spawn(sim.system(), ClockState::default());
//! sim.advance(Duration::from_secs(3600));
//! assert_eq!(sim.block_on(clock.ticks())??, 3600);
//! assert_eq!(clock.ticks().wait()?, 3600);
//! # Ok(()) }
//! ```
//!
//! # Reading a report
//!
//! [`explore`] runs a scenario for many seeds, and panics with a report when one fails. In this
//! example two tellers deposit money in one account. They race, because each asks for the balance
//! and then sets it:
//!
//! ```standalone_crate
//! use zctor::prelude::*;
//! use zctor::sim::Explorer;
//!
//! #[actor]
//! enum Account { #[reply(u32)] Balance, Set { to: u32 } }
//! struct AccountState(u32);
//! #[handlers]
//! impl AccountActor for AccountState {
//!     fn balance(&self) -> u32 { self.0 }
//!     fn set(&mut self, to: u32) { self.0 = to }
//! }
//!
//! #[actor]
//! enum Teller { #[reply(())] Deposit { amount: u32 } }
//! struct TellerState { account: AccountHandle }
//! #[handlers]
//! impl TellerActor for TellerState {
//!     async fn deposit(&mut self, amount: u32) -> Result<(), Failure> {
//!         let balance = self.account.balance().await?;
//!         self.account.set(balance + amount)?;
//!         Ok(())
//!     }
//! }
//!
//! let explored = Explorer::new(0..100).run(|system| async move {
//!     let account = Account::spawn(&system, AccountState(0));
//!     let desk = || TellerState { account: account.clone() };
//!     let (ann, bob) = (Teller::spawn(&system, desk()), Teller::spawn(&system, desk()));
//!     let deposits = [ann.deposit(10).send(), bob.deposit(20).send()];
//!     for deposit in deposits { deposit.await.unwrap() }
//!     assert_eq!(account.balance().await.unwrap(), 30);
//! });
//! let report = explored.unwrap_err().to_string();
//! # let (_, shown) = include_str!("mod.rs").split_once("//! ```text\n").unwrap();
//! # let (shown, _) = shown.split_once("//! ```\n").unwrap();
//! # for line in shown.lines().map(|line| line.trim_start_matches("//!").trim()) {
//! #     // The place in the source, and the name of the test, are others here.
//! #     let other = ["at ", "ZCTOR", "To repeat"].iter().any(|start| line.starts_with(start));
//! #     assert!(other || report.contains(line), "{line}\n{report}");
//! # }
//! ```
//!
//! The report:
//!
//! ```text
//! seed 0 fails after 18 steps: assertion `left == right` failed
//!   left: 20
//!  right: 30
//!   at tests/bank.rs:31:5
//!
//! The shortest run that was found fails after 17 steps, with everybody in turn, in the same way
//!
//!          0ns  Account#1  started
//!          0ns  Teller#2   started
//!          0ns  Teller#2   Deposit { amount: 10 }, from outside
//!          0ns  Teller#3   started
//!          0ns  Teller#3   Deposit { amount: 20 }, from outside
//!          0ns  Account#1  Balance, from Teller#2
//!          0ns  Account#1  Balance, from Teller#3
//!          0ns  Account#1  Set { to: 10 }, from Teller#2
//!          0ns  Account#1  Set { to: 20 }, from Teller#3
//!          0ns  Account#1  Balance, from outside
//!
//! To repeat it:
//!   ZCTOR_SIM_REPLAY='0' cargo test two_deposits -- --exact
//! To repeat the whole run of the seed:
//!   ZCTOR_SIM_SEED=0 cargo test two_deposits -- --exact
//! ```
//!
//! - **The failure** comes first: the panic, or the error that the scenario returned, with its
//!   source location.
//! - **The shortest run** fails in the same way with as few decisions as possible. An actor runs
//!   *in turn* if it has been ready for the longest time, and *out of turn* otherwise. The failure
//!   needs each remaining choice out of turn and each remaining [fault](Faults), so look at these
//!   first.
//! - **The trace** has a line for each message when its actor begins to handle it: the virtual
//!   time, the actor, the message, and its sender. *Outside* is the scenario itself. Fields that
//!   are not `Debug` are shown as `_`, and long ones are truncated. Lines without a sender are
//!   [events](zctor_runtime::EventKind) of the actor, such as its exit.
//! - **Read the trace from the end**: the balance is 20, as the last `Set` says. Teller#3 had asked
//!   for the balance before Teller#2 set it. So the account needs one message that adds, instead of
//!   two messages that read and write.
//! - **The commands** run the failing test again, and the first command repeats only the shortest
//!   run. You can add prints or use a debugger, because the run is the same each time.
//!
//! Only zctor is simulated. A run may not repeat if an actor starts threads, reads a real clock, or
//! depends on the iteration order of a `HashMap`. For example, use
//! [`Context::now`](zctor_runtime::Context::now), which returns the virtual time, instead of
//! `Instant::now`.
//!
//! # Several nodes
//!
//! [`SimSystem::node`] adds a machine to a simulation. Each [`SimNode`] has its own system, clock
//! and [`Disk`], and can be killed, crashed, frozen and restarted. Nodes communicate over
//! [`Connection`]s, and a [`Route`] injects network faults into them.
//!
//! In a trace, the line of an actor begins with its node, and a sender on another node of a cluster
//! reads `from Shop#4 on b`. A message to a replicated actor has one line where it is sent, and one
//! for each replica that handles it. The library's own messages are hidden, unless you set the
//! environment variable `ZCTOR_SIM_TRACE=all`.
//!
//! # How a run works
//!
//! A simulation replaces the threads, the clock and the random numbers of a system. In each step
//! the simulation chooses one of the tasks that are ready (an actor, a future in the background, or
//! the scenario itself), polls the task once, and checks the [invariants](SimSystem::always). An
//! actor handles one message in a step. Faults happen at the message or step that they name.
//!
//! A run is recorded as its decisions: its faults, and the steps at which a task ran out of turn. A
//! run with fewer decisions is simpler, and the simplest run has none. To find the shortest run, an
//! exploration removes decisions as long as the failure stays the same. A [`Replay`] contains the
//! decisions that remain.
//!
//! In the source, begin with `executor.rs`, which has the loop's body;
//! `schedule.rs` decides which task runs next, and `simulation.rs` has the loop.
//! `explore.rs` runs many seeds, each by `run.rs`, and `shrink.rs` looks for the
//! shortest run. `nodes/` has the nodes, and `models/` their hardware.

pub(crate) mod content;
pub(crate) mod executor;
pub(crate) mod explore;
pub(crate) mod fault;
pub(crate) mod faults;
pub(crate) mod hooks;
pub(crate) mod invariants;
pub(crate) mod message;
pub(crate) mod models;
pub(crate) mod nodes;
pub(crate) mod panic_hook;
pub(crate) mod replay;
pub(crate) mod report;
pub(crate) mod run;
pub(crate) mod schedule;
pub(crate) mod setup;
pub(crate) mod shrink;
pub(crate) mod simulation;
pub(crate) mod stalled;
pub(crate) mod state;
pub(crate) mod system;
pub(crate) mod tap;
pub(crate) mod trace;
pub(crate) mod trace_recorder;
pub(crate) mod wake_flag;

pub use crate::sim::explore::{Explored, Explorer, explore};
pub use crate::sim::fault::Fault;
pub use crate::sim::faults::Faults;
pub use crate::sim::nodes::connection::{Connection, Listener};
pub use crate::sim::nodes::disk::{Disk, DiskFile};
pub use crate::sim::nodes::node::SimNode;
pub use crate::sim::nodes::route::Route;
pub use crate::sim::nodes::task::SimTask;
pub use crate::sim::replay::{InvalidReplay, Replay};
pub use crate::sim::report::Found;
pub use crate::sim::run::Outcome;
pub use crate::sim::schedule::Schedule;
pub use crate::sim::simulation::{Sim, SimBuilder};
pub use crate::sim::stalled::Stalled;
pub use crate::sim::system::SimSystem;
pub use crate::sim::trace::{Trace, TraceEntry};
