//! The live actors of a system by number, name and protocol.
//!
//! This file closes the only cycle of imports between folders: an actor finds others by its
//! system, whose registry keeps actors of any protocol as [`AnyActor`], and
//! [`core`](AnyActor::core) returns a type of `cell`. It is no `dyn Any`, because each poll of an actor would pay for
//! the downcast.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::io;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll};

use crate::cell::core::Core;
use crate::deadlock::Waiter;
use crate::id::ActorId;
use crate::mailbox::send_waiters::SendWaiters;
use crate::mailbox::state::MailboxState;
use crate::system::id_map::IdMap;
use crate::util::lock::lock;
use crate::util::ordered_map::OrderedMap;
use crate::util::sort::sort_by_rank;
use crate::util::wait_queue::{Ticket, WaitQueue};

/// An actor of any protocol: the functions that depend on the protocol. The others are in its
/// [`Core`], which `dyn AnyActor` dereferences to.
pub trait AnyActor: Any + Waiter {
    fn core(&self) -> &Core;
    /// Returns the number of messages in the mailbox, with up to `current` that have left an unbounded one.
    fn mail(&self, current: u16) -> usize;
    /// Returns the senders that wait for capacity in the mailbox.
    fn room(&self) -> Option<&SendWaiters>;
    fn mailbox_state(&self) -> &MailboxState;
    /// Closes the mailbox: queued messages stay, none is added.
    fn close(&self);
    /// Drops the messages that are queued now.
    fn drop_mail(&self);
    /// Closes the mailbox and drops all messages.
    fn drop_all_mail(&self);

    /// Called after the caller of a queued ask has left, so that the actor skips the ask if it holds it back.
    fn caller_left(&self);
    fn into_any(self: Arc<Self>) -> Arc<dyn Any + Send + Sync>;
}

/// The reason why an actor was not spawned.
#[derive(Debug)]
pub enum NotRegistered {
    Closed,
    NameTaken(ActorId),
    NoThread(io::Error),
    /// The actor has ended already.
    Ended,
    /// The actor is a pool with too few or too many workers.
    NoWorkers,
    /// A setting would have no effect. The text names it, and says where it belongs.
    Setting(&'static str),
}

#[derive(Default)]
#[allow(missing_debug_implementations)]
pub struct Registry(Mutex<Members>);

#[derive(Default)]
struct Members {
    closed: bool,
    arrivals: Arrivals,
    /// All actors but the on-demand ones.
    actors: IdMap<Arc<dyn AnyActor>>,
    /// The active on-demand actors. They may be millions, so a snapshot can skip them.
    on_demand: IdMap<Arc<dyn AnyActor>>,
    names: HashMap<Arc<str>, u64>,
    /// Indexed when a message is first sent by protocol. Until then a spawn only looks whether
    /// this is empty.
    protocols: Vec<ProtocolIndex>,
    /// The number of actors that belong to services.
    services: usize,
    /// The callers of a shutdown, which wait until all other actors have ended.
    shutdowns: WaitQueue,
    /// All actors whose memory is not free, if they are remembered.
    census: Option<Vec<Weak<dyn AnyActor>>>,
}

impl Members {
    fn len(&self) -> usize {
        self.actors.len() + self.on_demand.len()
    }

    fn get(&self, id: ActorId) -> Option<Arc<dyn AnyActor>> {
        let actor = self.actors.get(id).or_else(|| self.on_demand.get(id));
        actor.cloned()
    }

    fn values(&self) -> impl Iterator<Item = &Arc<dyn AnyActor>> {
        self.actors.values().chain(self.on_demand.values())
    }

    fn has_only_services(&self) -> bool {
        self.len() == self.services
    }

    fn remember(&mut self, actor: &Arc<dyn AnyActor>) {
        let Some(census) = &mut self.census else {
            return;
        };
        if census.len() == census.capacity() {
            census.retain(|actor| actor.strong_count() > 0);
            census.reserve(census.len().max(MIN_CAPACITY));
        }
        census.push(Arc::downgrade(actor));
    }

