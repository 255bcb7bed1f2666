//! Finds the stored tells and timers that are due, and delivers them to their actors.
//!
//! The table is read in *sweeps*, a page at a time, so memory does not follow its size. A sweep over
//! tells jumps over the rest of a lane, and over an actor that can take no more, so one long backlog
//! costs it one page. It does read the first tells of every lane, and every timer that is due.
//! Whatever may have changed a sweep's result causes another one after it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::call::Inbox;
use super::clock::millis;
use super::lanes::{Finished, Lanes};
use super::shared::{Engine, Work};
use super::tenure::KindShards;
use crate::backend::batch::Batch;
use crate::backend::roster::Shards;
use crate::backend::rows::{Lane, Message};
use crate::backend::{Cursor, Page, Scan};
use crate::json::shard_of;

const PAGE: usize = 512;

/// The milliseconds after which a scan that has failed is repeated.
const RETRY: i64 = 250;

/// A scan of a shared store can be slow although it finds little, because it passes over the rows of
/// other nodes, and over deleted rows that an old snapshot keeps. Commits wait meanwhile, so after
/// two scans of over this many milliseconds, a sweep pauses for four times as long.
const SLOW_SCAN: i64 = 100;

/// Timers are counted against their rate in periods of so many milliseconds.
const PERIOD: i64 = 100;

/// The most messages that are remembered as unreadable. Others are tried again at each sweep.
const MAX_UNREADABLE: usize = 100_000;

/// The sweeps over the tells, or over the timers, of one kind.
struct Sweep {
    inbox: Arc<dyn Inbox>,
    /// The place in the current sweep.
    cursor: Option<Cursor>,
    /// The time of the next sweep.
    due: Option<i64>,
    /// The current sweep waits until then.
    paused_until: i64,
    /// The milliseconds of that pause, if it is longer than usual.
    long_pause: i64,
    /// The milliseconds that the last scan took.
    last_scan: i64,
    /// The number of the current period, and the timers that have fired in it.
    fired: (i64, usize),
    /// The last sweep has passed over a timer because its actor had no room.
    has_skipped: bool,
}

impl Sweep {
    fn due_by(&mut self, at: i64) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Returns the time at which it has work.
    fn next(&self, now: i64) -> Option<i64> {
        let at = if self.cursor.is_some() {
            now
        } else {
            self.due?
        };
        // A pause that seems longer than any is from before the clock was set back.
        let is_paused = self.paused_until <= now + RETRY + self.long_pause;
        Some(if is_paused {
            at.max(self.paused_until)
        } else {
            at
        })
    }
}

pub(super) struct Courier {
    engine: Arc<Engine>,
    /// By kind, and by whether they are for timers.
    sweeps: BTreeMap<(Arc<str>, bool), Sweep>,
    lanes: Lanes,
    /// The IDs of messages that this version cannot read. They wait for another one.
    unreadable: BTreeSet<i64>,
}

impl Courier {
    pub(super) fn new(engine: Arc<Engine>) -> Courier {
        Courier {
            engine,
            sweeps: BTreeMap::new(),
            lanes: Lanes::default(),
            unreadable: BTreeSet::new(),
        }
    }

    pub(super) fn register(&mut self, kind: Arc<str>, inbox: Arc<dyn Inbox>) {
        for is_timer in [false, true] {
            let sweep = Sweep {
                inbox: Arc::clone(&inbox),
                cursor: None,
                due: Some(0),
                paused_until: 0,
                long_pause: 0,
                last_scan: 0,
                fired: (0, 0),
                has_skipped: false,
            };
            self.sweeps.insert((Arc::clone(&kind), is_timer), sweep);
        }
    }

    fn sweep_of(&mut self, lane: &Lane, is_timer: bool) -> Option<&mut Sweep> {
        self.sweeps.get_mut(&(Arc::clone(&lane.to.kind), is_timer))
    }

