//! `Cell` methods for the messages of an actor that is started on demand: see `demand.rs`.

use std::collections::VecDeque;
use std::convert::Infallible;

use crate::cell::Cell;
use crate::cell::deliver::{Counting, lane_of};
use crate::cell::demand::{Demand, Entry, Parked, State};
use crate::executor::message_hooks;
use crate::exit::ExitReason;
use crate::mailbox::Lane;
use crate::mailbox::conflate::Put;
use crate::mailbox::refused::Refused;
use crate::metrics::failures::FailureKind;
use crate::protocol::any_reply::{AnyPort, PortTaker};
use crate::protocol::variant::used_options;
use crate::protocol::{Fault, Kind, Overflow, Protocol};
use crate::util::catch_panic;

/// The arguments of [`Cell::replaced`], for a `#[latest]` message that a parked one has replaced.
type Replaced<P> = (
    <P as Protocol>::Kind,
    Option<<P as Protocol>::Envelope>,
    Option<u64>,
);

/// The messages for the next activation.
struct Queue<P: Protocol> {
    messages: VecDeque<P::Envelope>,
    /// How many of them count toward the capacity of the mailbox.
    ordinary: usize,
}

impl<P: Protocol> Queue<P> {
    fn of(state: &mut State) -> &mut Queue<P> {
        let parked = state.parked.get_or_insert_with(|| {
            let (messages, ordinary) = (VecDeque::new(), 0);
            Box::new(Queue::<P> { messages, ordinary })
        });
        parked.downcast_mut().expect("it is made here only")
    }

    fn messages(parked: Option<Parked>) -> VecDeque<P::Envelope> {
        let queue = parked.and_then(|parked| parked.downcast::<Queue<P>>().ok());
        queue.map(|queue| queue.messages).unwrap_or_default()
    }

    fn take_oldest(&mut self) -> Option<P::Envelope> {
        let is_ordinary = |envelope| lane_of::<P>(envelope) == Lane::Ordinary;
        let oldest = self.messages.iter().position(is_ordinary)?;
        self.ordinary -= 1;
        self.messages.remove(oldest)
    }
}

impl<P: Protocol> Cell<P> {
    /// Delivers the message in `slot`, which the closed mailbox has refused. A message that is
    /// refused again stays there.
    pub(crate) fn deliver_on_demand(
        &self,
        demand: &Demand,
        slot: &mut Option<P::Envelope>,
    ) -> Result<(), Refused> {
        let entry = demand.enter(self)?;
        let Some(envelope) = slot.take() else {
            return Ok(());
        };
        let delivered = match entry {
            // If the mailbox is closed again, the policy leads back here.
            Entry::Open(begun) => {
                let pushed = self.push(envelope, Counting::ByMeter);
                drop(begun);
                pushed.or_else(|refusal| self.apply_policy(refusal))
            }
            Entry::Park(mut state) => {
                let parked = self.park(Queue::of(&mut state), envelope);
                drop(state);
                match parked {
                    Ok(oldest) => {
                        oldest
                            .into_iter()
                            .for_each(|oldest| self.discard(oldest, Fault::Full));
                        Ok(())
                    }
                    Err(envelope) => self.apply_policy((Refused::Full, envelope)),
                }
            }
        };
        delivered.map_err(|(refused, envelope)| {
            *slot = Some(envelope);
            refused
        })
    }

    /// Parks a message, unless there is no free slot. Returns the parked message that it has
    /// displaced by the policy `drop_oldest`.
    fn park(
        &self,
        queue: &mut Queue<P>,
        envelope: P::Envelope,
    ) -> Result<Option<P::Envelope>, P::Envelope> {
        let mut oldest = None;
        if lane_of::<P>(&envelope) == Lane::Ordinary {
            if !self.has_room_beside(queue) {
                // Messages in the mailbox are older, and `apply_policy` drops those.
                if self.overflow != Overflow::DropOldest || self.mailbox.state.ordinary() > 0 {
                    return Err(envelope);
                }
                oldest = queue.take_oldest();
            }
            queue.ordinary += 1;
        }
        queue.messages.push_back(envelope);
        Ok(oldest)
    }

    /// Parked and queued messages share the capacity, because a crash can leave both to the next
    /// activation. The mailbox is closed, so its count only falls.
    fn has_room_beside(&self, queue: &Queue<P>) -> bool {
        let capacity = self.mailbox.capacity();
        capacity.is_none_or(|capacity| self.mailbox.state.ordinary() + queue.ordinary < capacity)
    }

