//! The wait of a stopping actor for its background work. After its last message it handles the items that its streams
//! have read ahead, and waits for the futures that are work. It waits for its other futures, and for streams of
//! answers, only while a caller waits for a reply.

use std::task::Poll;

use crate::actor::context::Context;
use crate::actor::events::local_events::Source;
use crate::actor::events::stop_wait::{StopWait, has_forwards};
use crate::cell::Core;
use crate::exit::{ExitReason, Place};
use crate::protocol::Protocol;

/// Reports the messages that `ready` still holds after the last one that the actor handles.
#[cold]
pub(crate) fn report_held(actor: &Core, held: usize) {
    let held = held.saturating_sub(actor.held_for_relay());
    // If there is a next incarnation, it handles the held messages.
    if held > 0 && !actor.is_over() && !actor.may_go_on(actor.orderly_reason().kind()) {
        actor.system.report_cut_short(
            &actor.label(),
            format_args!("stops, so the messages that `ready` holds are dropped: {held}"),
        );
    }
}

impl<P: Protocol> Context<P> {
    /// Returns the reason with which this actor will exit, or `None` unless it is stopping. Use it in `on_stop`.
    ///
    /// | reason | cause |
    /// |---|---|
    /// | [`Normal`](ExitReason::Normal) | `stop()`, the drop of the last handle, or the idle stop of a key |
    /// | [`Shutdown`](ExitReason::Shutdown) | the shutdown of the system, or the supervisor or pool, which may restart it |
    /// | [`ShutdownFor`](ExitReason::ShutdownFor) | [`shut_down`](Context::shut_down), or a supervisor that ends itself |
    ///
    /// ```
    /// use zctor::{ExitReason, prelude::*};
    ///
    /// #[actor]
    /// enum Session { Ping }
    ///
    /// struct SessionState(std::sync::mpsc::Sender<&'static str>);
    ///
    /// #[handlers]
    /// impl SessionActor for SessionState {
    ///     fn ping(&self) {}
    ///     fn on_stop(&mut self, ctx: &mut Context<Session>) -> Result<(), Failure> {
    ///         Ok(self.0.send(match ctx.stop_reason() {
    ///             Some(ExitReason::Shutdown) => "please reconnect",
    ///             _ => "goodbye",
    ///         })?)
    ///     }
    /// }
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let (system, (client, received)) = (System::new()?, std::sync::mpsc::channel());
    /// let _session = Session::spawn(&system, SessionState(client));
    /// system.shutdown().wait()?;
    /// assert_eq!(received.recv()?, "please reconnect");
    /// # Ok(()) }
    /// ```
    pub fn stop_reason(&self) -> Option<ExitReason> {
        let cell = self.cell();
        let is_stopping =
            cell.mailbox.is_closed() || cell.is_told_to_end() || cell.place() == Place::Stop;
        is_stopping.then(|| match self.leaving() {
            Some(why) => ExitReason::ShutdownFor(why),
            None => cell.orderly_reason(),
        })
    }

    /// Returns true while a future runs that is work.
    pub(crate) fn has_work_in_background(&mut self) -> bool {
        self.parts_if_any()
            .is_some_and(|(_, own)| own.pipes.has_running_work())
    }

    /// Returns true in the handler of a timer, a monitor or a link.
    #[cold]
    pub(crate) fn is_prompted(&mut self) -> bool {
        self.source() == Source::Prompt
    }

    pub(crate) fn source(&mut self) -> Source {
        self.parts_if_any()
            .map_or(Source::Work, |(_, own)| own.handles)
    }

    /// Called before the handler of a batch, or of a message that may have waited behind one.
    pub(crate) fn set_source(&mut self, source: Source) {
        if let Some((_, own)) = self.parts_if_any() {
            own.handles = source;
        }
    }

    /// Called after the last mail. Begins or continues the wait if there is work left, and returns true while it lasts.
    pub(crate) fn may_wait_for_work(&mut self, is_awaited: bool) -> bool {
        match self.events_if_any() {
            Some((cell, events)) => events.may_wait_for_work(cell, is_awaited),
            None => false,
        }
    }

    /// Called after the last message. Returns true while the actor has to outlast an ask that it has forwarded.
    pub(crate) fn waits_for_forwards(&mut self) -> bool {
        has_forwards(self.cell()) && {
            let (cell, own) = self.parts();
            own.stop_wait.lasts(cell, true, false)
        }
    }

    /// Called after `on_stop`. Ready when the futures that it has started have finished, or their time has expired. A
    /// restart does not wait for them.
    pub(crate) fn poll_last_work(&mut self) -> Poll<()> {
        match self.events_if_any() {
            Some((cell, events)) if !cell.is_over() => match events.has_last_work(cell) {
                true => Poll::Pending,
                false => Poll::Ready(()),
            },
            _ => Poll::Ready(()),
        }
    }

    /// Called in the wait for work when no message is ready. Returns true if one may still come.
    pub(crate) fn expects_work(&mut self, is_awaited: bool) -> bool {
        match self.events_if_any() {
            Some((cell, events)) => events.expects_work(cell, is_awaited),
            None => false,
        }
    }

    /// Returns true if the stopping actor still handles a message that it sends to itself now. Mail is finite,
    /// but a chain of its own messages need not be, so that continues only while a caller waits.
    pub(crate) fn takes_own_message(&mut self) -> bool {
        let (cell, own) = self.parts();
        let is_awaited = cell.open_replies() > 0 && !matches!(own.stop_wait, StopWait::Expired);
        cell.place() != Place::Stop
            && !cell.stops_itself_now()
            && (own.handles != Source::Own || is_awaited)
    }
}
