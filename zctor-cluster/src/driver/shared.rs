//! The state that the tasks of a node share: the membership, and an inbox for each task.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::task::{Context, Waker};
use std::time::Duration;

use tokio::sync::Notify;
use zctor::extend::guard::lock;

use super::clock::Clock;
use super::upper::Upper;
use crate::session::{Action, Command, Event, Hello, LaneId, Membership};

/// The items for one task, and its waker.
pub(super) struct Inbox<T>(Mutex<(Vec<T>, Option<Waker>)>);

impl<T> Default for Inbox<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T> Inbox<T> {
    /// Takes all items. The next item wakes the task.
    pub(super) fn take(&self, cx: &Context<'_>) -> Vec<T> {
        let (items, waker) = &mut *lock(&self.0);
        waker.get_or_insert_with(|| cx.waker().clone());
        std::mem::take(items)
    }

    /// Adds items, and returns the waker, which the caller wakes when it holds no lock.
    fn push(&self, new: impl IntoIterator<Item = T>) -> Option<Waker> {
        let (items, waker) = &mut *lock(&self.0);
        items.extend(new);
        waker.take()
    }
}

pub(super) struct Shared {
    pub(super) local: Hello,
    pub(super) clock: Clock,
    /// The actions for the node's task: all but commands.
    pub(super) actions: Inbox<Action>,
    /// Signals that all peers know of the shutdown.
    pub(super) announced: Notify,
    state: Mutex<State>,
}

struct State {
    membership: Membership,
    inboxes: BTreeMap<LaneId, Arc<Inbox<Command>>>,
}

impl Shared {
    pub(super) fn new(local: Hello, clock: Clock, membership: Membership) -> Arc<Self> {
        let inboxes = BTreeMap::new();
        let state = Mutex::new(State {
            membership,
            inboxes,
        });
        Arc::new(Self {
            local,
            clock,
            actions: Inbox::default(),
            announced: Notify::new(),
            state,
        })
    }

    /// Gives the membership an input, and wakes the node's task for the next tick.
    pub(super) fn input<T>(&self, input: impl FnOnce(&mut Membership, Duration) -> T) -> T {
        let result = self.update(input);
        if let Some(waker) = self.actions.push([]) {
            waker.wake();
        }
        result
    }

    pub(super) fn read<T>(&self, read: impl FnOnce(&Membership, Duration) -> T) -> T {
        read(&lock(&self.state).membership, self.clock.now())
    }

    /// Calls the membership, and passes its actions on to the tasks.
    pub(super) fn update<T>(&self, call: impl FnOnce(&mut Membership, Duration) -> T) -> T {
        let mut wakers = Vec::new();
        let mut state = lock(&self.state);
        let result = call(&mut state.membership, self.clock.now());
        while let Some(action) = state.membership.next_action() {
            wakers.extend(match action {
                Action::Command(lane, it) => state.inboxes.entry(lane).or_default().push([it]),
                action => self.actions.push([action]),
            });
        }
        drop(state);
        wakers.into_iter().for_each(Waker::wake);
        result
    }
}

/// The place of a lane in the membership. Its drop frees the peer's name, also after a panic.
pub(super) struct Registration {
    pub(super) id: LaneId,
    pub(super) shared: Arc<Shared>,
    pub(super) upper: Arc<dyn Upper>,
    pub(super) commands: Arc<Inbox<Command>>,
}

impl Registration {
    pub(super) fn new(id: LaneId, shared: &Arc<Shared>, upper: &Arc<dyn Upper>) -> Self {
        let commands = Arc::clone(lock(&shared.state).inboxes.entry(id).or_default());
        Self {
            id,
            shared: Arc::clone(shared),
            upper: Arc::clone(upper),
            commands,
        }
    }

    pub(super) fn report(&self, event: Event) {
        self.shared
            .input(|membership, now| membership.event(now, self.id, event));
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.shared
            .input(|membership, now| membership.closed(now, self.id));
        lock(&self.shared.state).inboxes.remove(&self.id);
    }
}
