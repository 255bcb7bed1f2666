//! [`Recipient`]: a handle of an actor of any protocol that accepts a `T`.

pub(crate) mod ask;
pub(crate) mod tell;

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use crate::cell::Cell;
use crate::id::{ActorId, ActorLabel};
use crate::mailbox::refused::Refused;
use crate::messaging::handle::Handle;
use crate::messaging::recipient::tell::RecipientTell;
use crate::messaging::tell::OrDrop;
use crate::messaging::tell_error::{Refusal, Undelivered};
use crate::protocol::Protocol;
use crate::system::registry::AnyActor;
use crate::util::catch_panic::Contained;

/// A sender of `T` values that hides the protocol of the receiving actor. Use it, for example, to
/// let actors of different protocols subscribe to one actor's events. Create it with
/// [`Handle::recipient`]. [`send`](Recipient::send) waits for capacity, and [`tell`](Recipient::tell) does not.
/// To get a reply, use an [`AskRecipient`](crate::AskRecipient).
///
/// Cloning is cheap, and a tell allocates nothing. A recipient keeps its actor alive as a handle
/// does. Two recipients are equal if they refer to the same actor, even if they convert a `T` into
/// different messages.
///
/// `tell` reserves a slot in the mailbox before it creates the message. So a full mailbox
/// refuses even a high-priority message, although such a message is still handled first once it is
/// queued. Likewise, a message with `#[latest]` replaces a queued one, but needs a free slot too.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::Recipient;
///
/// #[actor]
/// enum News { Subscribe(Recipient<String>), Publish(String) }
/// #[derive(Default)]
/// struct NewsState(Vec<Recipient<String>>);
/// #[handlers]
/// impl NewsActor for NewsState {
///     fn subscribe(&mut self, value: Recipient<String>) { self.0.push(value) }
///     fn publish(&mut self, value: String) {
///         self.0.retain(|reader| reader.tell(value.clone()).is_ok());
///     }
/// }
///
/// #[actor]
/// enum Session { Push(String) }
/// struct SessionState;
/// #[handlers]
/// impl SessionActor for SessionState {
///     fn push(&mut self, value: String, ctx: &mut Context<Session>) {
///         assert_eq!(value, "rain");
///         ctx.stop();
///     }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let news = News::spawn(&system, NewsState::default());
/// let session = Session::spawn(&system, SessionState);
/// news.subscribe(session.recipient(Session::Push))?;
/// news.publish("rain".to_owned())?;
/// assert!(session.stopped().wait()?.is_orderly());
/// # system.shutdown().wait() }
/// ```
pub struct Recipient<T>(Arc<dyn Target<T>>);

/// An actor and the function that makes its messages, without their types.
trait Target<T>: Send + Sync {
    fn tell(&self, value: T) -> Result<(), (Refused, T)>;
    fn send(&self, value: T) -> RecipientTell;
    fn actor(&self) -> Arc<dyn AnyActor>;
    fn downgrade(&self) -> Arc<dyn WeakTarget<T>>;
}

trait WeakTarget<T>: Send + Sync {
    fn upgrade(&self) -> Option<Recipient<T>>;
    fn tell(&self, value: T) -> Result<(), (Refused, T)>;
    fn actor(&self) -> Option<Arc<dyn AnyActor>>;
}

struct Strong<P: Protocol, F> {
    handle: Handle<P>,
    make: Arc<Contained<F>>,
}

struct Weakened<P: Protocol, F> {
    cell: Weak<Cell<P>>,
    make: Arc<Contained<F>>,
}

impl<P: Protocol> Handle<P> {
    /// Returns a recipient that converts each `T` into a message of this actor with `make`:
    /// `session.recipient(Session::Push)`.
    ///
    /// The sender calls `make` while it holds a slot in the mailbox, so `make` should only build
    /// the message.
    #[must_use]
    pub fn recipient<T: 'static>(
        &self,
        make: impl Fn(T) -> P + Send + Sync + 'static,
    ) -> Recipient<T> {
        Recipient(Arc::new(Strong {
            handle: self.clone(),
            make: Arc::new(Contained::new(make)),
        }))
    }
}

impl<P, F, T> Target<T> for Strong<P, F>
where
    P: Protocol,
    F: Fn(T) -> P + Send + Sync + 'static,
    T: 'static,
{
    fn tell(&self, value: T) -> Result<(), (Refused, T)> {
        let make = |value| (**self.make)(value).seal();
        self.handle.cell().deliver_made(value, make)
    }

    fn send(&self, value: T) -> RecipientTell {
        RecipientTell::new(&self.handle, (**self.make)(value))
    }

    fn actor(&self) -> Arc<dyn AnyActor> {
        Arc::clone(self.handle.cell()) as _
    }

    fn downgrade(&self) -> Arc<dyn WeakTarget<T>> {
        Arc::new(Weakened {
            cell: Arc::downgrade(self.handle.cell()),
            make: Arc::clone(&self.make),
        })
    }
}

impl<P, F, T> WeakTarget<T> for Weakened<P, F>
where
    P: Protocol,
    F: Fn(T) -> P + Send + Sync + 'static,
    T: 'static,
{
    fn upgrade(&self) -> Option<Recipient<T>> {
        let handle = Handle::upgrade(&self.cell)?;
        let make = Arc::clone(&self.make);
        Some(Recipient(Arc::new(Strong { handle, make })))
    }

    fn tell(&self, value: T) -> Result<(), (Refused, T)> {
        let Some(handle) = Handle::upgrade(&self.cell) else {
            return Err((Refused::Closed, value));
        };
        let make = |value| (**self.make)(value).seal();
        handle.cell().deliver_made(value, make)
    }

    fn actor(&self) -> Option<Arc<dyn AnyActor>> {
        Some(self.cell.upgrade()?)
    }
}

