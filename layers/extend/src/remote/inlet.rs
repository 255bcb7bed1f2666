//! [`Inlet`]: the mailbox of a local actor, for messages that come from another node.

use std::fmt;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Waker;
use std::time::Duration;

use zctor_executor::util::catch_panic;
use zctor_executor::util::platform::Instant;
use zctor_runtime::internals::{
    AnyActor, AnyPort, Caller, Cell, Command, MessageEnd, PortTaker, Recall, Refused, SHUTDOWN,
    Unanswered,
};
use zctor_runtime::{BatchPlan, Handle, Overflow, Protocol};

use crate::cells::credit_window::overshoot_limit;
use crate::cells::hosted::{MaybeHosted, Relay};
use crate::cells::progress::{Marks, Progress};
use crate::cells::proxy::MaybeProxy;
use crate::envelope::Envelope;

// The results of `Inlet::status`, as they are sent to other nodes.
pub(super) const CLOSED: usize = 0;
const OPEN: usize = 1;
pub(super) const STALLED: usize = 2;

/// The mailbox of an actor, for messages that arrive as envelopes. It does not keep the actor
/// running.
pub struct Inlet<P: Protocol>(Arc<Cell<P>>);

impl<P: Protocol> Inlet<P> {
    /// Returns the inlet of the actor behind `handle`, which may be a proxy itself.
    pub fn of(handle: &Handle<P>) -> Inlet<P> {
        Inlet(Arc::clone(handle.cell()))
    }

    /// Queues a message without waiting. A proxy or a relay passes the `deadline` of an ask on.
    ///
    /// # Errors
    ///
    /// Fails if the mailbox is full or closed. The message is then dropped, and the caller of an
    /// ask gets the same error. The mailbox of a remote enum with `overflow = wait` is full only far beyond its capacity, because
    /// its senders cannot wait here.
    pub fn deliver(
        &self,
        mut envelope: Envelope<P>,
        deadline: Option<Instant>,
    ) -> Result<(), Unanswered> {
        if let Some(field) = P::deadline(&mut envelope) {
            *field = deadline;
        }
        let delivered = self.0.deliver(envelope);
        let Err((refused, envelope)) = delivered.or_else(|refusal| self.overshoot(refusal)) else {
            return Ok(());
        };
        let (mut slot, caller) = (Some(envelope), Caller::Relays(deadline));
        let Err(refused) = self.0.send_remote_now(refused, &mut slot, caller) else {
            return Ok(());
        };
        self.0.count_end(None, MessageEnd::Returned);
        let why = Unanswered::refused(refused, &self.0);
        refuse::<P>(slot, &why);
        Err(why)
    }

    /// Accepts a message whose sender has had credit, although the mailbox is full by now.
    #[cold]
    fn overshoot(&self, refusal: (Refused, Envelope<P>)) -> Result<(), (Refused, Envelope<P>)> {
        match (refusal, self.waiting_capacity()) {
            // The closed mailbox of a proxy leads to its route.
            ((Refused::Full, envelope), _) if self.0.is_proxy() => Err((Refused::Closed, envelope)),
            ((Refused::Full, envelope), Some(capacity)) => {
                self.0.deliver_up_to(overshoot_limit(capacity), envelope)
            }
            (refusal, _) => Err(refusal),
        }
    }

    /// Returns the capacity of a mailbox that makes its senders wait, for [`waiting_proxy`](super::waiting_proxy).
    #[doc(hidden)]
    pub fn waiting_capacity(&self) -> Option<usize> {
        let waits = match self.0.proxy() {
            Some(proxy) => proxy.window.is_some(),
            // Only the queue of a remote enum can grow past the capacity.
            None => P::ZCTOR_NUMBERED && self.0.overflow == Overflow::Wait,
        };
        self.0.mailbox.capacity().filter(|_| waits)
    }

    /// Waits until the mailbox has a free slot, and returns how many messages the mailbox can then
    /// accept: `usize::MAX` if it never refuses a message, and 0 if it is closed.
    pub fn credit(&self) -> impl Future<Output = usize> + Send + use<P> {
        let cell = Arc::clone(&self.0);
        async move {
            if cell.is_proxy() {
                return cell.ask_route(Command::Credit).await.unwrap_or(usize::MAX);
            }
            free_slots(&*cell).await
        }
    }

    /// Returns 0 if the mailbox is closed, 2 if it is full of held messages, and otherwise 1.
    pub fn status(&self) -> usize {
        let mailbox = &self.0.mailbox;
        match &mailbox.room {
            _ if self.0.proxy().is_some() => OPEN,
            _ if self.0.refuses_mail() => CLOSED,
            Some(room) if mailbox.state.is_stalled(room.capacity) => STALLED,
            _ => OPEN,
        }
    }

