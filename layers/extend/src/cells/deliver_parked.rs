//! The messages of an actor that is started on demand: see `demand.rs`.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::MutexGuard;
use std::sync::atomic::Ordering::Relaxed;

use zctor_executor::util::catch_panic;
use zctor_executor::util::ordered_map::OrderedMap;
use zctor_runtime::internals::{
    Cell, Fault, Lane, MailQueue, MessageEnd, Put, Refused, Retries, SHUTDOWN, ask_depth, lane_of,
    used_options,
};
use zctor_runtime::{ExitReason, Kind, Protocol};

use crate::cells::demand::{Demand, Entry, Parked, State};

/// The arguments of [`Cell::replaced`], for a `#[latest]` message that a parked one has replaced.
type Replaced<P> = (
    <P as Protocol>::Kind,
    Option<<P as Protocol>::Envelope>,
    Option<u64>,
);

/// The messages for the next activation.
struct Queue<P: Protocol> {
    /// By their numbers, in the order of arrival.
    messages: OrderedMap<u64, P::Envelope>,
    /// The numbers of the `#[latest]` messages. It may have those of dropped ones too.
    latest: HashMap<P::Latest, u64>,
    arrived: u64,
    /// How many messages count toward the capacity of the mailbox, with those being made.
    ordinary: usize,
}

impl<P: Protocol> Queue<P> {
    fn of(state: &mut State) -> &mut Queue<P> {
        let parked = state.parked.get_or_insert_with(|| {
            Box::new(Queue::<P> {
                messages: OrderedMap::new(),
                latest: HashMap::new(),
                arrived: 0,
                ordinary: 0,
            })
        });
        parked.downcast_mut().expect("it is made here only")
    }

    fn messages(parked: Option<Parked>) -> Vec<(u64, P::Envelope)> {
        let queue = parked.and_then(|parked| parked.downcast::<Queue<P>>().ok());
        queue.map_or_else(Vec::new, |mut queue| queue.messages.take_all())
    }

    /// Puts a `#[latest]` message in the place of the one with its key, and returns that one.
    ///
    /// # Errors
    /// Gives the message back if there is no such one.
    fn replace(
        &mut self,
        key: Option<&P::Latest>,
        envelope: P::Envelope,
    ) -> Result<P::Envelope, P::Envelope> {
        let number = key.and_then(|key| self.latest.get(key));
        match number.and_then(|number| self.messages.get_mut(number)) {
            Some(older) => Ok(std::mem::replace(older, envelope)),
            None => Err(envelope),
        }
    }

    fn push(&mut self, key: Option<P::Latest>, envelope: P::Envelope) {
        self.arrived += 1;
        self.ordinary += usize::from(lane_of::<P>(&envelope) == Lane::Ordinary);
        self.messages.insert(self.arrived, envelope);
        if const { used_options(P::VARIANTS).latest } {
            self.latest.extend(key.map(|key| (key, self.arrived)));
            if self.latest.len() > 2 * self.messages.len() {
                self.latest.retain(|_, it| self.messages.get(it).is_some());
            }
        }
    }

    fn take_oldest(&mut self) -> Option<P::Envelope> {
        let is_ordinary = |(_, envelope): &(_, _)| lane_of::<P>(*envelope) == Lane::Ordinary;
        let (oldest, _) = self.messages.iter().find(is_ordinary)?;
        self.ordinary -= 1;
        self.messages.remove(&oldest)
    }
}

pub(crate) trait ParkedMail<P: Protocol> {
    /// Delivers the message in `slot`, which the closed mailbox has refused. A message that is
    /// refused again stays there.
    fn deliver_on_demand(
        &self,
        demand: &Demand,
        slot: &mut Option<P::Envelope>,
    ) -> Result<(), Refused>;

    /// Reserves a slot among the parked messages. Returns false if the sender is to try the mailbox again.
    fn reserve_parked(
        &self,
        demand: &Demand,
        slots: Option<usize>,
        retries: &mut Retries,
    ) -> Result<bool, Refused>;

