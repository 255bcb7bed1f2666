//! Topics: values that are published to all subscribers.
//!
//! A publisher takes the current list of subscribers, and delivers to one after the other without
//! a lock, since each delivery calls user code: clones, drops, and the functions that make messages.
//! A subscriber is removed from the list when its subscription is dropped, when its mailbox is full
//! (with [`Slow::Unsubscribe`]), or when its actor has ended.

use std::any::type_name;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use zctor_runtime::{Recipient, System};

use crate::routing::publish_report::Published;
use crate::routing::topic_subscribers::{AnySubscriber as _, Slow, Subscribers, Subscription};
use crate::system::topic_names::Names;

/// A publish-subscribe channel, which delivers values of type `T` to actors of any protocol.
///
/// Look up a named topic with [`System::topic`](crate::SystemExt::topic), or pass an unnamed topic around like a handle. A
/// clone refers to the same topic.
///
/// # Subscribers of a value
/// A value goes to all actors that are subscribed when [`publish`](Topic::publish) begins. An actor
/// that subscribes meanwhile does not get that value, but gets all values that are published after
/// [`subscribe`](Topic::subscribe) has returned. No value is kept for later subscribers.
///
/// # Order
/// A value is in the mailboxes when `publish` returns. So the values from one thread or one actor
/// arrive at each subscriber in the order of publication. Values that several threads publish at
/// the same time may arrive in a different order at each subscriber.
///
/// # Lifetime
/// A subscription does not keep its subscriber alive, and ends when the subscriber exits
/// permanently. It survives restarts, so an actor that its supervisor restarts gets the values that
/// were published meanwhile.
///
/// An unnamed topic is removed when its last clone is dropped, even if it has subscribers. A named
/// topic is removed when it has neither clones nor subscribers.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::Topic;
///
/// #[actor] enum Session { Push(String), #[reply(Vec<String>)] Seen }
/// #[derive(Default)] struct SessionState(Vec<String>);
/// #[handlers]
/// impl SessionActor for SessionState {
///     fn push(&mut self, value: String) { self.0.push(value) }
///     fn seen(&self) -> Vec<String> { self.0.clone() }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let news = Topic::new();
/// let (one, two) = (Session::spawn(&system, SessionState::default()), Session::spawn(&system, SessionState::default()));
/// let _first = news.subscribe(one.recipient(Session::Push));
/// let second = news.subscribe(two.recipient(Session::Push));
///
/// assert_eq!(news.publish("rain".to_owned()).delivered(), 2);
/// drop(second);
/// assert_eq!(news.publish("sun".to_owned()).delivered(), 1);
/// assert_eq!(one.seen().wait()?, ["rain", "sun"]);
/// assert_eq!(two.seen().wait()?, ["rain"]);
/// # system.shutdown().wait() }
/// ```
///
/// To address a group of actors of one protocol, publish the protocol's own messages:
///
/// ```
/// use zctor::prelude::*;
/// use zctor::Topic;
///
/// #[actor] #[derive(Clone)] enum Lamp { Dim(u8), #[reply(u8)] Level }
/// struct LampState(u8);
/// #[handlers]
/// impl LampActor for LampState {
///     fn dim(&mut self, value: u8) { self.0 = value }
///     fn level(&self) -> u8 { self.0 }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let hall = Topic::new();
/// let lamps: Vec<_> = (0..3).map(|_| Lamp::spawn(&system, LampState(0))).collect();
/// for lamp in &lamps {
///     hall.subscribe(lamp.recipient(|message| message)).detach();
/// }
/// hall.publish(Lamp::Dim(7));
/// for lamp in &lamps {
///     assert_eq!(lamp.level().wait()?, 7);
/// }
/// # system.shutdown().wait() }
/// ```
#[doc(alias = "broadcast")]
#[doc(alias = "Group")]
pub struct Topic<T: 'static> {
    subscribers: Arc<Subscribers<T>>,
}

