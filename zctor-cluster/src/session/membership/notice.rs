//! The part of the membership that tells an orderly departure from a loss: the notice of a
//! shutdown, and the overview for the health checks.

use std::collections::BTreeSet;
use std::time::Duration;

use super::{LaneRecord, Membership, Phase};
use crate::session::departures::Manner;
use crate::session::limits::SHUTDOWN_PING;
use crate::session::{Command, End, LaneId, Overview};

impl LaneRecord {
    /// Returns how and why the peer has gone, if its session ends with `end`.
    pub(super) fn departure(&self, end: &End) -> (Manner, String) {
        if self.is_closing || *end == End::PeerLeft {
            (Manner::Orderly, end.to_string())
        } else if self.shuts_down {
            (Manner::Orderly, "it has shut down".to_owned())
        } else {
            (Manner::Lost, end.to_string())
        }
    }
}

impl Membership {
    /// Tells the peers that this node will vanish on purpose. It admits no others from now on,
    /// because the process could end before they get the notice.
    pub(crate) fn announce_shutdown(&mut self) {
        // An admitted peer may count this node as joined before the session is up here.
        self.unaware = Some(self.holders.values().copied().collect());
        for lane in Vec::from_iter(self.holders.values().copied()) {
            self.announce_on(lane);
        }
    }

    /// Returns true if a shutdown was announced, and all peers have confirmed the notice.
    pub(crate) fn is_shutdown_announced(&self) -> bool {
        self.unaware.as_ref().is_some_and(BTreeSet::is_empty)
    }

    /// Returns true if this node leaves or shuts down, and so begins no session.
    pub(super) fn is_departing(&self) -> bool {
        self.leaving || self.unaware.is_some()
    }

    pub(super) fn announce_on(&mut self, lane: LaneId) {
        if self.is_up(lane) && self.unaware.is_some() {
            self.command(lane, Command::Probe(SHUTDOWN_PING));
        }
    }

    pub(super) fn stop_announcing_on(&mut self, lane: LaneId) {
        if let Some(unaware) = &mut self.unaware {
            unaware.remove(&lane);
        }
    }

    pub(crate) fn may_be_restarting(&self, now: Duration, node: &str) -> bool {
        self.departures.may_be_restarting(now, node)
    }

    pub(crate) fn refusal_of(&self, now: Duration, node: &str, within: Duration) -> Option<String> {
        let ago = now.saturating_sub(self.outdated.refused_at(node)?);
        (ago <= within).then(|| End::outdated(node).to_string())
    }

    pub(crate) fn overview(&self, now: Duration) -> Overview {
        let unreached = self.targets.unreached(now).filter(|(name, _)| {
            !self.holders.contains_key(*name) && !self.may_be_restarting(now, name)
        });
        let seeds = self.seeds.outcomes();
        let failed_seeds = (seeds.iter().filter(|seed| !seed.is_own && seed.has_failed))
            .filter_map(|seed| Some((seed.address, seed.failure?)));
        let as_text = |(name, end): (&str, &End)| (name.to_owned(), end.to_string());
        let outdated = (self.outdated.names(now)).map(|name| as_text((name, &End::outdated(name))));
        let connected = self.holders.values().filter(|lane| self.is_up(**lane));
        Overview {
            age: now,
            is_leaving: self.leaving,
            is_replaced: self.namesake.is_replaced,
            connected: connected.count(),
            departed: self.departures.list(now),
            losses: self.departures.losses,
            expects_restart: self.departures.any_may_be_restarting(now),
            unreached: unreached.map(as_text).collect(),
            outdated: outdated.collect(),
            failed_seeds: failed_seeds.map(as_text).collect(),
        }
    }

    pub(super) fn is_up(&self, lane: LaneId) -> bool {
        matches!(self.lanes[&lane].phase, Phase::Up { .. })
    }
}
