//! [`WatchedQueries`]: the watched queries of this node's keys, and the decisions when each runs and who gets it.
//!
//! A query enters `current` *before* it runs, and each commit of its key removes it. So a change that
//! falls between the run and its result causes another run.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::turns::Turns;
use crate::backend::records::Address;
use crate::engine::tenure::{MOVING, Tenure};
use crate::watch::protocol::{Content, Query, Update};

/// A query that has failed does not run again for this time, because each panic is printed.
const REST: Duration = Duration::from_secs(1);

const MAX_SUBSCRIPTIONS: usize = 1_000_000;
const MAX_BYTES: usize = 512 << 20;

/// A session, and the client's ID in it.
pub(super) type SubscriptionId = (u64, u64);

struct Subscription {
    id: SubscriptionId,
    /// The serials of the latest read, of the latest before the current run, and of the latest answered.
    asked: u64,
    running: u64,
    answered: u64,
}

/// The numbers are tickets of `Turns`.
#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Parked,
    Due(u64),
    Running(u64),
    Resting(u64),
}

struct Entry {
    tenure: Arc<Tenure>,
    phase: Phase,
    /// The digest of the last result, and the time that its run took.
    last: Option<(u64, Duration)>,
    /// One for each node at most.
    subscriptions: Vec<Subscription>,
}

impl Entry {
    fn has_reads(&self) -> bool {
        self.subscriptions
            .iter()
            .any(|own| own.asked > own.answered)
    }
}

/// A query that is to run now.
pub(crate) struct Due {
    pub(crate) query: Arc<Query>,
    pub(crate) tenure: Arc<Tenure>,
    /// True if it must be linearizable. Any other run needs only a committed state.
    pub(crate) is_read: bool,
    /// True if no other run is expected soon, so the key need not stay in memory.
    pub(crate) is_last: bool,
    /// True if it has had no result on this node.
    pub(super) is_first: bool,
    pub(super) number: u64,
}

#[derive(Default)]
pub(super) struct WatchedQueries {
    entries: BTreeMap<Arc<Query>, Entry>,
    subscribed: BTreeMap<SubscriptionId, Arc<Query>>,
    bytes: usize,
    /// The queries whose keys have had no commit since their last run began.
    current: BTreeSet<Arc<Query>>,
    resting: VecDeque<(Instant, Arc<Query>, u64)>,
    pub(super) turns: Turns<Arc<Query>>,
    /// The output, with the session of each update.
    pub(super) updates: Vec<(u64, Update)>,
}

impl WatchedQueries {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Subscribes if necessary, and has the query run.
    pub(super) fn read(
        &mut self,
        id: SubscriptionId,
        serial: u64,
        query: Query,
        tenure: Option<Arc<Tenure>>,
    ) {
        if self
            .subscribed
            .get(&id)
            .is_some_and(|known| **known != query)
        {
            self.cancel(id);
        }
        let Some(tenure) = tenure else {
            return self.refuse(id, serial, Content::Lost(MOVING.to_owned()));
        };
        let (count, mib) = (self.subscribed.len(), self.bytes >> 20);
        if (count >= MAX_SUBSCRIPTIONS || self.bytes >= MAX_BYTES)
            && !self.subscribed.contains_key(&id)
        {
            let reason = format!(
                "the node of its key serves {count} watches with {mib} MiB, which is the limit"
            );
            return self.refuse(id, serial, Content::Refused(reason));
        }
        let entry = self.entries.entry(Arc::new(query));
        let query = Arc::clone(entry.key());
        let entry = entry.or_insert_with(|| {
            self.bytes += query.bytes();
            Entry {
                tenure,
                phase: Phase::Parked,
                last: None,
                subscriptions: Vec::with_capacity(1),
            }
        });
        match entry.subscriptions.iter_mut().find(|own| own.id == id) {
            Some(subscription) => subscription.asked = serial,
            None => entry.subscriptions.push(Subscription {
                id,
                asked: serial,
                running: 0,
                answered: 0,
            }),
        }
        self.schedule(&query);
        self.subscribed.insert(id, query);
    }

    fn refuse(&mut self, (session, id): SubscriptionId, serial: u64, content: Content) {
        self.cancel((session, id));
        self.updates
            .push((session, Update::new(id, serial, content)));
    }

    pub(super) fn cancel(&mut self, id: SubscriptionId) {
        let Some(query) = self.subscribed.remove(&id) else {
            return;
        };
        let Some(entry) = self.entries.get_mut(&query) else {
            return;
        };
        entry.subscriptions.retain(|own| own.id != id);
        if entry.subscriptions.is_empty() {
            if let Phase::Due(ticket) = entry.phase {
                self.turns.remove(&query.to, ticket);
            }
            self.entries.remove(&query);
            self.current.remove(&query);
            self.bytes -= query.bytes();
        }
    }

