//! A one-shot channel whose memory is used again, so that most asks allocate nothing.
//!
//! The receiver that has taken the value leaves the [`Slot`] in a cache of its thread. The sender may
//! still have its reference then, but only to drop it. A slot whose receiver has gone early is freed.

use std::any::{Any, TypeId};
use std::cell::RefCell;
use std::sync::{Arc, OnceLock, Weak};
use std::task::{Context, Poll, Waker};

use crate::deadlock::{Waiter, tracker};
use crate::gate::pass::Passage;
use crate::protocol::terms::{CLOSED, GUARDED, HOOKED, OPEN, PASSED_ON, SENT, Terms, WITHDRAWN};
use crate::system::callers::{Callers, Listing};
use crate::util::catch_panic;
use crate::util::lock::{SpinMutex, SpinMutexGuard, spin_lock};

/// The limits of a thread's cache: types of values, bytes of the slots of each type, and bytes of a value.
const CACHED_TYPES: usize = 32;
const CACHED_BYTES: usize = 20 << 10;
const LARGEST_VALUE: usize = 1024;

thread_local! {
    static CACHE: RefCell<Cache> = const { RefCell::new(Vec::new()) };
}

/// The [`EmptySlots`] of each type of value. With a list for each type the values need not be `Send`
/// here, a bound that would add a second compile error for a reply that is not.
type Cache = Vec<(TypeId, Box<dyn Any>)>;
type EmptySlots<V> = Vec<Arc<Slot<V>>>;

struct Slot<V> {
    terms: Terms,
    content: SpinMutex<Content<V>>,
    /// Holds the waker of a receiver that has a timeout, or is not an actor of the sender's system.
    listing: OnceLock<Listing>,
    /// Set by the first guarded ask.
    inspector: OnceLock<Inspector<V>>,
    /// A pointer to [`cache`]. The receiver cannot call that function directly, because it lacks the bound
    /// `V: 'static`.
    cache: fn(Arc<Slot<V>>),
}

struct Content<V> {
    waker: Option<Waker>,
    value: Option<V>,
    /// Valid only in the state `PASSED_ON`, so that recycling need not clear it.
    passed_on: PassedOn,
    /// The sender takes it, so an empty slot has none. Boxed, because few channels have one.
    on_close: Option<Box<Waker>>,
}

/// A hook that gets the value of a guarded ask on the sender's thread, before the receiver does, and without the lock.
/// The flag is true if the receiver's timeout has expired.
type Inspector<V> = fn(&Terms, &mut Option<V>, bool);

/// The actor that is to answer an ask in place of the one that was asked.
#[derive(Default)]
pub(crate) struct PassedOn {
    /// None if it is not an actor of this process.
    pub(crate) to: Option<Weak<dyn Waiter>>,
    /// True if `to` has changed since the receiver last looked.
    pub(crate) is_new: bool,
}

/// The sending end. Its owner must call [`send`](Sender::send), or the receiver waits for ever.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    reason = "only the layer `extend` reaches it"
)]
pub struct Sender<V>(Arc<Slot<V>>);

/// The receiving end. None once it was ready or closed.
#[allow(missing_debug_implementations)]
pub struct Receiver<V>(Option<Arc<Slot<V>>>);

// Not inlined, so that the method of the handle is: it then builds its `Ask` in the caller's future.
#[inline(never)]
pub(crate) fn channel<V: 'static>() -> (Sender<V>, Receiver<V>) {
    let slot = with_cached(Vec::pop).flatten().unwrap_or_else(allocate);
    if tracker::has_request() {
        inherit_request(&slot.terms);
    }
    (Sender(Arc::clone(&slot)), Receiver(Some(slot)))
}

#[cold]
fn inherit_request(terms: &Terms) {
    if let Some(request) = tracker::request() {
        terms.work_for(request);
    }
}

#[cold]
fn allocate<V: 'static>() -> Arc<Slot<V>> {
    if size_of::<V>() <= LARGEST_VALUE {
        add_type(TypeId::of::<V>(), || Box::new(EmptySlots::<V>::new()));
    }
    Arc::new(Slot {
        terms: Terms::default(),
        content: SpinMutex::new(Content {
            waker: None,
            value: None,
            passed_on: PassedOn::default(),
            on_close: None,
        }),
        listing: OnceLock::new(),
        inspector: OnceLock::new(),
        cache,
    })
}

fn cache<V: 'static>(slot: Arc<Slot<V>>) {
    with_cached(move |slots| {
        if slots.len() < const { CACHED_BYTES / size_of::<Slot<V>>() } {
            slots.push(slot);
        }
    });
}

