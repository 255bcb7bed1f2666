//! [`Finder`]: lists the lanes that have work, from announcements and from the scans of three indexes.

use std::collections::HashMap;
use std::sync::Arc;
use std::task::{Context, Poll};

use super::event::{NewMessages, NewTells};
use super::keys::{Class, Keys};
use super::offers::Offer;
use super::schedule::Schedule;
use super::shared::Delivery;
use super::sweep::Sweep;
use crate::backend::Answer;
use crate::backend::delivery::{Condition, Entry, Scan, ScanIndex, ScanPage};
use crate::backend::records::{Lane, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, Uptime, WallTime};
use crate::engine::shared::Engine;
use crate::engine::transaction::Transaction;

const INDEXES: [ScanIndex; 3] = [ScanIndex::Tells, ScanIndex::Timers, ScanIndex::Retries];

/// The rows of a scan by time, and of a page of a sweep.
const PAGE: usize = 512;
const SWEEP_PAGE: usize = 4_096;

/// The milliseconds after which a scan that has failed is repeated.
const RETRY: Millis = 250;

/// Timers are counted against their rate in periods of so many milliseconds.
const PERIOD: Millis = 100;

/// A sender that tells more keys than this in one commit does not delay other senders' tells.
const FAN_OUT: usize = 64;

/// The milliseconds until a sweep finds the lanes for which there was no capacity.
const OVERFLOW_DELAY: Millis = 1_000;

struct Running {
    scan: Scan,
    answer: Answer<ScanPage>,
    begun: Uptime,
}

/// A scan that has ended, with the time at which it began.
pub(super) struct Scanned(Scan, Result<ScanPage, StoreError>, Uptime);

pub(super) struct Finder {
    engine: Arc<Engine>,
    delivery: Arc<Delivery>,
    kind: Arc<str>,
    sweep: Sweep,
    timers: Schedule,
    retries: Schedule,
    /// By index.
    running: [Option<Running>; 3],
    /// By index.
    paused_until: [Uptime; 3],
    timers_per_period: usize,
    /// The start of the current period, and the timers that were listed in it.
    fired: (Uptime, usize),
    /// Timers that were stored during a scan, and were due.
    unplaced: Vec<(Lane, WallTime)>,
}

impl Finder {
    pub(super) fn new(delivery: Arc<Delivery>, kind: Arc<str>, timer_rate: u32) -> Finder {
        Finder {
            engine: Arc::clone(&delivery.engine),
            delivery,
            kind,
            sweep: Sweep::default(),
            timers: Schedule::default(),
            retries: Schedule::default(),
            running: Default::default(),
            paused_until: [Uptime::START; 3],
            timers_per_period: (timer_rate as usize).div_ceil(1_000 / PERIOD as usize),
            fired: (Uptime::START, 0),
            unplaced: Vec::new(),
        }
    }

    /// Has an index looked at when a row of it is due.
    pub(super) fn expect(&mut self, index: ScanIndex, due: WallTime) {
        match index {
            ScanIndex::Tells => self.sweep.plan(due),
            ScanIndex::Timers => self.timers.note(due),
            ScanIndex::Retries => self.retries.note(due),
        }
    }

    pub(super) fn start_again(&mut self) {
        // The messages of a node that has died must not wait for the pause after an earlier sweep.
        self.paused_until[ScanIndex::Tells as usize] = Uptime::START;
        for index in INDEXES {
            self.expect(index, WallTime::MIN);
        }
    }

    pub(super) fn stored(&mut self, stored: NewMessages, keys: &mut Keys) {
        let mut receivers = HashMap::<Arc<str>, usize>::new();
        if stored.tells.len() > FAN_OUT {
            for NewTells { lane, .. } in &stored.tells {
                *receivers.entry(Arc::clone(&lane.name)).or_default() += 1;
            }
        }
        for NewTells { lane, first, offer } in stored.tells {
            if receivers
                .get(&lane.name)
                .is_none_or(|keys| *keys <= FAN_OUT)
            {
                self.list_tell(keys, &lane, first, Class::Tell, offer);
            } else if keys.has_many_senders() {
                self.sweep.plan(self.engine.now());
            } else {
                self.list_tell(keys, &lane, first, Class::Backlog, None);
            }
        }
        self.unplaced.extend(stored.due_timers);
        self.place_timers(keys);
        for (index, due) in [
            (ScanIndex::Timers, stored.next_timer),
            (ScanIndex::Retries, stored.next_retry),
        ] {
            due.into_iter().for_each(|due| self.expect(index, due));
        }
    }

    pub(super) fn list_tell(
        &mut self,
        keys: &mut Keys,
        lane: &Lane,
        id: MessageId,
        class: Class,
        offer: Option<Offer>,
    ) {
        if !keys.list_tell(lane, id, class, offer) {
            self.sweep.plan(self.engine.now() + OVERFLOW_DELAY);
        }
    }

    /// Lists the new timers that the schedule has passed. Going back would find others a second time.
    fn place_timers(&mut self, keys: &mut Keys) {
        if self.running[ScanIndex::Timers as usize].is_some() {
            return;
        }
        for (lane, due) in std::mem::take(&mut self.unplaced) {
            if self.timers.has_passed(due) && keys.wants_timers() && self.timer_quota() > 0 {
                self.fired.1 += usize::from(keys.list_timer(&lane, due));
            } else {
                self.timers.note(due);
            }
        }
    }