    pub(super) fn stored(&mut self, batch: &Batch) {
        let mut kinds = BTreeMap::<&Arc<str>, (KindShards, Shards)>::new();
        for Message { lane, due, .. } in batch.new_messages() {
            let first = || (self.engine.owned.of(&lane.to.kind), Shards::default());
            let (owned, elsewhere) = kinds.entry(&lane.to.kind).or_insert_with(first);
            let shard = shard_of(&lane.to.key);
            if owned.tenure(shard).is_none() {
                elsewhere.insert(shard);
            } else if let Some(sweep) = self.sweep_of(lane, lane.is_timer) {
                sweep.due_by(*due);
            }
        }
        for (kind, (_, elsewhere)) in kinds.into_iter().filter(|(_, it)| !it.1.is_empty()) {
            let _ = self.engine.posted.push((Arc::clone(kind), elsewhere), 0);
        }
    }

    /// Plans a sweep, because another node has written messages of this node's shards.
    pub(super) fn look(&mut self, kind: &Arc<str>, is_timer: bool) {
        if let Some(sweep) = self.sweeps.get_mut(&(Arc::clone(kind), is_timer)) {
            sweep.due_by(0);
        }
    }

    pub(super) fn finished(&mut self, finished: Finished) {
        let Some(lane) = self.lanes.finish(finished, self.engine.now()) else {
            return;
        };
        for is_timer in [false, true] {
            if let Some(sweep) = self.sweep_of(&lane, is_timer)
                && (is_timer == lane.is_timer || sweep.has_skipped)
            {
                sweep.due_by(0);
            }
        }
    }

    fn is_stopped(&self) -> bool {
        self.engine.system.is_shutting_down() || self.engine.ended.get().is_some()
    }

    /// Returns the time until [`deliver`](Courier::deliver) has work, unless something happens.
    pub(super) fn pause(&self) -> Option<Duration> {
        if self.is_stopped() || self.lanes.is_full() {
            return None;
        }
        let now = self.engine.now();
        let sweeps = self.sweeps.values().filter_map(|sweep| sweep.next(now));
        let at = sweeps.chain(self.lanes.first_rest()).min()?;
        let pause = Duration::from_millis(at.saturating_sub(now).max(0).unsigned_abs());
        Some(pause.min(self.engine.backend.longest_sleep()))
    }

    /// Takes each sweep that has work one page further.
    pub(super) async fn deliver(&mut self) {
        let now = self.engine.now();
        if self.lanes.end_rests(now) {
            self.sweeps.values_mut().for_each(|sweep| sweep.due_by(0));
        }
        let has_work = |(_, sweep): &(_, &Sweep)| sweep.next(now).is_some_and(|at| at <= now);
        let mut names = Vec::from_iter(
            self.sweeps
                .iter()
                .filter(has_work)
                .map(|(name, _)| name.clone()),
        );
        // Otherwise the first one could take all the room each time.
        let first = self.engine.system.random() as usize % names.len().max(1);
        names.rotate_left(first);
        for name in names {
            if self.is_stopped() || self.lanes.is_full() {
                return;
            }
            if let Some(mut sweep) = self.sweeps.remove(&name) {
                self.advance(&mut sweep, &name.0, name.1, now).await;
                self.sweeps.insert(name, sweep);
            }
        }
    }

