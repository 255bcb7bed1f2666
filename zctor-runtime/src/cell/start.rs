//! The last step before a handler starts. Each message of an actor with guards, deferred replies or `remote` comes
//! through [`Cell::start`], whether it is handled alone or in a batch, and wherever it has waited.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use crate::cell::Cell;
use crate::cell::options::open_reply::OpenReply;
use crate::gate::pass::Pass;
use crate::protocol::terms::Terms;
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Protocol, caller_waits, filled_pass, is_withdrawn};
use crate::util::catch_panic;

/// Returns true if the messages of a protocol have to pass [`Cell::start`].
pub(crate) const fn needs_start<P: Protocol>() -> bool {
    used_options(P::VARIANTS).start || P::ZCTOR_NUMBERED
}

/// The way in which a handler gets its message.
#[derive(Clone, Copy)]
pub(crate) enum Start {
    Alone {
        /// The metrics still have the message as one in the mailbox.
        is_queued: bool,
        /// The actor is a relay, which may get the message back, and then starts it again.
        is_relay: bool,
    },
    InBatch,
}

impl<P: Protocol> Cell<P> {
    /// Asks the guards of a message again, because they may have changed while it waited. Returns the message
    /// for its handler, or refuses it.
    pub(crate) fn start(
        self: &Arc<Self>,
        mut envelope: P::Envelope,
        start: Start,
    ) -> Option<P::Envelope> {
        if const { P::ZCTOR_NUMBERED } && !self.begin_numbered(&mut envelope) {
            self.leave_queue(P::kind(&envelope), start);
            self.hand_back(envelope);
            return None;
        }
        let is_relay = matches!(start, Start::Alone { is_relay: true, .. });
        let pass = match is_relay || matches!(start, Start::InBatch) {
            true => filled_pass::<P>(&mut envelope),
            false => P::pass(&mut envelope),
        };
        let (has_pass, admission) = (pass.is_some(), pass.and_then(|pass| pass.0.take()));
        if is_withdrawn::<P>(&envelope) || is_relay && caller_waits::<P>(&envelope) == Some(false) {
            drop(Pass(admission));
            // The dispatch skips such an ask, so the guards are not asked.
            return Some(envelope);
        }
        let kind = P::kind(&envelope);
        // Each run of a handler has the number of its first message.
        let run = self.handled.load(Relaxed) + 1;
        let batch = matches!(start, Start::InBatch).then_some(run);
        let started = match (&admission, P::terms(&envelope).filter(|_| has_pass)) {
            (Some(admission), _) => admission.start(batch),
            (None, terms) => terms.map_or(Ok(()), Terms::start_call),
        };
        if started.is_err() {
            self.leave_queue(kind, start);
            self.discard(envelope, Fault::CircuitOpen);
            return None;
        }
        if is_relay && let Some(pass) = P::pass(&mut envelope) {
            pass.0 = admission;
        }
        let is_numbered = P::number(&mut envelope).is_some_and(|it| *it != 0);
        if let Some(link) = P::reply_link(&mut envelope) {
            let actor = Arc::<Self>::downgrade(self);
            *link = Some(OpenReply::new(
                actor,
                kind.index(),
                self.incarnation(),
                run,
                is_numbered,
            ));
        }
        Some(envelope)
    }

    /// Takes a message out of the metrics of the mailbox, because no handler will.
    fn leave_queue(&self, kind: P::Kind, start: Start) {
        if let Start::Alone {
            is_queued: true, ..
        } = start
        {
            self.count_evicted(kind.index());
        }
    }

    /// Skips an ask that has left the mailbox before its turn.
    pub fn skip(&self, mut envelope: P::Envelope) {
        if const { P::ZCTOR_NUMBERED } {
            self.skip_numbered(&mut envelope);
        }
        let kind = P::kind(&envelope);
        self.at_message(kind);
        self.measure(|meter| meter.begin(kind.index(), true));
        self.count_skipped();
        self.observe_dropped(&envelope, Fault::Stopped);
        catch_panic::dispose(envelope);
    }
}
