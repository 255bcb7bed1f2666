//! One actor for each key, and handles that never go stale.

use std::sync::{Arc, Barrier};

use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::room::{IDLE, Room, RoomState, active, rooms, run, simulate, slow_to_stop};
use crate::support::{rounds, with_causes, within};
use crate::{MS, SECOND, executors};

#[test]
fn get_starts_nothing() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        let lobby = rooms.get("lobby");
        system.sleep(SECOND).await;
        assert!(log.take().is_empty() && !rooms.is_active("lobby"));
        assert_eq!((rooms.active_count(), system.actor_count()), (0, 0));
        assert_eq!(lobby.name().await.unwrap(), "lobby");
        assert_eq!(log.take(), ["make lobby"]);
        assert!(rooms.is_active("lobby"));
        assert_eq!(format!("{rooms:?}"), "Keyed(Room, 1 active)");
    });
}

#[test]
fn each_form_of_a_key_finds_the_same_actor() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let key = Arc::<str>::from("lobby");
        rooms.get("lobby").say(1).unwrap();
        rooms.get(&key).say(2).unwrap();
        rooms.clone().get(key).say(3).unwrap();
        assert_eq!(rooms.get("lobby").history().await.unwrap(), [1, 2, 3]);
        assert_eq!(rooms.get("Lobby").history().await.unwrap(), []);
    });
}

#[test]
fn two_calls_of_keyed_make_separate_actors() {
    simulate(|system| async move {
        let ((first, _), (second, _)) = (rooms(&system), rooms(&system));
        first.get("a").say(1).unwrap();
        assert_eq!(second.get("a").history().await.unwrap(), []);
    });
}

#[test]
fn first_messages_of_many_threads_start_one_state() {
    within(5, || {
        let system = executors::system();
        let rooms = Room::keyed_builder().idle(1000 * IDLE);
        let log = crate::room::Log::default();
        let rooms = rooms.build(&system, log.factory());
        let (keys, barrier) = (rounds(500), Barrier::new(4));
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for key in 0..keys {
                        barrier.wait();
                        rooms.get(&*key.to_string()).say(1).unwrap();
                    }
                });
            }
        });
        for key in 0..keys {
            let history = rooms.get(&*key.to_string()).history().wait();
            assert_eq!(history.unwrap(), [1; 4]);
        }
        assert_eq!(log.take().len() as u64, keys);
    });
}

#[test]
fn handle_outlives_idle_stop_crash_stop_and_kill() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let lobby = rooms.get("lobby");
        let recipient = lobby.recipient(Room::Say);
        for end in 0..4 {
            lobby.say(9).unwrap();
            lobby.history().await.unwrap();
            let stopped = lobby.stopped();
            match end {
                0 => {}
                1 => lobby.crash().unwrap(),
                2 => lobby.stop(),
                _ => lobby.kill(),
            }
            stopped.await;
            assert!(!rooms.is_active("lobby"));
            recipient.tell(end).unwrap();
            assert_eq!(lobby.history().await.unwrap(), [end]);
            assert_eq!(rooms.get("lobby").id(), lobby.id());
        }
    });
}

#[test]
fn stop_or_kill_of_an_inactive_key_does_nothing() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        let lobby = rooms.get("lobby");
        lobby.stop();
        lobby.kill();
        lobby.say(1).unwrap();
        assert_eq!(lobby.history().await.unwrap(), [1]);
        assert_eq!(log.take(), ["make lobby"]);
    });
}

#[test]
fn handler_reaches_other_keys() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        run(&rooms.get("a"), |ctx| ctx.keyed().get("b").say(1).unwrap());
        system.sleep(MS).await;
        assert_eq!(rooms.get("b").history().await.unwrap(), [1]);
    });
}

#[test]
fn active_keys_are_in_the_order_of_their_actors() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let _unused = rooms.get("unused");
        for key in ["c", "a", "d", "b"] {
            rooms.get(key).say(1).unwrap();
        }
        assert_eq!(rooms.active_keys(), ["c", "a", "d", "b"].map(Arc::from));
    });
}

#[test]
fn actors_outlive_their_keyed_until_they_are_idle() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        rooms.get("a").say(1).unwrap();
        drop(rooms);
        system.sleep(IDLE - MS).await;
        assert_eq!(log.take(), ["make a"]);
        system.sleep(2 * MS).await;
        assert_eq!(log.take(), ["stop a [1]"]);
    });
}

#[test]
fn shutdown_handles_accepted_messages_and_refuses_later_ones() {
    simulate(|system| async move {
        let (rooms, log) = slow_to_stop(&system, SECOND);
        let lobby = rooms.get("a");
        lobby.say(1).unwrap();
        lobby.stop();
        lobby.say(2).unwrap();
        system.shutdown().await.unwrap();
        assert_eq!(log.take(), ["make a", "stop a [1]", "make a", "stop a [2]"]);
        assert!(lobby.say(3).is_err());
        assert!(rooms.get("b").name().await.unwrap_err().is_stopped());
        assert!(active(&rooms).is_empty());
    });
}

#[test]
fn key_of_a_spawned_actor_panics_with_the_remedy() {
    simulate(|system| async move {
        let room = Room::spawn(&system, RoomState::default());
        let error = with_causes(room.name().await.unwrap_err());
        assert!(error.contains("start it with `Room::keyed("), "{error}");
    });
}