    /// Frees a reserved slot, and returns the lock. No other sender can take the slot while the caller keeps that lock.
    fn unreserve_parked<'a>(&self, demand: &'a Demand) -> MutexGuard<'a, State>;

    /// Parks a message in its reserved slot.
    fn fill_parked(&self, demand: &Demand, key: Option<P::Latest>, envelope: P::Envelope);

    /// Leaves the mail of an activation that has ended to the next one.
    fn leave_mail(&self, demand: &Demand, reason: &ExitReason);

    /// Drops the parked messages of an actor that has ended permanently.
    fn discard_parked(&self, parked: Option<Parked>);
}

impl<P: Protocol> ParkedMail<P> for Cell<P> {
    fn deliver_on_demand(
        &self,
        demand: &Demand,
        slot: &mut Option<P::Envelope>,
    ) -> Result<(), Refused> {
        let mut retries = Retries::default();
        loop {
            // The key is the user's code, so it is made without the lock.
            let key = slot.as_ref().and_then(P::latest);
            let entry = demand.enter(self)?;
            let Some(envelope) = slot.take() else {
                return Ok(());
            };
            if P::VARIANTS[P::kind(&envelope).index()].is_ask() {
                // The activation may begin before the caller waits for the reply.
                demand.depth.fetch_max(ask_depth::current(), Relaxed);
            }
            let refusal = match entry {
                Entry::Open(begun) => {
                    let pushed = self.push(envelope);
                    drop(begun);
                    pushed.err()
                }
                Entry::Park(state) => {
                    let refused = park(self, state, key, envelope).err();
                    refused.map(|envelope| (Refused::Full, envelope))
                }
            };
            let Some((refused, envelope)) = refusal else {
                return Ok(());
            };
            if refused == Refused::Full && self.overflow.drops() && !self.make_room(&mut retries) {
                self.discard(envelope, Fault::Full);
                return Ok(());
            }
            *slot = Some(envelope);
            if refused == Refused::Full && !self.overflow.drops() {
                return Err(refused);
            }
        }
    }

    fn reserve_parked(
        &self,
        demand: &Demand,
        slots: Option<usize>,
        retries: &mut Retries,
    ) -> Result<bool, Refused> {
        let Entry::Park(mut state) = demand.enter(self)? else {
            return Ok(false);
        };
        if state.is_draining && retries.are_left() {
            drop(state);
            retries.again();
            return Ok(false);
        }
        // A mailbox that drops messages refuses none, and so needs no slot.
        if self.overflow.drops() {
            return Ok(true);
        }
        let queue = Queue::<P>::of(&mut state);
        if !has_room_beside(self, queue, slots) {
            return Err(Refused::Full);
        }
        queue.ordinary += 1;
        state.makers += 1;
        Ok(true)
    }

    fn unreserve_parked<'a>(&self, demand: &'a Demand) -> MutexGuard<'a, State> {
        let mut state = demand.state();
        if !self.overflow.drops() {
            state.makers -= 1;
            let queue = Queue::<P>::of(&mut state);
            queue.ordinary = queue.ordinary.saturating_sub(1);
        }
        state
    }

    #[cold]
    fn fill_parked(&self, demand: &Demand, key: Option<P::Latest>, envelope: P::Envelope) {
        let mut state = self.unreserve_parked(demand);
        if self.overflow.drops() || state.has_ended() {
            drop(state);
            // Only an actor that has ended permanently refuses it.
            if let Err((_, envelope)) = self.deliver_unobserved(envelope) {
                self.discard(envelope, Fault::Stopped);
            }
            return;
        }
        let (queue, kind) = (Queue::<P>::of(&mut state), P::kind(&envelope));
        match queue.replace(key.as_ref(), envelope) {
            Err(envelope) => queue.push(key, envelope),
            Ok(older) => {
                drop(state);
                self.replaced(kind, Some(older), self.observed(key.as_ref()));
            }
        }
    }

    fn leave_mail(&self, demand: &Demand, reason: &ExitReason) {
        // After a crash it is still open. From here on senders park their messages.
        self.mailbox.close();
        if reason.is_orderly() && self.has_flag(SHUTDOWN) {
            // The hook `ready` has held these back, and would do so in every further activation.
            self.any().drop_all_mail();
        }
        let mut state = demand.state();
        while state.makers > 0 {
            // A sender has reserved a slot among the parked messages, and is about to fill it.
            state.is_draining = true;
            drop(state);
            std::thread::yield_now();
            state = demand.state();
        }
        state.is_draining = false;
        let mut replaced = Vec::new();
        for (_, envelope) in Queue::<P>::messages(state.parked.take()) {
            enqueue_closed(self, envelope, &mut replaced);
        }
        demand.settle(state, self, reason);
        // These are the user's values, so they are dropped without the lock.
        for (kind, older, observed) in replaced {
            self.replaced(kind, older, observed);
        }
    }

    fn discard_parked(&self, parked: Option<Parked>) {
        for (_, envelope) in Queue::<P>::messages(parked) {
            self.discard(envelope, Fault::Stopped);
        }
    }
}

