//! The reply channel of an ask: its sending end is a [`Port`] in the envelope, or a [`Reply`] that
//! the handler keeps.

use std::any::{Any, TypeId, type_name};
use std::cell::RefCell;
use std::convert::Infallible;
use std::fmt;
use std::sync::Arc;
use std::task::{self, Poll, Waker};

use zctor_executor::ticker;

use crate::cell::ending::Ended;
use crate::cell::options::open_reply::{OpenReply, WaitingForward};
use crate::deadlock::{HandedOver, tracker};
use crate::exit::ExitReason;
use crate::exit::poll_errors::CrashReceiver;
use crate::failure::Failure;
use crate::messaging::reply_slot::{self, Receiver, Sender};
use crate::protocol::ReplyLink;
use crate::protocol::any_reply::{
    AnyAnswer, AnyPort, FailedForward, Fault, Received, WithoutCaller,
};
use crate::protocol::exit_report::Unanswered;
use crate::protocol::terms::Terms;
use crate::util::catch_panic;

/// The content of a reply channel.
pub type Outcome<T, E> = Result<T, NoReply<E>>;

/// Reason why there is no reply.
// With a tag of one byte each reply is copied in overlapping pieces, which stalls the processor.
#[repr(usize)]
#[allow(missing_debug_implementations)]
pub enum NoReply<E> {
    Failed(E),
    Fault(Fault),
    /// The handler has crashed, and the reason will be known soon.
    Crashed(Box<CrashReceiver>),
    /// A handler has dropped the reply. The channel gets a reason if that was because the handler has failed.
    Dropped(Box<CrashReceiver>),
    /// The reply was in the state or in the background work of an actor when that was dropped.
    EndedWith(Box<Ended>),
    /// The actor has stopped after it had waited in vain for the background work that was to reply.
    GivenUp,
    /// The route of a proxy has no reply. The number is the code of `extend::refuse`.
    Remote(Box<(Unanswered, u8)>),
    /// The actor has passed the ask on, and got no reply itself.
    Forwarded(Box<FailedForward>),
    /// An on-demand actor could not start for this reason.
    NotStarted(Box<ExitReason>),
}

impl<E> NoReply<E> {
    /// Returns the reason for the ask of a handler that crashes now.
    #[cold]
    pub(crate) fn crashed() -> NoReply<E> {
        match tracker::crash_receiver() {
            Some(reason) => NoReply::Crashed(Box::new(reason)),
            None => NoReply::Fault(Fault::Crashed),
        }
    }
}

/// The sending end of the reply channel of an ask, for a reply `T` or a declared error `E`. If the
/// port is dropped, the caller gets an error. The port of a message without a caller is empty.
pub struct Port<T, E = Infallible>(Option<Sender<Outcome<T, E>>>);

impl<T, E> Port<T, E> {
    /// Answers in place of the handler.
    #[doc(hidden)]
    pub fn refuse(self, fault: Fault) {
        self.settle(Err(NoReply::Fault(fault)));
    }

    fn is_awaited(&self) -> bool {
        self.terms().is_some_and(|terms| !terms.is_closed())
    }

    /// See [`Terms::is_withdrawn`].
    pub(crate) fn is_withdrawn(&self) -> bool {
        self.terms().is_some_and(Terms::is_withdrawn)
    }

    /// Returns None if the message never had a caller.
    #[doc(hidden)]
    #[inline]
    pub fn terms(&self) -> Option<&Terms> {
        Some(self.0.as_ref()?.terms())
    }

    #[doc(hidden)]
    pub fn sender(&self) -> Option<&Sender<Outcome<T, E>>> {
        self.0.as_ref()
    }

    /// Sends the outcome, or gives it back if the caller has stopped waiting.
    ///
    /// Sending wakes the caller, whose waker may belong to any executor: a panic in it has no
    /// consequence for the actor that answers.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn give(mut self, outcome: Outcome<T, E>) -> Result<(), Outcome<T, E>> {
        let Some(sender) = self.0.take() else {
            return Err(outcome);
        };
        sender.send(Some(outcome)).map_or(Ok(()), Err)
    }

    /// Sends the outcome. If the caller has stopped waiting it is dropped, and a panic in that has
    /// no consequence.
    #[cfg_attr(not(debug_assertions), inline(always))]
    #[doc(hidden)]
    pub fn settle(self, outcome: Outcome<T, E>) {
        if let Err(unwanted) = self.give(outcome) {
            catch_panic::dispose(unwanted);
        }
    }
}

