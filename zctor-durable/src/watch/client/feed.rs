//! [`Feed`]: the latest value of one query, which all of its watchers in this process share.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use zctor::extend::guard::{catch, lock};

use crate::watch::protocol::{Content, Query};

/// The memory of a feed without its query and reply, roughly.
const FIXED: usize = 1 << 10;

/// The most memory of all feeds.
pub(super) const MAX_BYTES: usize = 1 << 30;

/// The digest of each doubt, so that an outage yields one error even if its cause changes.
const DOUBT: u64 = 0;

pub(super) struct Feed {
    pub(super) id: u64,
    pub(super) query: Arc<Query>,
    /// The sum for all feeds. A feed counts until the task has dropped it too.
    memory: Arc<AtomicUsize>,
    state: Mutex<State>,
}

/// Watchers are numbered from 1, in the order in which they came.
#[derive(Default)]
struct State {
    joined: u64,
    /// The watchers up to this one came before the latest read was sent.
    requested: u64,
    /// The watchers up to this one have had their read, so `latest` is not too old for them.
    served: u64,
    /// With its digest.
    latest: Option<(Content, u64)>,
    /// The reason why `latest` may be out of date.
    doubt: Option<Arc<str>>,
    has_ended: bool,
    waiting: BTreeMap<u64, Waker>,
}

impl State {
    fn bytes(&self) -> usize {
        self.latest
            .as_ref()
            .map_or(0, |(content, _)| content.bytes())
    }
}

impl Feed {
    pub(super) fn new(id: u64, query: Arc<Query>, memory: Arc<AtomicUsize>) -> Arc<Feed> {
        memory.fetch_add(FIXED + query.bytes(), Relaxed);
        let state = Mutex::default();
        Arc::new(Feed {
            id,
            query,
            memory,
            state,
        })
    }

    /// Returns the number of a new watcher, and true if it is the first that needs the next read.
    pub(super) fn join(&self) -> (u64, bool) {
        let mut state = lock(&self.state);
        state.joined += 1;
        (state.joined, state.joined == state.requested + 1)
    }

    pub(super) fn leave(&self, watcher: u64) {
        let waker = lock(&self.state).waiting.remove(&watcher);
        drop(waker);
    }

    /// Returns the value if its digest is not the one that the watcher has `seen`, and a doubt as `Lost`.
    pub(super) fn poll(
        &self,
        watcher: u64,
        seen: &mut Option<u64>,
        cx: &Context<'_>,
    ) -> Poll<Option<Content>> {
        let waker = cx.waker().clone();
        let mut state = lock(&self.state);
        let mut is_new = |digest| seen.replace(digest) != Some(digest);
        match (&state.doubt, &state.latest) {
            (Some(reason), _) if is_new(DOUBT) => {
                Poll::Ready(Some(Content::Lost(reason.to_string())))
            }
            (None, Some((content, digest))) if watcher <= state.served && is_new(*digest) => {
                Poll::Ready(Some(content.clone()))
            }
            _ if state.has_ended => Poll::Ready(None),
            _ => {
                let replaced = state.waiting.insert(watcher, waker);
                drop(state);
                drop(replaced);
                Poll::Pending
            }
        }
    }

    pub(super) fn needs_read(&self) -> bool {
        let state = lock(&self.state);
        state.joined > state.served
    }

    pub(super) fn begin_read(&self) {
        let mut state = lock(&self.state);
        state.requested = state.joined;
    }

    /// Replaces a reply with a refusal, if it would exceed the memory of all feeds.
    pub(super) fn admit(&self, content: Content) -> Content {
        let growth = content
            .bytes()
            .saturating_sub(lock(&self.state).bytes().max(FIXED));
        if growth == 0 || self.memory.load(Relaxed) + growth <= MAX_BYTES {
            return content;
        }
        let mib = MAX_BYTES >> 20;
        Content::Refused(format!(
            "the watches of this node would exceed their limit of {mib} MiB; watch smaller replies"
        ))
    }

    /// Sets the value, and wakes the watchers whose read it answers. Returns true if it has changed.
    pub(super) fn publish(&self, content: Content, answers_read: bool) -> bool {
        let digest = content.digest();
        self.memory.fetch_add(content.bytes(), Relaxed);
        let mut state = lock(&self.state);
        self.memory.fetch_sub(state.bytes(), Relaxed);
        let before = state.latest.replace((content, digest));
        if answers_read && state.requested > state.served {
            let first = state.served + 1..=state.requested;
            state.served = state.requested;
            let wakers = Vec::from_iter(state.waiting.extract_if(first, |_, _| true));
            drop(state);
            wake(wakers);
        }
        before.is_some_and(|(_, before)| before != digest)
    }

    pub(super) fn is_in_doubt(&self) -> bool {
        lock(&self.state).doubt.is_some()
    }

    /// Returns true if a doubt has begun or ended.
    pub(super) fn set_doubt(&self, doubt: Option<Arc<str>>) -> bool {
        let is_doubt = doubt.is_some();
        std::mem::replace(&mut lock(&self.state).doubt, doubt).is_some() != is_doubt
    }

    /// Returns the error that its watchers have got instead of a value.
    pub(super) fn error(&self) -> Option<String> {
        let state = lock(&self.state);
        match (&state.doubt, &state.latest) {
            (Some(reason), _) => Some(reason.to_string()),
            (None, Some((Content::Rejected(error), _))) => {
                Some(format!("its handler failed: {error}"))
            }
            (None, Some((Content::Refused(reason), _))) => Some(reason.clone()),
            _ => None,
        }
    }

    /// Returns the number of watchers that were waiting.
    pub(super) fn wake_all(&self) -> usize {
        let wakers = std::mem::take(&mut lock(&self.state).waiting);
        let count = wakers.len();
        wake(wakers);
        count
    }

    pub(super) fn end(&self) {
        lock(&self.state).has_ended = true;
        self.wake_all();
    }
}

impl Drop for Feed {
    fn drop(&mut self) {
        let bytes = FIXED + self.query.bytes() + lock(&self.state).bytes();
        self.memory.fetch_sub(bytes, Relaxed);
    }
}

fn wake(wakers: impl IntoIterator<Item = (u64, Waker)>) {
    for (_, waker) in wakers {
        let _ = catch(|| waker.wake());
    }
}