/// Parks a message, or gives it back if there is no free slot.
fn park<P: Protocol>(
    cell: &Cell<P>,
    mut state: MutexGuard<'_, State>,
    key: Option<P::Latest>,
    envelope: P::Envelope,
) -> Result<(), P::Envelope> {
    let (queue, kind) = (Queue::<P>::of(&mut state), P::kind(&envelope));
    let envelope = match queue.replace(key.as_ref(), envelope) {
        Err(envelope) => envelope,
        Ok(older) => {
            drop(state);
            cell.replaced(kind, Some(older), cell.observed(key.as_ref()));
            return Ok(());
        }
    };
    let mut oldest = None;
    if lane_of::<P>(&envelope) == Lane::Ordinary
        && !has_room_beside(cell, queue, cell.mailbox.capacity())
    {
        // Messages in the mailbox are older, and `make_room` drops those.
        if cell.overflow.evicts() && cell.mailbox.state.ordinary() == 0 {
            oldest = queue.take_oldest();
        }
        if oldest.is_none() {
            return Err(envelope);
        }
    }
    queue.push(key, envelope);
    drop(state);
    if let Some(oldest) = oldest {
        cell.discard(oldest, Fault::Full);
    }
    Ok(())
}

/// Parked and queued messages share the capacity, because a crash can leave both to the next
/// activation. The mailbox is closed, so its count only falls.
fn has_room_beside<P: Protocol>(cell: &Cell<P>, queue: &Queue<P>, capacity: Option<usize>) -> bool {
    capacity.is_none_or(|capacity| cell.mailbox.state.ordinary() + queue.ordinary < capacity)
}

/// Queues a message although the mailbox is closed.
fn enqueue_closed<P: Protocol>(
    cell: &Cell<P>,
    envelope: P::Envelope,
    replaced: &mut Vec<Replaced<P>>,
) {
    let kind = P::kind(&envelope);
    let enqueue = |envelope| -> Result<(), Infallible> {
        let lane = lane_of::<P>(&envelope);
        cell.mailbox
            .state
            .enter_closed(lane, cell.mailbox.room.is_some());
        cell.measure(|meter| meter.queued(kind.index()));
        match lane {
            Lane::High => cell.mailbox.high().push(envelope),
            Lane::Ordinary => cell.mailbox.queue.push(envelope),
        }
        Ok(())
    };
    // The key is the user's code. A message whose key panics is dropped, and is counted.
    let queued = catch_panic::catch(|| {
        if const { used_options(P::VARIANTS).latest }
            && let Some(key) = P::latest(&envelope)
        {
            let observed = cell.observed(Some(&key));
            if let Put::Replaced(older) = cell.latest().put(key, envelope, enqueue) {
                replaced.push((kind, older, observed));
            }
        } else {
            let Ok(()) = enqueue(envelope);
        }
    });
    if queued.is_none() {
        cell.count_end(Some(kind.name()), MessageEnd::Lost);
    }
}