    /// Returns the index of a protocol, if there is one, to add or remove this actor.
    fn index_of(&mut self, actor: &dyn AnyActor) -> Option<&mut ProtocolIndex> {
        let mut indexes = self.protocols.iter_mut();
        indexes.find(|index| index.protocol == actor.profile.id())
    }

    /// Returns the index of a protocol, which is made if there is none.
    fn index(&mut self, protocol: TypeId) -> &mut ProtocolIndex {
        let mut indexes = self.protocols.iter();
        let position = indexes.position(|index| index.protocol == protocol);
        let position = position.unwrap_or_else(|| {
            let mut index = ProtocolIndex::new(protocol);
            for actor in self.values() {
                if actor.profile.id() == protocol {
                    index.actors.insert(actor.id().get(), ());
                }
            }
            self.protocols.push(index);
            self.protocols.len() - 1
        });
        &mut self.protocols[position]
    }
}

/// The actors of one protocol, which take turns.
struct ProtocolIndex {
    protocol: TypeId,
    actors: OrderedMap<u64, ()>,
    /// The actor that had the last turn.
    last: Option<ActorId>,
}

impl ProtocolIndex {
    fn new(protocol: TypeId) -> ProtocolIndex {
        ProtocolIndex {
            protocol,
            actors: OrderedMap::new(),
            last: None,
        }
    }

    /// Returns the actor after this one, or the first.
    fn after(&self, actor: Option<ActorId>) -> Option<ActorId> {
        let after = actor.and_then(|actor| self.actors.key_after(actor.get()));
        after.or(self.actors.first_key()).map(ActorId::new)
    }

    fn turn(&mut self) -> Option<ActorId> {
        self.last = self.after(self.last);
        self.last
    }
}

/// Selects one of the two maps of actors.
type Map = fn(&Members) -> &IdMap<Arc<dyn AnyActor>>;
/// Actors with their numbers, in order.
type Piece = Vec<(u64, Arc<dyn AnyActor>)>;

/// The least number of actors by which the census grows.
const MIN_CAPACITY: usize = 1024;

/// The numbers of times that an actor of the user was added.
#[derive(Clone, Copy, Default)]
pub(crate) struct Arrivals {
    pub(crate) all: u64,
    /// Without durable keys, whose work no wait for quiet includes.
    pub(crate) with_work: u64,
}

impl Registry {
    pub fn add(&self, actor: Arc<dyn AnyActor>) -> Result<(), NotRegistered> {
        let core = actor.core();
        let (id, name, is_on_demand) = (core.id, core.name(), core.is_on_demand());
        let mut members = lock(&self.0);
        if members.closed {
            return Err(NotRegistered::Closed);
        }
        if let Some(name) = name {
            if let Some(&holder) = members.names.get(name) {
                return Err(NotRegistered::NameTaken(ActorId::new(holder)));
            }
            members.names.insert(Arc::clone(name), id.get());
        }
        if let Some(index) = members.index_of(&*actor) {
            index.actors.insert(id.get(), ());
        }
        members.services += usize::from(core.is_service());
        if !core.is_service() {
            members.arrivals.all += 1;
            members.arrivals.with_work += u64::from(!core.is_durable_key());
        }
        members.remember(&actor);
        let map = match is_on_demand {
            true => &mut members.on_demand,
            false => &mut members.actors,
        };
        map.insert(id, actor);
        Ok(())
    }

    /// Removes an actor and frees its name.
    pub fn remove(&self, id: ActorId, name: Option<&Arc<str>>) {
        let mut members = lock(&self.0);
        let removed = members.actors.remove(id);
        let removed = removed.or_else(|| members.on_demand.remove(id));
        if let Some(actor) = &removed {
            if let Some(index) = members.index_of(&**actor) {
                index.actors.remove(&id.get());
            }
            name.map(|name| members.names.remove(name));
            members.services -= usize::from(actor.is_service());
        }
        let waiters = members
            .has_only_services()
            .then(|| members.shutdowns.take_all());
        drop(members);
        drop(removed);
        if let Some(waiters) = waiters {
            waiters.wake();
        }
    }

