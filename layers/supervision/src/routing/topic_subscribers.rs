//! The subscribers of a topic, and the list that all handles of the topic share.
//!
//! The list is held by the handles of its topic. If that has a name, the list also holds itself
//! while it has subscribers, since other handles may find it by that name. This cycle is broken when
//! the last subscriber is removed, which happens at the latest when its actor ends.
//!
//! A subscriber is told of its actor's end like a monitor. It sets `subscribed` to false before it
//! takes the lock of the list, so a subscriber whose actor ends during the subscription is never
//! added. No value of the user is dropped under that lock.

use std::any::type_name;
use std::fmt;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Wake, Waker};

use zctor_executor::util::catch_panic;
use zctor_executor::util::catch_panic::Contained;
use zctor_executor::util::lock::lock;
use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::internals::{
    ABANDONED, Holder, MessageEnd, Monitor, Refused, Scope, WatchId, Watcher, made,
};
use zctor_runtime::{EventKinds, Recipient, WeakRecipient};

use crate::routing::publish_report::Outcome;
use crate::system::topic_names::Name;

/// The state of a topic.
pub(crate) struct Subscribers<T: 'static> {
    list: Mutex<List<T>>,
    /// The number of the next subscriber.
    next: AtomicU64,
    name: Option<Name>,
}

/// Subscribers by number. Publishers share the map and iterate without the lock, so a change copies
/// it while there are any.
type Entries<T> = Arc<OrderedMap<u64, Arc<Subscriber<T>>>>;

struct List<T: 'static> {
    entries: Entries<T>,
    /// A topic with a name holds itself while it has subscribers.
    held: Option<Arc<Subscribers<T>>>,
}

impl<T: 'static> Subscribers<T> {
    pub(crate) fn new(name: Option<Name>) -> Subscribers<T> {
        Subscribers {
            list: Mutex::new(List {
                entries: Arc::default(),
                held: None,
            }),
            next: AtomicU64::new(0),
            name,
        }
    }

    pub(crate) fn name(&self) -> Option<&Arc<str>> {
        self.name.as_ref().map(Name::text)
    }

    /// Returns the current subscribers.
    pub(crate) fn current(&self) -> Entries<T> {
        Arc::clone(&lock(&self.list).entries)
    }

    pub(crate) fn subscribe(
        self: &Arc<Self>,
        recipient: &Recipient<T>,
        slow: Slow,
    ) -> Subscription {
        let number = self.next.fetch_add(1, Relaxed);
        let to = recipient.downgrade();
        // If an on-demand actor subscribes itself, the subscription ends with its activation. The next activation
        // subscribes again, and would otherwise get each value twice.
        let key = to.actor().filter(|actor| actor.is_on_demand());
        let is_own = to.actor().is_some_and(|actor| actor.is_current());
        let scope = match is_own && key.is_some() {
            true => Scope::Incarnation,
            false => Scope::Actor,
        };
        let subscriber = Arc::new(Subscriber {
            topic: Arc::downgrade(self),
            number,
            to: Contained::new(to),
            slow,
            is_own,
            missed: AtomicU64::new(0),
            subscribed: AtomicBool::new(true),
            monitor: OnceLock::new(),
            _key: key.filter(|_| !is_own).map(Holder::new),
        });
        subscriber.monitor_actor(recipient, scope);
        let weak = Arc::downgrade(&subscriber);
        let mut list = lock(&self.list);
        if subscriber.is_subscribed() {
            Arc::make_mut(&mut list.entries).insert(number, subscriber);
            if self.name.is_some() && list.held.is_none() {
                list.held = Some(Arc::clone(self));
            }
        }
        Subscription(Some(weak))
    }

    fn remove(&self, number: u64) {
        let mut list = lock(&self.list);
        let subscriber = Arc::make_mut(&mut list.entries).remove(&number);
        let is_empty = list.entries.is_empty();
        let held = list.held.take_if(|_| is_empty);
        drop(list);
        drop((subscriber, held));
    }
}

pub(crate) struct Subscriber<T: 'static> {
    topic: Weak<Subscribers<T>>,
    number: u64,
    /// Has a function of the user, which makes the message of a value.
    to: Contained<WeakRecipient<T>>,
    slow: Slow,
    /// The actor has subscribed itself.
    is_own: bool,
    /// The number of values that its actor has refused.
    missed: AtomicU64,
    subscribed: AtomicBool,
    /// The monitor that tells it of its actor's end.
    monitor: OnceLock<WatchId>,
    /// Keeps an on-demand actor known while it is inactive. Otherwise its idle stop would end the subscription.
    _key: Option<Holder>,
}

