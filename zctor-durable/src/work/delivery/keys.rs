//! [`Keys`]: the lanes that may have a message that is due, by key, and the order of the keys' turns.
//!
//! Keys take turns, and so do the senders of a key. A lane that is listed in vain costs one read, so
//! when in doubt it is listed.

use std::collections::{BTreeSet, HashMap, HashSet, VecDeque};
use std::sync::Arc;

use super::offers::Offer;
use crate::backend::records::Lane;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime, WallTime};

/// From this number of listed senders or timers on, only keys with few get more, and none from a
/// fan-out. A later scan finds the others.
const MANY_LANES: usize = 1 << 17;
const FEW_LANES: usize = 1_024;

/// The most lanes of tells, and the most timers, that are listed.
const MAX_LANES: usize = 1 << 19;

/// A scan waits while so many keys of its class are ready, if it would only fill the memory.
const LONG_QUEUE: usize = 4_096;

/// The most offers that wait for a turn.
const MAX_OFFERS: usize = 2_048;

/// The messages of a key's first turn, and of any turn.
const FIRST_WINDOW: usize = 64;
const MAX_WINDOW: usize = 512;

/// The queue in which a key waits for its turn. The classes take turns too, so a new tell or a timer
/// does not wait behind a backlog.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    Tell,
    Timer,
    /// Retries, the findings of a sweep, the tells of a fan-out, and what a turn has left.
    Backlog,
}

const CLASSES: [Class; 3] = [Class::Tell, Class::Timer, Class::Backlog];

/// A lane in a turn.
pub(super) struct ListedLane {
    pub(super) name: Arc<str>,
    pub(super) first: First,
    pub(super) offer: Option<Offer>,
}

/// The place at which a listed lane is expected to begin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum First {
    Timer(WallTime),
    /// The lowest ID that was announced.
    Tell(MessageId),
}

impl ListedLane {
    pub(super) fn is_timer(&self) -> bool {
        matches!(self.first, First::Timer(_))
    }
}

struct Key {
    /// By time. A timer that was set again can be here twice.
    timers: BTreeSet<(WallTime, Arc<str>)>,
    /// The time of its first timer that was not listed. No later one is listed either.
    skipped_from: Option<WallTime>,
    senders: VecDeque<Arc<str>>,
    lowest_ids: HashMap<Arc<str>, MessageId>,
    /// The listed lanes whose tells are in memory.
    offers: Vec<(Arc<str>, Offer)>,
    /// The classes of the lanes that were listed since its last turn began.
    classes: [bool; 3],
    /// False during its turn and its rest.
    is_ready: bool,
    window: usize,
    timers_first: bool,
    /// The time of the first of its turns in a row that have achieved nothing.
    stuck_since: Option<Uptime>,
}

impl Key {
    fn take_offer(&mut self, sender: &str) -> Option<Offer> {
        let place = self.offers.iter().position(|(name, _)| **name == *sender);
        Some(self.offers.swap_remove(place?).1)
    }
}

/// The maps are never iterated, so their random order has no effect.
#[derive(Default)]
pub(super) struct Keys {
    keys: HashMap<Arc<str>, Key>,
    /// By class. A key can be in several, so an entry counts only while its key is ready.
    ready: [VecDeque<Arc<str>>; 3],
    last_class: usize,
    resting: BTreeSet<(Uptime, Arc<str>)>,
    senders: usize,
    timers: usize,
    offers: usize,
    /// The earliest skipped timer of the keys that have worked their listed ones off.
    skipped_from: Option<WallTime>,
}

