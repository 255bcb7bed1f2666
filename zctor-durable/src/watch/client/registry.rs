//! [`Feeds`]: the feeds of this process, and the limit on its watches.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use zctor::extend::guard::lock;

use super::feed::{Feed, MAX_BYTES};
use crate::engine::queue::Queue;
use crate::watch::protocol::Query;

const MAX_WATCHES: usize = 250_000;

/// The input of the subscriber's task.
pub(super) enum ClientEvent {
    /// A watcher waits for its first value.
    Joined(Arc<Feed>),
    /// The feed with this ID has lost its last watcher.
    Closed(u64),
}

#[derive(Default)]
pub(super) struct Feeds {
    pub(super) events: Queue<ClientEvent>,
    /// The feeds whose watchers have got an error, by their IDs.
    pub(super) failing: Mutex<BTreeMap<u64, Arc<Feed>>>,
    memory: Arc<AtomicUsize>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// With the number of watchers of each.
    feeds: BTreeMap<Arc<Query>, (Arc<Feed>, usize)>,
    last_id: u64,
    counts: WatchCounts,
}

#[derive(Clone, Default)]
pub(super) struct WatchCounts {
    pub(super) by_kind: BTreeMap<Arc<str>, usize>,
    pub(super) watches: usize,
    pub(super) refused_at: Option<Instant>,
}

impl Feeds {
    /// Adds a watcher, and returns its feed and its number.
    ///
    /// # Errors
    /// The limit that is reached.
    pub(super) fn join(&self, query: Query, now: Instant) -> Result<(Arc<Feed>, u64), String> {
        let mut guard = lock(&self.state);
        let state = &mut *guard;
        let (count, bytes) = (state.counts.watches, self.memory.load(Relaxed));
        if count >= MAX_WATCHES || bytes >= MAX_BYTES {
            state.counts.refused_at = Some(now);
            let mib = bytes >> 20;
            return Err(format!(
                "this node has {count} watches with {mib} MiB, which is the limit; try again later"
            ));
        }
        let (feed, watchers) = state
            .feeds
            .entry(Arc::new(query))
            .or_insert_with_key(|query| {
                state.last_id += 1;
                (
                    Feed::new(state.last_id, Arc::clone(query), Arc::clone(&self.memory)),
                    0,
                )
            });
        *watchers += 1;
        state.counts.watches += 1;
        *state
            .counts
            .by_kind
            .entry(Arc::clone(&feed.query.to.kind))
            .or_default() += 1;
        let feed = Arc::clone(feed);
        drop(guard);
        let (number, needs_read) = feed.join();
        if needs_read
            && self
                .events
                .try_push(ClientEvent::Joined(Arc::clone(&feed)), 0)
                .is_err()
        {
            feed.end();
        }
        Ok((feed, number))
    }

    pub(super) fn leave(&self, feed: &Feed, number: u64) {
        feed.leave(number);
        let mut state = lock(&self.state);
        state.counts.watches -= 1;
        *state
            .counts
            .by_kind
            .entry(Arc::clone(&feed.query.to.kind))
            .or_insert(1) -= 1;
        if let Some((_, watchers @ 2..)) = state.feeds.get_mut(&feed.query) {
            return *watchers -= 1;
        }
        state.feeds.remove(&feed.query);
        drop(state);
        self.events.push(ClientEvent::Closed(feed.id));
    }

    pub(super) fn counts(&self) -> WatchCounts {
        lock(&self.state).counts.clone()
    }

    /// Ends all watches, including later ones.
    pub(super) fn close(&self, error: Option<&Arc<str>>) {
        drop(self.events.close());
        lock(&self.failing).clear();
        let feeds = Vec::from_iter(lock(&self.state).feeds.values().cloned());
        for (feed, _) in feeds {
            if error.is_some() {
                feed.set_doubt(error.cloned());
            }
            feed.end();
        }
    }
}
