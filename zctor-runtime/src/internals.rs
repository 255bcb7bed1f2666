//! What the crates of `layers/` and `zctor` itself need of the runtime, beyond the names that users see.
//!
//! The compiler cannot tell when a public item is dead, so CI checks that one of those crates names each of these.

pub use crate::actor::behavior::{Behavior, FactoryCall, HookFuture, Plain};
pub use crate::actor::events::timer_name::AnyTimerName;
pub use crate::actor::handler::{Counters, dispatch};
pub use crate::actor::message_loop::boxed;
pub use crate::actor::options::batching::Batched;
pub use crate::actor::spawning::builder::{Begin, Records};
pub use crate::actor::spawning::launch::spawn;
pub use crate::cell::ends::MessageEnd;
pub use crate::cell::remote::route_calls::Mark;
pub use crate::cell::{Cell, Core};
pub use crate::children::factory::AnyChild;
pub use crate::children::tree_format;
pub use crate::children::tree_format::Entities;
pub use crate::deadlock::cycle::{Awaited, Step};
pub use crate::doubles::waitable::{LIMIT, TimedWait, Waitable, block_on_check};
pub use crate::exit::Cause;
pub use crate::lifecycle::event_log::ReaderId;
pub use crate::lifecycle::signals::Signal;
pub use crate::mailbox::receiver::{Inbox, Next};
pub use crate::mailbox::refused::Refused;
pub use crate::messaging::handle::tell;
pub use crate::messaging::send::{AnyDelivery, Delivery};
pub use crate::protocol::any_reply::{
    AnswerSlot, AnyAnswer, AnyPort, FailedForward, PortSlot, Received,
};
pub use crate::protocol::tap::Tap;
pub use crate::protocol::variant::used_options;
pub use crate::protocol::{Fault, with_kind};
pub use crate::system::DEFAULT_LIMIT;
pub use crate::system::builder::Clock;
pub use crate::system::inner::SystemInner;
pub use crate::system::registry::AnyActor;
pub use crate::system::shutdown::implicit::shut_down_here;
pub use crate::system::shutdown::shut_down;
pub use crate::system::shutdown::turns::skip_order;
pub use crate::system::simulator::{Parcel, Replicated, Shown, Simulator};
pub use crate::tasks::background::spawn_background;
pub use crate::util::in_full::in_full;
pub use crate::util::nanos::duration_from_nanos;
pub use crate::util::wait_queue::Ticket;

#[cfg(feature = "extend")]
pub use crate::cell::remote::role::{DirectCall, Role};

#[cfg(feature = "tracing")]
pub use crate::cell::observed::traces::{put_trace, take_trace};