/// Calls `change` if this thread has a list for the type, and is not ending.
#[inline]
fn with_cached<V: 'static, R>(change: impl FnOnce(&mut EmptySlots<V>) -> R) -> Option<R> {
    let changed = CACHE.try_with(|cache| {
        let mut cache = cache.borrow_mut();
        if let Some(slots) = cache.first_mut()?.1.downcast_mut() {
            return Some(change(slots));
        }
        find(&mut cache, TypeId::of::<V>())?
            .downcast_mut()
            .map(change)
    });
    changed.ok().flatten()
}

/// Returns the list for a type, and makes it the first one.
#[inline(never)]
fn find(cache: &mut Cache, value: TypeId) -> Option<&mut dyn Any> {
    let position = cache.iter().position(|(cached, _)| *cached == value)?;
    cache.swap(0, position);
    Some(&mut *cache[0].1)
}

/// Gives this thread a list for a type, if need be in place of the last list.
fn add_type(value: TypeId, list: fn() -> Box<dyn Any>) {
    let _ = CACHE.try_with(|cache| {
        let mut cache = cache.borrow_mut();
        if find(&mut cache, value).is_none() {
            cache.truncate(CACHED_TYPES - 1);
            cache.insert(0, (value, list()));
        }
    });
}

impl<V> Sender<V> {
    #[inline]
    pub(crate) fn terms(&self) -> &Terms {
        &self.0.terms
    }

    /// Sends a value or none, and wakes the receiver. Returns the value if the receiver has gone, or if its timeout
    /// has expired. So a value that was sent is in time, however late it is read.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn send(self, value: Option<V>) -> Option<V> {
        let content = spin_lock(&self.0.content);
        if self.terms().state() != OPEN {
            return self.0.send_by_terms(content, value);
        }
        self.0.store(content, value);
        None
    }

    /// Wakes `waker` when the receiver goes before it has a value, or now if it has gone.
    pub(crate) fn wake_on_close(&self, waker: Waker) {
        let mut content = spin_lock(&self.0.content);
        if self.terms().is_closed() {
            drop(content);
            return waker.wake();
        }
        self.terms().add_state(HOOKED);
        content.on_close = Some(Box::new(waker));
    }

    /// Names the actor that is to answer. A receiver that waits is woken, so that it records its
    /// wait for that actor, which may close a cycle.
    pub fn pass_to(&self, to: Option<Weak<dyn Waiter>>) {
        let address = |to: &Option<Weak<dyn Waiter>>| to.as_ref().map(|to| to.as_ptr().addr());
        let mut content = spin_lock(&self.0.content);
        let state = self.terms().state();
        if state & CLOSED != 0
            || state & PASSED_ON != 0 && address(&content.passed_on.to) == address(&to)
        {
            return;
        }
        // A wait that has become wrong needs no wake, because a cycle is confirmed by another poll.
        let wakers = to
            .is_some()
            .then(|| [content.waker.take(), self.0.take_listed()]);
        content.passed_on = PassedOn { to, is_new: true };
        self.terms().add_state(PASSED_ON);
        drop(content);
        let wakers = wakers.into_iter().flatten().flatten();
        wakers.for_each(catch_panic::wake);
    }
}

impl<V> Receiver<V> {
    pub(crate) const DONE: Receiver<V> = Receiver(None);

    /// Sets the inspector, which must be the same for each `V`.
    #[inline]
    pub fn inspect_with(&self, inspector: Inspector<V>) {
        if let Some(slot) = &self.0 {
            slot.inspector.get_or_init(|| inspector);
        }
    }

    /// Returns the terms, which may be changed until the sender is passed on.
    #[inline]
    pub(crate) fn terms(&self) -> Option<&Terms> {
        Some(&self.0.as_ref()?.terms)
    }

    /// Returns true once the receiver was ready or closed. It then stays pending.
    #[inline]
    pub fn is_done(&self) -> bool {
        self.0.is_none()
    }

    /// Returns true if the sender has finished, and its result is not taken yet.
    #[inline]
    pub(crate) fn is_sent(&self) -> bool {
        self.0.as_ref().is_some_and(|slot| slot.is_sent())
    }

    /// Returns true if the sender has [named](Sender::pass_to) the actor that is to answer.
    #[inline]
    pub(crate) fn is_passed_on(&self) -> bool {
        (self.0.as_ref()).is_some_and(|slot| slot.terms.state() & PASSED_ON != 0)
    }

    /// Returns the actor that the sender has [named](Sender::pass_to), if it has done so.
    #[inline]
    pub(crate) fn passed_on(&self) -> Option<PassedOn> {
        let slot = self.0.as_ref()?;
        self.is_passed_on().then(|| slot.read_passed_on())
    }