impl<T, E> Drop for Port<T, E> {
    #[inline]
    fn drop(&mut self) {
        if let Some(sender) = self.0.take() {
            leave_unanswered(sender);
        }
    }
}

#[cold]
fn leave_unanswered<T, E>(sender: Sender<Outcome<T, E>>) {
    // A handler that panics drops its port. Any other drop closes the channel without a reason,
    // and the caller looks at the state of the actor.
    let why = if std::thread::panicking() {
        Some(NoReply::crashed())
    } else {
        ended().map(NoReply::EndedWith)
    };
    sender.send(why.map(Err));
}

thread_local! {
    /// The actor whose state is being dropped on this thread.
    static ENDED: RefCell<Option<Ended>> = const { RefCell::new(None) };
}

fn ended() -> Option<Box<Ended>> {
    ENDED
        .try_with(|it| it.borrow().clone().map(Box::new))
        .ok()
        .flatten()
}

fn replace_ended(ended: Option<Ended>) -> Option<Ended> {
    ENDED.try_with(|it| it.replace(ended)).ok().flatten()
}

/// Returns true unless this thread drops replies because of a panic, or with the state of an actor.
fn drops_by_choice() -> bool {
    !std::thread::panicking() && ended().is_none()
}

/// Returns the channel on which the caller of a reply that is dropped now learns whether its handler has failed, as
/// by `?`. None if another handler has ended the actor, or if no actor drops the reply.
#[cold]
fn verdict_on(reply: &OpenReply) -> Option<Box<CrashReceiver>> {
    if drops_by_choice() {
        let verdict = tracker::crash_receiver()?;
        // The end of the poll closes the channel, and must come before another handler can fail.
        ticker::expire_poll();
        return Some(Box::new(verdict));
    }
    let Some(ExitReason::Crashed(crash)) = ended()?.failure else {
        return None;
    };
    // The handler has stored its reply before it failed.
    let (sender, verdict) = oneshot::async_channel();
    (reply.has_failed_by(&crash) && sender.send(crash).is_ok())
        .then(|| Box::new(CrashReceiver::new(verdict)))
}

/// Drops the state of an actor. Replies in it carry the actor's id, so that their callers get
/// `Stopped`: when they look, the actor may run again.
pub(crate) fn ended_with(actor: Ended, dropping: impl FnOnce()) {
    // Restored even if the drop panics. A function pointer gives all callers one type of guard.
    let restore: fn(_) = |before| _ = replace_ended(before);
    let _before = scopeguard::guard(replace_ended(Some(actor)), restore);
    dropping();
}

impl<T, E> fmt::Debug for Port<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Port")
    }
}

impl<T, E> WithoutCaller for Port<T, E> {
    #[inline]
    fn without_caller() -> Self {
        Port(None)
    }
}

impl<T, E> WithoutCaller for DeferredPort<T, E> {
    #[inline]
    fn without_caller() -> Self {
        DeferredPort {
            port: Port::without_caller(),
            handed_over: None,
            link: None,
        }
    }
}

impl<T: Send + 'static, E: Send + 'static> AnyAnswer for Receiver<Outcome<T, E>> {
    fn look(&mut self) -> Received {
        if self.is_done() {
            return Received::Never;
        }
        let cx = task::Context::from_waker(Waker::noop());
        let Poll::Ready(outcome) = self.poll(None, &cx) else {
            return Received::Nothing;
        };
        match outcome {
            Some(Ok(reply)) => Received::Reply(Box::new(reply), type_name::<T>()),
            Some(Err(NoReply::Failed(error))) => {
                Received::Failed(Box::new(error), type_name::<E>())
            }
            Some(Err(NoReply::Fault(fault))) => Received::Fault(fault),
            Some(Err(NoReply::Crashed(_))) => Received::Fault(Fault::Crashed),
            Some(Err(NoReply::Forwarded(failed))) => {
                failed.fault.map_or(Received::Never, Received::Fault)
            }
            Some(Err(NoReply::NotStarted(_))) => Received::Fault(Fault::Stopped),
            Some(Err(NoReply::Remote(_))) => Received::Never,
            Some(Err(NoReply::Dropped(_) | NoReply::EndedWith(_) | NoReply::GivenUp)) | None => {
                Received::Never
            }
        }
    }
}