impl Keys {
    /// Lists a lane of tells, of which `id` is stored. Returns false if there is no capacity. A lane keeps
    /// an offer only while it is listed for nothing else.
    pub(super) fn list_tell(
        &mut self,
        lane: &Lane,
        id: MessageId,
        class: Class,
        offer: Option<Offer>,
    ) -> bool {
        let known = self.keys.get(&lane.to.key);
        let is_listed = known.is_some_and(|key| key.lowest_ids.contains_key(&lane.name));
        let has_few = known.is_none_or(|key| key.senders.len() < FEW_LANES);
        let limit = if has_few { MAX_LANES } else { MANY_LANES };
        if !is_listed && self.senders >= limit {
            return false;
        }
        let offer = offer.filter(|_| self.offers < MAX_OFFERS);
        let key = self.wake(&lane.to.key, class);
        let lowest = key.lowest_ids.entry(Arc::clone(&lane.name)).or_insert(id);
        *lowest = id.min(*lowest);
        if is_listed {
            let dropped = key.take_offer(&lane.name);
            self.offers -= usize::from(dropped.is_some());
        } else {
            key.senders.push_back(Arc::clone(&lane.name));
            let offer = offer.filter(|_| key.senders.len() <= FIRST_WINDOW);
            let offers = usize::from(offer.is_some());
            key.offers
                .extend(offer.map(|offer| (Arc::clone(&lane.name), offer)));
            self.offers += offers;
            self.senders += 1;
        }
        true
    }

    /// Lists a timer. Returns false if its key has too many, which must not keep other keys' out.
    pub(super) fn list_timer(&mut self, lane: &Lane, due: WallTime) -> bool {
        if let Some(key) = self.keys.get_mut(&lane.to.key) {
            let is_full = self.timers >= MANY_LANES && key.timers.len() >= FEW_LANES;
            let is_last = key.timers.last().is_some_and(|(last, _)| *last <= due);
            if is_full && is_last || key.skipped_from.is_some_and(|from| from <= due) {
                key.skipped_from = Some(key.skipped_from.unwrap_or(due).min(due));
                return false;
            }
        }
        let key = self.wake(&lane.to.key, Class::Timer);
        let is_new = key.timers.insert((due, Arc::clone(&lane.name)));
        self.timers += usize::from(is_new);
        true
    }

    /// Returns the time from which the index of timers must be read again.
    pub(super) fn take_skipped_timers(&mut self) -> Option<WallTime> {
        self.skipped_from.take()
    }

    fn wake(&mut self, name: &Arc<str>, class: Class) -> &mut Key {
        let key = self.keys.entry(Arc::clone(name)).or_insert_with(|| Key {
            timers: BTreeSet::new(),
            skipped_from: None,
            senders: VecDeque::new(),
            lowest_ids: HashMap::new(),
            offers: Vec::new(),
            classes: [false; 3],
            is_ready: true,
            window: FIRST_WINDOW,
            timers_first: true,
            stuck_since: None,
        });
        if !std::mem::replace(&mut key.classes[class as usize], true) && key.is_ready {
            self.ready[class as usize].push_back(Arc::clone(name));
        }
        key
    }

    pub(super) fn has_many_senders(&self) -> bool {
        self.senders >= MANY_LANES
    }

    /// Returns true if a scan for tells may list more. Lanes that wait for slow keys do not stop it.
    pub(super) fn wants_tells(&self) -> bool {
        let is_short = self.ready[Class::Backlog as usize].len() < LONG_QUEUE;
        !self.has_many_senders() || is_short && self.senders < MAX_LANES
    }

    pub(super) fn wants_timers(&self) -> bool {
        self.ready[Class::Timer as usize].len() < LONG_QUEUE && self.timers < MAX_LANES
    }

    /// Returns an upper bound of the keys that wait for a turn, with at most `backlog` of that class.
    pub(super) fn ready(&self, backlog: usize) -> usize {
        let [tells, timers, waiting] = self.ready.each_ref().map(VecDeque::len);
        tells + timers + waiting.min(backlog)
    }

    /// Takes the key whose turn must begin now. Also returns whether it has waited in the backlog.
    pub(super) fn next_ready(&mut self, with_backlog: bool) -> Option<(Arc<str>, bool)> {
        for _ in CLASSES {
            self.last_class = (self.last_class + 1) % CLASSES.len();
            let is_backlog = CLASSES[self.last_class] == Class::Backlog;
            while (with_backlog || !is_backlog)
                && let Some(name) = self.ready[self.last_class].pop_front()
            {
                if self.keys.get(&name).is_some_and(|key| key.is_ready) {
                    return Some((name, is_backlog));
                }
            }
        }
        None
    }

