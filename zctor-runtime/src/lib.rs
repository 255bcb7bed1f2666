//! The runtime of the actor library [zctor](https://docs.rs/zctor).
//!
//! Depend on `zctor` and not on this crate. It has the types that `zctor` exports
//! and the code that its macros call, and its names may change in any release.

// # Compile time
//
// Code that is generic over a protocol is compiled in the user's crate, once for each actor. An
// actor with ten messages adds 18,000 lines of LLVM IR, a quarter of which is flume's code.
// Without these rules it has 163,000 lines; `benches/compile-time counts` checks the result.
//
// - **Only the mailbox of an actor is generic.** `cell::core` has all shared state that does not
//   depend on the protocol, and the task has one type for all actors. Code that needs a whole actor
//   takes a `&dyn AnyActor`.
// - **What few actors use is behind a pointer to a trait**, and is created when it is first needed:
//   timers, pipes and monitors, batches, high priority, held messages. The compiler generates the
//   code behind a vtable where the vtable is created. The condition is `if const { … }`, which
//   leaves the other branch out.
// - **No code depends on a message and its reply.** The future of a reply is generic over the reply,
//   the delivery over the protocol, and one calls the other through a trait object.
// - **Signals carry no messages.** The results of pipes and the items of streams stay with these,
//   and are found by number.
// - **Closures that are called once are a `&mut dyn FnMut`** if the function around them is large.
// - **A type of a message is checked once for each actor**, since the compiler compares all pairs of
//   impls of a trait for one type.
//
// The runtime itself is compiled once by each user, and much of that is generic code of the standard
// library. So a loop is preferred to a chain of iterators that reads no better, most ordered maps
// share `util::ordered_map`, and what is taken whole or from the end is in a `Vec`, not in a deque.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_debug_implementations, unreachable_pub)]
// Rustdoc does not see `internals`, so it demands documentation only of what users see.
#![cfg_attr(doc, warn(missing_docs))]

// Rustdoc lists methods in the order of their modules, and this one has the constructors of `System`.
mod system;

mod actor;
#[allow(missing_debug_implementations)]
mod cell;
mod child_name;
mod children;
mod deadlock;
mod exit;
mod failure;
mod gate;
mod id;
#[cfg(not(doc))]
#[doc(hidden)]
pub mod internals;
mod lifecycle;
mod mailbox;
mod messaging;
mod meter;
#[doc(hidden)]
pub mod passed_on;
#[doc(hidden)]
pub mod private;
mod protocol;
mod request;
mod tasks;
mod util;

pub use crate::actor::context::Context;
pub use crate::actor::events::background::PipeKey;
pub use crate::actor::events::context_timers::NamedTimer;
pub use crate::actor::events::monitors::MonitorKey;
pub use crate::actor::events::timer_name::TimerName;
pub use crate::actor::events::timers::TimerKey;
pub use crate::actor::handler::{HandledBy, HandlerError, Output};
pub use crate::actor::spawning::builder::ActorBuilder;
pub use crate::actor::spawning::child::Child;
pub use crate::actor::spawning::reserve::{Reserve, Seat};
pub use crate::actor::spawning::spawn::Spawn;
pub use crate::actor::spawning::spawn_error::{NotSpawned, SpawnError};
pub use crate::actor::spawning::state_source::StateSource;
pub use crate::child_name::ChildName;
pub use crate::children::backoff::Backoff;
pub use crate::children::options::Patience;
pub use crate::deadlock::cycle::WaitCycle;
pub use crate::exit::{Crash, Departure, Exit, ExitKind, ExitReason, Place, ShutdownReason};
pub use crate::failure::{Failure, Result};
pub use crate::gate::breaker_settings::{BreakerSettings, InvalidBreaker};
pub use crate::gate::rate::{InvalidRate, Rate};
pub use crate::gate::refusals::{CircuitChange, CircuitOpen, CircuitState, Limited};
pub use crate::id::{ActorId, ActorLabel};
pub use crate::lifecycle::event::{DropReason, Event, EventKind};
pub use crate::lifecycle::event_kinds::EventKinds;
pub use crate::lifecycle::stats::Stats;
pub use crate::mailbox::batch::Batch;
pub use crate::mailbox::batch_settings::{BatchPlan, InvalidBatch};
pub use crate::messaging::any_handle::AnyHandle;
pub use crate::messaging::ask::{Ask, Sent};
pub use crate::messaging::ask_error::AskError;
pub use crate::messaging::ask_error::passing_on::Nested;
pub use crate::messaging::broadcast::Broadcast;
pub use crate::messaging::by_protocol::{NotSent, SendError};
pub use crate::messaging::flush::FlushError;
pub use crate::messaging::handle::{Handle, WeakHandle};
pub use crate::messaging::recipient::ask::{AskRecipient, RecipientAsk};
pub use crate::messaging::recipient::tell::RecipientTell;
pub use crate::messaging::recipient::{Recipient, RecipientError, WeakRecipient};
pub use crate::messaging::reply_channel::Reply;
pub use crate::messaging::started_stopped::{StartError, Started, Stopped};
pub use crate::messaging::tell::{OrDrop, Tell};
pub use crate::messaging::tell_error::{TellError, Undelivered};
pub use crate::protocol::{HandleOf, Kind, Mailbox, Overflow, Protocol, Style, Thread, Variant};
pub use crate::system::System;
pub use crate::system::actor_list::{ActorInfo, Actors};
pub use crate::system::blocking::{Blocking, BlockingError};
pub use crate::system::builder::SystemBuilder;
pub use crate::system::clock::{Sleep, TimedOut, Timeout};
pub use crate::system::events::{Events, NextEvent};
pub use crate::system::shutdown::Shutdown;
pub use crate::system::shutdown::error::ShutdownError;
pub use crate::tasks::wait::{WaitInHandler, wait};
pub use futures_core::Stream;

/// The traits that the prelude imports without their names, for the compiler's messages.
#[doc(hidden)]
pub mod habits {
    pub use crate::protocol::habits::{AskByValue as _, SpawnOfAState as _};
}
