//! The ways to make a [`Keyed`].

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::Handler;
use zctor::protocols::Protocol;
use zctor::{Failure, HandledBy, System};

use crate::activation::{Actor, Factory, Kind};
use crate::common::Settings;
use crate::health;
use crate::if_keyed::{IfKeyed, IsKeyed};
use crate::key::{KeyedActor, Spelling};
use crate::keyed::Keyed;

/// Fails the build if the actors of a durable enum are started without their store.
macro_rules! needs_no_store {
    ($protocol:ty, $function:literal) => {
        const {
            assert!(
                !<$protocol>::ZCTOR_DURABLE,
                concat!(
                    "a durable actor cannot be started with `", $function, "`: it needs a store. ",
                    "Call `durable(&store, factory)` on its enum, in tests with `Store::memory(&system)`"
                )
            )
        }
    };
}

/// The functions of an enum with `#[actor(key = …)]` that make its [`Keyed`].
///
/// Read `IfKeyed<Self>` as `Self`. A generic caller needs the bounds `P: KeyedActor + HandledBy<S>`.
pub trait SpawnKeyed: Protocol {
    /// Returns the actors of this enum, one for each key. `factory` gets a key and returns its
    /// state. It runs in the key's actor each time that the actor starts, and must not block.
    ///
    /// The [crate](crate) has an example.
    #[must_use]
    fn keyed<S>(
        system: &System,
        factory: impl Fn(<IfKeyed<Self> as KeyedActor>::Key) -> S + Send + Sync + 'static,
    ) -> Keyed<IfKeyed<Self>>
    where
        (): IsKeyed<Self>,
        IfKeyed<Self>: HandledBy<S>,
        S: Send + 'static,
    {
        needs_no_store!(Self, "keyed");
        Self::keyed_builder().finish(system, None, now(factory))
    }

    /// Like [`keyed`](SpawnKeyed::keyed), but the factory is async and can fail. Use it to load a
    /// state. Messages for the key queue up meanwhile, and the actors of other keys keep running.
    ///
    /// If the factory fails, the waiting callers get `AskError::Stopped` with its error as the
    /// `source()`. The key keeps its tells, and tries again after a backoff, until the
    /// [`start_timeout`](KeyedBuilder::start_timeout) has expired.
    ///
    /// # Examples
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor_keyed::prelude::*;
    ///
    /// #[actor(key = u64)]
    /// enum Customer {
    ///     #[reply(String)]
    ///     Name,
    /// }
    /// struct CustomerState(String);
    /// #[handlers]
    /// impl CustomerActor for CustomerState {
    ///     fn name(&self) -> String { self.0.clone() }
    /// }
    ///
    /// async fn load(id: u64) -> Result<CustomerState, String> {
    ///     match id {
    ///         7 => Ok(CustomerState("Ada".to_owned())),
    ///         _ => Err(format!("no customer has the ID {id}")),
    ///     }
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let system = System::new()?;
    /// let customers = Customer::keyed_from(&system, load);
    /// assert_eq!(customers.get(7).name().wait()?, "Ada");
    /// let error = customers.get(8).name().wait().unwrap_err();
    /// assert_eq!(std::error::Error::source(&error).unwrap().to_string(), "no customer has the ID 8");
    /// # system.shutdown().wait() }
    /// ```
    #[must_use]
    fn keyed_from<S, E, F>(
        system: &System,
        factory: impl Fn(<IfKeyed<Self> as KeyedActor>::Key) -> F + Send + Sync + 'static,
    ) -> Keyed<IfKeyed<Self>>
    where
        (): IsKeyed<Self>,
        IfKeyed<Self>: HandledBy<S>,
        F: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: Into<Failure>,
    {
        needs_no_store!(Self, "keyed_from");
        Self::keyed_builder().finish(system, None, later(factory))
    }

    /// Returns a builder, for settings that are known only when the program runs.
    fn keyed_builder() -> KeyedBuilder<IfKeyed<Self>>
    where
        (): IsKeyed<Self>,
        IfKeyed<Self>: KeyedActor,
    {
        KeyedBuilder {
            settings: Settings {
                idle: IfKeyed::<Self>::IDLE,
                max_active: IfKeyed::<Self>::MAX_ACTIVE.map(|max| max.max(1)),
                start_timeout: Duration::from_secs(30),
            },
            protocol: PhantomData,
        }
    }
}

impl<P: Protocol> SpawnKeyed for P {}

/// The settings of a [`Keyed`]. They override the options of `#[actor(…)]`.
///
/// # Examples
///
/// ```
/// use std::time::Duration;
/// use zctor::prelude::*;
/// use zctor_keyed::prelude::*;
///
/// #[actor(key = u64)]
/// enum Session { Touch }
/// struct SessionState;
/// #[handlers]
/// impl SessionActor for SessionState { fn touch(&mut self) {} }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let sessions = Session::keyed_builder()
///     .idle(Duration::from_secs(20 * 60))
///     .max_active(100_000)
///     .build(&system, |_id| SessionState);
/// sessions.get(7).touch()?;
/// # system.shutdown().wait() }
/// ```
#[must_use = "it does nothing until it is built"]
pub struct KeyedBuilder<P> {
    settings: Settings,
    protocol: PhantomData<fn() -> P>,
}