    /// Returns the lanes of a key's turn, and the most messages of each. `share` limits their sum.
    pub(super) fn begin_turn(&mut self, name: &str, share: usize) -> (Vec<ListedLane>, usize) {
        let Some(key) = self.keys.get_mut(name) else {
            return (Vec::new(), 0);
        };
        (key.is_ready, key.classes) = (false, [false; 3]);
        let window = key.window.min(share).max(1);
        // Timers and tells each get half of the window, plus the part that the other half does not use. If the
        // window is odd, they alternate in getting the extra lane.
        let for_timers = (window + usize::from(key.timers_first)) / 2;
        let for_timers = for_timers.max(window.saturating_sub(key.senders.len()));
        let (mut timers, mut names) = (Vec::new(), HashSet::new());
        while timers.len() < for_timers
            && let Some((due, name)) = key.timers.pop_first()
        {
            self.timers -= 1;
            // A name can be listed under two times. A key's only timer needs no set to find that out.
            let is_only = key.timers.is_empty() && timers.is_empty();
            if is_only || names.insert(Arc::clone(&name)) {
                timers.push(ListedLane {
                    name,
                    first: First::Timer(due),
                    offer: None,
                });
            }
        }
        let for_senders = key.senders.len().min(window - timers.len());
        self.senders -= for_senders;
        let mut tells = Vec::with_capacity(for_senders);
        while tells.len() < for_senders
            && let Some(name) = key.senders.pop_front()
        {
            let offer = key.take_offer(&name);
            self.offers -= usize::from(offer.is_some());
            tells.push(ListedLane {
                first: First::Tell(key.lowest_ids.remove(&name).unwrap_or(MessageId::MIN)),
                name,
                offer,
            });
        }
        let (mut lanes, later) = match key.timers_first {
            true => (timers, tells),
            false => (tells, timers),
        };
        lanes.extend(later);
        key.timers_first = !key.timers_first;
        let limit = window / lanes.len().max(1);
        (lanes, limit)
    }

    /// Lists the lanes of a turn again. Those that were not `served` stay first in the queue.
    pub(super) fn put_back(
        &mut self,
        name: &Arc<str>,
        unserved: Vec<ListedLane>,
        served: Vec<ListedLane>,
    ) {
        let Some(key) = self.keys.get_mut(name) else {
            return;
        };
        let is_listed =
            |lane: &&ListedLane| !lane.is_timer() && key.lowest_ids.contains_key(&lane.name);
        let twice =
            HashSet::<_>::from_iter(unserved.iter().filter(is_listed).map(|lane| &lane.name));
        let before = key.senders.len();
        if !twice.is_empty() {
            key.senders.retain(|sender| !twice.contains(sender));
        }
        let unserved = unserved.into_iter().rev().map(|lane| (lane, false));
        for (lane, is_served) in unserved.chain(served.into_iter().map(|lane| (lane, true))) {
            let first = match lane.first {
                First::Tell(id) => id,
                First::Timer(due) => {
                    // A timer that was set again may now be due after timers that were skipped for lack of
                    // capacity. Listing it would let it overtake them, so it is left to the scan that finds them.
                    if key.skipped_from.is_none_or(|from| due < from) {
                        key.classes[Class::Timer as usize] = true;
                        self.timers += usize::from(key.timers.insert((due, lane.name)));
                    }
                    continue;
                }
            };
            self.offers -= usize::from(key.take_offer(&lane.name).is_some());
            let listed = key.lowest_ids.get(&lane.name).copied();
            let lowest = first.min(listed.unwrap_or(MessageId::MAX));
            key.lowest_ids.insert(Arc::clone(&lane.name), lowest);
            if !is_served {
                key.senders.push_front(lane.name);
            } else if listed.is_none() {
                key.senders.push_back(lane.name);
            }
        }
        self.senders = self.senders + key.senders.len() - before;
    }

    /// Ends a turn that has `handled` so many messages. If its time ran out, the next one is smaller.
    pub(super) fn end_turn(&mut self, name: &Arc<str>, handled: usize, is_cut_short: bool) {
        if let Some(key) = self.keys.get_mut(name) {
            let least = if is_cut_short { 1 } else { key.window };
            let factor = if is_cut_short { 2 } else { 4 };
            key.window = (factor * handled).clamp(least, MAX_WINDOW);
            key.stuck_since = None;
        }
        self.resume(name);
    }