    pub fn find(&self, id: ActorId) -> Option<Arc<dyn AnyActor>> {
        lock(&self.0).get(id)
    }

    pub fn named(&self, name: &str) -> Option<Arc<dyn AnyActor>> {
        let members = lock(&self.0);
        let id = ActorId::new(*members.names.get(name)?);
        members.get(id)
    }

    /// Returns the next actor of a protocol: they take turns.
    pub fn turn(&self, protocol: TypeId) -> Option<Arc<dyn AnyActor>> {
        let mut members = lock(&self.0);
        let id = members.index(protocol).turn()?;
        members.get(id)
    }

    /// Returns the actor of a protocol that comes after this one, or the first.
    pub fn after(&self, protocol: TypeId, actor: ActorId) -> Option<Arc<dyn AnyActor>> {
        let mut members = lock(&self.0);
        let id = members.index(protocol).after(Some(actor))?;
        members.get(id)
    }

    /// Records that `other` has taken the turn of `actor`, so that the next turn is that of the
    /// actor after `other`; unless there was another turn meanwhile.
    pub(crate) fn had_turn_of(&self, protocol: TypeId, actor: ActorId, other: ActorId) {
        let mut members = lock(&self.0);
        let index = members.index(protocol);
        if index.last == Some(actor) {
            index.last = Some(other);
        }
    }

    /// Returns the actors of a protocol, in the order of their numbers.
    pub fn of(&self, protocol: TypeId) -> Vec<Arc<dyn AnyActor>> {
        let mut members = lock(&self.0);
        let mut all = Vec::new();
        for id in members.index(protocol).actors.keys() {
            all.extend(members.get(ActorId::new(id)));
        }
        all
    }

    /// Refuses new actors from now on.
    pub fn close(&self) {
        lock(&self.0).closed = true;
    }

    /// Remembers all actors from now on.
    pub(crate) fn remember_actors(&self) {
        lock(&self.0).census.get_or_insert_default();
    }

    /// Returns the live actors and, if all are remembered, the others whose memory is not free;
    /// in the order of their numbers.
    pub fn census(&self) -> Vec<Weak<dyn AnyActor>> {
        let remembered = lock(&self.0).census.clone();
        remembered.unwrap_or_else(|| self.all().iter().map(Arc::downgrade).collect())
    }

    pub fn len(&self) -> usize {
        lock(&self.0).len()
    }

    pub(crate) fn arrivals(&self) -> Arrivals {
        lock(&self.0).arrivals
    }

    pub(crate) fn has_only_services(&self) -> bool {
        lock(&self.0).has_only_services()
    }

    /// Returns the number of actors that are not on-demand.
    pub fn spawned_len(&self) -> usize {
        lock(&self.0).actors.len()
    }

    /// Returns all actors, in the order of their numbers.
    pub fn all(&self) -> Vec<Arc<dyn AnyActor>> {
        let mut all: Vec<_> = lock(&self.0).values().cloned().collect();
        sort_by_rank(&mut all, |actor| actor.id().get().into());
        all
    }

    /// Like [`all`](Registry::all), without the actors of services.
    pub(crate) fn of_users(&self) -> Vec<Arc<dyn AnyActor>> {
        let mut actors = self.all();
        actors.retain(|actor| !actor.is_service());
        actors
    }

    /// Calls `look` without the lock for each actor, in the order of their numbers. Unlike
    /// [`all`](Registry::all) it holds the lock for a bounded piece at a time, so actors that come
    /// or go meanwhile may be left out. It ends however fast actors are spawned.
    pub fn visit(&self, look: &mut dyn FnMut(&Arc<dyn AnyActor>)) {
        let mut on_demand = self.pieces(|members| &members.on_demand);
        self.visit_with(&mut on_demand, look);
    }

