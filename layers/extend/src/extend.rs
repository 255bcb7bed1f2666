//! The interface for crates that add a kind of actor, such as remote or replicated actors.
//!
//! A program that only uses actors needs nothing from this module. A new kind of actor keeps the
//! user's enum, handle and handlers, and changes what happens between them:
//!
//! | if the state is | use | as in |
//! |---|---|---|
//! | elsewhere, such as on another node | a [`proxy()`] for the handle | `zctor-cluster` |
//! | here, but you decide when each message is applied | an [`Applier`] | `zctor-raft` |
//! | here, but comes and goes while its handles stay | an [`OnDemand`] actor | `zctor-keyed` |
//!
//! # Proxies and appliers
//!
//! A [`proxy()`] is an ordinary handle that passes each message to your [`Route`], as an
//! [`Envelope`]. An [`Applier`] calls the handler of an envelope on a state that you own. This
//! example connects the two by a channel, and runs the handlers on a plain thread:
//!
//! ```
//! use std::sync::mpsc::{self, SendError};
//! use std::time::SystemTime;
//!
//! use zctor::extend::{self, Applier, Caller, Envelope, Route, RouteError, Routed};
//! use zctor::prelude::*;
//!
//! #[actor]
//! enum Counter {
//!     Add(u64),
//!     #[reply(u64)]
//!     Total,
//! }
//!
//! struct CounterState(u64);
//!
//! #[handlers]
//! impl CounterActor for CounterState {
//!     fn add(&mut self, amount: u64) {
//!         self.0 += amount;
//!     }
//!
//!     fn total(&self) -> u64 {
//!         self.0
//!     }
//! }
//!
//! struct ToThread<P: Protocol>(mpsc::Sender<Envelope<P>>);
//!
//! impl<P: Protocol> Route<P> for ToThread<P> {
//!     fn send(&self, envelope: Envelope<P>, _: Caller) -> Routed<P> {
//!         let Err(SendError(envelope)) = self.0.send(envelope) else {
//!             return Ok(None);
//!         };
//!         Err((RouteError::Unavailable("its thread has exited".into()), envelope))
//!     }
//! }
//!
//! # fn main() -> zctor::Result<()> {
//! let system = System::new()?;
//! let (sender, receiver) = mpsc::channel();
//! let proxy = extend::proxy(&system, "counter", |_| ToThread::<Counter>(sender));
//! let counter = CounterHandle::from(proxy);
//!
//! let mut applier = Applier::<Counter>::new(&system, "counter");
//! std::thread::spawn(move || {
//!     let mut state = CounterState(0);
//!     for envelope in receiver {
//!         let name = extend::variant::<Counter>(&envelope).name();
//!         let handled = applier.call(&mut state, envelope, SystemTime::now(), 0);
//!         assert!(handled.is_ready(), "the handler of `{name}` awaits");
//!     }
//! });
//!
//! counter.add(5)?;
//! assert_eq!(counter.total().wait()?, 5);
//! # Ok(())
//! # }
//! ```
//!
//! # Actors on demand
//!
//! An [`OnDemand`] actor is started by its first message, and may stop when it is idle. Your
//! [`Activator`] makes its states, and decides when it stops. To work around each of the user's
//! handlers, for example to store the state, give the activation a [`Handler`].
//!
//! Add methods to [`Context`](zctor_runtime::Context) with an extension trait that reads [`data`]. An
//! extension trait cannot replace `ctx.send` or `ctx.timer`, so those have the hook [`Effects`].
//!
//! # Holding a reply back
//!
//! The envelope of an ask has the caller's reply port, so the handler above answers the caller
//! directly. If the reply must wait for a commit or cross a network, keep the caller's port, and
//! give the handler the port of a [`PendingReply`]. Later, answer the caller with [`settle`]. The
//! crate `zctor-codec` gives you the port when it encodes a message, and asks you for one when it
//! decodes a message.
//!
//! # Services
//!
//! A *service* is the machinery that your actors need, such as a connection or a database.
//!
//! - Spawn its tasks with [`System::for_services`](Services::for_services), so that they never
//!   wait behind busy actors.
//! - Keep a [`ShutdownHook`], so that the shutdown lets it finish after the actors have stopped. A
//!   task awaits the hook's `due()`, finishes its work, and drops the hook. If the work fails,
//!   report it, because the result of the shutdown does not show it.
//! - Return a [`Pending`] from its calls, so that users can await them, block on them, and set a
//!   timeout, as with an ask.
//! - Write its warnings with [`System::report`](Services::report).
//! - Call users' code through [`guard`], so that a panic does not end the service.
//!
//! The module [`remote`] has the parts that only a transport between nodes needs.

pub use crate::applier::Applier;
pub use crate::context::{data, direct_call, effects, set_effects};
pub use crate::envelope::{
    Envelope, attachment, deliver, envelope, error_text, register_errors, unsent, variant,
};
pub use crate::handler::{Handler, call_handler, inspect, is_async};
pub use crate::on_demand::{Activation, Activator, Idle, OnDemand, Unused};
pub use crate::pending::{CallError, Pending};
pub use crate::proxy::{Route, Routed, proxy};
pub use crate::replies::{
    Outcome, PendingReply, ask_error, error_code, is_awaited, is_forwarded, no_caller, refuse,
    settle, timeout_error, waits_for,
};
pub use crate::service::spawn_service;
pub use crate::system_services::{ReservedName, Services};
#[doc(inline)]
pub use crate::{guard, remote};
pub use zctor_runtime::internals::Attachment;
#[doc(hidden)]
pub use zctor_runtime::internals::BlockingWork;
#[doc(hidden)]
pub use zctor_runtime::internals::DirectCall;
pub use zctor_runtime::internals::LogEntry;
#[doc(hidden)]
pub use zctor_runtime::internals::NO_HANDLER;
pub use zctor_runtime::internals::RouteError;
pub use zctor_runtime::internals::Unanswered;
pub use zctor_runtime::internals::{Caller, Command};
pub use zctor_runtime::internals::{Effects, Timer};
#[doc(hidden)]
pub use zctor_runtime::internals::{KeySet, Spawner};
pub use zctor_runtime::internals::{Port, TypedPort};
#[doc(hidden)]
pub use zctor_runtime::internals::{SharedArguments, SharedHandler};
pub use zctor_runtime::internals::{ShutdownHook, ShutdownPhase};