    /// Resets the count of fired timers if a new period has begun.
    fn roll_period(&mut self) {
        let period = self.engine.uptime().round_down(PERIOD);
        if self.fired.0 != period {
            self.fired = (period, 0);
        }
    }

    /// Returns how many more timers may fire in this period.
    fn timer_quota(&mut self) -> usize {
        self.roll_period();
        self.timers_per_period.saturating_sub(self.fired.1)
    }

    /// Begins the scans that are due. Returns the milliseconds until the next one, unless an event
    /// comes first.
    pub(super) fn begin_scans(&mut self, keys: &Keys) -> Option<Millis> {
        let (now, uptime) = (self.engine.now(), self.engine.uptime());
        let mut waits = [None; 3];
        let wants_tells = keys.wants_tells();
        for index in INDEXES {
            let (wake_at, is_wanted) = match index {
                ScanIndex::Tells => (self.sweep.wake_at(), wants_tells),
                ScanIndex::Timers => (self.timers.wake_at(), keys.wants_timers()),
                ScanIndex::Retries => (self.retries.wake_at(), wants_tells),
            };
            let is_free = is_wanted && self.running[index as usize].is_none();
            let Some(wake_at) = wake_at.filter(|_| is_free) else {
                continue;
            };
            let mut wait = wake_at.saturating_since(now);
            wait = wait.max(self.paused_until[index as usize] - uptime);
            if index == ScanIndex::Timers && self.timer_quota() == 0 {
                wait = wait.max(uptime.round_down(PERIOD) + PERIOD - uptime);
            }
            if wait > 0 {
                waits[index as usize] = Some(wait);
            } else {
                self.begin_scan(index, now);
            }
        }
        waits.into_iter().flatten().min()
    }

    fn begin_scan(&mut self, index: ScanIndex, now: WallTime) {
        let ((from, mut horizon), limit) = match index {
            ScanIndex::Tells => ((self.sweep.begin(), WallTime::MAX), SWEEP_PAGE),
            ScanIndex::Timers => (self.timers.begin(now), self.timer_quota().min(PAGE)),
            ScanIndex::Retries => (self.retries.begin(now), PAGE),
        };
        let shards = self.engine.owned.of(&self.kind).shards();
        // The horizon keeps a scan from passing over many deleted rows, which only a shared store keeps. A node
        // without shards needs no horizon either, because it has no work until it gains a shard.
        if !self.engine.is_shared() || shards.is_empty() {
            horizon = WallTime::MAX;
        }
        let scan = Scan {
            kind: Arc::clone(&self.kind),
            shards,
            index,
            from,
            now,
            horizon,
            limit,
        };
        let answer: Answer<ScanPage> = if shards.is_empty() {
            Box::pin(std::future::ready(Ok(ScanPage::default())))
        } else {
            self.engine.backend.scan(scan.clone())
        };
        let begun = self.engine.uptime();
        self.running[index as usize] = Some(Running {
            scan,
            answer,
            begun,
        });
    }

    pub(super) fn poll_scans(&mut self, cx: &mut Context<'_>) -> Vec<Scanned> {
        let poll = |slot: &mut Option<Running>| {
            let Poll::Ready(result) = slot.as_mut()?.answer.as_mut().poll(cx) else {
                return None;
            };
            let Running { scan, begun, .. } = slot.take()?;
            Some(Scanned(scan, result, begun))
        };
        self.running.iter_mut().filter_map(poll).collect()
    }

    pub(super) fn scanned(&mut self, Scanned(scan, result, begun): Scanned, keys: &mut Keys) {
        if !scan.shards.is_empty() {
            self.engine.note_scan(result.as_ref().err());
        }
        let page = result.ok();
        let uptime = self.engine.uptime();
        let mut pause = if page.is_some() { 0 } else { RETRY };
        match scan.index {
            ScanIndex::Tells => pause += self.sweep.end(page.as_ref(), uptime - begun),
            ScanIndex::Timers => self.timers.end(&scan, page.as_ref()),
            ScanIndex::Retries => self.retries.end(&scan, page.as_ref()),
        }
        // A sweep for fewer shards than the node has now must not delay the next one.
        if scan.shards != self.engine.owned.of(&self.kind).shards() {
            pause = pause.min(RETRY);
        }
        self.paused_until[scan.index as usize] = uptime + pause;
        self.roll_period();
        let mut orphans = Vec::new();
        for Entry {
            lane,
            id,
            due,
            condition,
        } in page.into_iter().flat_map(|page| page.entries)
        {
            match (condition, scan.index) {
                (Condition::Orphaned, _) => orphans.push(Write::Failure(id, None)),
                (Condition::Damaged, _) => {
                    self.delivery
                        .report_unreadable(&lane, "its key or lane is not UTF-8");
                }
                (_, ScanIndex::Timers) => self.fired.1 += usize::from(keys.list_timer(&lane, due)),
                // A timer's next attempt is in the index of timers too.
                _ if lane.is_timer => {}
                _ => self.list_tell(keys, &lane, id, Class::Backlog, None),
            }
        }
        if !orphans.is_empty() {
            self.engine.submit(Transaction::new(None, orphans, drop));
        }
        self.place_timers(keys);
    }
}