    #[inline]
    pub(crate) fn listing(&self) -> Option<&Listing> {
        self.0.as_ref()?.listing.get()
    }

    /// Takes the value if it has come and is `wanted`. The test runs under the lock.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn take_if(&mut self, wanted: impl FnOnce(&V) -> bool) -> Option<V> {
        let value = spin_lock(&self.0.as_ref()?.content)
            .value
            .take_if(|value| wanted(value))?;
        self.0.take()?.recycle();
        Some(value)
    }

    /// Leaves the waker and returns true, unless the sender has finished. With `callers`, that list
    /// can wake the receiver too.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn waits(&self, callers: Option<&Arc<Callers>>, cx: &Context<'_>) -> bool {
        match (&self.0, callers) {
            (Some(slot), None) => !slot.is_sent() && slot.register(cx),
            (Some(slot), Some(callers)) => !slot.is_sent() && slot.register_in(callers, cx),
            (None, _) => false,
        }
    }

    /// Ready with the value, or with None if the sender had none. See [`waits`](Receiver::waits).
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub fn poll(&mut self, callers: Option<&Arc<Callers>>, cx: &Context<'_>) -> Poll<Option<V>> {
        self.poll_guarded(callers, &mut None, cx)
    }

    /// Like [`poll`](Receiver::poll). It sets `passage` if the guards have yet to hear from the caller.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn poll_guarded(
        &mut self,
        callers: Option<&Arc<Callers>>,
        passage: &mut Option<Arc<dyn Passage>>,
        cx: &Context<'_>,
    ) -> Poll<Option<V>> {
        let waits = self.waits(callers, cx);
        let Some(slot) = self.0.take_if(|_| !waits) else {
            return Poll::Pending;
        };
        let value = spin_lock(&slot.content).value.take();
        if let Some(call) = slot.terms.last_call() {
            *passage = call.finish();
        }
        slot.recycle();
        Poll::Ready(value)
    }

    /// Withdraws the ask, and refuses the value, or drops it if it has come. A panic in its drop has no consequence.
    #[inline]
    pub fn close(&mut self) {
        if let Some(slot) = self.0.take() {
            slot.close(CLOSED | WITHDRAWN);
        }
    }

    /// Like [`close`](Receiver::close), but the ask still runs.
    pub(crate) fn leave(&mut self) {
        if let Some(slot) = self.0.take() {
            slot.close(CLOSED);
        }
    }
}

impl<V> Drop for Receiver<V> {
    #[inline]
    fn drop(&mut self) {
        self.close();
    }
}

impl<V> Slot<V> {
    #[inline]
    fn is_sent(&self) -> bool {
        self.terms.state() == SENT
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn store(&self, mut content: SpinMutexGuard<'_, Content<V>>, value: Option<V>) {
        // An open slot has no value, so this saves the code to drop one.
        std::mem::forget(std::mem::replace(&mut content.value, value));
        self.terms.set_state(SENT);
        // A receiver that has moved between an actor and another task has left a waker in both locations. Either
        // may be the current one, so both are woken.
        let (waker, listed) = (content.waker.take(), self.take_listed());
        drop(content);
        if let Some(waker) = waker {
            catch_panic::wake(waker);
        }
        if let Some(waker) = listed {
            catch_panic::wake(waker);
        }
    }

    #[inline(never)]
    fn send_by_terms<'a>(
        &'a self,
        mut content: SpinMutexGuard<'a, Content<V>>,
        mut value: Option<V>,
    ) -> Option<V> {
        // The clock of an executor can be read under this lock.
        let is_late = self.terms.end();
        let state = self.terms.state();
        if state & (HOOKED | GUARDED) != 0 {
            let on_close = content.on_close.take();
            drop(content);
            drop(on_close);
            if let Some(inspect) = self.inspector.get().filter(|_| state & GUARDED != 0) {
                inspect(&self.terms, &mut value, is_late);
            }
            content = spin_lock(&self.content);
        }
        if is_late || self.terms.is_closed() {
            return value;
        }
        self.store(content, value);
        None
    }

    /// Stores the receiver's waker. Returns false if the sender has finished meanwhile.
    #[inline]
    fn register(&self, cx: &Context<'_>) -> bool {
        // Cloned and dropped without the lock.
        let mut waker = Some(cx.waker().clone());
        let mut content = spin_lock(&self.content);
        let is_open = !self.is_sent();
        if is_open {
            std::mem::swap(&mut content.waker, &mut waker);
        }
        drop(content);
        is_open
    }

