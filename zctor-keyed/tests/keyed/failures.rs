//! Crashes, backoff, and starts that fail.

use std::error::Error;
use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::sim::SimSystem;
use zctor_keyed::prelude::*;

use crate::room::{Room, RoomState, rooms, simulate};
use crate::support::with_causes;
use crate::{MS, SECOND};

/// Crashes the key `a` several times without keeping a handle, and returns the time until it starts again.
async fn backoff(system: &SimSystem, rooms: &Keyed<Room>, crashes: u32) -> Duration {
    for _ in 0..crashes {
        rooms.get("a").crash().unwrap();
        rooms.get("a").stopped().await;
    }
    let crashed = system.elapsed();
    rooms.get("a").name().await.unwrap();
    system.elapsed() - crashed
}

#[test]
fn crash_leaves_queued_messages_to_a_new_state() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        let room = rooms.get("a");
        room.say(1).unwrap();
        room.crash().unwrap();
        room.say(2).unwrap();
        room.crash().unwrap();
        room.say(3).unwrap();
        room.say(4).unwrap();
        assert_eq!(room.history().await.unwrap(), [3, 4]);
        let log = log.take().join(", ");
        let expected = "make a, make a, restart after 1, make a, restart after 2";
        assert_eq!(log, expected);
    });
}

#[test]
fn backoff_doubles_from_10_ms_to_2_s_and_a_success_resets_it() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        for (crashes, most) in [(1, 10), (2, 20), (5, 160), (20, 2000), (1, 10)] {
            let (delay, most) = (backoff(&system, &rooms, crashes).await, most * MS);
            assert!(
                most / 2 <= delay && delay <= most + MS,
                "{delay:?}, {most:?}"
            );
            system.sleep(MS).await;
        }
    });
}

#[test]
fn crashes_of_one_key_do_not_affect_another() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        rooms.get("b").say(1).unwrap();
        for _ in 0..20 {
            rooms.get("a").crash().unwrap();
        }
        system.sleep(5 * SECOND).await;
        assert_eq!(rooms.get("b").history().await.unwrap(), [1]);
        assert_eq!(rooms.get("c").name().await.unwrap(), "c");
        assert_eq!(system.elapsed(), 5 * SECOND);
        assert_eq!(rooms.get("a").name().await.unwrap(), "a");
    });
}

#[test]
fn failed_factory_gives_its_error_to_all_callers_and_is_tried_again() {
    simulate(|system| async move {
        let is_down = AtomicBool::new(true);
        let rooms = Room::keyed_from(&system, move |_| {
            std::future::ready(match is_down.swap(false, SeqCst) {
                true => Err(io::Error::other("the database is down")),
                false => Ok(RoomState::default()),
            })
        });
        let room = rooms.get("lobby");
        room.say(1).unwrap();
        for ask in [room.name().send(), room.name().send()] {
            let error = ask.await.unwrap_err();
            assert!(error.is_stopped(), "{error}");
            assert!(error.to_string().contains(r#"Room["lobby"]"#), "{error}");
            let mut causes = std::iter::successors(error.source(), |&cause| cause.source());
            assert!(causes.any(|cause| cause.is::<io::Error>()), "{error:?}");
        }
        system.sleep(MS).await;
        assert_eq!(room.dropped(), 2);
        assert_eq!(room.history().await.unwrap(), [1]);
        assert!(system.elapsed() >= 5 * MS);
    });
}

#[test]
fn failed_on_start_or_panicking_factory_gives_its_error_to_the_caller() {
    simulate(|system| async move {
        let rooms = Room::keyed_builder().max_active(1).build(&system, |key| {
            assert!(&*key != "cellar", "the cellar is flooded");
            let mut state = RoomState::default();
            state.fails_to_start = &*key == "attic";
            state
        });
        for (key, why) in [("cellar", "is flooded"), ("attic", "is locked")] {
            let error = rooms.get(key).name().await.unwrap_err();
            assert!(error.is_stopped(), "{error}");
            assert!(!error.to_string().contains(why), "{error}");
            assert!(with_causes(error).contains(why));
        }
        assert_eq!(rooms.get("hall").name().await.unwrap(), "hall");
    });
}

#[test]
fn errors_and_traces_name_the_key() {
    let sim = zctor::sim::Sim::builder(1).trace(true).build();
    let (rooms, _) = rooms(sim.system());
    let error = rooms.get("lobby").wait().timeout(MS).wait().unwrap_err();
    for text in [error.to_string(), sim.trace().to_string()] {
        assert!(text.contains(r#"Room["lobby"]"#), "{text}");
    }
}

#[test]
fn backlog_with_crashes_between_good_messages_is_worked_off() {
    simulate(|system| async move {
        let room = rooms(&system).0.get("a");
        for line in 0..20 {
            room.say(line).unwrap();
            room.crash().unwrap();
        }
        room.name().await.unwrap();
        assert!(system.elapsed() <= 200 * MS, "{:?}", system.elapsed());
    });
}