impl<T: 'static> Subscriber<T> {
    fn monitor_actor(self: &Arc<Self>, recipient: &Recipient<T>, scope: Scope) {
        let actor = self.to.actor();
        let is_remote = actor.as_ref().is_some_and(|actor| actor.is_proxy());
        let at_end = Waker::from(Arc::new(UnsubscribeAtEnd {
            subscriber: Arc::downgrade(self),
            _remote: is_remote.then(|| recipient.clone()),
        }));
        let monitor = Monitor {
            watcher: Watcher::Topic(at_end),
            scope,
        };
        let ticket = actor.and_then(|actor| actor.watch(monitor).ok());
        match ticket {
            Some(ticket) => drop(self.monitor.set(ticket)),
            None => drop(self.leave()),
        }
    }

    fn is_subscribed(&self) -> bool {
        self.subscribed.load(Acquire)
    }

    fn has_ended(&self) -> bool {
        self.to.actor().is_none_or(|actor| actor.core().has_ended())
    }

    /// Delivers a value without waiting.
    pub(crate) fn deliver(&self, value: T) -> Outcome {
        if !self.is_subscribed() {
            catch_panic::dispose(value);
            return Outcome::Gone;
        }
        match catch_panic::catch(|| self.to.tell(value)) {
            Some(Ok(())) => Outcome::Delivered,
            Some(Err((Refused::Closed, value))) => {
                catch_panic::dispose(value);
                // An actor that has stopped may be restarted, and stays subscribed.
                if self.has_ended() {
                    self.leave_at_exit();
                }
                Outcome::Gone
            }
            Some(Err((refused, value))) => {
                catch_panic::dispose(value);
                self.drop_value(&refused)
            }
            // The function that makes the message has panicked.
            None => {
                self.count_dropped();
                Outcome::Dropped
            }
        }
    }

    /// Handles a value that the mailbox has no room for.
    #[cold]
    fn drop_value(&self, refused: &Refused) -> Outcome {
        self.count_dropped();
        // Of several publishers that find the mailbox full, one ends the subscription.
        if self.slow == Slow::Drop || !self.leave() {
            // Ever more rarely, because a subscriber may lag for as long as it lives.
            match self.missed.fetch_add(1, Relaxed) + 1 {
                1 => self.report_missed(format_args!("a value of"), refused),
                count if 10_u64.pow(count.ilog10()) == count => {
                    self.report_missed(format_args!("{count} values of"), refused);
                }
                _ => {}
            }
            return Outcome::Dropped;
        }
        self.report_missed(format_args!("a value, and is unsubscribed from"), refused);
        if let Some(actor) = self.to.actor() {
            let topic = self.topic.upgrade();
            actor.core().record(EventKinds::DROPS, || {
                made::unsubscribed(
                    topic.and_then(|topic| topic.name().cloned()),
                    type_name::<T>(),
                )
            });
        }
        Outcome::Unsubscribed
    }

    fn report_missed(&self, what: fmt::Arguments<'_>, refused: &Refused) {
        let why = match refused {
            Refused::Full => "its mailbox is full",
            Refused::Limited(_) => "its rate limit is reached",
            _ => "the message was refused",
        };
        if let Some(actor) = self.to.actor() {
            let topic = self.topic_in_report();
            actor.system.report_missed_values(
                &actor.label(),
                format_args!("has missed {what} {topic}, because {why}"),
            );
        }
    }

    /// Ends the subscription of an actor that has exited.
    fn leave_at_exit(&self) {
        // Before the leave, with which a named topic may be gone.
        let topic = self.topic_in_report();
        // A publisher may have noticed the exit first, so the one who ends the subscription reports.
        if self.leave()
            && !self.is_own
            && let Some(actor) = self.to.actor().filter(|actor| actor.has_flag(ABANDONED))
        {
            let (label, carries) = (actor.label(), type_name::<T>());
            actor
                .system
                .report_abandoned_subscriber(&label, &topic, carries);
        }
    }

    fn topic_in_report(&self) -> impl fmt::Display + use<T> {
        let name = self.topic.upgrade().and_then(|topic| topic.name().cloned());
        fmt::from_fn(move |f| match &name {
            Some(name) => write!(f, "the topic {name:?}"),
            None => write!(f, "a topic of `{}`", type_name::<T>()),
        })
    }

    fn count_dropped(&self) {
        if let Some(actor) = self.to.actor() {
            actor.core().count_end(None, MessageEnd::Lost);
        }
    }
}

impl<T: 'static> AnySubscriber for Subscriber<T> {
    fn leave(&self) -> bool {
        let first = self.subscribed.swap(false, AcqRel);
        if first && let Some(topic) = self.topic.upgrade() {
            topic.remove(self.number);
        }
        first
    }

    fn is_active(&self) -> bool {
        self.is_subscribed() && !self.has_ended()
    }
}

/// The waker that is woken when the actor of the subscriber has ended.
struct UnsubscribeAtEnd<T: 'static> {
    subscriber: Weak<Subscriber<T>>,
    /// An actor on another node can be reached only while it has a handle here.
    _remote: Option<Recipient<T>>,
}

impl<T: 'static> Wake for UnsubscribeAtEnd<T> {
    fn wake(self: Arc<Self>) {
        if let Some(subscriber) = self.subscriber.upgrade() {
            subscriber.leave_at_exit();
        }
    }
}

