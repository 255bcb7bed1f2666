//! The description of a message enum, which `#[actor]` generates: [`Protocol`] and the tables in it.
//!
//! Begin here, then read `variant.rs` (the rows of the table of messages) and `actor_options.rs`.
//! `any_reply.rs` is for code that answers messages of any protocol, such as probes,
//! `exit_report.rs` for answers of other nodes, `tap.rs` for simulations, and `declared_errors.rs` for
//! the messages of errors. `habits.rs` exists for the compiler's messages. The runtime is generic over `Protocol`, so
//! this folder uses only settings and values of the folders below it, and the trait `Gate`.

pub(crate) mod actor_options;
pub(crate) mod any_reply;
pub mod declared_errors;
pub(crate) mod exit_report;
pub(crate) mod habits;
pub(crate) mod tap;
pub(crate) mod terms;
pub(crate) mod variant;

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use crate::children::factory::Supervises;
use crate::children::stop_time::StopTime;
use crate::gate::pass::Pass;
use crate::mailbox::batch_gathered::Gathered;
use crate::mailbox::lock_free::LockFreeQueue;
use crate::mailbox::queue::{FlumeQueue, MailQueue};
use crate::messaging::gate::Gate;
pub use crate::protocol::actor_options::{Mailbox, Overflow, Thread};
pub use crate::protocol::any_reply::Fault;
use crate::protocol::any_reply::{Discarded, PortMaker, PortTaker};
use crate::protocol::terms::Terms;
pub use crate::protocol::variant::{Style, Variant};
use zctor_trace::Trace;

/// The deadline of an ask, which waits with it in the mailbox of a remote child.
pub type AskDeadline = Option<crate::util::platform::Instant>;

/// A value that travels with a message, but is none of its fields.
pub type Attachment = Option<Box<dyn std::any::Any + Send>>;

/// The `OpenReply` of a deferred reply, whose type belongs to a higher layer.
pub type ReplyLink = Option<std::sync::Arc<dyn std::any::Any + Send + Sync>>;