    /// Ends a turn that has failed. `pause` gets the time for which the key has been stuck, and
    /// returns how long it rests.
    pub(super) fn rest(
        &mut self,
        name: &Arc<str>,
        now: Uptime,
        pause: impl FnOnce(Millis) -> Millis,
    ) {
        if let Some(key) = self.keys.get_mut(name) {
            let pause = pause(now - *key.stuck_since.get_or_insert(now));
            self.resting.insert((now + pause, Arc::clone(name)));
        }
    }

    /// Forgets a key during its turn, because its shard has left this node.
    pub(super) fn forget(&mut self, name: &str) {
        if let Some(key) = self.keys.remove(name) {
            self.senders -= key.senders.len();
            self.timers -= key.timers.len();
            self.offers -= key.offers.len();
        }
    }

    pub(super) fn first_rest_end(&self) -> Option<Uptime> {
        self.resting.first().map(|(until, _)| *until)
    }

    pub(super) fn end_rests(&mut self, now: Uptime) {
        while self.first_rest_end().is_some_and(|until| until <= now)
            && let Some((_, name)) = self.resting.pop_first()
        {
            self.resume(&name);
        }
    }

    fn resume(&mut self, name: &Arc<str>) {
        let Some(key) = self.keys.get_mut(name) else {
            return;
        };
        if let Some(from) = key.skipped_from.take_if(|_| key.timers.is_empty()) {
            self.skipped_from = Some(self.skipped_from.unwrap_or(from).min(from));
        }
        if key.senders.is_empty() && key.timers.is_empty() {
            self.keys.remove(name);
            return;
        }
        key.is_ready = true;
        key.classes[Class::Backlog as usize] |= key.classes == [false; 3];
        for class in CLASSES
            .into_iter()
            .filter(|class| key.classes[*class as usize])
        {
            self.ready[class as usize].push_back(Arc::clone(name));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backend::records::Address;

    fn lane(key: &str, is_timer: bool, name: usize) -> Lane {
        let (kind, key, name) = ("K".into(), key.into(), name.to_string().into());
        Lane {
            to: Address { kind, key },
            is_timer,
            name,
        }
    }

    #[test]
    fn key_with_too_many_senders_keeps_no_other_key_out() {
        let mut keys = Keys::default();
        let mut list = |key, sender| {
            keys.list_tell(&lane(key, false, sender), MessageId(1), Class::Tell, None)
        };
        assert!((0..MANY_LANES).all(|sender| list("slow", sender)));
        assert!(!list("slow", MANY_LANES) && list("slow", 0) && list("healthy", 0));
        assert!(keys.wants_tells());
    }

    #[test]
    fn timer_that_is_moved_behind_skipped_ones_does_not_hold_up_their_scan() {
        let mut keys = Keys::default();
        keys.list_timer(&lane("a", true, 1), WallTime(1));
        keys.keys.get_mut("a").unwrap().skipped_from = Some(WallTime(5));
        let (key, _) = keys.next_ready(true).unwrap();
        let (mut lanes, _) = keys.begin_turn(&key, 1);
        lanes[0].first = First::Timer(WallTime(9));
        keys.put_back(&key, lanes, Vec::new());
        keys.end_turn(&key, 0, false);
        assert_eq!(keys.take_skipped_timers(), Some(WallTime(5)));
    }

    #[test]
    fn key_with_too_many_timers_keeps_no_other_key_out_and_gets_the_rest_later() {
        let mut keys = Keys::default();
        let mut list =
            |key, due: usize| keys.list_timer(&lane(key, true, due), WallTime(due as i64));
        assert!((1..=MANY_LANES).all(|due| list("slow", due)));
        assert!(
            !list("slow", MANY_LANES + 1) && list("slow", 0) && list("healthy", MANY_LANES + 2)
        );
        let mut handled = 0;
        while let Some((key, _)) = keys.next_ready(true) {
            let (lanes, _) = keys.begin_turn(&key, usize::MAX);
            assert_eq!(keys.take_skipped_timers(), None);
            handled += lanes.len();
            keys.end_turn(&key, lanes.len(), false);
        }
        assert_eq!(handled, MANY_LANES + 2);
        assert_eq!(
            keys.take_skipped_timers(),
            Some(WallTime(MANY_LANES as i64 + 1))
        );
    }
}
