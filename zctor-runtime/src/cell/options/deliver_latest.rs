//! `Cell` methods for messages with `#[latest]`, which replace a queued message with the same key.
//!
//! The replacement lies in a table beside the mailbox (see [`conflate`](crate::mailbox::conflate))
//! until the queued message is taken out.

use std::any::Any;
use std::convert::Infallible;

use crate::cell::Cell;
use crate::cell::route::calls::Mark;
use crate::mailbox::conflate::{Latest, Put};
use crate::mailbox::refused::Refused;
use crate::meter::MessageEnd;
use crate::protocol::filled_pass;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Protocol};
use crate::util::catch_panic;

impl<P: Protocol> Cell<P> {
    pub fn latest(&self) -> &Latest<P::Latest, P::Envelope> {
        let made =
            || Box::new(Latest::<P::Latest, P::Envelope>::new()) as Box<dyn Any + Send + Sync>;
        let latest = self.rare().latest.get_or_init(made);
        latest.downcast_ref().expect("nothing else is made")
    }

    /// Replaces the queued message with the same key, or queues this one. Returns true if the caller
    /// must wake the actor.
    pub(crate) fn push_latest(
        &self,
        key: P::Latest,
        mut envelope: P::Envelope,
    ) -> Result<bool, (Refused, P::Envelope)> {
        // A stopped actor takes no replacement either.
        if self.mailbox.is_closed() {
            return Err((Refused::Closed, envelope));
        }
        let kind = P::kind(&envelope);
        let observed = self.observed(Some(&key));
        let push = |envelope| self.enqueue(envelope);
        let admission = filled_pass::<P>(&mut envelope).and_then(|pass| pass.0.clone());
        let mut oldest = None;
        // Room is made under the lock of the keys: of two senders with the same key, the second only
        // replaces the message of the first, and needs no room.
        let push_or_evict = |envelope| match push(envelope) {
            Err((Refused::Full, envelope)) if self.overflow.evicts() => {
                oldest = self.mailbox.evict_oldest();
                push(envelope)
            }
            pushed => pushed,
        };
        let put = self
            .latest()
            .put_with(key, envelope, |it| self.replaces(it), push_or_evict);
        // Not under the lock: the message may have an entry as well.
        if let Some(oldest) = oldest {
            self.discard_mail(oldest, Fault::Full);
        }
        match put {
            Put::Queued(was_idle) => Ok(was_idle),
            Put::Refused(refused) => Err(refused),
            Put::Replaced(older) => {
                // The queued message has a slot in the backlog of the limit already.
                admission.iter().for_each(|it| it.leave_backlog());
                self.replaced(kind, older, observed);
                Ok(false)
            }
        }
    }

    /// Like [`push_latest`](Cell::push_latest), but for a message that was counted in.
    pub(crate) fn append_latest(&self, key: P::Latest, envelope: P::Envelope) {
        let kind = P::kind(&envelope);
        let observed = self.observed(Some(&key));
        let queue = |envelope| -> Result<(), Infallible> {
            self.append(envelope);
            Ok(())
        };
        if let Put::Replaced(older) =
            self.latest()
                .put_with(key, envelope, |it| self.replaces(it), queue)
        {
            self.mailbox.withdraw();
            self.replaced(kind, older, observed);
        }
    }

    /// A replacement waits in the slot of an older message, so it is outside the window of a relay.
    fn replaces(&self, newer: &mut P::Envelope) {
        if const { P::ZCTOR_NUMBERED } {
            self.mark_numbered(newer, Mark::Collected);
        }
    }

    /// Returns the number by which a simulation knows a key, if there is a simulation.
    #[inline]
    pub fn observed(&self, key: Option<&P::Latest>) -> Option<u64> {
        Some(self.tap()?.key(key?))
    }

    /// Drops and counts the message that was replaced.
    pub fn replaced(&self, kind: P::Kind, mut older: Option<P::Envelope>, observed: Option<u64>) {
        if const { P::ZCTOR_NUMBERED } {
            let field = older.as_mut().and_then(P::number);
            self.replace_numbered(field.map_or(0, |it| *it));
        }
        if let (Some(tap), Some(key)) = (self.tap(), observed) {
            tap.replaced(self, kind, key);
        }
        self.count_end(Some(kind.name()), MessageEnd::Replaced);
        catch_panic::dispose(older);
    }

    /// Like [`replaced`](Cell::replaced), for a message of `ctx.send` or of a stream.
    pub(crate) fn replaced_own(&self, kind: P::Kind, older: Option<P::Envelope>) {
        self.count_end(Some(kind.name()), MessageEnd::ReplacedOwn);
        catch_panic::dispose(older);
    }

    /// Returns the message that has replaced `envelope` while that was queued, or `envelope`.
    #[inline]
    pub fn newest(&self, mut envelope: P::Envelope) -> P::Envelope {
        if const { !used_options(P::VARIANTS).latest } {
            return envelope;
        }
        let field = P::number(&mut envelope).copied();
        let mut newest = self.latest().newest(envelope, P::latest);
        if let Some(field) = field.filter(|it| P::number(&mut newest).is_some_and(|new| new != it))
        {
            self.replace_numbered(field);
        }
        newest
    }

    /// Drops a message that has left the mailbox unhandled.
    pub(crate) fn discard_mail(&self, envelope: P::Envelope, fault: Fault) {
        self.count_evicted(P::kind(&envelope).index());
        self.discard(self.newest(envelope), fault);
    }
}
