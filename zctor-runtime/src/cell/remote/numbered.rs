//! The calls by which a hosted actor keeps its [`Journal`](crate::cell::remote::journal::Journal). They do nothing for a message
//! without a number, and are compiled only for remote enums. `numbered_off.rs` replaces this file without the feature
//! `extend`.

use crate::cell::Cell;
use crate::cell::core::Core;
use crate::cell::flags::HOSTED;
use crate::cell::remote::hosted::Hosted;
use crate::cell::remote::journal::number_in;
use crate::cell::remote::route_calls::Mark;
use crate::mailbox::Lane;
use crate::mailbox::state::MOST;
use crate::meter::MessageEnd;
use crate::protocol::{Fault, Kind, Protocol, caller_waits};
use crate::util::catch_panic;
use crate::util::lock::lock;

impl Core {
    /// Notes that the current handler has ended. One that has failed stays in hand until the crash is counted.
    #[inline]
    pub(crate) fn finish_numbered(&self) {
        if self.has_flag(HOSTED)
            && !self.has_failed()
            && let Some(hosted) = self.hosted()
        {
            hosted.journal().finish();
        }
    }

    /// Counts up to `count` messages of the current handler as failed.
    pub(crate) fn fail_numbered_in_hand(&self, count: usize) {
        if let Some(hosted) = self.hosted() {
            hosted.journal().fail_in_hand(count);
        }
    }

    /// Counts a message whose deferred reply is an error. That can happen in another task.
    pub(crate) fn fail_numbered(&self) {
        if let Some(hosted) = self.hosted() {
            hosted.journal().fail();
            hosted.announce_news();
        }
    }

    /// Returns the number of held messages that go back to a relay when the actor exits.
    pub(crate) fn held_for_relay(&self) -> usize {
        self.hosted().map_or(0, |it| it.journal().held() as usize)
    }
}

impl<P: Protocol> Cell<P> {
    #[inline]
    fn numbered<'a>(&self, envelope: &'a mut P::Envelope) -> Option<(&Hosted, &'a mut u64)> {
        let field = P::number(envelope).filter(|field| **field != 0)?;
        Some((self.hosted()?, field))
    }

    /// Notes that a message waits, or is dropped.
    #[inline]
    pub fn mark_numbered(&self, envelope: &mut P::Envelope, mark: Mark) {
        if let Some((hosted, field)) = self.numbered(envelope) {
            hosted.journal().mark(field, mark);
            if mark == Mark::Dropped {
                // A sender drops it, and may not wake the actor.
                hosted.announce_news();
            }
        }
    }

    /// Notes that a newer message has replaced the one with this hidden `field`, which may be 0.
    pub(crate) fn replace_numbered(&self, mut field: u64) {
        if let Some(hosted) = self.hosted() {
            if field != 0 {
                hosted.journal().mark(&mut field, Mark::Dropped);
            }
            // A replacement does not wake the actor.
            hosted.announce_news();
        }
    }

    pub(crate) fn skip_numbered(&self, envelope: &mut P::Envelope) {
        if let Some((hosted, field)) = self.numbered(envelope) {
            hosted.journal().skip(field);
        }
    }

    /// Notes that a message has its turn. Returns false if its relay has recalled it.
    #[inline]
    pub(crate) fn begin_numbered(&self, envelope: &mut P::Envelope) -> bool {
        let (variant, waits) = (P::kind(envelope).index(), caller_waits::<P>(envelope));
        self.numbered(envelope).is_none_or(|(hosted, field)| {
            hosted.seal_if_late(self);
            hosted.journal().begin(field, variant, waits == Some(false))
        })
    }

    /// Returns true if a message that the actor drops now goes back to its relay.
    pub(crate) fn outlives(&self, envelope: &mut P::Envelope) -> bool {
        self.is_ending() && self.numbered(envelope).is_some()
    }

    /// Leaves a message to its relay. One on another node has kept its own copy.
    #[cold]
    pub(crate) fn hand_back(&self, mut envelope: P::Envelope) {
        self.count_end(Some(P::kind(&envelope).name()), MessageEnd::HandedBack);
        if let Some((hosted, &mut field)) = self.numbered(&mut envelope)
            && let Some(all) = &mut *lock(&hosted.handed_back)
        {
            all.insert(number_in(field), Box::new(envelope));
            return;
        }
        catch_panic::catch(|| P::refuse(envelope, Fault::Stopped));
    }

    /// Queues a message of a relay in a full mailbox: see `Hosted::allowance`. Returns any other message.
    pub(crate) fn queue_beyond_capacity(&self, mut envelope: P::Envelope) -> Option<P::Envelope> {
        let allowance = self.numbered(&mut envelope).and_then(|it| it.0.allowance);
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
