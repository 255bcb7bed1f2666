//! The nodes that have gone, and which of them the cluster still misses.

use std::collections::VecDeque;
use std::time::Duration;

use super::limits::MAX_PEERS;

/// The time for which a lost node is missed. It is dialed for just as long.
pub(super) const MISSED_FOR: Duration = Duration::from_secs(3600);
/// The time in which a node that was stopped on purpose may be expected back.
const RESTART_TIME: Duration = Duration::from_secs(120);
/// A node that stops so soon after its join, such as a job or a tool, has not replaced a lost one.
const VISIT: Duration = Duration::from_secs(300);
/// The number of departures that are kept, unless more nodes are missed.
const KEPT: usize = 100;

/// A node that has gone, and has not come back.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Departure {
    pub(crate) name: String,
    pub(crate) ago: Duration,
    pub(crate) reason: String,
    /// True if the node went without notice, has no successor, and is not forgotten yet.
    pub(crate) is_missed: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Manner {
    /// The node has said goodbye, or has announced its shutdown.
    Orderly,
    Lost,
}

struct Record {
    name: String,
    time: Duration,
    reason: String,
    manner: Manner,
    /// The node with a new name that has joined since this one was lost, and the time of its join.
    successor: Option<(String, Duration)>,
}

impl Record {
    fn is_missed(&self, now: Duration) -> bool {
        self.manner == Manner::Lost && self.successor.is_none() && now < self.time + MISSED_FOR
    }
}

#[derive(Default)]
pub(super) struct Departures {
    /// The oldest first.
    records: VecDeque<Record>,
    /// The number of sessions that have ended without notice.
    pub(super) losses: u64,
}

impl Departures {
    pub(super) fn departed(&mut self, now: Duration, name: &str, manner: Manner, reason: String) {
        self.losses += u64::from(manner == Manner::Lost);
        if manner == Manner::Orderly {
            let is_visitor = |(successor, joined): &mut (String, Duration)| {
                successor == name && now < *joined + VISIT
            };
            for record in &mut self.records {
                record.successor.take_if(is_visitor);
            }
        }
        self.records.push_back(Record {
            name: name.to_owned(),
            time: now,
            reason,
            manner,
            successor: None,
        });
        while self.records.len() > KEPT {
            let settled = self
                .records
                .iter()
                .position(|record| !record.is_missed(now));
            let Some(index) = settled.or((self.records.len() > MAX_PEERS).then_some(0)) else {
                break;
            };
            self.records.remove(index);
        }
    }

    /// Notes a new session. A StatefulSet restarts a pod under its name, whereas a Deployment
    /// replaces it under a new one. So a new name takes the place of the node that was lost first.
    pub(super) fn joined(&mut self, now: Duration, name: &str) {
        if let Some(index) = self.records.iter().position(|record| record.name == name) {
            self.records.remove(index);
        } else if let Some(lost) = self.records.iter_mut().find(|record| record.is_missed(now)) {
            lost.successor = Some((name.to_owned(), now));
        }
    }

    /// Returns the time at which the node was stopped on purpose, unless it is back.
    pub(super) fn stopped_at(&self, name: &str) -> Option<Duration> {
        let record = self.records.iter().find(|record| record.name == name)?;
        (record.manner == Manner::Orderly).then_some(record.time)
    }

    /// Returns true if the node was stopped on purpose a short time ago, and is not back yet.
    pub(super) fn may_be_restarting(&self, now: Duration, name: &str) -> bool {
        (self.orderly_since(now)).any(|record| record.name == name)
    }

    /// Like [`may_be_restarting`](Self::may_be_restarting), for any node.
    pub(super) fn any_may_be_restarting(&self, now: Duration) -> bool {
        self.orderly_since(now).next().is_some()
    }

    fn orderly_since(&self, now: Duration) -> impl Iterator<Item = &Record> {
        let recent =
            (self.records.iter().rev()).take_while(move |record| now < record.time + RESTART_TIME);
        recent.filter(|record| record.manner == Manner::Orderly)
    }

    pub(super) fn list(&self, now: Duration) -> Vec<Departure> {
        let departure = |record: &Record| Departure {
            name: record.name.clone(),
            ago: now.saturating_sub(record.time),
            reason: record.reason.clone(),
            is_missed: record.is_missed(now),
        };
        self.records.iter().map(departure).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::ZERO;

    fn missed(departures: &Departures, now: Duration) -> Vec<String> {
        let missed = departures
            .list(now)
            .into_iter()
            .filter(|gone| gone.is_missed);
        missed.map(|gone| gone.name).collect()
    }

    #[test]
    fn only_a_new_name_takes_the_place_of_a_lost_node() {
        let mut departures = Departures::default();
        departures.departed(START, "a", Manner::Lost, String::new());
        departures.departed(START, "b", Manner::Lost, String::new());
        departures.departed(START, "c", Manner::Orderly, String::new());
        assert!(departures.may_be_restarting(START, "c"));
        assert!(!departures.may_be_restarting(START, "b"));
        assert!(!departures.may_be_restarting(RESTART_TIME, "c"));
        departures.joined(START, "c");
        assert_eq!(missed(&departures, START), ["a", "b"]);
        departures.joined(START, "d");
        assert_eq!(missed(&departures, START), ["b"]);
        departures.joined(START, "a");
        assert_eq!(missed(&departures, START), ["b"]);
        assert!(missed(&departures, MISSED_FOR).is_empty());
    }

    #[test]
    fn short_visit_replaces_no_lost_node() {
        let mut departures = Departures::default();
        departures.departed(START, "db", Manner::Lost, String::new());
        for (name, stay, expected) in [("job", VISIT / 2, 1), ("db-2", VISIT, 0)] {
            departures.joined(START, name);
            departures.departed(stay, name, Manner::Orderly, String::new());
            assert_eq!(missed(&departures, stay).len(), expected, "{name}");
        }
    }

    #[test]
    fn many_departures_take_bounded_memory_and_displace_no_lost_node() {
        let mut departures = Departures::default();
        departures.departed(START, "lost", Manner::Lost, String::new());
        for (manner, kept) in [(Manner::Orderly, KEPT), (Manner::Lost, MAX_PEERS)] {
            assert_eq!(missed(&departures, START), ["lost"]);
            for index in 0..1000 {
                departures.departed(START, &format!("{kept}-{index}"), manner, String::new());
            }
            assert_eq!(departures.records.len(), kept);
        }
    }
}
