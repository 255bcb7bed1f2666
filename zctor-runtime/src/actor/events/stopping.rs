//! The wait of a stopping actor for its background work. It waits after its last message, if a caller still waits for
//! a reply.

use crate::actor::context::Context;
use crate::actor::events::stop_wait::StopWait;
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

    /// Called after the last mail while a caller waits. Returns true if there is work that may still answer it.
    pub(crate) fn may_wait_for_work(&mut self) -> bool {
        self.parts_if_any().is_some_and(|(cell, own)| {
            (own.pipes.has_futures() || !own.sent.is_empty()) && own.stop_wait.lasts(cell)
        })
    }

    /// Called after the last message. Returns true while the actor has to outlast an ask that it has forwarded.
    pub(crate) fn waits_for_forwards(&mut self) -> bool {
        self.cell().is_told_to_end() && self.cell().has_waiting_forward() && {
            let (cell, own) = self.parts();
            own.stop_wait.lasts(cell)
        }
    }

    pub(crate) fn has_futures(&mut self) -> bool {
        self.parts_if_any()
            .is_some_and(|(_, own)| own.pipes.has_futures())
    }

    /// Returns true if the stopping actor still handles a message that it sends to itself now. Mail is finite,
    /// but a chain of its own messages need not be, so that continues only while a caller waits.
    pub(crate) fn takes_own_message(&mut self) -> bool {
        let (cell, own) = self.parts();
        let is_awaited = cell.open_replies() > 0 && !matches!(own.stop_wait, StopWait::Expired);
        cell.place() != Place::Stop && !cell.stops_itself_now() && (!own.handles_own || is_awaited)
    }
}
