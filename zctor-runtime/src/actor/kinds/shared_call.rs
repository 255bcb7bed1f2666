//! Calls of handlers through a shared reference, by which the jobs of a worker run at the same time.
//!
//! An actor's trait passes the state as `&mut self`, and `#[handlers]` does not see whether the enum is
//! a worker. So an impl whose handlers all take `&self` gets one more method, which finds a handler by
//! its name. That method has the same signature in every trait, so arguments and results lose their
//! types on the way. The compiler has compared those types in the ordinary methods.

use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;

use crate::actor::context::Context;
use crate::actor::handler::HandlerError;
use crate::failure::Failure;
use crate::protocol::Protocol;

/// The fields of a message, in order.
#[derive(Debug)]
pub struct SharedArguments(std::vec::IntoIter<Box<dyn Any + Send>>);

impl SharedArguments {
    /// Wraps the fields.
    #[must_use]
    pub fn new(fields: Vec<Box<dyn Any + Send>>) -> SharedArguments {
        SharedArguments(fields.into_iter())
    }

    /// Takes the next field.
    pub fn take<T: Any>(&mut self) -> T {
        let field = self.0.next().and_then(|field| field.downcast().ok());
        *field.expect("a handler has the fields of its message")
    }

    /// Returns the context with the type that the handler has declared, so that a wrong type is
    /// reported only in the ordinary method.
    pub fn context<P: Protocol, Q: Protocol>(ctx: &mut Context<P>) -> &mut Context<Q> {
        let ctx = (ctx as &mut dyn Any).downcast_mut();
        ctx.expect("a handler has the context of its actor")
    }
}

/// A handler that is running, or None if the impl has no such handler with `&self`.
pub type SharedHandler<'a> = Option<Pin<Box<dyn Future<Output = Returned> + Send + 'a>>>;

type Split = fn(Box<dyn Any>) -> Option<Result<Box<dyn Any>, Failure>>;

/// The value that a handler has returned.
#[derive(Debug)]
pub struct Returned(Box<dyn Any>, Split);

impl Returned {
    /// Like [`Output::into_result`](crate::Output): the value is a `T`, or a `Result` of one.
    ///
    /// # Errors
    /// The error that the message does not declare.
    pub fn into_result<T: Any>(self) -> Result<T, Failure> {
        let Returned(mut value, split) = self;
        if !value.is::<T>() {
            value = split(value).expect("a handler returns its reply, or a `Result` of it")?;
        }
        Ok(*value.downcast().expect("a handler returns its reply"))
    }
}

/// Chooses by the type `O` how a value becomes a `Returned`: `(&&ReturnedBy::of(&value)).zctor_wrap(value)`
/// finds [`ReturnedResult`] first, and else [`ReturnedValue`].
#[derive(Debug)]
pub struct ReturnedBy<O>(PhantomData<O>);

impl<O> ReturnedBy<O> {
    /// Takes the type of a value.
    pub fn of(_: &O) -> ReturnedBy<O> {
        ReturnedBy(PhantomData)
    }
}

/// A `Result` whose error may be one that the message does not declare.
pub trait ReturnedResult<O> {
    /// Wraps the value.
    fn zctor_wrap(&self, value: O) -> Returned;
}

impl<T: Any, E: HandlerError + Any> ReturnedResult<Result<T, E>> for &ReturnedBy<Result<T, E>> {
    fn zctor_wrap(&self, value: Result<T, E>) -> Returned {
        Returned(Box::new(value), |value| {
            Some(match *value.downcast::<Result<T, E>>().ok()? {
                Ok(reply) => Ok(Box::new(reply)),
                Err(error) => Err(error.into_failure()),
            })
        })
    }
}

/// Any other value.
pub trait ReturnedValue<O> {
    /// Wraps the value.
    fn zctor_wrap(&self, value: O) -> Returned;
}

impl<O: Any> ReturnedValue<O> for ReturnedBy<O> {
    fn zctor_wrap(&self, value: O) -> Returned {
        Returned(Box::new(value), |_| None)
    }
}

/// The future of an async handler.
pub trait ReturnedFuture<F> {
    /// Returns the future.
    fn zctor_send(&self, future: F) -> F {
        future
    }
}

impl<F: Send> ReturnedFuture<F> for &ReturnedBy<F> {}

/// A future that is not `Send`. The compiler has reported it in the ordinary method.
pub trait ReturnedLocalFuture<F> {
    /// Replaces the future by one that causes no second error.
    fn zctor_send(&self, _: F) -> std::future::Pending<()> {
        unreachable!("the future of a handler is `Send`")
    }
}

impl<F> ReturnedLocalFuture<F> for ReturnedBy<F> {}
