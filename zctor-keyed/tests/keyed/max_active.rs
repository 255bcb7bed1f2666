//! Evictions, and keys that wait because of `max_active`.

use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_keyed::prelude::*;

use crate::room::{Log, Room, active, simulate};
use crate::support::{rounds, with_causes};
use crate::{MS, SECOND};

pub fn at_most(limit: usize, system: &System) -> (Keyed<Room>, Log) {
    let (rooms, log) = (Room::keyed_builder().max_active(limit), Log::default());
    (rooms.build(system, log.factory()), log)
}

#[test]
fn least_recently_used_key_is_evicted() {
    simulate(|system| async move {
        let (rooms, _) = at_most(3, &system);
        let mut model = Vec::new();
        for _ in 0..40 {
            let key = (system.random() % 6).to_string();
            rooms.get(&*key).name().await.unwrap();
            system.sleep(MS).await;
            model.retain(|other| *other != key);
            model.insert(0, key);
            model.truncate(3);
            let mut expected = model.clone();
            expected.sort();
            assert_eq!(active(&rooms), expected);
        }
    });
}

#[test]
fn order_of_use_holds_while_the_clock_stands_still() {
    for seed in 0..rounds(80) {
        let sim = Sim::new(seed);
        let (rooms, _) = at_most(2, sim.system());
        for key in ["a", "b", "a", "c"] {
            sim.block_on(rooms.get(key).name()).unwrap().unwrap();
            // A use counts when the actor has nothing more to do, which is after its reply.
            sim.run_until_idle();
        }
        assert_eq!(sim.elapsed(), Duration::ZERO, "seed {seed}");
        assert_eq!(active(&rooms), ["a", "c"], "seed {seed}");
    }
}

#[test]
fn limit_of_zero_is_one_and_the_evicted_state_stops_first() {
    simulate(|system| async move {
        let (rooms, log) = at_most(0, &system);
        rooms.get("a").name().await.unwrap();
        rooms.get("b").name().await.unwrap();
        assert_eq!(log.take(), ["make a", "stop a []", "make b"]);
    });
}

#[test]
fn busy_keys_are_not_evicted() {
    simulate(|system| async move {
        let (rooms, _) = at_most(3, &system);
        let _waiting = rooms.get("a").wait().send();
        rooms.get("b").work(SECOND).unwrap();
        for key in ["c", "d"] {
            system.sleep(MS).await;
            rooms.get(key).name().await.unwrap();
        }
        assert_eq!(active(&rooms), ["a", "b", "d"]);
        assert_eq!(system.elapsed(), 2 * MS);
    });
}

#[test]
fn waiting_keys_start_in_order_when_a_busy_one_is_done() {
    simulate(|system| async move {
        let (rooms, log) = at_most(1, &system);
        rooms.get("a").work(SECOND).unwrap();
        for key in ["b", "c"] {
            system.sleep(MS).await;
            rooms.get(key).say(1).unwrap();
        }
        assert_eq!(rooms.active_count(), 3);
        assert_eq!(rooms.get("c").history().await.unwrap(), [1]);
        assert_eq!(system.elapsed(), SECOND);
        let expected = ["make a", "stop a []", "make b", "stop b [1]", "make c"];
        assert_eq!(log.take(), expected);
    });
}

#[test]
fn key_that_waits_too_long_fails_with_the_reason() {
    simulate(|system| async move {
        let (rooms, _) = at_most(1, &system);
        let waiting = rooms.get("a").wait().send();
        system.sleep(MS).await;
        let error = with_causes(rooms.get("b").name().await.unwrap_err());
        assert!(error.contains("`max_active` allows stayed busy"), "{error}");
        assert_eq!(system.elapsed(), 30 * SECOND + MS);
        drop(waiting);
        assert_eq!(rooms.get("b").name().await.unwrap(), "b");
    });
}

#[test]
fn slow_stop_of_an_evicted_key_delays_no_other_key() {
    simulate(|system| async move {
        let log = Log::default();
        let rooms = Room::keyed_builder()
            .max_active(3)
            .build(&system, move |key| {
                let stop_time = if &*key == "a" {
                    5 * SECOND
                } else {
                    Default::default()
                };
                let mut state = log.state(key);
                state.stop_time = stop_time;
                state
            });
        for key in ["a", "b", "c", "d", "e", "f"] {
            rooms.get(key).name().await.unwrap();
            system.sleep(MS).await;
        }
        assert!(system.elapsed() < 100 * MS, "{:?}", system.elapsed());
    });
}