    /// Like [`visit`](Registry::visit), but of the on-demand actors only for these, which are sorted.
    pub fn visit_selected(&self, ids: &[ActorId], look: &mut dyn FnMut(&Arc<dyn AnyActor>)) {
        let find = |id: &ActorId| lock(&self.0).on_demand.get(*id).cloned();
        self.visit_with(&mut ids.iter().filter_map(find), look);
    }

    /// Calls `look` for one piece of the on-demand actors. Returns the number that the next piece
    /// begins with.
    pub fn visit_on_demand(
        &self,
        first: u64,
        look: &mut dyn FnMut(&Arc<dyn AnyActor>),
    ) -> Option<u64> {
        let (piece, next) = self.piece(|members| &members.on_demand, first..=u64::MAX);
        piece.iter().for_each(|(_, actor)| look(actor));
        next
    }

    /// Merges the given on-demand actors with all other actors.
    fn visit_with(
        &self,
        on_demand: &mut dyn Iterator<Item = Arc<dyn AnyActor>>,
        look: &mut dyn FnMut(&Arc<dyn AnyActor>),
    ) {
        let mut on_demand = on_demand.peekable();
        for actor in self.pieces(|members| &members.actors) {
            while let Some(earlier) = on_demand.next_if(|other| other.id < actor.id) {
                look(&earlier);
            }
            look(&actor);
        }
        on_demand.for_each(|actor| look(&actor));
    }

    /// Returns the actors of a map in the order of their numbers, up to the highest one of now.
    fn pieces(&self, map: Map) -> impl Iterator<Item = Arc<dyn AnyActor>> {
        let (mut next, last) = (Some(0), map(&lock(&self.0)).highest());
        let pieces = std::iter::from_fn(move || {
            let piece;
            (piece, next) = self.piece(map, next.filter(|first| *first <= last)?..=last);
            Some(piece)
        });
        pieces.flatten().map(|(_, actor)| actor)
    }

    /// Returns the first actors of a range, and the number that the next piece begins with.
    fn piece(&self, map: Map, range: RangeInclusive<u64>) -> (Piece, Option<u64>) {
        let mut piece = Vec::new();
        let next = map(&lock(&self.0)).copy_piece(range, &mut piece);
        sort_by_rank(&mut piece, |(id, _)| (*id).into());
        (piece, next)
    }

    /// Ready when there are no actors but those of services.
    pub(crate) fn poll_only_services(
        &self,
        ticket: &mut Option<Ticket>,
        cx: &Context<'_>,
    ) -> Poll<()> {
        let waker = cx.waker().clone();
        let mut members = lock(&self.0);
        if members.has_only_services() {
            return Poll::Ready(());
        }
        let replaced = members.shutdowns.register(ticket, waker);
        drop(members);
        drop(replaced);
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actors_of_protocol_take_turns_while_others_come_and_go() {
        let mut index = ProtocolIndex::new(TypeId::of::<u8>());
        let mut turns = |change: &dyn Fn(&mut ProtocolIndex), count| {
            change(&mut index);
            let turn = |_| index.turn().map_or(0, ActorId::get);
            (0..count).map(turn).collect::<Vec<_>>()
        };
        assert_eq!(turns(&|_| (), 1), [0]);
        let add = |index: &mut ProtocolIndex, ids: &[u64]| {
            for id in ids {
                index.actors.insert(*id, ());
            }
        };
        assert_eq!(turns(&|index| add(index, &[4, 2, 9]), 4), [2, 4, 9, 2]);
        let replace = |index: &mut ProtocolIndex| {
            index.actors.remove(&2);
            index.actors.remove(&4);
            add(index, &[3]);
        };
        assert_eq!(turns(&replace, 4), [3, 9, 3, 9]);
    }
}
