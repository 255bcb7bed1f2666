//! [`CreditWindow`]: makes the senders of a proxy wait for the bounded mailbox of its actor.
//!
//! After `capacity` messages the proxy asks for credit. The request follows those messages, and is answered when the
//! mailbox has a free slot again. Meanwhile another `capacity` messages may leave, so a sender need not wait for each
//! round trip, and an idle actor always accepts as many messages as it would locally.

use std::sync::{Arc, Mutex, Weak};

use crate::cell::remote::route_calls::{Command, RelayReply};
use crate::system::registry::AnyActor;
use crate::util::lock::lock;

/// A mailbox that makes senders wait accepts this multiple of its capacity from other nodes. Each of them overshoots
/// it by up to two capacities.
pub(crate) const OVERSHOOT: usize = 1_000;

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

    /// Counts a message that the route has taken.
    pub(super) fn spend(self: &Arc<Self>) {
        self.update(|state| state.ahead += 1);
    }

    /// Applies `change`, and then sends a request if one is due.
    fn update(self: &Arc<Self>, change: impl FnOnce(&mut State)) {
        let mut state = lock(&self.state);
        change(&mut state);
        if state.is_asking || state.ahead < self.capacity {
            return;
        }
        state.is_asking = true;
        let (covered, window) = (state.ahead, Arc::clone(self));
        // A route whose node has left answers immediately.
        drop(state);
        if let Some(proxy) = self.proxy.upgrade() {
            // A closed mailbox answers too. The senders then continue, and get the actor's refusal.
            let answer = RelayReply::new(move |_slots| window.granted(covered));
            proxy.command_remote(Command::Credit(answer));
        }
    }

    fn granted(self: &Arc<Self>, covered: usize) {
        self.update(|state| {
            state.ahead -= covered;
            state.is_asking = false;
        });
        let proxy = self.proxy.upgrade();
        if let Some(room) = proxy.as_ref().and_then(|proxy| proxy.room()) {
            // Each sender that leaves wakes the next.
            room.offer();
        }
    }
}