    /// Like [`deliver_made`](Cell::deliver_made), after the closed mailbox has refused the value.
    #[cold]
    pub(super) fn deliver_made_on_demand<T>(
        &self,
        demand: &Demand,
        value: T,
        make: impl FnOnce(T) -> P::Envelope,
    ) -> Result<(), (Refused, T)> {
        let drops = matches!(self.overflow, Overflow::DropNewest | Overflow::DropOldest);
        let begun = match demand.enter(self) {
            Ok(Entry::Open(begun)) => begun,
            Ok(Entry::Park(mut state)) => {
                if !drops && !self.has_room_beside(Queue::of(&mut state)) {
                    return Err((Refused::Full, value));
                }
                None
            }
            Err(refused) => return Err((refused, value)),
        };
        let mut envelope = Some(make(value));
        if message_hooks::is_on() {
            envelope = envelope.and_then(|envelope| self.observe_made(envelope));
        }
        // The value cannot be given back any more, should another sender have taken the last slot.
        if let Some(Err((refused, envelope))) = envelope.map(|it| self.deliver_unobserved(it)) {
            let is_full = refused == Refused::Full;
            self.discard(envelope, if is_full { Fault::Full } else { Fault::Stopped });
        }
        drop(begun);
        Ok(())
    }

    /// Leaves the mail of an activation that has ended to the next one.
    pub(crate) fn leave_mail(&self, demand: &Demand, reason: &ExitReason, has_started: bool) {
        // After a crash it is still open. From here on senders park their messages.
        self.mailbox.close();
        if let (ExitReason::Crashed(_), false) = (reason, has_started) {
            // Otherwise the callers would wait through every further attempt to start.
            self.discard_batches();
            let fail = &mut |envelope| self.fail_unstarted(envelope, reason);
            self.mailbox.empty(fail);
        }
        let mut state = demand.state();
        let mut replaced = Vec::new();
        for envelope in Queue::<P>::messages(state.parked.take()) {
            self.enqueue_closed(envelope, &mut replaced);
        }
        demand.settle(state, self, reason);
        // These are the user's values, so they are dropped without the lock.
        for (kind, older, observed) in replaced {
            self.replaced(kind, older, observed);
        }
    }

    /// Queues a message although the mailbox is closed.
    fn enqueue_closed(&self, envelope: P::Envelope, replaced: &mut Vec<Replaced<P>>) {
        let kind = P::kind(&envelope);
        let enqueue = |envelope| -> Result<(), Infallible> {
            let lane = lane_of::<P>(&envelope);
            self.mailbox
                .state
                .enter_closed(lane, self.mailbox.room.is_some());
            self.measure(|meter| meter.queued(kind.index()));
            match lane {
                Lane::High => self.mailbox.high().push(envelope),
                Lane::Ordinary => self.push_ordinary(envelope, false),
            }
            Ok(())
        };
        // The key is the user's code. A message whose key panics is dropped, and is counted.
        let queued = catch_panic::catch(|| {
            if const { used_options(P::VARIANTS).latest }
                && let Some(key) = P::latest(&envelope)
            {
                let observed = super::deliver_latest::observed(&key);
                if let Put::Replaced(older) = self.latest().put(key, envelope, enqueue) {
                    replaced.push((kind, older, observed));
                }
            } else {
                let Ok(()) = enqueue(envelope);
            }
        });
        if queued.is_none() {
            self.count_dropped(Some(kind.name()));
        }
    }

    /// Drops a queued message because its actor could not start. A caller gets the `reason`.
    fn fail_unstarted(&self, envelope: P::Envelope, reason: &ExitReason) {
        struct Fail<'a>(&'a ExitReason, bool);

        impl PortTaker for Fail<'_> {
            fn take<T: AnyPort>(&mut self, port: T) {
                self.1 = true;
                port.fail_start(self.0);
            }
        }

        let kind = P::kind(&envelope);
        self.measure(|meter| meter.evicted(kind.index()));
        let envelope = self.newest(envelope);
        if message_hooks::is_on() {
            self.observe_dropped(&envelope, Fault::Stopped);
        }
        self.record_dropped(kind.name(), Fault::Stopped);
        let mut fail = Fail(reason, false);
        catch_panic::catch(|| drop(P::open_with(envelope, &mut fail)));
        // The caller of an ask counts its error itself.
        if !fail.1 {
            let (message, actor) = (kind.name(), self.label());
            let error = format_args!("`{message}` was not handled: the actor {actor} {reason}");
            self.count_failures(Some(message), FailureKind::Refused, 1, &error);
        }
    }

    /// Drops the parked messages of an actor that has ended for good.
    pub(crate) fn discard_parked(&self, parked: Option<Parked>) {
        for envelope in Queue::<P>::messages(parked) {
            self.discard(envelope, Fault::Stopped);
        }
    }
}