    /// Makes the actor the child of a relay on another node. `reader` is woken when there is new
    /// [progress](Inlet::progress). Returns false for an actor that cannot report any, such as a proxy.
    #[doc(hidden)]
    pub fn host(&self, reader: Waker) -> bool {
        self.0.host(reader, Relay::Remote)
    }

    /// Gives a message of that relay its number, before it is delivered.
    #[doc(hidden)]
    pub fn number(&self, envelope: &mut Envelope<P>) {
        if let Some((field, hosted)) = P::number(envelope).zip(self.0.hosted()) {
            *field = hosted.next_number();
        }
    }

    /// Counts a message of that relay, even one that could not be decoded. Call it in the task that reads the progress.
    #[doc(hidden)]
    pub fn count_arrival(&self, is_accepted: bool) {
        self.0.count_arrival(is_accepted);
    }

    /// Returns the progress for that relay, which must get each result. `is_last` means that this node leaves.
    #[doc(hidden)]
    pub fn progress(&self, is_last: bool) -> Option<(Progress, Marks)> {
        if is_last {
            self.0.hosted()?.leave();
        }
        self.0.take_progress()
    }

    /// Keeps the actor from beginning messages of that relay.
    #[doc(hidden)]
    pub fn recall(&self, recall: Recall<'_>) {
        if !self.0.command_remote(Command::Recall(recall)) {
            self.0.recall(recall);
        }
    }

    /// Prepares the actor for a stop by its supervisor, which kills it after `limit`.
    #[doc(hidden)]
    pub fn shut_down(&self, limit: Option<Duration>) {
        if !self.0.command_remote(Command::ShutDown(limit)) && self.0.hosted().is_some() {
            limit.into_iter().for_each(|it| self.0.set_stop_limit(it));
            self.0.set_flags(SHUTDOWN);
        }
    }

    /// Stops the actor, like [`Handle::stop`].
    pub fn stop(&self) {
        Handle::new(&self.0).stop();
    }

    /// Kills the actor, like [`Handle::kill`].
    pub fn kill(&self) {
        Handle::new(&self.0).kill();
    }

    /// Sets the maximum size and age of the batches of the variant `message`, or flushes its batch
    /// if `plan` is `None`. An unknown variant or an invalid plan is ignored.
    pub fn batch(&self, message: &str, plan: Option<(usize, Duration)>) {
        let mut variants = P::VARIANTS.iter();
        let Some(index) = variants.position(|it| it.name() == message && it.batch().is_some())
        else {
            return;
        };
        let message = P::VARIANTS[index].name();
        if self.0.command_remote(match plan {
            None => Command::Flush(message),
            Some((max, within)) => Command::Configure(message, max, within),
        }) {
            return;
        }
        match plan.map(|(max, within)| BatchPlan::new(max, within)) {
            None => self.0.batches().ask_flush(index),
            Some(plan) if plan.check().is_ok() => self.0.batches().set_plan(index, plan),
            Some(_) => {}
        }
        self.0.wake();
    }
}

impl<P: Protocol> fmt::Debug for Inlet<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Inlet({})", self.0.label())
    }
}

/// Drops a message, and answers it if it is an ask. Returns true if it has or had a caller.
pub(super) fn refuse<P: Protocol>(envelope: Option<P::Envelope>, why: &Unanswered) -> bool {
    struct Refuse<'a> {
        why: &'a Unanswered,
        had_caller: bool,
    }

    impl PortTaker for Refuse<'_> {
        fn take<T: AnyPort>(&mut self, port: T) {
            self.had_caller = port.is_awaited() || port.is_withdrawn();
            port.refuse_remote(self.why.clone());
        }
    }

    let mut taker = Refuse {
        why,
        had_caller: false,
    };
    if let Some(envelope) = envelope {
        catch_panic::catch(|| drop(P::open_with(envelope, &mut taker)));
    }
    taker.had_caller
}

/// Waits until the mailbox has capacity, and returns it. Returns 0 if the mailbox is closed.
async fn free_slots(actor: &dyn AnyActor) -> usize {
    if actor.refuses_mail() {
        return 0;
    }
    let (Some(room), false) = (actor.room(), actor.overflow.drops()) else {
        return usize::MAX;
    };
    let mut ticket = scopeguard::guard(None, |ticket| {
        if let Some(ticket) = ticket {
            room.leave(ticket, actor.mailbox_state());
        }
    });
    let mut free = 0;
    let mut look = || {
        free = room
            .capacity
            .saturating_sub(actor.mailbox_state().ordinary());
        match free {
            _ if actor.refuses_mail() => Err(Refused::Closed),
            0 => Err(Refused::Full),
            _ => Ok(()),
        }
    };
    let found = poll_fn(|cx| room.poll(&mut ticket, cx.waker(), &mut look)).await;
    found.map_or(0, |()| free)
}
