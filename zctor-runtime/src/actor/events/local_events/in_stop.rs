//! Chooses the signals that a stopping actor still handles: the results of some futures, and then the items of streams.

use std::sync::Arc;

use super::LocalEvents;
use crate::actor::events::own_messages::Ready;
use crate::actor::events::pipes::Role;
use crate::actor::events::stop_wait::StopWait;
use crate::cell::{Cell, Core};
use crate::lifecycle::signals::Signal;
use crate::protocol::Protocol;

impl<P: Protocol> LocalEvents<P> {
    /// Returns true if a stopping actor has to handle an item or the end of a stream, now or in a moment.
    pub(super) fn has_items(&mut self, cell: &Cell<P>) -> bool {
        !self.stops_itself
            && (self.pipes.is_reading() || {
                // Only now, because a stream signals its last item before it stops reading.
                self.take_signals(cell);
                self.signals
                    .iter()
                    .any(|it| self.role_of(it) == Some(Role::Stream))
            })
    }

    /// Returns true if it is the turn of those items, and one more would end in time.
    pub(super) fn takes_items(&self, actor: &Core) -> bool {
        !self.stops_itself && self.stop_wait.has_time(actor, self.item_time.took)
    }

    /// Returns the role of the pipe of a signal. The panic of a stream has none: it must not crash a stopping actor.
    fn role_of(&self, signal: &Signal) -> Option<Role> {
        match *signal {
            Signal::PipeDone(tag) | Signal::StreamItem(tag, _) | Signal::StreamEnded(tag) => {
                self.pipes.role_of(tag)
            }
            Signal::Panicked(tag, _) => self.pipes.role_of(tag).filter(|it| *it != Role::Stream),
            Signal::TimerFired(_) | Signal::ActorEnded(..) | Signal::LinkEnded(..) => None,
        }
    }

    /// Returns the next result of a pipe that a stopping actor still handles. The other signals stay, and end with it.
    pub(super) fn next_in_stop(
        &mut self,
        cell: &Arc<Cell<P>>,
        is_awaited: bool,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P> {
        let takes_items = self.takes_items(cell);
        if matches!(self.stop_wait, StopWait::Expired)
            || !(is_awaited || takes_items || self.pipes.marked() > 0)
        {
            return None;
        }
        self.take_signals(cell);
        // Futures come first, because their work is done, and the items may use up the time.
        let is_due = |role| role == Role::Marked || role == Role::Future && is_awaited;
        if (is_awaited || self.pipes.marked() > 0)
            && let Some(output) = self.next_of(cell, &is_due, ready)
        {
            return Some(output);
        }
        takes_items.then(|| self.next_of(cell, &|role| role == Role::Stream, ready))?
    }

    /// Returns the first message that is ready, from a pipe whose role `is_due`.
    fn next_of(
        &mut self,
        cell: &Arc<Cell<P>>,
        is_due: &dyn Fn(Role) -> bool,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P> {
        let mut at = 0;
        while let Some(signal) = self.signals.get(at) {
            if !self.role_of(signal).is_some_and(is_due) {
                at += 1;
                continue;
            }
            let signal = self.signals.remove(at)?;
            if (ready.as_mut()).is_some_and(|ready| self.must_wait(cell, at, &signal, *ready)) {
                self.signals.insert(at, signal);
                at += 1;
            } else if let Some(message) = self.message_of(cell, signal) {
                return Some(message);
            }
        }
        None
    }
}
