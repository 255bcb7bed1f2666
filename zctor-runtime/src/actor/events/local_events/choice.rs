//! Chooses the next signal of an actor that passes over some: because `ready` refuses them, because its last handle is
//! gone, or because it stops.

use std::sync::Arc;

use super::LocalEvents;
use crate::actor::events::own_messages::Ready;
use crate::actor::events::pipe_results::PIPED;
use crate::actor::events::pipes::Role;
use crate::actor::events::stop_wait::StopWait;
use crate::cell::Cell;
use crate::lifecycle::signals::Signal;
use crate::protocol::Protocol;

/// Signals that are due or passed over together: the role of their pipe, which a timer lacks, and the kind of their
/// message, if the actor has the hook `ready`.
pub(super) type Lane<P> = (Option<Role>, Option<<P as Protocol>::Kind>);

impl<P: Protocol> LocalEvents<P> {
    /// Returns the first message that is ready, from a timer or a pipe that `is_due`.
    pub(super) fn next_of(
        &mut self,
        cell: &Arc<Cell<P>>,
        is_stopping: bool,
        is_due: &dyn Fn(Option<Role>) -> bool,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P> {
        let needs_kind = ready.is_some();
        loop {
            let LocalEvents { timers, pipes, .. } = self;
            let lane_of = &mut |signal: &Signal| match *signal {
                Signal::TimerFired(_) if is_stopping => None,
                Signal::TimerFired(_) if !needs_kind => Some((None, None)),
                Signal::TimerFired(timer) => Some((None, Some(timers.kind_of(cell, timer)?))),
                Signal::PipeDone(tag) => pipes.lane_of(tag, Some(PIPED), needs_kind),
                Signal::StreamItem(tag, number) => pipes.lane_of(tag, Some(number), needs_kind),
                Signal::StreamEnded(tag) => pipes.lane_of(tag, None, needs_kind),
                // Never stale, because the drop of a payload may panic. The panic of a stream has no role, so it does
                // not crash a stopping actor.
                Signal::Panicked(tag, _) => {
                    Some((pipes.role_of(tag).filter(|it| !it.is_stream()), None))
                }
                Signal::ActorEnded(..) | Signal::LinkEnded(..) => Some((None, None)),
            };
            let is_ready = &mut |(role, kind): Lane<P>| {
                is_due(role)
                    && ready
                        .as_mut()
                        .zip(kind)
                        .is_none_or(|(ready, kind)| ready(kind))
            };
            let signal = self.signals.take(lane_of, is_ready)?;
            if let Some(message) = self.message_of(cell, signal) {
                return Some(message);
            }
        }
    }

    /// Returns the next result of a pipe that a stopping actor still handles. The other signals end with the actor.
    pub(super) fn next_in_stop(
        &mut self,
        cell: &Arc<Cell<P>>,
        is_awaited: bool,
        ready: &mut Option<Ready<'_, P>>,
    ) -> Option<P> {
        if matches!(self.stop_wait, StopWait::Expired) {
            return None;
        }
        self.take_signals(cell);
        // Futures come first, because their work is done, and the items may use up the time.
        let is_future = |role| role == Some(Role::Work) || role == Some(Role::Future) && is_awaited;
        if let Some(output) = self.next_of(cell, true, &is_future, ready) {
            return Some(output);
        }
        let takes_items = self.takes_items(cell);
        let is_item = |role| match role {
            Some(Role::Stream) => takes_items,
            Some(Role::Answers) => takes_items || is_awaited,
            _ => false,
        };
        self.next_of(cell, true, &is_item, ready)
    }

    /// Returns true if a stopping actor may have to handle an item or the end of a stream, now or in a moment.
    pub(super) fn may_have_items(&mut self, cell: &Cell<P>) -> bool {
        self.pipes.has_streams()
            && self.wants_items(cell)
            && (self.pipes.is_reading() || {
                // Only now, because a stream signals its last item before it stops reading.
                self.take_signals(cell);
                !self.signals.is_empty()
            })
    }

    /// Returns true if it is the turn of those items.
    pub(super) fn takes_items(&self, cell: &Cell<P>) -> bool {
        matches!(self.stop_wait, StopWait::Waiting(_)) && self.wants_items(cell)
    }

    /// Items that were read before their handler proved slow must not cost the actor its `on_stop`.
    fn wants_items(&self, cell: &Cell<P>) -> bool {
        !self.stops_itself && cell.has_time_for(self.item_took)
    }
}
