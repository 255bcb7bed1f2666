//! [`OpenReply`]: links a deferred reply to the actor whose handler has got it.
//!
//! The actor counts the replies whose callers still wait. With such a reply, a stopping actor waits for its
//! background work, and an on-demand actor is not idle. The count falls when the `Reply` is used or dropped,
//! and when the caller leaves while the actor keeps the `Reply`.

use std::any::Any;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Weak};
use std::task::Wake;

use crate::cell::core::Core;
use crate::exit::{Crash, Place};
use crate::system::registry::AnyActor;

pub(crate) struct OpenReply {
    actor: Weak<dyn AnyActor>,
    variant: usize,
    incarnation: u64,
    /// The run of the handler: the number of its first message.
    run: u64,
    /// The ask is from the relay of a hosted actor.
    is_numbered: bool,
    is_counted: AtomicBool,
}

impl OpenReply {
    pub(crate) fn new(
        actor: Weak<dyn AnyActor>,
        variant: usize,
        incarnation: u64,
        run: u64,
        is_numbered: bool,
    ) -> Arc<OpenReply> {
        Arc::new(OpenReply {
            actor,
            variant,
            incarnation,
            run,
            is_numbered,
            is_counted: AtomicBool::new(false),
        })
    }

    /// Counts the reply as open.
    pub(crate) fn open(&self) {
        if let Some(actor) = self.actor.upgrade() {
            if !actor.system.has_deferred.load(Relaxed) {
                actor.system.has_deferred.store(true, Relaxed);
            }
            actor.reply_count().fetch_add(1, AcqRel);
            self.is_counted.store(true, Release);
        }
    }

    /// Counts the reply as closed, because it is used or its caller has left.
    pub(crate) fn close(&self) {
        if self.is_counted.swap(false, AcqRel)
            && let Some(actor) = self.actor.upgrade()
            && actor.reply_count().fetch_sub(1, AcqRel) == 1
            && !actor.is_current()
        {
            // The actor may be idle now, or be free to stop.
            actor.core().wake();
        }
    }

    /// Counts the ask as failed, because its reply is this declared error.
    pub(crate) fn count_error(&self, error: &dyn Any) {
        if let Some(actor) = self.actor.upgrade() {
            actor.note_failed(self.run);
            if self.is_numbered {
                actor.fail_numbered();
            }
            actor.count_error_of(actor.variants().get(self.variant), error);
        }
    }

    /// Returns true if the actor has stopped after it had waited for this reply in vain.
    pub(crate) fn was_given_up(&self) -> bool {
        let actor = self.actor.upgrade();
        let traffic = actor.as_ref().and_then(|actor| actor.traffic_if_any());
        traffic.is_some_and(|traffic| traffic.gave_up.load(Acquire) == self.incarnation)
    }

    /// Returns true if `crash` is a failure of the handler that has got the reply.
    pub(crate) fn has_failed_by(&self, crash: &Crash) -> bool {
        let is_own = |actor: Arc<dyn AnyActor>| {
            actor.id == crash.actor().id() && actor.run_in_hand() == self.run
        };
        matches!(crash.place(), Place::Message(_)) && self.actor.upgrade().is_some_and(is_own)
    }

    /// Notes that the ask which is to answer this reply is not queued yet, or is on another node.
    pub(crate) fn forward_waits(&self) -> Option<WaitingForward> {
        let actor = self.actor.upgrade()?;
        actor.traffic().waiting_forwards.fetch_add(1, AcqRel);
        Some(WaitingForward(Weak::clone(&self.actor)))
    }
}

/// Delays the stop of an actor by its supervisor, which would stop the receiver of the forwarded ask next.
pub(crate) struct WaitingForward(Weak<dyn AnyActor>);

impl Drop for WaitingForward {
    fn drop(&mut self) {
        if let Some(actor) = self.0.upgrade()
            && actor.traffic().waiting_forwards.fetch_sub(1, AcqRel) == 1
        {
            actor.core().wake();
        }
    }
}

/// The reply channel wakes it when the caller leaves.
impl Wake for OpenReply {
    fn wake(self: Arc<Self>) {
        self.close();
    }
}

impl Core {
    fn reply_count(&self) -> &AtomicU32 {
        if let Some(demand) = self.on_demand() {
            return demand.open_replies();
        }
        &self.traffic().open_replies
    }

    /// Returns the number of deferred replies whose callers still wait.
    pub fn open_replies(&self) -> u32 {
        match self.is_on_demand() || self.traffic_if_any().is_some() {
            true => self.reply_count().load(Acquire),
            false => 0,
        }
    }

    /// Returns true if the actor has a [`WaitingForward`].
    pub(crate) fn has_waiting_forward(&self) -> bool {
        self.traffic_if_any()
            .is_some_and(|traffic| traffic.waiting_forwards.load(Acquire) > 0)
    }

    /// Lets the callers of this incarnation's open replies get `NoReply` when the replies are dropped.
    pub(crate) fn give_up_replies(&self) {
        self.traffic().gave_up.store(self.incarnation(), Release);
    }
}
