//! [`Coverage`]: decides when a node must sweep its tells, because a notice of another node is missing.
//!
//! That is so if a serial number is skipped, if the sender has gone by other owners, or if the roster
//! shows a clock that no notice has reached. A node's clock rises with each commit that stores a tell.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use super::directory::Directory;
use super::wire::Notice;
use crate::backend::roster::Member;
use crate::base::ids::{IdClock, NodeId};

/// The time for which a notice may be behind the roster.
const PATIENCE: Duration = Duration::from_millis(250);

/// While other nodes store tells, notices replace a sweep for at most this time. A node that comes and
/// goes between two reads of the roster can leave no trace in it.
const TRUST: Duration = Duration::from_secs(300);

/// The progress of one other member's notices.
#[derive(Default)]
struct Peer {
    /// The number of its last notice, unless it has sent none.
    serial: Option<u64>,
    /// All of its tells up to this clock were announced or swept.
    covered: IdClock,
    /// A higher clock that the roster has shown, and the time of that.
    awaited: Option<(IdClock, Instant)>,
}

/// Its methods return true if the node must sweep.
#[derive(Default)]
pub(super) struct Coverage {
    peers: HashMap<NodeId, Peer>,
    /// The highest clock in the last roster, including the revoked nodes.
    highest: IdClock,
    trusted_since: Option<Instant>,
}

impl Coverage {
    pub(super) fn receive(&mut self, notice: &Notice, directory: &Directory) -> bool {
        let peer = self.peers.entry(notice.node).or_default();
        // Before its first notice, the sender may not have known that this node has shards.
        let follows = peer.serial.replace(notice.serial) == Some(notice.serial.wrapping_sub(1));
        peer.covered = peer.covered.max(notice.clock);
        !follows || notice.claims != directory.claims
    }

    /// Compares the notices with the `others` in the roster.
    pub(super) fn observe(
        &mut self,
        others: &[&Member],
        own: IdClock,
        highest: IdClock,
        now: Instant,
    ) -> bool {
        let before = self.peers.len();
        self.peers
            .retain(|node, _| others.iter().any(|member| member.node == *node));
        let mut must_sweep = self.peers.len() < before;
        let has_risen = std::mem::replace(&mut self.highest, highest) != highest;
        let is_explained = own == highest || others.iter().any(|member| member.clock == highest);
        let is_older = |time, limit| now.saturating_duration_since(time) >= limit;
        must_sweep |= has_risen && !is_explained;
        must_sweep |= has_risen && is_older(*self.trusted_since.get_or_insert(now), TRUST);
        for member in others {
            let peer = self.peers.entry(member.node).or_default();
            peer.awaited = peer.awaited.filter(|(clock, _)| *clock > peer.covered);
            if member.clock > peer.covered {
                let (_, since) = *peer.awaited.get_or_insert((member.clock, now));
                // A node without a link sends no notice.
                must_sweep |= peer.serial.is_none() || is_older(since, PATIENCE);
            }
        }
        if must_sweep {
            self.trusted_since = Some(now);
            for member in others {
                let peer = self.peers.entry(member.node).or_default();
                peer.covered = peer.covered.max(member.clock);
            }
        }
        must_sweep
    }
}

#[cfg(test)]
mod tests {
    use zctor::sim::Sim;

    use super::*;

    fn receive(coverage: &mut Coverage, serial: u64, clock: i64, claims: i64) -> bool {
        let notice = Notice {
            node: NodeId(7),
            serial,
            clock: IdClock(clock),
            claims,
            lanes: Vec::new(),
            offers: Vec::new(),
        };
        coverage.receive(&notice, &Directory::default())
    }

    #[test]
    fn first_notice_a_gap_and_other_owners_cause_a_sweep() {
        let mut coverage = Coverage::default();
        let notices = [(1, 0), (2, 0), (4, 0), (5, 0), (6, 1)];
        let sweeps = notices.map(|(serial, claims)| receive(&mut coverage, serial, 1, claims));
        assert_eq!(sweeps, [true, false, true, false, true]);
    }

    #[test]
    fn clock_that_no_notice_reaches_causes_one_sweep() {
        let (mut coverage, start) = (Coverage::default(), Sim::new(0).system().now());
        let observe = |coverage: &mut Coverage, clock, ticks: u32| {
            let clock = IdClock(clock);
            let member = Member {
                node: NodeId(7),
                clock,
                ..Member::default()
            };
            coverage.observe(&[&member], IdClock(0), clock, start + ticks * PATIENCE)
        };
        assert!(observe(&mut coverage, 1, 0), "it may have no link");
        receive(&mut coverage, 1, 1, 0);
        assert!(!observe(&mut coverage, 2, 1), "its notice is on the way");
        receive(&mut coverage, 2, 2, 0);
        let sweeps = [2, 3, 4].map(|ticks| observe(&mut coverage, 3, ticks));
        assert_eq!(sweeps, [false, true, false]);
        assert!(
            coverage.observe(&[], IdClock(0), IdClock(3), start),
            "it has left"
        );
    }
}