/// A message enum, as `#[actor]` describes it. Do not implement this trait by hand.
///
/// Generic code can be written over any protocol:
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Lamp { On, Off }
///
/// fn messages<P: Protocol>() -> Vec<&'static str> {
///     P::VARIANTS.iter().map(|variant| variant.name()).collect()
/// }
/// assert_eq!(messages::<Lamp>(), ["On", "Off"]);
/// assert_eq!(Lamp::NAME, "Lamp");
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not an actor: an actor is named and spawned by its enum",
    label = "not an enum with `#[actor]`",
    note = "an actor is known by the enum of its messages, not by its state or its handle: `Counter::spawn(&system, state)`, `Context<Counter>`, `Child<Counter>`",
    note = "such an enum has the attribute: `#[actor] enum Counter {{ … }}`"
)]
pub trait Protocol: Sized + Send + 'static {
    /// The name of the enum.
    const NAME: &'static str;
    /// One row for each variant.
    const VARIANTS: &'static [Variant];
    /// The mailbox that `#[actor(…)]` asks for.
    const MAILBOX: Mailbox = Mailbox::unbounded();
    /// The threads that `#[actor(…)]` asks for.
    const THREAD: Thread = Thread::Shared;
    /// True for `#[actor(replicated)]`.
    #[doc(hidden)]
    const ZCTOR_REPLICATED: bool = false;
    /// True for `#[actor(durable)]`.
    #[doc(hidden)]
    const ZCTOR_DURABLE: bool = false;
    /// True for `#[actor(thread = local)]`.
    #[doc(hidden)]
    const ZCTOR_LOCAL: bool = false;
    /// True if each envelope has the field of [`number`](Protocol::number).
    #[doc(hidden)]
    const ZCTOR_NUMBERED: bool = false;
    /// Messages that the actor sends to itself by the clock.
    #[doc(hidden)]
    const EVERY: &'static [Every<Self>] = &[];
    /// The children of a supervisor.
    #[doc(hidden)]
    const SUPERVISES: Option<&'static dyn Supervises> = None;
    /// True for the supervisor of a pool, whose messages and mailbox are those of its workers.
    #[doc(hidden)]
    const IS_POOL: bool = false;
    /// Time limits for the stop of its children.
    #[doc(hidden)]
    const STOP_TIME: StopTime = StopTime::NONE;
    /// How a simulation sees its messages.
    #[doc(hidden)]
    const TAP: Option<&'static dyn tap::Tap<Self>> = None;
    /// The type in the mailbox: the enum's payloads with reply ports.
    #[doc(hidden)]
    type Envelope: Send + 'static;
    /// The kind of the mailbox's queue.
    #[doc(hidden)]
    type Queue: QueueKind;
    /// The batches that handlers get; `NoBatch` if there are none.
    #[doc(hidden)]
    type Batch: Send + 'static;
    /// The keys of messages with `#[latest]`; `NoLatest` if there are none.
    #[doc(hidden)]
    type Latest: Eq + Hash + Send + 'static;
    /// The gate that messages pass before the mailbox; `NoGate` if no variant has a guard.
    #[doc(hidden)]
    type Gate: Gate;
    /// The variants without their fields.
    type Kind: Kind;
    /// The typed handle.
    type Handle: Clone + Send + Sync + 'static;

    /// Returns the envelope, with a reply port from `ports` if the message is an ask.
    #[doc(hidden)]
    fn seal_with<M: PortMaker>(self, ports: &mut M) -> Self::Envelope;
    /// Returns the message, and gives its reply port to `ports` if it has one.
    #[doc(hidden)]
    fn open_with<T: PortTaker>(envelope: Self::Envelope, ports: &mut T) -> Self;
    /// Returns the envelope of a message whose reply is discarded.
    #[doc(hidden)]
    #[inline]
    fn seal(self) -> Self::Envelope {
        self.seal_with(&mut Discarded)
    }
    /// Returns the message, and drops its reply port.
    #[doc(hidden)]
    #[inline]
    fn open(envelope: Self::Envelope) -> Self {
        Self::open_with(envelope, &mut None::<Fault>)
    }
    #[doc(hidden)]
    fn kind(envelope: &Self::Envelope) -> Self::Kind;
    /// Drops the message. The caller of an ask gets an error for `fault`.
    #[doc(hidden)]
    fn refuse(envelope: Self::Envelope, fault: Fault) {
        drop(Self::open_with(envelope, &mut Some(fault)));
    }
    /// Calls `show` with each field of a message, or None if it is not `Debug`.
    #[doc(hidden)]
    fn content(_envelope: &Self::Envelope, _show: &mut dyn FnMut(Option<&dyn Debug>)) {}
    /// Returns the field for the cause of a message. None without the feature `tracing`.
    #[doc(hidden)]
    fn trace(_envelope: &mut Self::Envelope) -> Option<&mut Trace> {
        None
    }
    /// Returns the field for the deadline of an ask. None unless the actor is `remote`.
    #[doc(hidden)]
    fn deadline(_envelope: &mut Self::Envelope) -> Option<&mut AskDeadline> {
        None
    }
    /// Returns the field for the number of a message from a relay. None unless the actor is `remote`.
    #[doc(hidden)]
    fn number(_envelope: &mut Self::Envelope) -> Option<&mut u64> {
        None
    }
    /// Returns the field for an attachment. None unless the actor is `durable`.
    #[doc(hidden)]
    fn attachment(_envelope: &mut Self::Envelope) -> Option<&mut Attachment> {
        None
    }
    /// Returns the field for what a message takes along from its guards. None if its variant needs none.
    #[doc(hidden)]
    fn pass(_envelope: &mut Self::Envelope) -> Option<&mut Pass> {
        None
    }

    /// Returns the terms of an ask. None if the message never had a caller.
    #[doc(hidden)]
    fn terms(_envelope: &Self::Envelope) -> Option<&Terms> {
        None
    }

    /// Returns the field that links a deferred reply to its actor. None for other messages.
    #[doc(hidden)]
    fn reply_link(_envelope: &mut Self::Envelope) -> Option<&mut ReplyLink> {
        None
    }

    /// Returns the key of a message with `#[latest]`.
    #[doc(hidden)]
    fn latest(_envelope: &Self::Envelope) -> Option<Self::Latest> {
        None
    }
    /// Returns a batch of messages that are all of this kind.
    #[doc(hidden)]
    fn gather(
        _kind: Self::Kind,
        _messages: &mut Gathered<'_, Self::Envelope>,
    ) -> Option<Self::Batch> {
        None
    }
}

/// The typed handle of a protocol: `HandleOf<Counter>` is `CounterHandle`.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::{HandleOf, Spawn};
///
/// #[actor]
/// enum Lamp { On }
/// struct LampState;
/// #[handlers]
/// impl LampActor for LampState { fn on(&mut self) {} }
///
/// /// Keeps one handle of each.
/// struct Two<P: Spawn>(HandleOf<P>, HandleOf<P>);
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let two = Two::<Lamp>(Lamp::spawn(&system, LampState), Lamp::spawn(&system, LampState));
/// two.0.on()?;
/// # two.1.on()?;
/// # system.shutdown().wait() }
/// ```
pub type HandleOf<P> = <P as Protocol>::Handle;