    async fn advance(&mut self, sweep: &mut Sweep, kind: &Arc<str>, is_timer: bool, now: i64) {
        let owned = self.engine.owned.of(kind);
        let (shards, mut limit) = (owned.shards(), PAGE);
        if shards.is_empty() {
            (sweep.cursor, sweep.due) = (None, None);
            return;
        }
        if is_timer {
            if sweep.fired.0 != now / PERIOD {
                sweep.fired = (now / PERIOD, 0);
            }
            let allowed = (sweep.inbox.timer_rate() as usize).div_ceil(1_000 / PERIOD as usize);
            limit = limit.min(allowed.saturating_sub(sweep.fired.1));
            if limit == 0 {
                sweep.paused_until = (now / PERIOD + 1) * PERIOD;
                return;
            }
        }
        let after = sweep.cursor.get_or_insert_with(|| {
            (sweep.due, sweep.has_skipped) = (None, false);
            if is_timer {
                Cursor::Timers {
                    until: now,
                    after: None,
                }
            } else {
                Cursor::Tells
            }
        });
        let (kind, after) = (Arc::clone(kind), after.clone());
        let scan = Scan {
            kind,
            shards,
            after,
            limit,
        };
        let begun = self.engine.system.now();
        match self.engine.backend.scan(scan).await {
            Ok(page) => {
                self.engine.meters.scanned(None);
                let took = millis(self.engine.system.now().saturating_duration_since(begun));
                // One slow scan may be a busy machine, or a pause of this process.
                let was_slow = std::mem::replace(&mut sweep.last_scan, took).min(took);
                if was_slow > SLOW_SCAN && !page.has_more && self.engine.owned.sole.is_none() {
                    sweep.long_pause = 4 * was_slow;
                    sweep.paused_until = self.engine.now() + sweep.long_pause;
                }
                self.deliver_page(sweep, &page, &owned, now);
            }
            Err(error) => {
                if self.engine.meters.scanned(Some(&error)) {
                    self.engine.warn(format_args!("{error}"));
                }
                // From the start, so that a damaged page blocks only the keys behind it.
                (sweep.cursor, sweep.paused_until) = (None, now + RETRY);
                sweep.due_by(0);
            }
        }
    }

    fn deliver_page(&mut self, sweep: &mut Sweep, page: &Page, owned: &KindShards, now: i64) {
        for messages in page
            .messages
            .chunk_by(|first, next| first.lane == next.lane)
        {
            let Some(tenure) = owned.tenure(shard_of(&messages[0].lane.to.key)) else {
                continue;
            };
            // A tell that has failed keeps those behind it waiting.
            let is_ready = |message: &&Message| {
                (message.due <= now || message.lane.is_timer)
                    && !self.unreadable.contains(&message.id)
            };
            let (ready, waiting) = messages.split_at(messages.iter().take_while(is_ready).count());
            if let Some(next) = waiting.first().filter(|next| next.due > now) {
                sweep.due_by(next.due);
            }
            let work = Arc::clone(&self.engine.work);
            let at_end = move |finished| drop(work.push(Work::Finished(finished), 0));
            let tickets = self.lanes.begin(ready, tenure, at_end);
            sweep.has_skipped |= tickets.len() < ready.len();
            let delivered = tickets.len();
            match sweep.inbox.deliver(tickets) {
                Ok(()) => sweep.fired.1 += delivered,
                // The next sweep passes it over, and may then reach messages that it had crowded out.
                Err(error) => {
                    if self.set_aside(&ready[0], &error) {
                        sweep.due_by(0);
                    }
                }
            }
        }
        if let Some(due) = page.next_due {
            sweep.due_by(due);
        }
        let last = page.messages.last().filter(|_| page.has_more);
        sweep.cursor = last.map(|Message { lane, due, .. }| {
            let (key, name) = (Arc::clone(&lane.to.key), Arc::clone(&lane.name));
            match sweep.cursor {
                Some(Cursor::Timers { until, .. }) => Cursor::Timers {
                    until,
                    after: Some((*due, key, name)),
                },
                _ if self.lanes.room_of(&lane.to) > 0 => Cursor::Lane(key, name),
                _ => {
                    sweep.has_skipped = true;
                    Cursor::Key(key)
                }
            }
        });
    }

    /// Reports a message that cannot be read. Returns false if there is no room to remember it.
    fn set_aside(&mut self, message: &Message, error: &str) -> bool {
        let is_remembered =
            self.unreadable.len() < MAX_UNREADABLE && self.unreadable.insert(message.id);
        let Lane { to, is_timer, name } = &message.lane;
        let what = if *is_timer { "timer" } else { "tell from" };
        let text = format!(
            "a stored message to {to} waits for a version that can read it: {error} (the {what} {name:?})"
        );
        if self.engine.findings.add_unreadable(to, true, &text) {
            self.engine.warn(format_args!("{text}"));
        }
        is_remembered
    }
}
