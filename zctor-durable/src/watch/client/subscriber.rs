//! The task that keeps each feed subscribed at the owner of its key, and wakes its watchers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use zctor::extend::guard::lock;
use zctor::extend::{Services, ShutdownPhase};

use super::feed::Feed;
use super::health;
use super::link::Link;
use super::registry::{ClientEvent, Feeds};
use crate::base::backoff::Backoff;
use crate::base::ids::NodeId;
use crate::engine::call::traffic::AllTraffic;
use crate::watch::owner::publisher::Publisher;
use crate::watch::protocol::{Content, Update};
use crate::watch::task::{Alarm, SLICE, next_slice};

/// A feed that has had no subscription for this time is in doubt. A takeover after a kill takes less.
const PATIENCE: Duration = Duration::from_secs(5);

/// An owner that answers its polls has as long for a read as for an ask, because the key may be busy.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// The pause before the next read doubles from `MIN_PAUSE`. It stays short during a takeover, and reaches
/// `MAX_PAUSE` only in a longer outage.
const MIN_PAUSE: Duration = Duration::from_millis(20);
const SHORT_PAUSE: Duration = Duration::from_millis(320);
const MAX_PAUSE: Duration = Duration::from_secs(2);

/// A query that has failed or was refused is tried again after this time, even without a change.
const RETRY: Duration = Duration::from_secs(10);

/// After a feed has woken its watchers, it pauses this long for each of them, up to `MAX_PAUSE`. Otherwise
/// the watchers of a hot key would take all processors from its commands.
const PAUSE_PER_WATCHER: Duration = Duration::from_micros(50);

/// Fewer watchers are woken without a pause.
const CROWD: usize = 20;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Timer {
    Subscribe,
    Doubt,
    Wake,
}

struct Entry {
    feed: Arc<Feed>,
    /// The owner, and the serial of the first read there. An update with a lower serial is from an earlier
    /// subscription, and may be older than the feed's value.
    subscription: Option<(NodeId, u64)>,
    serial: u64,
    is_reading: bool,
    /// Set from the first attempt of a read until its answer.
    doubt_at: Option<Instant>,
    /// The reason why the last attempt has failed.
    cause: Option<Arc<str>>,
    pause: Option<Duration>,
    subscribe_at: Option<Instant>,
    wake_at: Instant,
}

struct Subscriber {
    registry: Arc<Feeds>,
    publisher: Arc<Publisher>,
    backlog: VecDeque<ClientEvent>,
    /// By the IDs of their feeds. An entry is boxed, because the nodes of the tree are half empty.
    entries: BTreeMap<u64, Box<Entry>>,
    links: BTreeMap<NodeId, Link>,
    timers: BTreeSet<(Instant, u64, Timer)>,
    alarm: Alarm,
    now: Instant,
}

pub(super) fn spawn(registry: Arc<Feeds>, publisher: Arc<Publisher>, traffic: Arc<AllTraffic>) {
    let system = publisher.engine.system.clone();
    let health = health::register(
        Arc::clone(&publisher.engine),
        traffic,
        Arc::clone(&registry),
    );
    // The first phase, because a handler may be waiting for a watch.
    let mut shutdown = system.shutdown_hook(ShutdownPhase::Actors, "watches".to_owned());
    let mut subscriber = Subscriber {
        alarm: Alarm::new(&publisher.engine),
        registry,
        publisher,
        backlog: VecDeque::new(),
        entries: BTreeMap::new(),
        links: BTreeMap::new(),
        timers: BTreeSet::new(),
        now: system.now(),
    };
    system.spawn(async move {
        let _health = health;
        poll_fn(|cx| match shutdown.poll_due(cx) {
            Poll::Pending => subscriber.poll(cx),
            due => due,
        })
        .await;
    });
}