/// The reply port in the envelope of an ask, whose type depends on whether the handler defers its
/// reply. Do not implement this trait.
pub trait TypedPort: Send + 'static {
    /// The type of the reply.
    type Reply: Send + 'static;
    /// The error that the message declares, or else `Infallible`.
    type Error: Send + 'static;
    /// Converts the sending end of a reply channel into the port of an envelope.
    fn new(port: Port<Self::Reply, Self::Error>) -> Self;
    #[doc(hidden)]
    fn port(&self) -> &Port<Self::Reply, Self::Error>;
    #[doc(hidden)]
    fn into_port(self) -> Port<Self::Reply, Self::Error>;
    /// Returns the port of a message that no handler gets.
    #[doc(hidden)]
    fn unclaimed(self) -> Port<Self::Reply, Self::Error>;
}

impl<T: Send + 'static, E: Send + 'static> TypedPort for Port<T, E> {
    type Reply = T;
    type Error = E;

    fn new(port: Port<T, E>) -> Self {
        port
    }

    fn port(&self) -> &Port<T, E> {
        self
    }

    fn into_port(self) -> Port<T, E> {
        self
    }

    fn unclaimed(self) -> Port<T, E> {
        self
    }
}

impl<T: Send + 'static, E: Send + 'static> TypedPort for DeferredPort<T, E> {
    type Reply = T;
    type Error = E;

    fn new(port: Port<T, E>) -> Self {
        DeferredPort {
            port,
            handed_over: None,
            link: None,
        }
    }

    fn port(&self) -> &Port<T, E> {
        &self.port
    }

    fn into_port(self) -> Port<T, E> {
        if let Some(handed_over) = &self.handed_over {
            handed_over.set();
        }
        self.port
    }

    fn unclaimed(self) -> Port<T, E> {
        self.port
    }
}

impl<P: TypedPort> AnyPort for P {
    fn open() -> (Self, Box<dyn AnyAnswer>) {
        let (port, awaited) = open();
        (P::new(port), Box::new(awaited.reply))
    }

    fn reply_type(&self) -> &'static str {
        type_name::<P::Reply>()
    }

    fn error_type(&self) -> Option<&'static str> {
        (TypeId::of::<P::Error>() != TypeId::of::<Infallible>()).then(type_name::<P::Error>)
    }

    fn is_awaited(&self) -> bool {
        self.port().is_awaited()
    }

    fn is_withdrawn(&self) -> bool {
        self.port().is_withdrawn()
    }

    fn answer(self: Box<Self>, value: Box<dyn Any + Send>) -> Result<(), Box<dyn AnyPort>> {
        match value.downcast() {
            Ok(value) => self.into_port().settle(Ok(*value)),
            Err(_) => return Err(self),
        }
        Ok(())
    }

    fn fail(self: Box<Self>, error: Box<dyn Any + Send>) -> Result<(), Box<dyn AnyPort>> {
        match error.downcast() {
            Ok(error) => self.into_port().settle(Err(NoReply::Failed(*error))),
            Err(_) => return Err(self),
        }
        Ok(())
    }

    fn refuse(self, fault: Fault) {
        self.unclaimed().refuse(fault);
    }

    fn fail_start(self, reason: &ExitReason) {
        let why = NoReply::NotStarted(Box::new(reason.clone()));
        self.unclaimed().settle(Err(why));
    }

    fn fail_forward(self: Box<Self>, failed: FailedForward) {
        self.unclaimed()
            .settle(Err(NoReply::Forwarded(Box::new(failed))));
    }

    fn refuse_remote(self, why: Unanswered) {
        self.into_port()
            .settle(Err(NoReply::Remote(Box::new((why, 0)))));
    }
}

