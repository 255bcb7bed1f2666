//! The choice of the node that a lane sends to, and of its pauses and time limits.
//!
//! If a follower names a leader that this node does not reach, that follower is asked to relay.

use std::time::{Duration, Instant};

/// The bounds of the time that a node may be silent before another is tried.
const MIN_SILENCE: Duration = Duration::from_millis(250);
const MAX_SILENCE: Duration = Duration::from_secs(2);

/// Outdated replicas may name one another, so after this many failures the search goes on anyway.
const SEARCH_EVERY: u32 = 7;

/// The time after which a leader is tried again without a relay.
const RELAY_FOR: Duration = Duration::from_secs(10);

/// The timeouts in a row after which a connected leader counts as not reached. It may only be slow,
/// and would get each relayed command a second time.
const RELAY_AFTER_TIMEOUTS: u32 = 4;

pub(super) struct Target {
    home: String,
    node: String,
    /// The node to go back to if `home` refuses a stale query.
    fallback: Option<String>,
    /// The leader to which `node` relays, and the end of that.
    relay: Option<(String, Instant)>,
    /// True if another node has named `node` as the leader.
    is_named: bool,
    /// The last leader that was named, and has not answered.
    unreached: Option<String>,
    /// True if `node` has failed without naming a leader.
    must_move: bool,
    /// The node that the search has tried last.
    searched: String,
    /// The number of failures since the last answer.
    failures: u32,
    /// The number of timeouts among them.
    timeouts: u32,
    failed_at: Instant,
    silence: Duration,
}

impl Target {
    pub(super) fn new(home: &str, now: Instant) -> Target {
        Target {
            home: home.to_owned(),
            node: home.to_owned(),
            fallback: None,
            relay: None,
            is_named: false,
            unreached: None,
            must_move: false,
            searched: home.to_owned(),
            failures: 0,
            timeouts: 0,
            failed_at: now,
            silence: MIN_SILENCE,
        }
    }

    /// Chooses the node for the next request. The search goes through all nodes by name.
    pub(super) fn choose(&mut self, nodes: &dyn Fn() -> Vec<String>, now: Instant) {
        self.relay.take_if(|(_, end)| *end <= now);
        if std::mem::take(&mut self.must_move) {
            let others = nodes().into_iter().filter(|it| *it != self.node);
            if let Some((_, next)) = others.map(|it| (it <= self.searched, it)).min() {
                self.searched.clone_from(&next);
                self.node = next;
            }
        }
    }

    pub(super) fn node(&self) -> &str {
        &self.node
    }

    /// Returns the leader to which the node is to pass requests on.
    pub(super) fn relay(&self) -> Option<&str> {
        self.relay.as_ref().map(|(leader, _)| &**leader)
    }

    pub(super) fn is_home(&self, node: &str) -> bool {
        self.home == node
    }

    /// Tries the own node first, unless a search is under way.
    pub(super) fn prefer_home(&mut self) {
        if self.node != self.home && !self.has_failed() {
            self.must_move = false;
            self.fallback = Some(std::mem::replace(&mut self.node, self.home.clone()));
        }
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failures > 0
    }

    pub(super) fn silence(&self) -> Duration {
        self.silence
    }

    /// Returns the end of the pause: none for a redirect, short in an election, long in an outage.
    pub(super) fn ready_at(&self) -> Instant {
        self.failed_at
            + Duration::from_millis(match self.failures {
                0..4 => 0,
                4..100 => 15,
                _ => 200,
            })
    }

    pub(super) fn answered(&mut self, latency: Duration) {
        (self.failures, self.timeouts, self.unreached) = (0, 0, None);
        self.silence = latency.saturating_mul(3).clamp(MIN_SILENCE, MAX_SILENCE);
    }

    /// Notes the answer to a request that was not relayed.
    pub(super) fn reached(&mut self, node: &str) {
        if let Some((leader, _)) = self.relay.take_if(|(leader, _)| leader == node) {
            self.node = leader;
        }
    }

    pub(super) fn failed(&mut self, leader: Option<String>, now: Instant) {
        (self.failures, self.failed_at) = (self.failures.saturating_add(1), now);
        self.is_named = false;
        // This follower has not relayed the call, but the next one may.
        if let Some((behind, _)) = self.relay.take().filter(|_| leader.is_none()) {
            self.unreached = Some(behind);
        }
        if let Some(leader) = self.unreached.take_if(|it| Some(&*it) == leader.as_ref())
            && leader != self.node
        {
            self.relay = Some((leader, now + RELAY_FOR));
            return;
        }
        let leader = self.fallback.take().or(leader);
        match leader.filter(|_| !self.failures.is_multiple_of(SEARCH_EVERY)) {
            Some(leader) => (self.node, self.is_named) = (leader, true),
            None => self.must_move = true,
        }
    }

    /// Notes that the node has not answered. `may_relay` is false where any replica will do.
    pub(super) fn not_reached(&mut self, may_relay: bool, now: Instant) {
        if may_relay && self.is_named {
            self.unreached = Some(self.node.clone());
        }
        self.failed(None, now);
    }

    pub(super) fn timed_out(&mut self, may_relay: bool, now: Instant) {
        self.silence = (self.silence * 5 / 4).min(MAX_SILENCE);
        self.timeouts = self.timeouts.saturating_add(1);
        self.not_reached(may_relay && self.timeouts >= RELAY_AFTER_TIMEOUTS, now);
    }
}