    /// Like [`register`](Slot::register), in the place that `callers` lists.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn register_in(&self, callers: &Arc<Callers>, cx: &Context<'_>) -> bool {
        let listing = self.listing.get().unwrap_or_else(|| self.add_listing());
        listing.register(callers, cx.waker(), || !self.is_sent())
    }

    #[cold]
    fn add_listing(&self) -> &Listing {
        let listing = self.listing.get_or_init(Listing::default);
        // Either the sender finds the listing, or the receiver finds that the sender has finished.
        drop(spin_lock(&self.content));
        listing
    }

    #[cold]
    fn read_passed_on(&self) -> PassedOn {
        let PassedOn { to, is_new } = &mut spin_lock(&self.content).passed_on;
        let (to, is_new) = (to.clone(), std::mem::take(is_new));
        PassedOn { to, is_new }
    }

    #[inline]
    fn take_listed(&self) -> Option<Waker> {
        self.listing.get()?.take()
    }

    /// Leaves an empty slot in the cache. Its sender has finished, so the state needs no lock.
    #[inline]
    fn recycle(self: Arc<Self>) {
        self.terms.set_state(OPEN);
        (self.cache)(self);
    }

    #[cold]
    fn close(self: Arc<Self>, state: u8) {
        let mut content = spin_lock(&self.content);
        self.terms.add_state(state);
        let (waker, value) = (content.waker.take(), content.value.take());
        let on_close = content.on_close.take().map(|waker| *waker);
        drop(content);
        on_close.into_iter().for_each(catch_panic::wake);
        catch_panic::dispose(waker);
        catch_panic::dispose(self.take_listed());
        catch_panic::dispose(value);
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use super::*;

    fn poll<V>(receiver: &mut Receiver<V>) -> Poll<Option<V>> {
        receiver.poll(None, &Context::from_waker(Waker::noop()))
    }

    #[test]
    fn answered_slot_is_used_again_and_empty() {
        let (sender, mut receiver) = channel();
        let slot = Arc::clone(&sender.0);
        assert_eq!(sender.send(Some(1_u8)), None);
        assert_eq!(poll(&mut receiver), Poll::Ready(Some(1)));
        let _other_type = channel::<i8>();
        let (sender, mut next) = channel::<u8>();
        assert!(Arc::ptr_eq(&slot, &sender.0));
        assert_eq!(poll(&mut next), Poll::Pending);
        sender.send(None);
        assert_eq!(poll(&mut receiver), Poll::Pending);
        drop(receiver);
        assert_eq!(poll(&mut next), Poll::Ready(None));
    }

    #[test]
    fn unwanted_value_stays_for_the_poll() {
        let (sender, mut receiver) = channel();
        assert_eq!(receiver.take_if(|_| true), None);
        sender.send(Some(1_u8));
        assert_eq!(receiver.take_if(|&value| value == 2), None);
        assert_eq!(poll(&mut receiver), Poll::Ready(Some(1)));
        let (sender, mut receiver) = channel();
        sender.send(Some(2_u8));
        assert_eq!(receiver.take_if(|&value| value == 2), Some(2));
        assert!(receiver.is_done());
        assert_eq!(poll(&mut channel::<u8>().1), Poll::Pending);
    }

    #[test]
    fn late_value_does_not_reach_the_next_receiver() {
        let (late, _) = channel();
        let (_sender, mut next) = channel::<u8>();
        assert_eq!(late.send(Some(1_u8)), Some(1));
        assert_eq!(poll(&mut next), Poll::Pending);
    }

    #[test]
    fn cache_is_bounded() {
        let channels: Vec<_> = (0..1000).map(|_| channel::<u8>()).collect();
        for (sender, mut receiver) in channels {
            sender.send(None);
            assert!(poll(&mut receiver).is_ready());
        }
        assert_eq!(
            with_cached::<u8, _>(|slots| slots.len()),
            Some(CACHED_BYTES / size_of::<Slot<u8>>())
        );
    }

    #[test]
    fn each_receiver_gets_its_own_value_from_another_thread() {
        let (requests, queue) = std::sync::mpsc::channel::<(u32, Sender<u32>)>();
        std::thread::spawn(move || {
            for (number, sender) in queue {
                sender.send(Some(number));
            }
        });
        let callers = Arc::default();
        for number in 0..5_000 {
            let (sender, mut receiver) = channel();
            assert!(requests.send((number, sender)).is_ok());
            if number % 3 > 0 {
                let callers = (number % 3 == 1).then_some(&callers);
                let mut value = poll_fn(|cx| receiver.poll(callers, cx));
                let value = crate::tasks::wait::wait(&mut value);
                assert_eq!(value, Ok(Some(number)));
            }
        }
    }
}
