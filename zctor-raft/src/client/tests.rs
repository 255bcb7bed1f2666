//! Tests of a lane of commands against a machine, over a network that the test controls.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bytes::Bytes;
use zctor::extend::RouteError;

use super::lane::{Access, GIVE_UP_AFTER, Lane};
use crate::machine::format::{Outcome, Response, encode};
use crate::machine::tests::Group;
use crate::network::{Call, CallError};

struct Bench {
    lane: Lane,
    group: Group,
    now: Instant,
    /// The requests that have not arrived, with their numbers and nodes.
    sent: Vec<(u64, String, Bytes)>,
}

impl Bench {
    /// Returns a lane with an open session.
    fn new() -> Bench {
        let now = Instant::now();
        let lane = Lane::new(Access::Command, "Echo", "a", 30, 16 << 20, now);
        let mut bench = Bench {
            lane,
            group: Group::new(),
            now,
            sent: Vec::new(),
        };
        bench.push(0);
        bench.deliver_all();
        bench.lane.window.settled.clear();
        bench
    }

    fn push(&mut self, id: u64) {
        self.lane
            .window
            .push(id, id.to_string().into(), Some("Echo"), self.now);
        self.pass(Duration::ZERO);
    }

    fn pass(&mut self, time: Duration) {
        self.now += time;
        self.lane.tick(self.now);
        let nodes = || ["a", "b", "c"].map(String::from).into();
        while let Some((request, node, Call::Propose(bytes))) =
            self.lane.next(u64::MAX, self.now, &nodes)
        {
            self.sent.push((request, node.to_owned(), bytes));
        }
    }

    /// Ends a request: the group gets it if it `arrives`, and the lane gets `error` or the response.
    fn end(&mut self, place: usize, arrives: bool, error: Option<CallError>) {
        let (request, _, bytes) = self.sent.remove(place);
        let response = arrives.then(|| self.group.propose(&bytes));
        self.lane.receive(
            request,
            error.map_or_else(|| Ok(response.unwrap()), Err),
            self.now,
        );
        self.pass(Duration::ZERO);
    }

    fn deliver_all(&mut self) {
        for _ in 0..10_000 {
            if !self.sent.is_empty() {
                self.end(0, true, None);
            } else if let Some(at) = self.lane.wake_at(self.now) {
                assert!(at < self.now + Duration::from_secs(3), "the lane is stuck");
                self.pass(at - self.now);
            } else {
                return;
            }
        }
        panic!("the lane never comes to rest");
    }

    fn expire_session(&mut self) {
        self.group.time += Duration::from_secs(7200);
        self.group.open();
    }
}

#[test]
fn random_faults_keep_order_and_never_apply_twice() {
    let mut seen = [0; 3];
    for seed in 0..300_u64 {
        let (mut bench, mut state, mut last) = (Bench::new(), seed, 0);
        let mut draw = |below: usize| {
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            (state >> 33) as usize % below
        };
        let mut withdrawn = Vec::new();
        for _ in 0..300 {
            let place = draw(bench.sent.len().max(1));
            match draw(100) {
                0..30 => {
                    last += 1;
                    bench.push(last);
                    if last % 5 == 0 {
                        bench.lane.window.exempt(last);
                    }
                }
                30..40 => bench.pass(Duration::from_millis(draw(600) as u64)),
                40 => bench.pass(GIVE_UP_AFTER),
                41 => bench.expire_session(),
                42..45 => {
                    bench.lane.window.withdraw(last);
                    withdrawn.push(last);
                }
                _ if bench.sent.is_empty() => {}
                45 => bench.end(place, false, Some(CallError::DiskFull)),
                46..55 => bench.end(place, false, Some(CallError::NotLeader(None))),
                55..65 => bench.end(place, draw(2) == 0, Some(CallError::Unknown)),
                _ => bench.end(place, true, None),
            }
        }
        bench.deliver_all();
        let number = |text: &Bytes| str::from_utf8(text).unwrap().parse::<u64>().unwrap();
        let applied: Vec<_> = bench.group.applied().iter().map(number).collect();
        assert!(
            applied.is_sorted_by(|a, b| a < b),
            "seed {seed}: {applied:?}"
        );
        let results: BTreeMap<_, _> = bench.lane.window.settled.drain(..).collect();
        for id in 1..=last {
            match (results.get(&id), applied.contains(&id)) {
                (Some(Ok(Outcome::Reply(reply))), true) if number(reply) == id => seen[0] += 1,
                (Some(Err(RouteError::Unavailable(_))), false) => seen[1] += 1,
                (Some(Err(RouteError::OutcomeUnknown(_))), _) => seen[2] += 1,
                (None, _) if withdrawn.contains(&id) => {}
                other => panic!("seed {seed}, command {id}: {other:?}"),
            }
        }
    }
    assert!(seen.iter().all(|count| *count > 100), "{seen:?}");
}

