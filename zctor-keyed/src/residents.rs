//! Decides which actors may start, and which ones stop: the seats of `max_active`, and the order of
//! last use.
//!
//! A message takes no lock. Its actor only stores a [`Stamp`], so the actor's entry in the ordered
//! list may be older than its last use. Such an entry moves when it comes to the front. A busy actor
//! leaves the list when it comes to the front, and enters it again when it is next idle.
//!
//! An actor is only *asked* to stop, since a message may be on its way. It answers before it handles
//! that message, so a start never waits for an actor that is in a long handler.
//!
//! `line.rs` decides which waiting actor gets the next seat. The functions return wakers instead of
//! waking them under the lock.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::task::Waker;

use zctor::extend::Activation;
use zctor::extend::guard::lock;

use crate::line::{Line, Ticket};

/// The most entries that one search for expired actors looks at.
const PIECE: usize = 256;

/// The nanoseconds by which the idle time of a busy key may be too long.
const AHEAD: u64 = 10_000_000;

/// An active actor. Its type is erased, so that the ordered maps are not compiled for each enum.
pub(crate) trait Resident: Send + Sync {
    fn boxed(&self) -> Box<dyn Resident>;
    fn usage(&self) -> &Usage;
    fn ask_to_stop(&self) -> Option<Waker>;
    /// Returns its level in the [`Line`].
    fn level(&self) -> usize;
    fn shed_asks(&self, refusal: Option<&str>) -> u64;
    fn end_if_unneeded(&self) -> Option<Activation>;
}

/// The time of a use in nanoseconds, and its number, which orders uses while a clock stands still.
type Stamp = (u64, u64);

/// The part of an actor that this file needs.
#[derive(Default)]
pub(crate) struct Usage {
    at: AtomicU64,
    number: AtomicU64,
    is_listed: AtomicBool,
    /// Locked only under the lock of the table.
    place: Mutex<Place>,
}

#[derive(Default)]
struct Place {
    /// The key of its entry in the list, with `serial`.
    stamp: Stamp,
    serial: u64,
    seat: Seat,
    /// The level at which the line counts it as busy.
    busy_at: Option<u8>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Seat {
    #[default]
    None,
    Awaited(Ticket),
    Taken,
    /// The actor was asked to stop in this round, so that a waiting one gets the seat.
    Wanted(u32),
}

impl Usage {
    fn stamp(&self) -> Stamp {
        (self.at.load(Relaxed), self.number.load(Relaxed))
    }

    /// Returns the time of the last use.
    pub(crate) fn used_at(&self) -> u64 {
        self.at.load(Relaxed)
    }

    /// `SeqCst`, so that an actor that refuses to stop because it is awake sees that it has left the
    /// list.
    #[inline]
    pub(crate) fn is_listed(&self) -> bool {
        self.is_listed.load(SeqCst)
    }
}

pub(crate) struct Residents {
    max_active: Option<usize>,
    uses: AtomicU64,
    table: Mutex<Table>,
}

struct Table {
    /// The actors that may be idle, the least recently used one first.
    list: BTreeMap<(Stamp, u64), Box<dyn Resident>>,
    line: Line<(Box<dyn Resident>, Waker)>,
    serial: u64,
    /// The number of seats that no actor has.
    free: usize,
    /// The seats that were asked for in the current round, and are not free yet.
    wanted: usize,
    /// A new round begins when those seats are overdue, since an `on_stop` may take any time.
    round: u32,
    /// The number of seats that were passed on, and of rounds.
    progress: u64,
    has_sweeper: bool,
}

/// The result of [`Residents::expire`].
pub(crate) enum Sweep {
    /// More actors may have expired.
    Again,
    /// The oldest actor was last used at this time.
    Oldest(u64),
    /// No actor is listed, so the sweeper exits.
    Done,
}

impl Residents {
    pub(crate) fn new(max_active: Option<usize>, start_timeout: u64) -> Residents {
        Residents {
            max_active,
            uses: AtomicU64::new(0),
            table: Mutex::new(Table {
                list: BTreeMap::new(),
                line: Line::new(max_active.unwrap_or(usize::MAX), start_timeout),
                serial: 0,
                free: max_active.unwrap_or(usize::MAX),
                wanted: 0,
                round: 0,
                progress: 0,
                has_sweeper: false,
            }),
        }
    }