impl Subscriber {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if self.publisher.engine.failure().is_some() {
            return Poll::Ready(());
        }
        self.now = self.publisher.engine.system.now();
        for event in next_slice(&self.registry.events, &mut self.backlog, cx) {
            match event {
                ClientEvent::Joined(feed) => self.joined(feed),
                ClientEvent::Closed(id) => self.closed(id),
            }
        }
        let due = ..=(self.now, u64::MAX, Timer::Wake);
        let count = self.timers.range(due).take(SLICE).count();
        let due = Vec::from_iter((0..count).filter_map(|_| self.timers.pop_first()));
        for (_, id, timer) in due {
            match timer {
                Timer::Subscribe => self.subscribe(id),
                Timer::Doubt => self.show(id, false),
                Timer::Wake => self.show(id, true),
            }
        }
        let is_tick = self.alarm.ticks(self.now);
        for node in Vec::from_iter(self.links.keys().copied()) {
            self.poll_link(node, is_tick, cx);
        }
        self.alarm.set(self.timers.first().map(|(at, ..)| *at), cx);
        Poll::Pending
    }

    fn joined(&mut self, feed: Arc<Feed>) {
        let id = feed.id;
        match self.entries.get(&id) {
            // The feed pauses after a refusal, which the new watcher must not get.
            Some(entry) if entry.subscription.is_none() && entry.doubt_at.is_none() => {
                return self.subscribe(id);
            }
            Some(_) => return self.read(id),
            None => {}
        }
        let entry = Entry {
            feed,
            subscription: None,
            serial: 0,
            is_reading: false,
            doubt_at: None,
            cause: None,
            pause: None,
            subscribe_at: None,
            wake_at: self.now,
        };
        self.entries.insert(id, Box::new(entry));
        self.subscribe(id);
    }

    fn closed(&mut self, id: u64) {
        self.unsubscribe(id);
        if let Some(at) = self.entries.remove(&id).and_then(|entry| entry.doubt_at) {
            self.timers.remove(&(at, id, Timer::Doubt));
        }
        lock(&self.registry.failing).remove(&id);
    }

    fn subscribe(&mut self, id: u64) {
        self.unsubscribe(id);
        let Some(entry) = self.entries.get_mut(&id) else {
            return;
        };
        let node = match self.publisher.peers.owner(&entry.feed.query.to) {
            Ok(node) => node,
            Err(cause) => return self.lost(id, cause.into()),
        };
        let open = || Link::open(Arc::clone(&self.publisher), node, self.now);
        // Requests would only pile up before an owner that is silent or has no database.
        if let Some(doubt) = self.links.entry(node).or_insert_with(open).doubt.clone() {
            return self.lost(id, doubt);
        }
        entry.subscription = Some((node, entry.serial + 1));
        self.read(id);
    }

    /// Sets the time until the feed's next subscription, or cancels it.
    fn subscribe_in(&mut self, id: u64, pause: Option<Duration>) {
        if let Some(entry) = self.entries.get_mut(&id) {
            let at = pause.map(|pause| self.now + pause);
            if let Some(before) = std::mem::replace(&mut entry.subscribe_at, at) {
                self.timers.remove(&(before, id, Timer::Subscribe));
            }
            self.timers.extend(at.map(|at| (at, id, Timer::Subscribe)));
        }
    }

    fn unsubscribe(&mut self, id: u64) {
        self.subscribe_in(id, None);
        if let Some(entry) = self.entries.get_mut(&id)
            && let Some((node, _)) = entry.subscription.take()
        {
            entry.is_reading = false;
            self.links.entry(node).and_modify(|link| link.cancel(id));
        }
    }

    /// Sends a read if the subscription or a watcher is new. A feed has one read open at most.
    fn read(&mut self, id: u64) {
        if let Some(entry) = self.entries.get_mut(&id)
            && let Some((node, first)) = entry.subscription
            && let Some(link) = self.links.get_mut(&node)
            && !entry.is_reading
            && (entry.serial < first || entry.feed.needs_read())
        {
            (entry.serial, entry.is_reading) = (entry.serial + 1, true);
            entry.feed.begin_read();
            link.read(id, entry.serial, Arc::clone(&entry.feed.query));
            self.await_read(id, READ_TIMEOUT);
        }
    }

    /// Lets a doubt begin after `patience` at the latest, unless a read is answered before.
    fn await_read(&mut self, id: u64, patience: Duration) {
        let at = self.now + patience;
        if let Some(entry) = self.entries.get_mut(&id)
            && entry.doubt_at.is_none_or(|before| at < before)
        {
            entry.doubt_at = Some(at);
            self.timers.insert((at, id, Timer::Doubt));
        }
    }

    fn lost(&mut self, id: u64, cause: Arc<str>) {
        let Some(entry) = self.entries.get_mut(&id) else {
            return;
        };
        entry.cause = Some(cause);
        // A doubt of the link that was lost continues until the next owner has answered.
        let (patience, longest) = if entry.feed.is_in_doubt() {
            (Duration::ZERO, MAX_PAUSE)
        } else {
            (PATIENCE, SHORT_PAUSE)
        };
        self.await_read(id, patience);
        self.subscribe_later(id, longest);
        self.show(id, false);
    }

    fn subscribe_later(&mut self, id: u64, longest: Duration) {
        self.unsubscribe(id);
        if let Some(entry) = self.entries.get_mut(&id) {
            let pause = Backoff::new(MIN_PAUSE, longest).after(entry.pause);
            entry.pause = Some(pause);
            self.subscribe_in(id, Some(pause));
        }
    }

    fn poll_link(&mut self, node: NodeId, is_tick: bool, cx: &mut Context<'_>) {
        let Some(link) = self.links.get_mut(&node) else {
            return;
        };
        let was_in_doubt = link.doubt.is_some();
        match link.poll(is_tick, self.now, cx) {
            Ok(updates) => {
                let is_in_doubt = link.doubt.is_some();
                updates
                    .into_iter()
                    .for_each(|update| self.update(node, update));
                if is_in_doubt != was_in_doubt {
                    self.feeds_of(node)
                        .into_iter()
                        .for_each(|id| self.show(id, false));
                }
            }
            Err(cause) => {
                self.links.remove(&node);
                let cause = Arc::<str>::from(cause);
                self.feeds_of(node)
                    .into_iter()
                    .for_each(|id| self.lost(id, Arc::clone(&cause)));
            }
        }
    }

    fn feeds_of(&self, node: NodeId) -> Vec<u64> {
        let is_there = |entry: &Entry| entry.subscription.is_some_and(|(owner, _)| owner == node);
        self.entries
            .iter()
            .filter(|(_, entry)| is_there(entry))
            .map(|(id, _)| *id)
            .collect()
    }

    fn update(&mut self, node: NodeId, update: Update) {
        let Update { id, serial, .. } = update;
        let is_current = |(owner, first)| owner == node && serial >= first;
        let Some(entry) = self
            .entries
            .get_mut(&id)
            .filter(|entry| entry.subscription.is_some_and(is_current))
        else {
            return;
        };
        if let Content::Lost(cause) = update.content {
            return self.lost(id, cause.into());
        }
        let content = entry.feed.admit(update.content);
        let is_reply = matches!(content, Content::Reply(_));
        let is_refused = matches!(content, Content::Refused(_));
        let answers_read = entry.is_reading && (serial == entry.serial || is_refused);
        if answers_read && let Some(at) = entry.doubt_at.take() {
            (entry.is_reading, entry.cause) = (false, None);
            self.timers.remove(&(at, id, Timer::Doubt));
        }
        let has_changed = entry.feed.publish(content, answers_read);
        entry.pause = None;
        let has_newcomers = entry.feed.needs_read();
        self.show(id, has_changed);
        if !is_refused {
            self.subscribe_in(id, (!is_reply).then_some(RETRY));
            self.read(id);
        } else if has_newcomers {
            self.subscribe_later(id, MIN_PAUSE);
        } else {
            self.unsubscribe(id);
            self.subscribe_in(id, Some(RETRY));
        }
    }

    /// Decides whether a feed is in doubt, and wakes its watchers if that or its value has changed.
    fn show(&mut self, id: u64, has_changed: bool) {
        let Some(entry) = self.entries.get_mut(&id) else {
            return;
        };
        let link = entry
            .subscription
            .and_then(|(node, _)| self.links.get(&node));
        let doubt = link.and_then(|link| link.doubt.clone()).or_else(|| {
            let unanswered = || "its key has not answered in time".into();
            let is_late = entry.doubt_at.is_some_and(|at| at <= self.now);
            is_late.then(|| entry.cause.clone().unwrap_or_else(unanswered))
        });
        let has_changed = entry.feed.set_doubt(doubt) || has_changed;
        if entry.feed.error().is_some() {
            lock(&self.registry.failing).insert(id, Arc::clone(&entry.feed));
        } else if has_changed {
            lock(&self.registry.failing).remove(&id);
        }
        if has_changed && entry.wake_at > self.now {
            self.timers.insert((entry.wake_at, id, Timer::Wake));
        } else if has_changed && let woken @ CROWD.. = entry.feed.wake_all() {
            entry.wake_at = self.now + MAX_PAUSE.min(PAUSE_PER_WATCHER * woken as u32);
        }
    }
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        let error = self
            .publisher
            .engine
            .failure()
            .map(|error| error.to_string().into());
        self.registry.close(error.as_ref());
    }
}
