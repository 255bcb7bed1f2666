//! The steps before and after the handler of an ask. They also count skipped and failed messages.

use std::mem;

use crate::actor::handler::{Counters, Output, Running};
use crate::failure::Failure;
use crate::messaging::reply_channel::{DeferredPort, NoReply, Port};
use crate::protocol::any_reply::WithoutCaller;
use crate::protocol::terms::Terms;

impl<T, E> Port<T, E> {
    /// Returns false, and counts a skipped message, if the ask is withdrawn.
    #[must_use]
    pub fn claim(&self, counters: Counters<'_>) -> bool {
        match self.terms() {
            Some(terms) if !terms.is_plain() => claim_by_terms(terms, counters),
            _ => true,
        }
    }

    fn finish(self, result: Result<Result<T, E>, Failure>) -> Result<(), Failure> {
        let (reply, result) = match result {
            Ok(reply) => (reply.map_err(NoReply::Failed), Ok(())),
            Err(failure) => (Err(NoReply::crashed()), Err(failure)),
        };
        self.settle(reply);
        result
    }
}

#[cold]
fn claim_by_terms(terms: &Terms, Counters(actor): Counters<'_>) -> bool {
    let is_withdrawn = terms.is_withdrawn();
    match is_withdrawn {
        true => actor.count_skipped(),
        false => actor.begin_request(terms.take_request()),
    }
    !is_withdrawn
}

impl<T, E> DeferredPort<T, E> {
    /// Like [`Port::claim`].
    #[must_use]
    pub fn claim(&self, counters: Counters<'_>) -> bool {
        self.port.claim(counters)
    }
}

/// The destination of a handler's result.
pub trait ReplyTo: Send {
    /// True if a caller waits for the result.
    const REPLIES: bool = true;

    /// Moves the port out, and leaves one without a caller.
    fn take(&mut self) -> Self;
}

/// The future of a handler whose result goes to `R`.
pub trait Answers<R>: Future + Send {
    /// Sends the reply, and returns the failure that crashes the actor.
    fn answer(output: Self::Output, port: R) -> Result<(), Failure>;
}

/// A tell, or an ask whose handler has the `Reply`.
impl ReplyTo for () {
    const REPLIES: bool = false;

    #[inline]
    fn take(&mut self) {}
}

impl<F: Future<Output: Output<()>> + Send> Answers<()> for F {
    #[inline]
    fn answer(output: F::Output, (): ()) -> Result<(), Failure> {
        output.into_result()
    }
}

impl<T: Send> ReplyTo for Port<T> {
    #[inline]
    fn take(&mut self) -> Self {
        mem::replace(self, Port::without_caller())
    }
}

impl<T, F: Future<Output: Output<T>> + Send> Answers<Port<T>> for F {
    #[inline]
    fn answer(output: F::Output, port: Port<T>) -> Result<(), Failure> {
        port.finish(output.into_result().map(Ok))
    }
}

/// The port of an ask with a declared error.
type Fallible<'a, T, E> = (Port<T, E>, Counters<'a>);

impl<T: Send, E: Send> ReplyTo for Fallible<'_, T, E> {
    #[inline]
    fn take(&mut self) -> Self {
        (mem::replace(&mut self.0, Port::without_caller()), self.1)
    }
}

impl<T, E, F> Answers<Fallible<'_, T, E>> for F
where
    E: 'static,
    F: Future<Output: Output<Result<T, E>>> + Send,
{
    #[inline]
    fn answer(output: F::Output, (port, counters): Fallible<'_, T, E>) -> Result<(), Failure> {
        let result = output.into_result();
        port.finish(result.map(|reply| reply.map_err(|error| counted(error, counters))))
    }
}

/// Counts a declared error. It takes the error by value, because a reference would keep every
/// result of the handler in memory instead of registers.
#[cold]
#[inline(never)]
fn counted<E: 'static>(error: E, counters: Counters<'_>) -> E {
    zctor_trace::mark_failed();
    counters.0.count_error(&error);
    error
}

/// Stands for the port of a future that has its own.
#[derive(Debug)]
pub struct Nested;

impl ReplyTo for Nested {
    const REPLIES: bool = false;

    #[inline]
    fn take(&mut self) -> Nested {
        Nested
    }
}

impl<F: Running> Answers<Nested> for F {
    #[inline]
    fn answer(output: F::Output, _: Nested) -> Result<(), Failure> {
        output
    }
}