impl<T: 'static> Drop for Subscriber<T> {
    fn drop(&mut self) {
        if let (Some(ticket), Some(actor)) = (self.monitor.get(), self.to.actor()) {
            actor.unwatch(*ticket);
        }
    }
}

/// A subscriber, whatever the type of the topic's values.
pub(crate) trait AnySubscriber: Send + Sync {
    /// Ends the subscription. Returns false if it had ended before.
    fn leave(&self) -> bool;
    fn is_active(&self) -> bool;
}

/// A subscription to a [`Topic`](crate::Topic). Dropping it unsubscribes.
///
/// Keep the subscription in the subscriber's state. It then ends with that state, and a restarted
/// actor can subscribe again. A subscription keeps neither the topic nor the subscriber alive,
/// except for a subscriber on another node. If an actor stops for lack of handles while a subscription that other
/// code has made for it is active, the log reports that, once for each enum and type of value.
///
/// The subscription of a keyed actor outlasts its idle stops, and a published value starts it again. But a
/// subscription that the actor makes for itself ends with that activation, even if it is detached.
///
/// Values that are published after the subscription is dropped do not arrive. Queued values still
/// do, and so may a value that another thread publishes at the same time.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::{Subscription, Topic};
///
/// #[actor] enum Session { Push(String), Leave, #[reply(usize)] Lines }
/// struct SessionState { news: Topic<String>, subscription: Option<Subscription>, lines: usize }
/// #[handlers]
/// impl SessionActor for SessionState {
///     fn on_start(&mut self, ctx: &mut Context<Session>) {
///         let recipient = ctx.handle().recipient(Session::Push);
///         self.subscription = Some(self.news.subscribe(recipient));
///     }
///     fn push(&mut self, _value: String) { self.lines += 1 }
///     fn leave(&mut self) { self.subscription = None }
///     fn lines(&self) -> usize { self.lines }
/// }
/// # fn main() -> zctor::Result<()> {
/// # let system = System::new()?;
/// let news = Topic::new();
/// let state = SessionState { news: news.clone(), subscription: None, lines: 0 };
/// let session = Session::spawn(&system, state);
/// session.started().wait()?;
/// news.publish("rain".to_owned());
/// session.leave()?;
/// assert_eq!(session.lines().wait()?, 1);
/// assert_eq!(news.publish("sun".to_owned()).subscribers(), 0);
/// # system.shutdown().wait() }
/// ```
#[must_use = "dropped, it ends; `.detach()` keeps it for as long as the subscriber lives"]
pub struct Subscription(Option<Weak<dyn AnySubscriber>>);

impl Subscription {
    /// Keeps the subscription until the subscriber's actor exits permanently, even across its
    /// restarts. [`Slow::Unsubscribe`](crate::Slow::Unsubscribe) and the removal of an unnamed
    /// topic still end the subscription.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::Topic;
    ///
    /// # #[actor] enum Lamp { Dim(u8) }
    /// # struct LampState;
    /// # #[handlers] impl LampActor for LampState { fn dim(&mut self, _value: u8) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let levels = Topic::new();
    /// let lamp = Lamp::spawn(&system, LampState);
    /// levels.subscribe(lamp.recipient(Lamp::Dim)).detach();
    /// assert_eq!(levels.publish(7).delivered(), 1);
    /// drop(lamp);
    /// while levels.subscriber_count() > 0 {}
    /// # system.shutdown().wait() }
    /// ```
    pub fn detach(mut self) {
        self.0 = None;
    }

    /// Returns true if values still arrive: [`Slow::Unsubscribe`](crate::Slow::Unsubscribe) has not
    /// ended the subscription, and the topic and the actor still exist.
    #[must_use]
    pub fn is_active(&self) -> bool {
        let subscriber = self.0.as_ref().and_then(Weak::upgrade);
        subscriber.is_some_and(|subscriber| subscriber.is_active())
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        if let Some(subscriber) = self.0.as_ref().and_then(Weak::upgrade) {
            subscriber.leave();
        }
    }
}

impl fmt::Debug for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscription")
            .field("active", &self.is_active())
            .finish()
    }
}

/// A topic's policy for a slow subscriber, whose mailbox is full. A policy is needed because a
/// topic never waits. (A mailbox whose own policy is to drop messages is never full.)
///
/// ```
/// use zctor::Slow;
///
/// assert_eq!(Slow::default(), Slow::Drop);
/// ```
#[doc(alias = "SlowSubscriberPolicy")]
#[doc(alias = "SlowConsumer")]
#[doc(alias = "Lagged")]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Slow {
    /// The value is dropped for this subscriber. The publisher's report and the subscriber's actor
    /// count it, and the log reports the first missed value, the 10th, the 100th and so on. The subscriber gets later values once its mailbox has a free slot.
    #[default]
    Drop,
    /// The value is dropped and counted likewise, and the subscription ends. The report has the
    /// number of such subscribers, and [`EventKind::Unsubscribed`](zctor_runtime::EventKind::Unsubscribed)
    /// is recorded for the actor. Use it for subscribers that must notice if they miss a value.
    Unsubscribe,
}