impl<T: Clone + Send + 'static> Topic<T> {
    /// Makes a topic without a name, which belongs to no system.
    #[must_use]
    pub fn new() -> Topic<T> {
        Topic {
            subscribers: Arc::new(Subscribers::new(None)),
        }
    }

    /// Delivers all values that are published from now on to `recipient`, until the
    /// [`Subscription`] is dropped or the actor has exited. While the actor's mailbox is full,
    /// values are dropped: see [`Slow::Drop`].
    ///
    /// Create the recipient with, for example, `session.recipient(Session::Push)`. The publisher
    /// calls `Session::Push` to convert each value into a message. If the actor has already exited,
    /// the subscription is not [active](Subscription::is_active).
    ///
    /// An actor that subscribes twice gets each value twice. So if a restartable actor subscribes
    /// in `on_start`, keep the subscription in its state instead of
    /// [detaching](Subscription::detach) it. Otherwise each restart adds another subscription.
    pub fn subscribe(&self, recipient: Recipient<T>) -> Subscription {
        self.subscribe_with(recipient, Slow::Drop)
    }

    /// Like [`subscribe`](Topic::subscribe), with a policy for a full mailbox.
    ///
    /// ```
    /// use zctor::prelude::*;
    /// use zctor::{Slow, Topic};
    ///
    /// #[actor(mailbox = 2, overflow = reject)] enum Chart { Draw(f64), Hold }
    /// struct ChartState;
    /// #[handlers]
    /// impl ChartActor for ChartState {
    ///     fn draw(&mut self, _value: f64) {}
    ///     async fn hold(&mut self) { std::future::pending().await }
    /// }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let rates = Topic::new();
    /// let chart = Chart::spawn(&system, ChartState);
    /// chart.hold()?;
    /// let subscription = rates.subscribe_with(chart.recipient(Chart::Draw), Slow::Unsubscribe);
    /// while rates.publish(1.5).unsubscribed() == 0 {}
    /// assert!(!subscription.is_active());
    /// assert_eq!(chart.dropped(), 1);
    /// # chart.kill();
    /// # system.shutdown().wait() }
    /// ```
    pub fn subscribe_with(&self, recipient: Recipient<T>, slow: Slow) -> Subscription {
        self.subscribers.subscribe(&recipient, slow)
    }

    /// Delivers a clone of `value` to every subscriber, one after the other. Returns how many
    /// subscribers received it. This method never waits, neither for a free slot in a mailbox nor
    /// for other threads that publish or subscribe at the same time.
    ///
    /// A subscriber that was stopped and will be restarted by its supervisor gets no
    /// value in between, and stays subscribed.
    ///
    /// # Panics
    /// If cloning the value panics, in which case the remaining subscribers do not get the value. A
    /// panic in a recipient's conversion function only drops the value for that subscriber.
    pub fn publish(&self, value: T) -> Published {
        let subscribers = self.subscribers.current();
        let mut published = Published::default();
        let mut all = subscribers.iter();
        let last = all.next_back();
        for (_, subscriber) in all {
            published.count(subscriber.deliver(value.clone()));
        }
        if let Some((_, last)) = last {
            published.count(last.deliver(value));
        }
        published
    }

    /// Returns the number of subscribers that have not exited.
    #[must_use]
    pub fn subscriber_count(&self) -> usize {
        let subscribers = self.subscribers.current();
        let active = subscribers.iter().filter(|(_, one)| one.is_active());
        active.count()
    }
}

impl<T> Topic<T> {
    /// Returns the topic's name, if it has one.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.subscribers.name().map(|name| &**name)
    }
}

pub(crate) fn topic<T: Clone + Send + 'static>(
    system: &System,
    name: &str,
) -> Result<Topic<T>, TopicError> {
    let wanted = type_name::<T>();
    let make = |name| Subscribers::<T>::new(Some(name));
    match system
        .inner()
        .extensions
        .get::<Names>()
        .find_or_add(name, wanted, make)
    {
        Ok(subscribers) => Ok(Topic { subscribers }),
        Err(carries) => Err(TopicError {
            name: name.into(),
            carries,
            wanted,
        }),
    }
}

impl<T: Clone + Send + 'static> Default for Topic<T> {
    fn default() -> Self {
        Topic::new()
    }
}

impl<T> Clone for Topic<T> {
    fn clone(&self) -> Self {
        Topic {
            subscribers: Arc::clone(&self.subscribers),
        }
    }
}

impl<T> PartialEq for Topic<T> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.subscribers, &other.subscribers)
    }
}

impl<T> Eq for Topic<T> {}

impl<T> Hash for Topic<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        Arc::as_ptr(&self.subscribers).hash(state);
    }
}

impl<T> fmt::Debug for Topic<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.name() {
            Some(name) => write!(f, "Topic<{}>({name:?})", type_name::<T>()),
            None => write!(f, "Topic<{}>", type_name::<T>()),
        }
    }
}

/// The error of [`System::topic`](crate::SystemExt::topic) if the topic with this name
/// carries values of another type.
///
/// ```
/// use zctor::prelude::*;
///
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let _clicks = system.topic::<u32>("clicks")?;
/// let error = system.topic::<i64>("clicks").unwrap_err();
/// assert_eq!(error.to_string(), "the topic \"clicks\" carries `u32`, not `i64`");
/// assert_eq!((error.name(), error.carries(), error.wanted()), ("clicks", "u32", "i64"));
/// # system.shutdown().wait() }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicError {
    name: Arc<str>,
    carries: &'static str,
    wanted: &'static str,
}

impl TopicError {
    /// Returns the name of the topic.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the name of the type of the topic's values.
    #[must_use]
    pub fn carries(&self) -> &'static str {
        self.carries
    }

    /// Returns the name of the type that the topic was looked up with.
    #[must_use]
    pub fn wanted(&self) -> &'static str {
        self.wanted
    }
}

impl fmt::Display for TopicError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the topic {:?} carries `{}`, not `{}`",
            self.name, self.carries, self.wanted
        )
    }
}

impl std::error::Error for TopicError {}