    /// Records a use of an actor.
    #[inline]
    pub(crate) fn touch(&self, usage: &Usage, now: u64) {
        if self.max_active.is_some() {
            usage.at.store(now, Relaxed);
            usage.number.store(self.uses.fetch_add(1, Relaxed), Relaxed);
            return;
        }
        // The time of a busy key is set ahead, so that its next messages need not write it. A write
        // would take the cache line away from the other cores.
        match now.saturating_sub(usage.used_at()) {
            0 => {}
            1..AHEAD => usage.at.store(now + AHEAD, Relaxed),
            _ => usage.at.store(now, Relaxed),
        }
    }

    /// Returns true if the actor has a seat. Otherwise it waits in the line, and `waker` is woken
    /// when it has one. It needs a `max_active`.
    pub(crate) fn take_seat(
        &self,
        actor: &dyn Resident,
        waker: &Waker,
        now: u64,
    ) -> (bool, Vec<Waker>) {
        let (mut table, level) = (lock(&self.table), actor.level());
        let mut place = lock(&actor.usage().place);
        let ticket = match place.seat {
            Seat::Taken | Seat::Wanted(_) => return (true, Vec::new()),
            // The waker is that of the actor's task, which does not change.
            Seat::Awaited(ticket) if ticket.level() >= level => return (false, Vec::new()),
            Seat::Awaited(ticket) => table.line.promote(ticket, level),
            Seat::None if table.free > 0 && table.line.pass(level, now) => {
                table.free -= 1;
                (place.seat, place.busy_at) = (Seat::Taken, Some(level as u8));
                return (true, Vec::new());
            }
            Seat::None => table.line.push(level, (actor.boxed(), waker.clone()), now),
        };
        place.seat = Seat::Awaited(ticket);
        drop(place);
        (false, table.advance(now))
    }

    /// Lists an idle actor. Returns true if the caller has to start a sweeper.
    pub(crate) fn list(&self, actor: &dyn Resident, now: u64) -> (bool, Vec<Waker>) {
        let entry = actor.boxed();
        let mut table = lock(&self.table);
        table.count_idle(&mut lock(&actor.usage().place));
        table.insert(entry);
        let needs_sweeper = !std::mem::replace(&mut table.has_sweeper, true);
        (needs_sweeper, table.advance(now))
    }

    /// Returns true if an actor that was asked to stop is to give its seat to another one.
    pub(crate) fn is_wanted(&self, actor: &dyn Resident) -> bool {
        if self.max_active.is_none() {
            return false;
        }
        let _table = lock(&self.table);
        matches!(lock(&actor.usage().place).seat, Seat::Wanted(_))
    }

    /// Called when an actor that was asked to stop stays.
    pub(crate) fn stay(&self, actor: &dyn Resident) -> Vec<Waker> {
        let mut table = lock(&self.table);
        let mut place = lock(&actor.usage().place);
        if let Seat::Wanted(round) = place.seat {
            place.seat = Seat::Taken;
            table.wanted -= usize::from(round == table.round);
        }
        table.count_busy(&mut place, actor.level());
        drop(place);
        table.make_room()
    }

    /// Removes an actor whose activation has ended, and passes its seat on.
    pub(crate) fn leave(&self, actor: &dyn Resident, now: u64) -> Vec<Waker> {
        let mut table = lock(&self.table);
        let usage = actor.usage();
        let mut place = lock(&usage.place);
        if usage.is_listed.swap(false, SeqCst) {
            table.list.remove(&(place.stamp, place.serial));
        }
        table.count_idle(&mut place);
        let seat = std::mem::take(&mut place.seat);
        drop(place);
        match seat {
            Seat::None => return Vec::new(),
            Seat::Awaited(ticket) => {
                let waiting = table.line.remove(ticket);
                drop(table);
                drop(waiting);
                return Vec::new();
            }
            Seat::Wanted(round) => table.wanted -= usize::from(round == table.round),
            Seat::Taken => {}
        }
        table.free += 1;
        table.advance(now)
    }

    pub(crate) fn progress(&self) -> u64 {
        lock(&self.table).progress
    }

    /// Asks other actors to stop, if the line has not moved since it was at `progress`.
    pub(crate) fn insist(&self, progress: u64, now: u64) -> Vec<Waker> {
        let mut table = lock(&self.table);
        if table.progress == progress {
            (table.round, table.wanted) = (table.round.wrapping_add(1), 0);
            table.progress += 1;
        }
        let has_spare = table.free > 0 || !table.list.is_empty();
        table.line.check(now, has_spare);
        table.advance(now)
    }