impl<T> Recipient<T> {
    /// Converts `value` into a message and queues it. This method never waits, whatever the
    /// mailbox's overflow policy, and it bypasses the message's `#[limit]`.
    ///
    /// # Errors
    /// If the actor has exited or is stopping, or its mailbox is full and the overflow policy does
    /// not drop messages. The error contains the value.
    pub fn tell(&self, value: T) -> Result<(), RecipientError<T>> {
        self.0.tell(value).map_err(|(refused, value)| {
            RecipientError(Box::new(Returned {
                refusal: Refusal::new(self.0.actor(), refused, None),
                value: Mutex::new(value),
            }))
        })
    }

    /// Converts `value` into a message, and returns a future that sends it with backpressure.
    ///
    /// The future does what the handle's own method for that message does. It waits for a slot or a permit if
    /// the mailbox or the `#[limit]` has `overflow = wait`, and otherwise follows their policy.
    ///
    /// ```
    /// use zctor::prelude::*;
    ///
    /// // A library's function, which is no faster than its user's actor.
    /// async fn import(lines: Recipient<String>) -> zctor::Result<()> {
    ///     for number in 0..100 {
    ///         lines.send(format!("line {number}")).await?;
    ///     }
    ///     Ok(())
    /// }
    ///
    /// #[actor(mailbox = 4)]
    /// enum Index { Add(String) }
    /// # struct IndexState;
    /// # #[handlers] impl IndexActor for IndexState { fn add(&mut self, _value: String) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let index = Index::spawn(&system, IndexState);
    /// zctor::wait(import(index.recipient(Index::Add)))??;
    /// # system.shutdown().wait() }
    /// ```
    pub fn send(&self, value: T) -> RecipientTell {
        self.0.send(value)
    }

    /// Returns the ID of the actor.
    #[must_use]
    pub fn id(&self) -> ActorId {
        self.0.actor().id
    }

    /// Returns the protocol, ID and name of the actor.
    #[must_use]
    pub fn actor(&self) -> ActorLabel {
        self.0.actor().label()
    }

    /// Returns true until the actor has exited.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        !self.0.actor().has_ended()
    }

    /// Returns a recipient that does not keep the actor alive.
    #[must_use]
    pub fn downgrade(&self) -> WeakRecipient<T> {
        WeakRecipient(self.0.downgrade())
    }
}

impl<T> Clone for Recipient<T> {
    fn clone(&self) -> Self {
        Recipient(Arc::clone(&self.0))
    }
}

impl<T> PartialEq for Recipient<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.actor().peer() == other.0.actor().peer()
    }
}

impl<T> Eq for Recipient<T> {}

impl<T> Hash for Recipient<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.id().hash(state);
    }
}

impl<T> fmt::Debug for Recipient<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Recipient({})", self.actor())
    }
}

/// A [`Recipient`] that does not keep its actor alive.
pub struct WeakRecipient<T>(Arc<dyn WeakTarget<T>>);

impl<T> WeakRecipient<T> {
    /// Returns a recipient, if a handle still keeps the actor alive.
    #[must_use]
    pub fn upgrade(&self) -> Option<Recipient<T>> {
        self.0.upgrade()
    }

    /// Like [`Recipient::tell`], but a refused value does not count as returned.
    #[doc(hidden)]
    pub fn tell(&self, value: T) -> Result<(), (Refused, T)> {
        self.0.tell(value)
    }

    /// Returns the actor, unless it has ended and its memory is free.
    #[doc(hidden)]
    pub fn actor(&self) -> Option<Arc<dyn AnyActor>> {
        self.0.actor()
    }
}

impl<T> Clone for WeakRecipient<T> {
    fn clone(&self) -> Self {
        WeakRecipient(Arc::clone(&self.0))
    }
}

impl<T> fmt::Debug for WeakRecipient<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("WeakRecipient")
    }
}

/// The error of a tell through a [`Recipient`]. It contains the value that was not delivered.
pub struct RecipientError<T>(Box<Returned<T>>);

struct Returned<T> {
    refusal: Refusal,
    /// Never locked: a mutex makes the error `Sync` for every value.
    value: Mutex<T>,
}

impl<T> RecipientError<T> {
    /// Returns the value.
    #[must_use]
    pub fn into_value(self) -> T {
        self.0
            .value
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the reason why the value was not accepted.
    #[must_use]
    pub fn reason(&self) -> Undelivered {
        Undelivered::from(&self.0.refusal.refused)
    }

    /// Returns false: the value is in this error, so no handler got it.
    ///
    /// Every error of a send has this method: see
    /// [`AskError::may_have_been_handled`](crate::AskError::may_have_been_handled).
    #[must_use]
    pub fn may_have_been_handled(&self) -> bool {
        false
    }

    /// Returns true if the mailbox was full, so that a later retry may succeed.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.0.refusal.refused == Refused::Full
    }

    /// Returns the actor that the value was sent to.
    #[must_use]
    pub fn actor(&self) -> ActorLabel {
        self.0.refusal.actor.clone()
    }
}

impl<T> OrDrop for Result<(), RecipientError<T>> {
    fn or_drop(self) {
        if let Err(mut error) = self {
            error.0.refusal.discard();
        }
    }
}

impl<T> fmt::Display for RecipientError<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.refusal.fmt(f)
    }
}

impl<T> fmt::Debug for RecipientError<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecipientError")
            .field("actor", &self.actor())
            .field("reason", &self.reason())
            .finish()
    }
}

impl<T> std::error::Error for RecipientError<T> {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.0.refusal.source()
    }
}
