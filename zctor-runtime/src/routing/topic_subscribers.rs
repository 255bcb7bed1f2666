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
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{AcqRel, Acquire};
use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::task::{Wake, Waker};

use crate::lifecycle::event::EventKind;
use crate::lifecycle::event_kinds::EventKinds;
use crate::lifecycle::watchers::{Monitor, Scope, Ticket, Watcher};
use crate::mailbox::refused::Refused;
use crate::messaging::recipient::{Recipient, WeakRecipient};
use crate::routing::publish_report::Outcome;
use crate::system::topic_names::Name;
use crate::util::catch_panic::{self, Contained};
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;

/// The state of a topic.
pub(crate) struct Subscribers<T: 'static> {
    list: Mutex<List<T>>,
    name: Option<Name>,
}

struct List<T: 'static> {
    subscribers: SharedList<Subscriber<T>>,
    /// A topic with a name holds itself while it has subscribers.
    held: Option<Arc<Subscribers<T>>>,
}

impl<T: 'static> Subscribers<T> {
    pub(crate) fn new(name: Option<Name>) -> Subscribers<T> {
        Subscribers {
            list: Mutex::new(List {
                subscribers: SharedList::new(),
                held: None,
            }),
            name,
        }
    }

    pub(crate) fn name(&self) -> Option<&Arc<str>> {
        self.name.as_ref().map(Name::text)
    }

    /// Returns the current subscribers.
    pub(crate) fn current(&self) -> Entries<Subscriber<T>> {
        Arc::clone(&lock(&self.list).subscribers.entries)
    }

    pub(crate) fn subscribe(
        self: &Arc<Self>,
        recipient: &Recipient<T>,
        slow: Slow,
    ) -> Weak<Subscriber<T>> {
        let number = lock(&self.list).subscribers.reserve();
        let subscriber = Arc::new(Subscriber {
            topic: Arc::downgrade(self),
            number,
            to: Contained::new(recipient.downgrade()),
            slow,
            subscribed: AtomicBool::new(true),
            monitor: OnceLock::new(),
        });
        subscriber.monitor_actor(recipient);
        let weak = Arc::downgrade(&subscriber);
        let mut list = lock(&self.list);
        if subscriber.is_subscribed() {
            list.subscribers.insert(number, subscriber);
            if self.name.is_some() && list.held.is_none() {
                list.held = Some(Arc::clone(self));
            }
        }
        weak
    }

    fn remove(&self, number: u64) {
        let mut list = lock(&self.list);
        let subscriber = list.subscribers.remove(number);
        let held = match list.subscribers.entries.is_empty() {
            true => list.held.take(),
            false => None,
        };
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
    subscribed: AtomicBool,
    /// The monitor that tells it of its actor's end.
    monitor: OnceLock<Ticket>,
}

impl<T: 'static> Subscriber<T> {
    fn monitor_actor(self: &Arc<Self>, recipient: &Recipient<T>) {
        let actor = self.to.actor();
        let mut at_end = Waker::from(Arc::new(UnsubscribeAtEnd(Arc::downgrade(self))));
        if actor.as_ref().is_some_and(|it| it.stand_in().is_some()) {
            at_end = Waker::from(Arc::new(HoldUntilEnd {
                at_end,
                _held: recipient.clone(),
            }));
        }
        let monitor = Monitor {
            watcher: Watcher::Topic(at_end),
            scope: Scope::Actor,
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
                    self.leave();
                }
                Outcome::Gone
            }
            Some(Err((_, value))) => {
                catch_panic::dispose(value);
                self.drop_value()
            }
            // The function that makes the message has panicked.
            None => {
                self.count_dropped();
                Outcome::Dropped
            }
        }
    }

    /// Handles a value that the mailbox has no room for.
    fn drop_value(&self) -> Outcome {
        self.count_dropped();
        // Of several publishers that find the mailbox full, one ends the subscription.
        if self.slow == Slow::Drop || !self.leave() {
            return Outcome::Dropped;
        }
        if let Some(actor) = self.to.actor() {
            let topic = self.topic.upgrade();
            actor
                .core()
                .record(EventKinds::DROPS, || EventKind::Unsubscribed {
                    topic: topic.and_then(|topic| topic.name().cloned()),
                    carries: type_name::<T>(),
                });
        }
        Outcome::Unsubscribed
    }

    fn count_dropped(&self) {
        if let Some(actor) = self.to.actor() {
            actor.core().count_dropped(None);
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
struct UnsubscribeAtEnd<T: 'static>(Weak<Subscriber<T>>);

impl<T: 'static> Wake for UnsubscribeAtEnd<T> {
    fn wake(self: Arc<Self>) {
        if let Some(subscriber) = self.0.upgrade() {
            subscriber.leave();
        }
    }
}

/// The waker for an actor on another node, which can be reached only while it has a handle here.
struct HoldUntilEnd<T> {
    at_end: Waker,
    _held: Recipient<T>,
}

impl<T> Wake for HoldUntilEnd<T> {
    fn wake(self: Arc<Self>) {
        self.at_end.wake_by_ref();
    }
}

impl<T: 'static> Drop for Subscriber<T> {
    fn drop(&mut self) {
        if let (Some(ticket), Some(actor)) = (self.monitor.get(), self.to.actor()) {
            actor.unwatch(*ticket);
        }
    }
}

pub(crate) type Entries<E> = Arc<OrderedMap<u64, Arc<E>>>;

