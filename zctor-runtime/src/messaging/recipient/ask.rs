//! [`AskRecipient`]: one ask method of a handle, without the type of its protocol.
//!
//! It wraps the generated method and not the variant, because only the method has the type of the reply. So
//! the ask is the one that the handle makes, with its timeout and its guards.

use std::convert::Infallible;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use crate::id::{ActorId, ActorLabel};
use crate::messaging::ask::{Ask, Sent};
use crate::messaging::ask_error::AskError;
use crate::messaging::handle::Handle;
use crate::messaging::reply_channel::Reply;
use crate::protocol::Protocol;
use crate::system::registry::AnyActor;
use crate::util::catch_panic::Contained;

/// A sender of asks that hides the protocol of the receiving actor. It takes a `T`, and the actor replies with
/// an `R` or the error `E`. Use it to let a library ask an actor that its user declares.
///
/// Cloning is cheap, and a recipient keeps its actor alive as a handle does.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::sending::AskRecipient;
///
/// // A library's function, which knows nothing of `Oracle`.
/// async fn total(prices: AskRecipient<String, u32>) -> zctor::Result<u32> {
///     Ok(prices.ask("tea".into()).await? + prices.ask("milk".into()).await?)
/// }
///
/// #[actor(timeout = "1m")]
/// enum Oracle { #[reply(u32)] Price(String) }
/// struct OracleState;
/// #[handlers]
/// impl OracleActor for OracleState { fn price(&self, item: String) -> u32 { item.len() as u32 } }
///
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let oracle = Oracle::spawn(&system, OracleState);
/// assert_eq!(zctor::wait(total(oracle.ask_recipient(OracleHandle::price)))??, 7);
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "ReplyRecipient")]
#[doc(alias = "MessageChannel")]
pub struct AskRecipient<T, R, E: 'static = Infallible> {
    actor: Arc<dyn AnyActor>,
    ask: Arc<dyn Fn(T) -> RecipientAsk<R, E> + Send + Sync>,
}

impl<P: Protocol<Handle: From<Handle<P>>>> Handle<P> {
    /// Returns a recipient that asks this actor through a method of its handle:
    /// `oracle.ask_recipient(OracleHandle::price)`. For a message without fields or with several, pass a closure,
    /// such as `|oracle, (item, day)| oracle.price_on(item, day)`.
    #[must_use]
    pub fn ask_recipient<T, R, E, A: AnAsk<R, E>>(
        &self,
        method: impl Fn(&P::Handle, T) -> A + Send + Sync + 'static, // a method such as `OracleHandle::price`, not a variant
    ) -> AskRecipient<T, R, E> {
        let (handle, method) = (P::Handle::from(self.clone()), Contained::new(method));
        AskRecipient {
            actor: Arc::clone(self.cell()) as _,
            ask: Arc::new(move |value| (*method)(&handle, value).erase()),
        }
    }
}

impl<T, R, E> AskRecipient<T, R, E> {
    /// Returns a lazy ask, with the timeout, the breaker and the rate limit that the actor's enum declares.
    pub fn ask(&self, value: T) -> RecipientAsk<R, E> {
        (self.ask)(value)
    }

    /// Returns the ID of the actor.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.actor.id
    }

    /// Returns the protocol, ID and name of the actor.
    #[must_use]
    pub fn actor(&self) -> ActorLabel {
        self.actor.label()
    }

    /// Returns true until the actor has exited.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        !self.actor.has_ended()
    }
}

impl<T, R, E> Clone for AskRecipient<T, R, E> {
    fn clone(&self) -> Self {
        let (actor, ask) = (Arc::clone(&self.actor), Arc::clone(&self.ask));
        AskRecipient { actor, ask }
    }
}

impl<T, R, E> fmt::Debug for AskRecipient<T, R, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AskRecipient({})", self.actor())
    }
}

/// The future of [`AskRecipient::ask`]. It is an [`Ask`] of any protocol, with the same errors and cancel safety.
#[must_use = "it does nothing unless it is awaited, waited for with `.wait()`, or sent with `.send()`"]
pub struct RecipientAsk<R, E: 'static = Infallible>(Box<dyn AnyAsk<R, E>>);

impl<R, E> RecipientAsk<R, E> {
    /// Replaces the timeout that the actor declares: see [`Ask::timeout`].
    pub fn timeout(self, limit: Duration) -> Self {
        self.0.timeout(limit)
    }

    /// Blocks this thread until the reply arrives.
    ///
    /// # Errors
    /// Returns the errors of the ask. In a handler on a shared worker thread it fails immediately.
    pub fn wait(self) -> Result<R, AskError<E>> {
        self.0.wait()
    }

    /// Queues the message now, and returns a future of the reply: see [`Ask::send`].
    pub fn send(self) -> Sent<R, E> {
        self.0.send()
    }

    /// Sends the ask, and passes its result to `reply`: see [`Ask::forward`]. Both need the same declared error.
    pub fn forward(self, reply: Reply<R, E>) {
        self.0.forward(reply);
    }
}

impl<R, E> Future for RecipientAsk<R, E> {
    type Output = Result<R, AskError<E>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(cx)
    }
}

impl<R, E> fmt::Debug for RecipientAsk<R, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

trait AnyAsk<R, E: 'static>:
    Future<Output = Result<R, AskError<E>>> + fmt::Debug + Send + Unpin
{
    fn timeout(self: Box<Self>, limit: Duration) -> RecipientAsk<R, E>;
    fn wait(self: Box<Self>) -> Result<R, AskError<E>>;
    fn send(self: Box<Self>) -> Sent<R, E>;
    fn forward(self: Box<Self>, reply: Reply<R, E>);
}

impl<P: Protocol, R: Send + 'static, E: Send + 'static> AnyAsk<R, E> for Ask<P, R, E> {
    fn timeout(mut self: Box<Self>, limit: Duration) -> RecipientAsk<R, E> {
        *self = Ask::timeout(*self, limit);
        RecipientAsk(self)
    }

    fn wait(self: Box<Self>) -> Result<R, AskError<E>> {
        Ask::wait(*self)
    }

    fn send(self: Box<Self>) -> Sent<R, E> {
        Ask::send(*self)
    }

    fn forward(self: Box<Self>, reply: Reply<R, E>) {
        Ask::forward(*self, reply);
    }
}

/// The result of a handle's method for a variant with `#[reply(R, error = E)]`.
#[diagnostic::on_unimplemented(
    message = "`ask_recipient` needs a method that returns an ask, and this one returns `{Self}`",
    note = "for a message without `#[reply]`, use `handle.recipient(Enum::Variant)`",
    note = "return the ask itself, without `.await`, `.send()` or `.retry(…)`"
)]
pub trait AnAsk<R, E> {
    fn erase(self) -> RecipientAsk<R, E>;
}

#[diagnostic::do_not_recommend]
impl<P: Protocol, R: Send + 'static, E: Send + 'static> AnAsk<R, E> for Ask<P, R, E> {
    fn erase(self) -> RecipientAsk<R, E> {
        RecipientAsk(Box::new(self))
    }
}