impl<P: KeyedActor> KeyedBuilder<P> {
    /// Stops an actor that has had no message for this long. By default, actors do not stop.
    ///
    /// An actor is not idle while it has a running handler, a queued message, a pipe, a stream, or a
    /// deferred reply whose caller still waits. If a message has begun that work, the idle time counts
    /// from the end of the work. The actor's own timers do not keep it active.
    #[doc(alias = "passivation")]
    #[doc(alias = "ttl")]
    pub fn idle(mut self, limit: Duration) -> Self {
        self.settings.idle = Some(limit);
        self
    }

    /// Limits the number of keys that have a state. By default there is no limit, and 0 is treated
    /// as 1.
    ///
    /// To start another key, the least recently used idle actor stops. If all are busy, the new key
    /// waits with its messages, for at most the [`start_timeout`](KeyedBuilder::start_timeout). As
    /// many keys as `limit` may wait, or 10,000 if that is more. Beyond that, a message to an
    /// inactive key is refused: an ask fails with `AskError::Unavailable`, and a tell returns its
    /// message in an error. A key that waits for its next attempt after a failed start holds no slot,
    /// and does not count among the waiting keys.
    ///
    /// Waiting keys start in the order of arrival, and a key whose asks have all timed out does not
    /// start.
    ///
    /// Keys that actors ask start first, and a few slots are reserved for them, so that a burst does
    /// not fill the limit with keys that wait for them. If such a *gridlock* still forms, it lasts
    /// until the asks time out, and further asks between keys fail with `AskError::Unavailable` until
    /// the overload ends. An ask from a task of `tokio::spawn` is not recognized as an actor's.
    #[doc(alias = "capacity")]
    #[doc(alias = "lru")]
    pub fn max_active(mut self, limit: usize) -> Self {
        self.settings.max_active = Some(limit.max(1));
        self
    }

    /// Limits how long a key waits because of `max_active` and for an async factory, together. The
    /// default is 30 s. When the timeout expires, the start fails as if the factory had failed.
    ///
    /// The timeout does not cover `on_start`.
    ///
    /// A failed start fails the queued asks. The key keeps its tells and tries again, for the same
    /// time from its first failure. The first failure after that drops the tells, and counts them.
    /// The [guide](crate::guide::keyed#tells-after-a-failed-start) has the limits of what keys keep.
    pub fn start_timeout(mut self, limit: Duration) -> Self {
        self.settings.start_timeout = limit;
        self
    }

    /// Like [`SpawnKeyed::keyed`], with these settings.
    #[must_use]
    pub fn build<S>(
        self,
        system: &System,
        factory: impl Fn(P::Key) -> S + Send + Sync + 'static,
    ) -> Keyed<P>
    where
        P: HandledBy<S>,
        S: Send + 'static,
    {
        needs_no_store!(P, "keyed_builder");
        self.finish(system, None, now(factory))
    }

    /// Like [`SpawnKeyed::keyed_from`], with these settings.
    #[must_use]
    pub fn build_from<S, E, F>(
        self,
        system: &System,
        factory: impl Fn(P::Key) -> F + Send + Sync + 'static,
    ) -> Keyed<P>
    where
        P: HandledBy<S>,
        F: Future<Output = Result<S, E>> + Send + 'static,
        S: Send + 'static,
        E: Into<Failure>,
    {
        needs_no_store!(P, "keyed_builder");
        self.finish(system, None, later(factory))
    }

    /// Like [`build`](KeyedBuilder::build), but the factory returns a [`Handler`], and equal keys share an actor only if
    /// `spelling` returns the same for them. zctor-durable has a row for each spelling.
    #[doc(hidden)]
    #[must_use]
    pub fn build_spelled<H: Handler<P>>(
        self,
        system: &System,
        spelling: Option<Spelling<P::Key>>,
        factory: impl Fn(P::Key) -> H + Send + Sync + 'static,
    ) -> Keyed<P> {
        let make =
            move |actor: &Actor<P>| actor.run_handler(factory(actor.activator().key.clone()));
        self.finish(system, spelling, Factory::Now(Box::new(make)))
    }

    fn finish(
        self,
        system: &System,
        spelling: Option<Spelling<P::Key>>,
        factory: Factory<P>,
    ) -> Keyed<P> {
        let kind = Arc::new(Kind::new(system, self.settings, spelling, factory));
        health::register(Arc::<Kind<P>>::clone(&kind), P::NAME);
        Keyed { kind }
    }
}

impl<P> fmt::Debug for KeyedBuilder<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KeyedBuilder").field(&self.settings).finish()
    }
}

fn now<P, S>(factory: impl Fn(P::Key) -> S + Send + Sync + 'static) -> Factory<P>
where
    P: KeyedActor + HandledBy<S>,
    S: Send + 'static,
{
    let make = move |actor: &Actor<P>| actor.run(factory(actor.activator().key.clone()));
    Factory::Now(Box::new(make))
}

fn later<P, S, E, F>(factory: impl Fn(P::Key) -> F + Send + Sync + 'static) -> Factory<P>
where
    P: KeyedActor + HandledBy<S>,
    F: Future<Output = Result<S, E>> + Send + 'static,
    S: Send + 'static,
    E: Into<Failure>,
{
    let make = move |actor: Actor<P>| {
        let state = factory(actor.activator().key.clone());
        Box::pin(async move { Ok(actor.run(state.await.map_err(Into::into)?)) }) as _
    };
    Factory::Later(Box::new(make))
}
