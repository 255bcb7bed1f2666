//! Decides when another node is taken over. Clocks decide only that, and never what is safe.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::backend::roster::Member;

/// The time between two heartbeats of an idle node, and between two looks at the roster.
pub(super) const TICK: Duration = Duration::from_millis(300);

/// A node whose fence has stood still for so long gets no more shards. If its link is broken too, it
/// has most likely been killed.
const SUSPECT: Duration = Duration::from_secs(1);

/// The commit number of each member, and the time for which it has stood still.
#[derive(Default)]
pub(super) struct Watch(BTreeMap<i64, (i64, Duration)>);

impl Watch {
    /// `elapsed` is the time since the last look, if this node could commit meanwhile, and else zero.
    pub(super) fn look(&mut self, members: &[Member], elapsed: Duration) {
        // A long gap means that this node or the database was slow, which is not the others' fault.
        let elapsed = elapsed.min(2 * TICK);
        let seen = members.iter().map(|member| {
            let before = self.0.get(&member.node).filter(|it| it.0 == member.number);
            let still = before.map_or(Duration::ZERO, |(_, still)| *still + elapsed);
            (member.node, (member.number, still))
        });
        self.0 = seen.collect();
    }

    fn still_for(&self, node: i64) -> Duration {
        self.0.get(&node).map_or(Duration::ZERO, |it| it.1)
    }

    pub(super) fn is_lively(&self, node: i64) -> bool {
        self.still_for(node) < SUSPECT
    }

    pub(super) fn is_dead(&self, node: i64, is_linked: bool, failure_timeout: Duration) -> bool {
        let limit = if is_linked { failure_timeout } else { SUSPECT };
        self.still_for(node) >= limit.max(SUSPECT)
    }
}

/// Returns the milliseconds by which the database's clock is ahead of this machine's. The server has
/// read `server` between the local times `before` and `after`. A difference of up to a second from
/// `known` is ignored, so that the time does not jitter.
pub(super) fn skew(known: i64, server: i64, before: i64, after: i64) -> i64 {
    if (before - 1_000..=after + 1_000).contains(&(server - known)) {
        known
    } else {
        server - before.midpoint(after)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(5);

    fn member(number: i64) -> [Member; 1] {
        let node = 7;
        [Member {
            node,
            number,
            ..Member::default()
        }]
    }

    #[test]
    fn node_is_dead_sooner_if_its_link_is_broken() {
        let mut watch = Watch::default();
        let mut verdicts = |looks, number| {
            (0..looks).for_each(|_| watch.look(&member(number), TICK));
            [false, true].map(|is_linked| watch.is_dead(7, is_linked, LIMIT))
        };
        assert_eq!(verdicts(4, 1), [false, false]);
        assert_eq!(verdicts(1, 1), [true, false]);
        assert_eq!(verdicts(13, 1), [true, true]);
        assert_eq!(verdicts(1, 2), [false, false]);
    }

    #[test]
    fn own_pause_does_not_count_against_others() {
        let mut watch = Watch::default();
        watch.look(&member(1), TICK);
        watch.look(&member(1), 100 * LIMIT);
        assert!(watch.is_lively(7) && !watch.is_dead(7, false, LIMIT));
    }

    #[test]
    fn only_a_clock_that_is_off_by_over_a_second_is_corrected() {
        assert_eq!(skew(0, 10_900, 10_000, 10_010), 0);
        assert_eq!(skew(0, 12_000, 10_000, 19_000), 0);
        assert_eq!(skew(0, 70_005, 10_000, 10_010), 60_000);
        assert_eq!(skew(60_000, 70_500, 10_000, 10_010), 60_000);
        assert_eq!(skew(60_000, 10_005, 10_000, 10_010), 0);
    }
}
