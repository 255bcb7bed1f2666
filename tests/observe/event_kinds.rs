//! Readers of some kinds of events.

use zctor::prelude::*;
use zctor::{EventKind, EventKinds, Events};

use crate::crew::Hand;
use crate::house::{BACKOFF, Caller, Phone, hand, house, quiet};
use crate::support::{rounds, within};

/// Returns the variants of the events that are there.
fn variants(events: &mut Events) -> Vec<String> {
    let texts = events.try_iter().map(|event| format!("{:?}", event.kind()));
    texts
        .map(|text| text.chars().take_while(char::is_ascii_alphabetic).collect())
        .collect()
}

#[actor(mailbox = 1, overflow = drop_newest)]
enum Slot {
    Put,
}

#[handlers]
impl SlotActor for Phone {
    fn put(&mut self) {}
}

#[test]
fn unwanted_events_are_not_recorded() {
    within(30, || {
        let sim = quiet(1);
        let mut crashes = sim.system().events_of(EventKinds::CRASHES);
        drop(sim.system().events());
        for number in 1..=3 {
            Hand::spawn(sim.system(), hand()).fail().unwrap();
            let event = crashes.next().wait().unwrap().unwrap();
            assert!(matches!(event.kind(), EventKind::Crashed(_)));
            assert_eq!(event.number(), number);
        }
    });
}

#[test]
fn capacity_and_missed_count_only_the_kinds_of_the_reader() {
    within(30, || {
        let sim = quiet(1);
        let mut all = sim.system().events();
        let crashes = |capacity| {
            sim.system()
                .events_of(EventKinds::CRASHES)
                .capacity(capacity)
        };
        let (mut two, mut three) = (crashes(2), crashes(3));
        for _ in 0..5 {
            Hand::spawn(sim.system(), hand()).fail().unwrap();
            sim.run_until_idle();
        }
        assert_eq!(all.try_iter().count(), 15);
        for (reader, missed, numbers) in [
            (&mut two, 3, &[8, 11, 14][..]),
            (&mut three, 2, &[5, 8, 11, 14]),
        ] {
            let events = Vec::from_iter(reader.try_iter());
            assert!(matches!(events[0].kind(), EventKind::Missed(count) if *count == missed));
            assert_eq!(
                Vec::from_iter(events.iter().map(|event| event.number())),
                numbers
            );
        }
    });
}

#[test]
fn readers_of_restarts_and_kills_get_no_ordinary_starts_and_stops() {
    within(30, || {
        let (sim, house, _) = house(1);
        let mut restarts = sim.system().events_of(EventKinds::RESTARTS);
        let mut kills = sim.system().events_of(EventKinds::KILLS);
        house.start_guest().wait().unwrap().stop();
        sim.run_until_idle();
        assert!(restarts.try_next().is_none());
        for _ in 0..3 {
            house.hall().kill();
            sim.advance(BACKOFF);
            let group = [
                "Exited",
                "ChildExited",
                "Exited",
                "ChildStarted",
                "ChildStarted",
            ];
            assert_eq!(variants(&mut restarts), group);
            assert_eq!(variants(&mut kills), ["Exited"]);
        }
        house.hall().fail().unwrap();
        sim.advance(BACKOFF);
        let last = restarts.try_iter().last().unwrap().to_string();
        assert!(last.contains("House#1 was shut down: gave up"), "{last}");
    });
}

#[test]
fn merged_drops_are_the_same_for_all_readers() {
    within(30, || {
        let sim = quiet(1);
        let (mut all, mut drops) = (
            sim.system().events(),
            sim.system().events_of(EventKinds::DROPS),
        );
        let slot = Slot::spawn(sim.system(), Phone);
        let read =
            |events: &mut Events| Vec::from_iter(events.try_iter().map(|event| event.to_string()));
        let mut seen = Vec::new();
        for _ in 0..2 {
            (0..4).for_each(|_| slot.put().unwrap());
            seen.append(&mut read(&mut drops));
        }
        assert!(
            seen[0].contains("dropped 3") && seen[1].contains("dropped 4"),
            "{seen:?}"
        );
        assert_eq!(read(&mut all), seen);
    });
}

#[test]
fn each_broken_circle_is_one_event() {
    within(30, || {
        for seed in 0..rounds(1_000) {
            let sim = quiet(seed);
            let mut events = sim.system().events_of(EventKinds::DEADLOCKS);
            let ring = Vec::from_iter((0..=seed % 4).map(|_| Caller::spawn(sim.system(), Phone)));
            for _ in 0..2 {
                for (caller, next) in ring.iter().zip(ring.iter().cycle().skip(1)) {
                    caller.call(next.clone()).wait().unwrap();
                }
                sim.advance(BACKOFF);
                let event = events.try_next().unwrap();
                let EventKind::Deadlock { cycle, .. } = event.kind() else {
                    panic!("{event}");
                };
                assert_eq!(cycle.actors().len(), ring.len());
                assert_eq!(cycle.actors().next(), event.actor());
                assert!(events.try_next().is_none(), "seed {seed}");
            }
        }
    });
}