/// The variants of a protocol without their fields, such as `CounterKind`:
/// for hooks, metrics and errors.
///
/// ```
/// use zctor::prelude::*;
///
/// #[actor]
/// enum Lamp { On, Dim(u8) }
///
/// assert_eq!(LampKind::Dim.name(), "Dim");
/// assert_eq!(LampKind::Dim.index(), 1);
/// ```
///
/// The hook `ready` gets a kind, and returns false if messages of that kind must wait. The hook is
/// called again after each handled message, once for each kind:
///
/// ```
/// use zctor::prelude::*;
///
/// /// A shelf with room for one.
/// #[actor]
/// enum Shelf {
///     #[reply(())]
///     Put(String),
///     #[reply(String)]
///     Take,
/// }
/// #[derive(Default)]
/// struct ShelfState(Option<String>);
///
/// #[handlers]
/// impl ShelfActor for ShelfState {
///     fn ready(&self, next: ShelfKind) -> bool {
///         match next {
///             ShelfKind::Put => self.0.is_none(),
///             ShelfKind::Take => self.0.is_some(),
///         }
///     }
///     fn put(&mut self, value: String) { self.0 = Some(value) }
///     fn take(&mut self) -> String { self.0.take().expect("it is ready") }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let shelf = Shelf::spawn(&system, ShelfState::default());
/// let early = shelf.take().send();
/// shelf.put("a jar".to_owned()).wait()?;
/// assert_eq!(early.wait()?, "a jar");
/// # system.shutdown().wait() }
/// ```
pub trait Kind: Copy + Eq + Hash + Debug + Send + Sync + 'static {
    /// Returns the variant's name.
    fn name(self) -> &'static str;
    /// Returns the variant's position in the enum, from 0.
    fn index(self) -> usize;
}

impl Kind for std::convert::Infallible {
    fn name(self) -> &'static str {
        match self {}
    }

    fn index(self) -> usize {
        match self {}
    }
}

/// Returns true if the message has high priority. For protocols that use priorities.
#[inline]
pub(crate) fn is_high<P: Protocol>(envelope: &P::Envelope) -> bool {
    P::VARIANTS
        .get(P::kind(envelope).index())
        .is_some_and(Variant::is_high)
}

/// Returns whether the caller of an ask still waits. None if the message never had a caller.
#[inline]
pub fn caller_waits<P: Protocol>(envelope: &P::Envelope) -> Option<bool> {
    Some(!P::terms(envelope)?.is_closed())
}

/// Returns the pass of a message. The pass of an ask is empty until this fills it.
#[inline]
pub(crate) fn filled_pass<P: Protocol>(envelope: &mut P::Envelope) -> Option<&mut Pass> {
    P::pass(envelope)?;
    let passage = P::terms(envelope).and_then(Terms::take_pass);
    let pass = P::pass(envelope)?;
    pass.0 = pass.0.take().or(passage);
    Some(pass)
}

/// Returns true if the message is an ask that its actor [skips](Terms::is_withdrawn).
#[inline]
pub fn is_withdrawn<P: Protocol>(envelope: &P::Envelope) -> bool {
    P::terms(envelope).is_some_and(Terms::is_withdrawn)
}

/// Returns true if no caller learns of the loss of this message: it is a tell, or an ask that was to run although its
/// caller has left.
pub fn is_unawaited<P: Protocol>(envelope: &P::Envelope) -> bool {
    caller_waits::<P>(envelope) != Some(true) && !is_withdrawn::<P>(envelope)
}

/// Returns the message with its kind, which only its envelope tells.
pub fn with_kind<P: Protocol>(message: P) -> (P, P::Kind) {
    let envelope = message.seal();
    let kind = P::kind(&envelope);
    (P::open(envelope), kind)
}

/// A message with `#[every]`.
#[doc(hidden)]
#[derive(Debug)]
pub struct Every<P> {
    pub(crate) period: Duration,
    pub(crate) make: fn() -> P,
}

impl<P> Every<P> {
    pub const fn new(period: Duration, make: fn() -> P) -> Every<P> {
        Every { period, make }
    }
}

/// Kind of a mailbox's queue. The protocol names it as a type, so that the default queue costs
/// neither a branch nor a byte.
///
/// It is generic over the protocol and not over its messages: else the compiler would report each
/// message that is not `Send` once more.
#[doc(hidden)]
pub trait QueueKind: 'static {
    type Of<P: Protocol>: MailQueue<P::Envelope>;
}

/// The default: a flume channel.
#[doc(hidden)]
#[derive(Debug)]
pub enum Locked {}

/// `mailbox = lock_free`.
#[doc(hidden)]
#[derive(Debug)]
pub enum LockFree {}

impl QueueKind for Locked {
    type Of<P: Protocol> = FlumeQueue<P::Envelope>;
}

impl QueueKind for LockFree {
    type Of<P: Protocol> = LockFreeQueue<P::Envelope>;
}

/// The queue in the mailbox of an actor.
pub(crate) type QueueOf<P> = <<P as Protocol>::Queue as QueueKind>::Of<P>;
