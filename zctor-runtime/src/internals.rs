//! The names that the crates of `layers/` need, beyond those that users see.
//!
//! The compiler cannot tell when a public item is dead, so CI checks that one of those crates names each of these.

pub use crate::actor::behavior::{Behavior, FactoryCall, HookFuture, Plain};
pub use crate::actor::events::timer_name::AnyTimerName;
pub use crate::actor::failed_handler::unless_survived;
pub use crate::actor::handler::{Counters, Running, dispatch, hook};
pub use crate::actor::kinds::shared_call::{SharedArguments, SharedHandler};
pub use crate::actor::message_loop::{begin_end, boxed};
pub use crate::actor::options::batching::Batched;
pub use crate::actor::spawning::builder::{Begin, Records};
pub use crate::actor::spawning::launch::{end_refused, spawn, spawn_with, start};
pub use crate::actor::spawning::spawn_error::POOL_SIZES;
pub use crate::actor::spawning::state_source::{
    FutureForEachStart, OneFuture, is_cancelled, opening,
};
pub use crate::actor::{message_loop, task};
pub use crate::cell::deliver::{Retries, lane_of};
pub use crate::cell::flags::{
    ABANDONED, ENDING, FAILED, FAILED_EARLY, FINAL, HOSTED, HURRIED, KILLED, KILLED_BELOW, PAUSED,
    SHUTDOWN, SUSPENDED,
};
pub use crate::cell::holder::Holder;
pub use crate::cell::monitored::watchers::{Monitor, Scope, WatchId, Watcher};
pub use crate::cell::observed::inspection::StateResult;
pub use crate::cell::observed::traces::{put_trace, take_trace};
pub use crate::cell::options::guards::Guards;
pub use crate::cell::options::traffic::{Scratch, Waiting};
pub use crate::cell::restarter::Restarter;
pub use crate::cell::route::on_demand::{ASKED, AWAKE, IDLE, OnDemand, Parking};
pub use crate::cell::route::relayed::Relayed;
pub use crate::cell::route::remote::{Commands, Outstanding, Remote};
pub use crate::cell::route::{EntryValues, Role};
pub use crate::cell::supervised::family::{Children, Parent};
pub use crate::cell::{Cell, Core};
pub use crate::children::arguments::Arguments;
pub use crate::children::factory::{
    AnyChild, ChildSettings, Factories, RestartType, State, States, Supervises,
};
pub use crate::children::options::LIMIT;
pub use crate::children::stop::{Entry, NextChild, ON_THE_CHILD, StopChildren};
pub use crate::deadlock::cycle::{Awaited, WaitStep};
pub use crate::deadlock::detector::search;
pub use crate::deadlock::tracker::Note;
pub use crate::deadlock::{Wait, Waiter, Waits, tracker};
pub use crate::exit::brief::Brief;
pub use crate::exit::crash::{PanicSite, keep_site, truncate};
pub use crate::exit::poll_errors::{AnyError, Declared};
pub use crate::exit::{Cause, Fate};
pub use crate::failure::RefusedByStop;
pub use crate::gate::breaker_settings::Window;
pub use crate::gate::call::Call;
pub use crate::gate::pass::{Pass, Passage};
pub use crate::lifecycle::event::Source;
pub use crate::lifecycle::event_log::{EventLog, ReaderId};
pub use crate::lifecycle::made;
pub use crate::lifecycle::signals::Signal;
pub use crate::lifecycle::state::{LoopEnd, MessageLoop, Stage};
pub use crate::mailbox::Lane;
pub use crate::mailbox::conflate::Put;
pub use crate::mailbox::queue::MailQueue;
pub use crate::mailbox::receiver::{Inbox, Next};
pub use crate::mailbox::refused::Refused;
pub use crate::mailbox::state::MOST;
pub use crate::messaging::ask::gated;
pub use crate::messaging::ask_error::name::name_of_any;
pub use crate::messaging::ask_error::passing_on::ForwardedError;
pub use crate::messaging::gate::{Asking, Gate, NoGate};
pub use crate::messaging::handle::tell;
pub use crate::messaging::recipient::ask::AnAsk;
pub use crate::messaging::reply_channel;
pub use crate::messaging::reply_channel::{AwaitedReply, NoReply, Port, TypedPort, open};
pub use crate::messaging::reply_future::crash_reason_limit;
pub use crate::messaging::send::{AnyDelivery, Delivery};
pub use crate::meter::{Details, MakeObserver, MessageEnd, Meter, SystemObserver};
pub use crate::passed_on::*;
pub use crate::protocol::any_reply::{
    AnswerSlot, AnyAnswer, AnyPort, FailedForward, PortMaker, PortSlot, PortTaker, Received,
    WithoutCaller,
};
pub use crate::protocol::exit_report::foreign_label;
pub use crate::protocol::tap::Tap;
pub use crate::protocol::terms::Terms;
pub use crate::protocol::variant::{Variant, used_options};
pub use crate::protocol::{
    Attachment, Fault, Locked, caller_waits, declared_errors, is_unawaited, is_withdrawn, with_kind,
};
pub use crate::request::Request;
pub use crate::system::builder::Clock;
pub use crate::system::extensions::Extension;
pub use crate::system::follower::Follower;
pub use crate::system::inner::SystemInner;
pub use crate::system::registry::{AnyActor, NotRegistered};
pub use crate::system::shutdown::implicit::shut_down_here;
pub use crate::system::shutdown::turns::skip_order;
pub use crate::system::shutdown::{shut_down, shut_down_even_if_dropped, turns};
pub use crate::system::simulator::{Parcel, Replicated, Shown, Simulator};
pub use crate::system::{DEFAULT_LIMIT, Sealed};
pub use crate::tasks::ask_depth;
pub use crate::tasks::background::spawn_background;
pub use crate::tasks::wait::wait_unless_worker;
pub use crate::util::holds::Holds;
pub use crate::util::in_full::in_full;
pub use crate::util::nanos::duration_from_nanos;
pub use crate::util::shrink;
pub use crate::util::wait_queue::{Ticket, WaitQueue};
