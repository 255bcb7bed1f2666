//! [`Relayed`]: an actor that runs as the child of a relay, which needs to know the result of each message.
//!
//! The calls here do nothing for a message without a number, and are compiled only for remote enums.

use std::any::Any;

use crate::cell::flags::HOSTED;
use crate::cell::route::Role;
use crate::cell::route::calls::Mark;
use crate::cell::{Cell, Core};
use crate::mailbox::Lane;
use crate::mailbox::state::MOST;
use crate::meter::MessageEnd;
use crate::protocol::{Fault, Kind, Protocol, caller_waits};
use crate::util::catch_panic;

/// A message is named by its hidden `field`, which has its number.
pub trait Relayed: Any + Send + Sync {
    /// Returns true if the shutdown of the actor's system stops the relay, which stops the actor.
    fn is_in_same_system(&self) -> bool;
    /// Returns how many of the relay's messages may be in the mailbox, whatever other senders have there.
    fn allowance(&self) -> Option<usize>;
    /// Returns the number of held messages that go back to the relay when the actor exits.
    fn held(&self) -> usize;
    /// Lets the relay read what was noted.
    fn announce_news(&self);

    fn mark(&self, field: &mut u64, mark: Mark);
    /// A message has its turn. Returns false if the relay has recalled it.
    fn begin(&self, core: &Core, field: &mut u64, variant: usize, has_caller_left: bool) -> bool;
    fn skip(&self, field: &mut u64);
    /// The current handler has ended.
    fn finish(&self);
    /// Up to `count` messages of the current handler have failed.
    fn fail_in_hand(&self, count: usize);
    /// A deferred reply is an error. That can happen in another task.
    fn fail(&self);
    /// Takes an envelope that the actor will not handle, if the relay is in this process.
    fn hand_back(&self, field: u64, envelope: &mut dyn FnMut() -> Box<dyn Any + Send>);

    /// The actor's system shuts down.
    fn shut_down(&self, core: &Core);
}

impl Core {
    pub fn relayed(&self) -> Option<&dyn Relayed> {
        match self.role()? {
            Role::Hosted(hosted) => Some(&**hosted),
            _ => None,
        }
    }

    /// Notes that the current handler has ended. One that has failed stays in hand until the crash is counted.
    #[inline]
    pub(crate) fn finish_numbered(&self) {
        if self.has_flag(HOSTED)
            && !self.has_failed()
            && let Some(hosted) = self.relayed()
        {
            hosted.finish();
        }
    }

    /// Counts up to `count` messages of the current handler as failed.
    pub(crate) fn fail_numbered_in_hand(&self, count: usize) {
        if let Some(hosted) = self.relayed() {
            hosted.fail_in_hand(count);
        }
    }

    /// Counts a message whose deferred reply is an error. That can happen in another task.
    pub(crate) fn fail_numbered(&self) {
        if let Some(hosted) = self.relayed() {
            hosted.fail();
            hosted.announce_news();
        }
    }

    /// Returns the number of held messages that go back to a relay when the actor exits.
    pub(crate) fn held_for_relay(&self) -> usize {
        self.relayed().map_or(0, |it| it.held())
    }
}

impl<P: Protocol> Cell<P> {
    #[inline]
    fn numbered<'a>(&self, envelope: &'a mut P::Envelope) -> Option<(&dyn Relayed, &'a mut u64)> {
        let field = P::number(envelope).filter(|field| **field != 0)?;
        Some((self.relayed()?, field))
    }

    /// Notes that a message waits, or is dropped.
    #[inline]
    pub fn mark_numbered(&self, envelope: &mut P::Envelope, mark: Mark) {
        if let Some((hosted, field)) = self.numbered(envelope) {
            hosted.mark(field, mark);
            if mark == Mark::Dropped {
                // A sender drops it, and may not wake the actor.
                hosted.announce_news();
            }
        }
    }

    /// Notes that a newer message has replaced the one with this hidden `field`, which may be 0.
    pub(crate) fn replace_numbered(&self, mut field: u64) {
        if let Some(hosted) = self.relayed() {
            if field != 0 {
                hosted.mark(&mut field, Mark::Dropped);
            }
            // A replacement does not wake the actor.
            hosted.announce_news();
        }
    }

    pub(crate) fn skip_numbered(&self, envelope: &mut P::Envelope) {
        if let Some((hosted, field)) = self.numbered(envelope) {
            hosted.skip(field);
        }
    }

    /// Notes that a message has its turn. Returns false if its relay has recalled it.
    #[inline]
    pub(crate) fn begin_numbered(&self, envelope: &mut P::Envelope) -> bool {
        let (variant, waits) = (P::kind(envelope).index(), caller_waits::<P>(envelope));
        self.numbered(envelope)
            .is_none_or(|(hosted, field)| hosted.begin(self, field, variant, waits == Some(false)))
    }

    /// Returns true if a message that the actor drops now goes back to its relay.
    pub(crate) fn outlives(&self, envelope: &mut P::Envelope) -> bool {
        self.is_ending() && self.numbered(envelope).is_some()
    }

    /// Leaves a message to its relay. One on another node has kept its own copy.
    #[cold]
    pub(crate) fn hand_back(&self, mut envelope: P::Envelope) {
        self.count_end(Some(P::kind(&envelope).name()), MessageEnd::HandedBack);
        let field = P::number(&mut envelope).map_or(0, |it| *it);
        let mut slot = Some(envelope);
        if let Some(hosted) = self.relayed().filter(|_| field != 0) {
            hosted.hand_back(field, &mut || {
                Box::new(slot.take().expect("it is taken once"))
            });
        }
        if let Some(envelope) = slot {
            catch_panic::catch(|| P::refuse(envelope, Fault::Stopped));
        }
    }

    /// Queues a message of a relay in a full mailbox, within its allowance. Returns any other message.
    pub(crate) fn queue_beyond_capacity(&self, mut envelope: P::Envelope) -> Option<P::Envelope> {
        let allowance = self.numbered(&mut envelope).and_then(|it| it.0.allowance());
        let limit = allowance.zip(self.mailbox.capacity());
        let enter = |(allowance, capacity): (usize, usize)| {
            let limit = allowance.saturating_add(capacity).min(MOST);
            self.mailbox.state.enter(Lane::Ordinary, Some(limit)).ok()
        };
        // A key is the user's code, so it is made before the message is counted in.
        let key = limit.and_then(|_| P::latest(&envelope));
        let Some(was_idle) = limit.and_then(enter) else {
            return Some(envelope);
        };
        match key {
            Some(key) => self.append_latest(key, envelope),
            None => self.append(envelope),
        }
        if was_idle {
            self.wake();
        }
        None
    }
}