    /// Records that an actor has waited in vain from `since` until `now`.
    pub(crate) fn give_up(&self, actor: &dyn Resident, since: u64, now: u64) {
        let mut table = lock(&self.table);
        let has_seat = lock(&actor.usage().place).seat == Seat::Taken;
        if actor.level() > 0 {
            table.line.count_loss(since, now, has_seat);
        }
    }

    /// Returns true if the asks that wait for this actor are to be refused.
    pub(crate) fn must_shed(&self, actor: &dyn Resident) -> bool {
        let table = lock(&self.table);
        let seat = lock(&actor.usage().place).seat;
        table.line.is_gridlocked() && matches!(seat, Seat::Awaited(ticket) if ticket.level() > 0)
    }

    /// Asks some of the actors to stop that were last used at `limit` or earlier.
    pub(crate) fn expire(&self, limit: Option<u64>) -> (Sweep, Vec<Waker>) {
        let mut table = lock(&self.table);
        let mut wakers = Vec::new();
        for _ in 0..PIECE {
            let Some((&((used_at, _), _), _)) = table.list.first_key_value() else {
                table.has_sweeper = false;
                return (Sweep::Done, wakers);
            };
            if Some(used_at) > limit {
                return (Sweep::Oldest(used_at), wakers);
            }
            wakers.extend(table.pop_oldest(true).and_then(|actor| actor.ask_to_stop()));
        }
        (Sweep::Again, wakers)
    }

    /// Returns the number of actors that wait for a seat, and the time since which the first waits.
    pub(crate) fn line(&self) -> (usize, Option<u64>) {
        let table = lock(&self.table);
        (table.line.len(), table.line.oldest())
    }
}

impl Table {
    fn count_busy(&mut self, place: &mut Place, level: usize) {
        if place.busy_at.is_none() {
            place.busy_at = Some(level as u8);
            self.line.add_busy(level);
        }
    }

    fn count_idle(&mut self, place: &mut Place) {
        if let Some(level) = place.busy_at.take() {
            self.line.remove_busy(level.into());
        }
    }

    fn insert(&mut self, actor: Box<dyn Resident>) {
        let usage = actor.usage();
        self.serial += 1;
        let key = (usage.stamp(), self.serial);
        let mut place = lock(&usage.place);
        (place.stamp, place.serial) = key;
        drop(place);
        usage.is_listed.store(true, SeqCst);
        self.list.insert(key, actor);
    }

    /// Takes the first actor out of the list. With `may_move`, an actor that was used since it was
    /// listed moves to its new place instead.
    fn pop_oldest(&mut self, may_move: bool) -> Option<Box<dyn Resident>> {
        let ((stamp, _), actor) = self.list.pop_first()?;
        if may_move && actor.usage().stamp() != stamp {
            self.insert(actor);
            return None;
        }
        actor.usage().is_listed.store(false, SeqCst);
        Some(actor)
    }

    /// Hands the free seats to waiting actors, and makes room for further ones.
    fn advance(&mut self, now: u64) -> Vec<Waker> {
        let mut seated = Vec::new();
        while self.free > 0
            && let Some((level, (next, waker))) = self.line.pop(now)
        {
            let mut place = lock(&next.usage().place);
            (place.seat, place.busy_at) = (Seat::Taken, Some(level as u8));
            self.free -= 1;
            self.progress += 1;
            seated.push(waker);
        }
        seated.append(&mut self.make_room());
        seated
    }

    /// Asks one idle actor to stop for each actor in the line that may start.
    fn make_room(&mut self) -> Vec<Waker> {
        let mut wakers = Vec::new();
        // Actors may be used as fast as their entries move, and this must end all the same.
        let mut moves = self.list.len();
        while !self.list.is_empty() && self.wanted < self.line.startable() {
            let Some(actor) = self.pop_oldest(moves > 0) else {
                moves -= 1;
                continue;
            };
            let (waker, mut place) = (actor.ask_to_stop(), lock(&actor.usage().place));
            if let Some(waker) = waker {
                place.seat = Seat::Wanted(self.round);
                self.wanted += 1;
                wakers.push(waker);
            } else {
                self.count_busy(&mut place, actor.level());
            }
        }
        wakers
    }
}