#[test]
fn idle_session_expires_without_an_error() {
    let mut bench = Bench::new();
    bench.expire_session();
    (1..4).for_each(|id| bench.push(id));
    bench.deliver_all();
    assert_eq!(bench.group.applied(), ["0", "1", "2", "3"]);
    assert!(bench.lane.window.settled.iter().all(|(_, it)| it.is_ok()));
}

#[test]
fn slow_leader_gets_no_copy_and_its_late_answer_counts() {
    let mut bench = Bench::new();
    bench.push(1);
    bench.pass(Duration::from_secs(1));
    assert_eq!(bench.sent[1].1, "b");
    bench.end(1, false, Some(CallError::NotLeader(Some("a".into()))));
    assert_eq!(bench.sent.len(), 1);
    bench.pass(Duration::from_secs(1));
    assert_eq!(bench.sent[1].1, "c");
    bench.end(0, true, None);
    assert_eq!(
        bench.lane.window.settled,
        [(1, Ok(Outcome::Reply("1".into())))]
    );
}

#[test]
fn full_disk_refuses_pipelined_commands_as_not_applied() {
    let mut bench = Bench::new();
    (1..4).for_each(|id| bench.push(id));
    while !bench.sent.is_empty() {
        bench.end(0, false, Some(CallError::DiskFull));
    }
    let settled = &bench.lane.window.settled;
    assert_eq!(settled.len(), 3);
    assert!(
        settled
            .iter()
            .all(|(_, it)| matches!(it, Err(RouteError::Unavailable(_)))),
        "{settled:?}"
    );
}

#[test]
fn replies_beyond_one_response_are_fetched_again() {
    let mut bench = Bench::new();
    for id in 1..4 {
        bench.lane.window.push(id, "large".into(), None, bench.now);
    }
    bench.pass(Duration::ZERO);
    bench.deliver_all();
    assert_eq!(
        (bench.group.applied().len(), bench.lane.window.settled.len()),
        (4, 3)
    );
}

#[test]
fn query_behind_slow_commands_is_given_up_only_when_they_stall() {
    let mut bench = Bench::new();
    let mut queries = Lane::new(Access::Query, "Echo", "a", 30, 16 << 20, bench.now);
    (1..3).for_each(|id| bench.push(id));
    queries.window.push(3, "get".into(), None, bench.now);
    bench.pass(GIVE_UP_AFTER / 2);
    bench.end(0, true, None);
    queries.wait_behind(&bench.lane);
    queries.tick(bench.now + GIVE_UP_AFTER / 2);
    assert_eq!(queries.window.settled, []);
    queries.tick(bench.now + GIVE_UP_AFTER);
    assert!(matches!(
        queries.window.settled[..],
        [(3, Err(RouteError::Unavailable(_)))]
    ));
}

#[test]
fn pipelined_asks_with_large_replies_lose_none() {
    let mut bench = Bench::new();
    bench.lane = Lane::new(Access::Command, "Echo", "a", 1 << 20, 16 << 20, bench.now);
    for id in 0..80 {
        bench
            .lane
            .window
            .push(id, "large".into(), Some("Pop"), bench.now);
    }
    bench.pass(Duration::ZERO);
    bench.deliver_all();
    let results = bench.lane.window.settled.iter();
    assert_eq!(
        results
            .filter(|(_, it)| matches!(it, Ok(Outcome::Reply(_))))
            .count(),
        80
    );
}

#[test]
fn stale_query_leaves_the_local_replica_only_if_that_refuses() {
    let (now, nodes) = (Instant::now(), || vec!["a".to_owned(), "b".to_owned()]);
    let mut lane = Lane::new(Access::Stale, "Echo", "a", 30, 16 << 20, now);
    lane.window.push(1, "get".into(), None, now);
    assert!(matches!(lane.next(9, now, &nodes), Some((1, "a", _))));
    let now = now + Duration::from_secs(10);
    lane.tick(now);
    assert!(lane.next(9, now, &nodes).is_none());
    lane.receive(1, Err(CallError::NotSent), now);
    assert!(matches!(lane.next(9, now, &nodes), Some((2, "b", _))));
    let response = encode(&Response::Outcomes(vec![Outcome::Done]));
    lane.receive(2, Ok(response.into()), now);
    lane.window.push(2, "get".into(), None, now);
    assert!(matches!(lane.next(9, now, &nodes), Some((3, "a", _))));
}