/// A list behind a lock. Readers share it and iterate without the lock, and a change copies it if
/// there are readers.
struct SharedList<E> {
    /// The number of the last entry. Numbers are never used again.
    last: u64,
    entries: Entries<E>,
}

impl<E> SharedList<E> {
    fn new() -> SharedList<E> {
        SharedList {
            last: 0,
            entries: Arc::default(),
        }
    }

    /// Returns a number after all others.
    fn reserve(&mut self) -> u64 {
        self.last += 1;
        self.last
    }

    fn insert(&mut self, number: u64, entry: Arc<E>) {
        Arc::make_mut(&mut self.entries).insert(number, entry);
    }

    /// Returns the entry, to be dropped without the lock.
    #[must_use]
    fn remove(&mut self, number: u64) -> Option<Arc<E>> {
        self.entries.get(&number)?;
        Arc::make_mut(&mut self.entries).remove(&number)
    }
}

/// A subscriber, whatever the type of the topic's values.
pub(crate) trait AnySubscriber: Send + Sync {
    /// Ends the subscription. Returns false if it had ended before.
    fn leave(&self) -> bool;
    fn is_active(&self) -> bool;
}

/// A subscription to a [`Topic`](crate::Topic). Its drop ends it.
///
/// An actor that subscribes keeps it in its state: so it ends with that state, and
/// the next incarnation may subscribe anew. It keeps neither the topic nor the
/// subscriber alive, except for a subscriber on another node.
///
/// Values that are published after its drop do not arrive. Queued values still do,
/// and so may a value that another thread publishes at the same time.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::{Subscription, Topic};
///
/// #[actor] enum Session { Push(String), Leave, #[reply(usize)] Lines }
/// struct Screen { news: Topic<String>, subscription: Option<Subscription>, lines: usize }
/// #[handlers]
/// impl SessionActor for Screen {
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
/// let screen = Screen { news: news.clone(), subscription: None, lines: 0 };
/// let session = Session::spawn(&system, screen);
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
    pub(crate) fn new(to: Weak<dyn AnySubscriber>) -> Subscription {
        Subscription(Some(to))
    }

    /// Keeps the subscription until the subscriber's actor ends for good, also across
    /// its restarts. [`Slow::Unsubscribe`](crate::Slow::Unsubscribe) and the end of a
    /// topic without a name still end it.
    ///
    /// ```
    /// # use zctor::prelude::*;
    /// use zctor::Topic;
    ///
    /// # #[actor] enum Lamp { Dim(u8) }
    /// # struct Bulb;
    /// # #[handlers] impl LampActor for Bulb { fn dim(&mut self, _value: u8) {} }
    /// # fn main() -> zctor::Result<()> {
    /// # let system = System::new()?;
    /// let levels = Topic::new();
    /// let lamp = Lamp::spawn(&system, Bulb);
    /// levels.subscribe(lamp.recipient(Lamp::Dim)).detach();
    /// assert_eq!(levels.publish(7).delivered(), 1);
    /// drop(lamp);
    /// while levels.subscriber_count() > 0 {}
    /// # system.shutdown().wait() }
    /// ```
    pub fn detach(mut self) {
        self.0 = None;
    }

    /// Returns true if values still arrive: [`Slow::Unsubscribe`](crate::Slow::Unsubscribe)
    /// has not ended it, and the topic and the actor still exist.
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

/// The policy of a topic for a subscriber whose mailbox is full, as a topic never
/// waits. (A mailbox whose own policy is to drop messages is never full.)
///
/// ```
/// use zctor::Slow;
///
/// assert_eq!(Slow::default(), Slow::Drop);
/// ```
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Slow {
    /// The value is dropped for this subscriber. The publisher's report and the
    /// subscriber's actor count it. The subscriber gets later values when it has room
    /// for them.
    #[default]
    Drop,
    /// The value is dropped and counted likewise, and the subscription ends. The report
    /// has the number of such subscribers, and
    /// [`EventKind::Unsubscribed`](crate::EventKind::Unsubscribed) is recorded for the
    /// actor. For subscribers that must not miss a single value unnoticed.
    Unsubscribe,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn add(list: &mut SharedList<char>, entry: char) -> u64 {
        let number = list.reserve();
        list.insert(number, Arc::new(entry));
        number
    }

    fn read(entries: &Entries<char>) -> String {
        entries.iter().map(|(_, entry)| **entry).collect()
    }

    #[test]
    fn reader_sees_list_without_later_changes() {
        let mut list = SharedList::new();
        let a = add(&mut list, 'a');
        add(&mut list, 'b');
        let before = Arc::clone(&list.entries);
        assert_eq!(list.remove(a).as_deref(), Some(&'a'));
        assert!(list.remove(a).is_none());
        add(&mut list, 'c');
        assert_eq!(
            (read(&before), read(&list.entries)),
            ("ab".into(), "bc".into())
        );
    }

    #[test]
    fn list_is_copied_only_if_it_has_readers() {
        let mut list = SharedList::new();
        let address = |list: &SharedList<char>| Arc::as_ptr(&list.entries);
        let at = address(&list);
        let a = add(&mut list, 'a');
        assert_eq!(address(&list), at);
        let reader = Arc::clone(&list.entries);
        add(&mut list, 'b');
        let copy = address(&list);
        assert_ne!(copy, at);
        add(&mut list, 'c');
        drop(reader);
        drop(list.remove(a));
        assert_eq!(address(&list), copy);
        assert!(!list.entries.is_empty());
    }
}
