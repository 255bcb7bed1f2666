//! Reply ports without their types: for code that sends and answers messages of any protocol, such
//! as probes, recordings and tests of handlers.
//!
//! `seal_with` and `open_with`, which are generated for each enum, pass the port to a visitor
//! ([`PortMaker`], [`PortTaker`]), which drops it, keeps it as `dyn AnyPort`, or puts it back.
//! Replies are downcast only here, and only in tests.

use std::any::Any;
use std::marker::PhantomData;

use crate::failure::Failure;
use crate::protocol::exit_report::Unanswered;

/// Reason why the runtime answers an ask in place of the actor.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    Stopped,
    Crashed,
    Full,
    /// The circuit breaker has opened while the ask was queued.
    CircuitOpen,
}

/// The failure of an ask that its actor has passed on to another actor.
#[doc(hidden)]
#[derive(Debug)]
pub struct FailedForward {
    /// Selects the variant of the caller's error. None is the variant of a dropped reply.
    #[doc(hidden)]
    pub fault: Option<Fault>,
    /// The error of the ask to the other actor.
    #[doc(hidden)]
    pub error: Failure,
}

/// A port whose reply is discarded.
#[doc(hidden)]
pub trait WithoutCaller: Sized {
    fn without_caller() -> Self;
}

/// A reply port of any type. Values of the wrong type are given back as errors.
#[doc(hidden)]
pub trait AnyPort: Any + Send {
    /// Opens a reply channel.
    fn open() -> (Self, Box<dyn AnyAnswer>)
    where
        Self: Sized;

    /// Returns the name of the reply type.
    fn reply_type(&self) -> &'static str;

    /// Returns the name of the error type that `#[reply(T, error = E)]` declares.
    fn error_type(&self) -> Option<&'static str>;

    /// Returns true if the caller waits.
    fn is_awaited(&self) -> bool;

    /// Returns true if the actor skips the ask.
    fn is_withdrawn(&self) -> bool;

    /// Answers.
    ///
    /// # Errors
    /// With the port, if the value is of another type.
    fn answer(self: Box<Self>, value: Box<dyn Any + Send>) -> Result<(), Box<dyn AnyPort>>;

    /// Answers with the declared error.
    ///
    /// # Errors
    /// With the port, if the error is of another type.
    fn fail(self: Box<Self>, error: Box<dyn Any + Send>) -> Result<(), Box<dyn AnyPort>>;

    /// Answers in place of the handler.
    fn refuse(self, fault: Fault)
    where
        Self: Sized;

    /// Answers that an on-demand actor could not start.
    fn fail_start(self, reason: &crate::exit::ExitReason)
    where
        Self: Sized;

    /// Answers that the actor to which the message was passed on has refused it.
    fn fail_forward(self: Box<Self>, failed: FailedForward);

    /// Answers in place of an actor on another node.
    fn refuse_remote(self, why: Unanswered)
    where
        Self: Sized;
}

/// The receiving end of an [`AnyPort`].
#[doc(hidden)]
pub trait AnyAnswer: Send {
    /// Takes the result of the ask, if there is one.
    fn look(&mut self) -> Received;
}

/// The result of an ask at some time.
#[doc(hidden)]
#[derive(Debug)]
pub enum Received {
    /// The port is still there.
    Nothing,
    /// The reply, and the name of its type.
    Reply(Box<dyn Any + Send>, &'static str),
    /// The declared error, and the name of its type.
    Failed(Box<dyn Any + Send>, &'static str),
    Fault(Fault),
    /// The port was dropped.
    Never,
}

/// Supplies the reply port for a message that is put into an envelope.
#[doc(hidden)]
pub trait PortMaker {
    fn make<T: AnyPort + WithoutCaller>(&mut self) -> T;
}

/// Takes the reply port of a message that is taken out of its envelope.
#[doc(hidden)]
pub trait PortTaker {
    fn take<T: AnyPort>(&mut self, port: T);
}

/// Discards replies.
pub(crate) struct Discarded;

impl PortMaker for Discarded {
    #[inline]
    fn make<T: AnyPort + WithoutCaller>(&mut self) -> T {
        T::without_caller()
    }
}

/// Refuses an ask with the fault, or drops its port. One type for both compiles `open_with` once.
impl PortTaker for Option<Fault> {
    #[inline]
    fn take<T: AnyPort>(&mut self, port: T) {
        if let Some(fault) = *self {
            port.refuse(fault);
        }
    }
}

/// Keeps the port of a message that is taken out of its envelope, and puts it back later.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct PortSlot(pub Option<Box<dyn AnyPort>>);

impl PortTaker for PortSlot {
    fn take<T: AnyPort>(&mut self, port: T) {
        self.0 = Some(Box::new(port));
    }
}

impl PortMaker for PortSlot {
    fn make<T: AnyPort + WithoutCaller>(&mut self) -> T {
        let port = self.0.take().map(|port| port as Box<dyn Any>);
        match port.map(|port| port.downcast()) {
            Some(Ok(port)) => *port,
            _ => T::without_caller(),
        }
    }
}

/// Opens the reply channel of a message, and keeps its receiving end.
#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct AnswerSlot(pub Option<Box<dyn AnyAnswer>>);

impl PortMaker for AnswerSlot {
    fn make<T: AnyPort + WithoutCaller>(&mut self) -> T {
        let (port, answer) = T::open();
        self.0 = Some(answer);
        port
    }
}

/// Selects the code for a type of port. Generated code makes and takes ports through the two traits
/// below, of which the compiler chooses the first that fits. So a reply type that is not `Send` is
/// reported where it is declared, and not once more for each use of its port.
#[doc(hidden)]
#[derive(Debug)]
pub struct PortBy<T>(PhantomData<fn() -> T>);

impl<T> PortBy<T> {
    #[expect(clippy::new_without_default, reason = "for generated code alone")]
    pub const fn new() -> PortBy<T> {
        PortBy(PhantomData)
    }
}

/// Ports of replies that can be sent.
#[doc(hidden)]
pub trait SoundPort<T> {
    fn zctor_make<M: PortMaker>(&self, ports: &mut M) -> T;
    fn zctor_take<M: PortTaker>(&self, port: T, ports: &mut M);
}

impl<T: AnyPort + WithoutCaller> SoundPort<T> for &PortBy<T> {
    #[inline]
    fn zctor_make<M: PortMaker>(&self, ports: &mut M) -> T {
        ports.make()
    }

    #[inline]
    fn zctor_take<M: PortTaker>(&self, port: T, ports: &mut M) {
        ports.take(port);
    }
}

/// Ports of all other replies.
#[doc(hidden)]
pub trait UnsoundPort<T> {
    fn zctor_make<M: PortMaker>(&self, ports: &mut M) -> T;
    fn zctor_take<M: PortTaker>(&self, port: T, ports: &mut M);
}

impl<T: WithoutCaller> UnsoundPort<T> for PortBy<T> {
    fn zctor_make<M: PortMaker>(&self, _: &mut M) -> T {
        T::without_caller()
    }

    fn zctor_take<M: PortTaker>(&self, port: T, _: &mut M) {
        drop(port);
    }
}