/// The receiving end of a reply channel.
#[doc(hidden)]
pub struct AwaitedReply<T, E = Infallible> {
    #[doc(hidden)]
    pub reply: Receiver<Outcome<T, E>>,
    /// Set only for an ask with a deferred reply.
    pub(crate) handed_over: Option<HandedOver>,
}

/// Opens the reply channel of an ask.
#[inline]
pub fn open<T: 'static, E: 'static>() -> (Port<T, E>, AwaitedReply<T, E>) {
    let (sender, reply) = reply_slot::channel();
    let handed_over = None;
    (Port(Some(sender)), AwaitedReply { reply, handed_over })
}

/// Opens the reply channel of an ask with a deferred reply.
pub fn open_deferred<T: 'static, E: 'static>() -> (DeferredPort<T, E>, AwaitedReply<T, E>) {
    let (port, mut awaited) = open();
    let handed_over = awaited.handed_over.insert(HandedOver::default());
    let port = DeferredPort {
        port,
        handed_over: Some(handed_over.clone()),
        link: None,
    };
    (port, awaited)
}

impl<T, E> fmt::Debug for AwaitedReply<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AwaitedReply")
    }
}

/// The port of an ask with a deferred reply. It tells the deadlock detector when a handler gets the
/// [`Reply`].
#[doc(hidden)]
#[derive(Debug)]
pub struct DeferredPort<T, E = Infallible> {
    pub(crate) port: Port<T, E>,
    handed_over: Option<HandedOver>,
    link: ReplyLink,
}

impl<T, E> DeferredPort<T, E> {
    /// Like [`Port::terms`].
    #[inline]
    pub fn terms(&self) -> Option<&Terms> {
        self.port.terms()
    }

    #[inline]
    pub fn link(&mut self) -> &mut ReplyLink {
        &mut self.link
    }
}

impl<T: Send + 'static, E: Send + 'static> DeferredPort<T, E> {
    /// Returns the reply for the handler of a batch, unless the ask is withdrawn.
    pub fn claim_reply(self) -> Option<Reply<T, E>> {
        (!self.port.is_withdrawn()).then(|| self.defer())
    }

    /// Returns the reply for the handler.
    pub fn defer(mut self) -> Reply<T, E> {
        let open = self
            .link
            .take()
            .and_then(|link| link.downcast::<OpenReply>().ok());
        let port = self.into_port();
        let Some(open) = open else {
            return Reply(Box::new(port));
        };
        if let Some(sender) = &port.0 {
            open.open();
            sender.wake_on_close(Arc::clone(&open).into());
        }
        Reply(Box::new(Linked { port, open }))
    }
}

/// The sender of a deferred reply. The handler of a variant with `#[reply(T, deferred)]` gets it,
/// and can reply now, reply later, or pass it on.
///
/// You can store a `Reply`, or send it to another actor or thread. Replying consumes it, so an ask
/// is answered at most once. If it is dropped without a reply, the caller gets
/// [`AskError::NoReply`](crate::AskError::NoReply), or `Crashed` if the handler that drops it then fails, as with `?`.
///
/// ```
/// use zctor::prelude::*;
///
/// /// Gives out tickets, as they come in.
/// #[actor]
/// enum Booth {
///     #[reply(u32, deferred)]
///     Ticket,
///     Print { number: u32 },
/// }
///
/// #[derive(Default)]
/// struct BoothState { waiting: Vec<Reply<u32>> }
///
/// #[handlers]
/// impl BoothActor for BoothState {
///     fn ticket(&mut self, reply: Reply<u32>) { self.waiting.push(reply) }
///     fn print(&mut self, number: u32) {
///         if let Some(reply) = self.waiting.pop() { reply.send(number) }
///     }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let booth = Booth::spawn(&system, BoothState::default());
/// let ticket = booth.ticket().send();
/// booth.print(7)?;
/// assert_eq!(ticket.wait()?, 7);
/// # system.shutdown().wait() }
/// ```
#[must_use = "dropped, its caller gets `NoReply`"]
pub struct Reply<T, E = Infallible>(Box<dyn BoxedPort<T, E>>);

