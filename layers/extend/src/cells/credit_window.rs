//! [`CreditWindow`]: makes the senders of a proxy wait for the bounded mailbox of its actor.
//!
//! After `capacity` messages the proxy asks for credit. The request follows those messages, and is answered when the
//! mailbox has a free slot again. Meanwhile another `capacity` messages may leave, so a sender need not wait for each
//! round trip, and an idle actor always accepts as many messages as it would locally.

use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use zctor_executor::timer_queue::{TimerAction, TimerId, TimerTarget};
use zctor_executor::util::lock::lock;
use zctor_runtime::internals::{AnyActor, Command, MOST, RelayReply};

/// A sender that cannot wait is refused only when the proxy is twice this far ahead, even if the capacity is less.
/// Otherwise a steady sender would lose messages to an idle actor, because of the latency alone.
const LEAST_WITHOUT_WAIT: usize = 128;

/// The pause between two requests to a closed mailbox, which a supervisor may open again.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(20);

/// Returns how many messages a mailbox that makes senders wait accepts from other nodes. Each of them overshoots it by
/// its window.
pub(crate) fn overshoot_limit(capacity: usize) -> usize {
    capacity
        .max(LEAST_WITHOUT_WAIT)
        .saturating_mul(1_000)
        .min(MOST)
}

pub(crate) struct CreditWindow {
    capacity: usize,
    proxy: Weak<dyn AnyActor>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The messages that were sent after the last request that has its answer.
    ahead: usize,
    is_asking: bool,
    /// The last answer was that the mailbox is closed.
    is_closed: bool,
}

impl CreditWindow {
    pub(crate) fn new(capacity: usize, proxy: Weak<dyn AnyActor>) -> Arc<CreditWindow> {
        Arc::new(CreditWindow {
            capacity,
            proxy,
            state: Mutex::default(),
        })
    }

    /// Reserves nothing, so concurrent senders can exceed the window by one message each.
    pub(super) fn is_full(&self) -> bool {
        lock(&self.state).ahead / 2 >= self.capacity
    }

    /// Like [`is_full`](CreditWindow::is_full), for a sender that cannot wait.
    pub(super) fn refuses(&self) -> bool {
        lock(&self.state).ahead / 2 >= self.capacity.max(LEAST_WITHOUT_WAIT)
    }

    /// Returns true if the mailbox was closed at the last answer.
    pub(super) fn is_closed(&self) -> bool {
        lock(&self.state).is_closed
    }

    /// Counts a message that the route has taken.
    pub(super) fn spend(self: &Arc<Self>) {
        self.update(|state| state.ahead += 1);
    }

    /// Applies `change`, and then sends a request if one is due.
    fn update(self: &Arc<Self>, change: impl FnOnce(&mut State)) {
        let mut state = lock(&self.state);
        change(&mut state);
        if state.ahead >= self.capacity {
            self.ask(state);
        }
    }

    /// Sends a request, unless one is on its way.
    fn ask(self: &Arc<Self>, mut state: MutexGuard<'_, State>) {
        if std::mem::replace(&mut state.is_asking, true) {
            return;
        }
        let (covered, window) = (state.ahead, Arc::clone(self));
        // A route whose node has left answers immediately.
        drop(state);
        if let Some(proxy) = self.proxy.upgrade() {
            let answer = RelayReply::new(move |slots| window.answered(covered, slots));
            proxy.command_remote(Command::Credit(answer));
        }
    }

    fn answered(self: &Arc<Self>, covered: usize, slots: usize) {
        self.update(|state| {
            state.ahead -= covered;
            state.is_asking = false;
            state.is_closed = slots == 0;
        });
        let Some(proxy) = self.proxy.upgrade() else {
            return;
        };
        if let Some(room) = proxy.room() {
            // Each sender that leaves wakes the next.
            room.offer();
        }
        let (core, executor) = (proxy.core(), proxy.core().executor());
        // The timers of a terminated executor fire at once.
        if slots == 0 && !core.is_ending() && !executor.is_terminated() {
            let ask_again = TimerAction::Notify(Arc::new(AskAgain(Arc::clone(self))));
            executor.set_timer(executor.now() + ASK_AGAIN_AFTER, ask_again);
        }
    }
}

struct AskAgain(Arc<CreditWindow>);

impl TimerTarget for AskAgain {
    fn timer_fired(&self, _: TimerId) {
        self.0.ask(lock(&self.0.state));
    }
}
