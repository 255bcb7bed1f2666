//! The names that generated code uses, as `zctor::__private`.
//!
//! They include those of the standard library, so that user code cannot shadow them.

pub use core::clone::Clone;
pub use core::cmp::{Eq, PartialEq};
pub use core::convert::{From, Infallible};
pub use core::fmt::{self, Debug, Display, Formatter};
pub use core::future::Future;
pub use core::hash::{Hash, Hasher};
pub use core::marker::{Copy, PhantomData, Send, Sized, Sync};
pub use core::ops::Deref;
pub use core::option::Option::{self, None, Some};
pub use core::panic;
pub use core::primitive::{bool, str, u64, usize};
pub use core::result::Result::{self, Err, Ok};
pub use core::time::Duration;
pub use core::write;
pub use std::boxed::Box;
pub use std::ops::{AsyncFnOnce, Fn, FnMut, FnOnce};
pub use std::string::ToString;
pub use std::vec::Vec;

pub use zctor_trace::Trace;

pub use crate::actor::answer::Nested;
pub use crate::actor::context::Context;
pub use crate::actor::handler::{Counters, HandledBy, HandlerError, Hook, Output, Running};
pub use crate::actor::kinds::shared_call::{
    ReturnedBy, ReturnedFuture, ReturnedLocalFuture, ReturnedResult, ReturnedValue,
    SharedArguments, SharedHandler,
};
pub use crate::actor::running::{OneOf1, OneOf2, OneOf3, OneOf4, OneOf5, OneOf6};
pub use crate::actor::spawning::builder::ActorBuilder;
pub use crate::actor::spawning::child::Child;
pub use crate::actor::spawning::spawn::Spawn;
pub use crate::actor::spawning::with_context::MakesState;
pub use crate::child_name::ChildName;
pub use crate::children::arguments::{Arguments, Repeatable};
pub use crate::children::factory::{AnyChild, Supervises};
pub use crate::children::options::Patience;
pub use crate::children::stop_time::{StopTime, dynamic_stop_time, gets_messages, stop_time};
pub use crate::exit::Exit;
pub use crate::failure::Failure;
pub use crate::gate::breaker_settings::BreakerSettings;
pub use crate::gate::pass::Pass;
pub use crate::gate::rate::Rate;
pub use crate::id::ActorId;
pub use crate::mailbox::batch::Batch;
pub use crate::mailbox::batch_gathered::{Gathered, NoBatch};
pub use crate::mailbox::batch_settings::{BatchPlan, InvalidBatch};
pub use crate::mailbox::conflate::NoLatest;
pub use crate::messaging::ask::{Ask, ask};
pub use crate::messaging::ask_error::AskError;
pub use crate::messaging::flush::{FlushError, configure, flush};
pub use crate::messaging::gate::NoGate;
pub use crate::messaging::handle::{Handle, tell};
pub use crate::messaging::reply_channel::{
    AwaitedReply, DeferredPort, Port, Reply, TypedPort, open, open_deferred,
};
pub use crate::messaging::tell::{Tell, limit, tell_wait};
pub use crate::messaging::tell_error::TellError;
pub use crate::protocol::any_reply::{PortBy, PortMaker, PortTaker, SoundPort, UnsoundPort};
pub use crate::protocol::habits::{AskByValue, SpawnOfAState};
pub use crate::protocol::tap::Tap;
pub use crate::protocol::terms::Terms;
pub use crate::protocol::{AskDeadline, Attachment, ReplyLink};
pub use crate::protocol::{
    Every, Fault, HandleOf, Kind, LockFree, Locked, Mailbox, Overflow, Protocol, Style, Thread,
    Variant,
};
pub use crate::system::System;
pub use crate::util::holds::{Awaiting, Handlers, Holds, Inspect, Part, inspect_by_debug};
pub use crate::util::ready::{CalledHandler, ready, ready_with};

/// Returns the option `thread = dedicated`.
#[must_use]
pub const fn dedicated() -> Thread {
    Thread::Dedicated
}

/// Checks the type of a start argument, with the span of that type.
pub const fn assert_repeatable<T: Repeatable>() {}

/// Checks the type of a child, with the span of that type.
pub const fn assert_protocol<P: Protocol>() {}

/// Checks the type of a constant that an attribute takes as a duration.
#[must_use]
pub const fn duration(constant: Duration) -> Duration {
    constant
}