/// A port as a trait object, so that a [`Reply`] is `Sync` also in generic code without `T: Send`.
trait BoxedPort<T, E>: Send + Sync {
    fn get(&self) -> &Port<T, E>;
    /// Takes the port. The box must outlive the answer, because its drop lets a stopping actor exit.
    fn take_port(&mut self) -> Port<T, E>;

    fn open_reply(&self) -> Option<&Arc<OpenReply>> {
        None
    }

    fn count_error(&self, _error: &E) {}
}

impl<T: Send, E: Send> BoxedPort<T, E> for Port<T, E> {
    fn get(&self) -> &Port<T, E> {
        self
    }

    fn take_port(&mut self) -> Port<T, E> {
        Port(self.0.take())
    }
}

/// The port of a reply that knows its actor.
struct Linked<T, E> {
    port: Port<T, E>,
    open: Arc<OpenReply>,
}

impl<T: Send, E: Send + 'static> BoxedPort<T, E> for Linked<T, E> {
    fn get(&self) -> &Port<T, E> {
        &self.port
    }

    fn take_port(&mut self) -> Port<T, E> {
        Port(self.port.0.take())
    }

    fn open_reply(&self) -> Option<&Arc<OpenReply>> {
        Some(&self.open)
    }

    fn count_error(&self, error: &E) {
        self.open.count_error(error);
    }
}

impl<T, E> Drop for Linked<T, E> {
    fn drop(&mut self) {
        let port = Port(self.port.0.take());
        if port.0.is_some() && self.open.was_given_up() {
            port.settle(Err(NoReply::GivenUp));
        } else if port.is_awaited()
            && let Some(verdict) = verdict_on(&self.open)
        {
            port.settle(Err(NoReply::Dropped(verdict)));
        } else {
            // The port is dropped before `close` lets a stopping actor exit, because that exit would change the
            // caller's error.
            drop(port);
        }
        self.open.close();
    }
}

impl<T, E> Reply<T, E> {
    /// Sends the reply. If the caller is no longer waiting, the value is dropped.
    pub fn send(mut self, value: T) {
        self.0.take_port().settle(Ok(value));
    }

    /// Sends the reply, and reports whether the caller was still waiting.
    ///
    /// # Errors
    /// Returns the value if the caller is no longer waiting.
    pub fn try_send(mut self, value: T) -> Result<(), T> {
        match self.0.take_port().give(Ok(value)) {
            Err(Ok(value)) => Err(value),
            _ => Ok(()),
        }
    }

    /// Replies with the error of `#[reply(T, error = E, deferred)]`: the caller gets
    /// [`AskError::Failed`](crate::AskError::Failed).
    pub fn fail(mut self, error: E) {
        self.0.count_error(&error);
        self.0.take_port().settle(Err(NoReply::Failed(error)));
    }

    /// Sends an `Ok` as [`send`](Reply::send) does, and an `Err` as [`fail`](Reply::fail) does.
    pub fn send_result(self, result: Result<T, E>) {
        match result {
            Ok(value) => self.send(value),
            Err(error) => self.fail(error),
        }
    }

    /// See [`OpenReply::forward_waits`].
    pub(crate) fn forward_waits(&self) -> Option<WaitingForward> {
        self.0.open_reply()?.forward_waits()
    }

    /// Drops the reply, and tells the caller the `error` of the ask that was to answer it.
    #[cold]
    pub(crate) fn fail_forward(mut self, error: Failure) {
        // In a panic, or in the drop of a state, the drop of the port reports that exit instead.
        if drops_by_choice() {
            let failed = Box::new(FailedForward { fault: None, error });
            self.0.take_port().settle(Err(NoReply::Forwarded(failed)));
        }
    }

    /// Returns true if the caller still waits.
    #[must_use]
    pub fn is_awaited(&self) -> bool {
        self.0.get().is_awaited()
    }
}

impl<T, E> fmt::Debug for Reply<T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let awaited = self.is_awaited();
        f.debug_struct("Reply").field("awaited", &awaited).finish()
    }
}