    pub(super) fn end_session(&mut self, session: u64) {
        while let Some((&id, _)) = self
            .subscribed
            .range((session, 0)..=(session, u64::MAX))
            .next()
        {
            self.cancel(id);
        }
    }

    /// Sends the clients of the shards that are leaving to their next owners.
    pub(super) fn drop_closed(&mut self) {
        let closed = self
            .entries
            .iter()
            .filter(|(_, entry)| entry.tenure.is_closed());
        for query in Vec::from_iter(closed.map(|(query, _)| Arc::clone(query))) {
            self.lose(&query, &Content::Lost(MOVING.to_owned()));
        }
    }

    fn lose(&mut self, query: &Query, reason: &Content) {
        while let Some(&Subscription { id, asked, .. }) = self
            .entries
            .get(query)
            .and_then(|entry| entry.subscriptions.last())
        {
            self.refuse(id, asked, reason.clone());
        }
    }

    /// Notes that a commit has changed a key.
    pub(super) fn changed(&mut self, to: Address) {
        self.turns.warm(&to);
        let first = Query {
            to,
            body: Bytes::new(),
        };
        let own = self
            .current
            .range::<Query, _>(&first..)
            .take_while(|query| query.to == first.to);
        for query in Vec::from_iter(own.cloned()) {
            self.current.remove(&query);
            self.schedule(&query);
        }
    }

    /// Puts a parked query in line, if it has a reason to run.
    fn schedule(&mut self, query: &Arc<Query>) {
        if let Some(entry) = self.entries.get_mut(query)
            && entry.phase == Phase::Parked
            && (entry.has_reads() || !self.current.contains(query))
        {
            let cost = entry.last.map(|(_, cost)| cost);
            entry.phase = Phase::Due(self.turns.add(&query.to, Arc::clone(query), cost));
        }
    }

    /// Returns the runs of the next turn.
    pub(super) fn next(&mut self, now: Instant) -> Option<Vec<Due>> {
        while self.resting.front().is_some_and(|(end, ..)| *end <= now)
            && let Some((_, query, number)) = self.resting.pop_front()
        {
            let entry = self.entries.get_mut(&query);
            if let Some(entry) = entry.filter(|entry| entry.phase == Phase::Resting(number)) {
                entry.phase = Phase::Parked;
                self.schedule(&query);
            }
        }
        let (turn, is_last_turn) = self.turns.next(now)?;
        let left = (0..turn.len()).rev();
        Some(
            left.zip(turn)
                .map(|(left, query)| self.begin(query, is_last_turn && left == 0))
                .collect(),
        )
    }

    fn begin(&mut self, query: Arc<Query>, is_last: bool) -> Due {
        let Some(
            entry @ &mut Entry {
                phase: Phase::Due(number),
                ..
            },
        ) = self.entries.get_mut(&query)
        else {
            unreachable!("a query is in line only while it is due");
        };
        entry.phase = Phase::Running(number);
        for subscription in &mut entry.subscriptions {
            subscription.running = subscription.asked;
        }
        self.current.insert(Arc::clone(&query));
        let (tenure, is_read) = (Arc::clone(&entry.tenure), entry.has_reads());
        // Watchers keep coming to a popular page.
        let is_popular = entry
            .subscriptions
            .iter()
            .any(|own| (1..own.asked).contains(&own.answered));
        Due {
            query,
            tenure,
            number,
            is_read,
            is_first: entry.last.is_none(),
            is_last: is_last && !is_popular,
        }
    }

    pub(super) fn settled(
        &mut self,
        query: &Arc<Query>,
        number: u64,
        (result, took): &(Content, Duration),
        now: Instant,
    ) {
        let entry = self.entries.get_mut(query);
        // All its subscriptions may have ended during the run, and others begun.
        let Some(entry) = entry.filter(|entry| entry.phase == Phase::Running(number)) else {
            return;
        };
        entry.phase = match result {
            Content::Lost(_) | Content::Refused(_) => return self.lose(query, result),
            Content::Rejected(_) => {
                self.resting
                    .push_back((now + REST, Arc::clone(query), number));
                Phase::Resting(number)
            }
            Content::Reply(_) | Content::Part(_) => Phase::Parked,
        };
        let digest = result.digest();
        let has_changed = entry
            .last
            .replace((digest, *took))
            .is_none_or(|(last, _)| last != digest);
        for subscription in &mut entry.subscriptions {
            let ((session, id), serial) = (subscription.id, subscription.running);
            // A subscription that has come during the run waits for the next one.
            if serial > subscription.answered || serial > 0 && has_changed {
                subscription.answered = serial;
                let content = result.clone();
                self.updates
                    .push((session, Update::new(id, serial, content)));
            }
        }
        self.schedule(query);
    }

    /// Returns the time at which [`next`](WatchedQueries::next) may have another query.
    pub(super) fn wake_at(&self) -> Option<Instant> {
        let rested = self.resting.front().map(|(end, ..)| *end);
        rested.into_iter().chain(self.turns.wake_at()).min()
    }
}
