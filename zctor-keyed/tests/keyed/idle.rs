//! When an actor is idle, and what happens to messages while it stops.

use std::time::Duration;

use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::room::{IDLE, Log, Room, active, one_item, rooms, run, simulate, slow_to_stop};
use crate::{MS, SECOND};

/// Checks that the key `a` stops after exactly this time.
async fn assert_stops_in(time: Duration, system: &System, rooms: &Keyed<Room>) {
    system.sleep(time - MS).await;
    assert!(rooms.is_active("a"), "it has stopped early");
    system.sleep(2 * MS).await;
    assert!(!rooms.is_active("a"), "it has not stopped");
}

#[test]
fn each_message_begins_the_idle_time_again() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        for line in 0..3 {
            system.sleep(IDLE - MS).await;
            rooms.get("a").say(line).unwrap();
        }
        assert_stops_in(IDLE, &system, &rooms).await;
        assert_eq!(log.take(), ["make a", "stop a [0, 1, 2]"]);
    });
}

#[test]
fn each_key_has_its_own_idle_time_and_get_is_no_use() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        for key in ["b", "a", "b"] {
            rooms.get(key).say(1).unwrap();
            system.sleep(SECOND).await;
        }
        let _handle = rooms.get("a");
        assert_stops_in(IDLE - 2 * SECOND, &system, &rooms).await;
        assert_eq!(active(&rooms), ["b"]);
    });
}

#[test]
fn builder_overrides_the_idle_time() {
    simulate(|system| async move {
        let rooms = Room::keyed_builder().idle(SECOND);
        let rooms = rooms.build(&system, Log::default().factory());
        rooms.get("a").say(1).unwrap();
        assert_stops_in(SECOND, &system, &rooms).await;
    });
}

#[test]
fn extreme_idle_times_work() {
    simulate(|system| async move {
        for (idle, stays) in [(Duration::ZERO, false), (Duration::MAX, true)] {
            let rooms = Room::keyed_builder().idle(idle).start_timeout(idle);
            let rooms = rooms.build(&system, Log::default().factory());
            assert_eq!(rooms.get("a").name().await.unwrap(), "a");
            system.sleep(IDLE).await;
            assert_eq!(rooms.is_active("a"), stays);
        }
    });
}

#[test]
fn idle_time_begins_after_a_long_handler() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        rooms.get("a").name().await.unwrap();
        rooms.get("a").work(3 * IDLE).unwrap();
        assert_stops_in(4 * IDLE, &system, &rooms).await;
    });
}

#[test]
fn open_deferred_reply_keeps_the_actor() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let waiting = rooms.get("a").wait().send();
        system.sleep(3 * IDLE).await;
        rooms.get("a").answer().unwrap();
        waiting.await.unwrap();
        assert_stops_in(IDLE, &system, &rooms).await;
    });
}

#[test]
fn deferred_reply_without_a_caller_does_not_keep_the_actor() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let waited = rooms.get("a").wait().timeout(3 * IDLE).await;
        assert!(waited.unwrap_err().is_timeout());
        assert_stops_in(IDLE, &system, &rooms).await;
    });
}

#[test]
fn pipe_keeps_the_actor() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        run(&rooms.get("a"), |ctx| {
            ctx.pipe(ctx.system().sleep(3 * IDLE), |()| Room::Say(1));
        });
        assert_stops_in(4 * IDLE, &system, &rooms).await;
        assert_eq!(log.take(), ["make a", "stop a [1]"]);
    });
}

#[test]
fn stream_keeps_the_actor() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        run(&rooms.get("a"), |ctx| {
            ctx.attach(one_item(&ctx.system(), 3 * IDLE), |()| Room::Say(1));
        });
        assert_stops_in(4 * IDLE, &system, &rooms).await;
        assert_eq!(log.take(), ["make a", "stop a [1]"]);
    });
}

#[test]
fn timers_do_not_keep_the_actor_and_end_with_it() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        let room = rooms.get("a");
        run(&room, |ctx| {
            ctx.send_every(50 * SECOND, || Room::Say(1));
            ctx.send_after(IDLE + SECOND, Room::Say(2));
        });
        assert_stops_in(IDLE, &system, &rooms).await;
        room.say(3).unwrap();
        system.sleep(3 * IDLE).await;
        let expected = ["make a", "stop a [1, 1]", "make a", "stop a [3]"];
        assert_eq!(log.take(), expected);
    });
}

#[test]
fn pipe_of_a_timer_delays_the_stop_but_is_no_use() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        let save = |ctx: &mut Context<Room>| {
            ctx.pipe(ctx.system().sleep(2 * SECOND), |()| Room::Say(1));
        };
        run(&rooms.get("a"), move |ctx| {
            ctx.send_after(IDLE - SECOND, Room::Run(Box::new(save)));
        });
        assert_stops_in(IDLE + SECOND, &system, &rooms).await;
        assert_eq!(log.take(), ["make a", "stop a [1]"]);
    });
}

#[test]
fn messages_during_an_idle_stop_go_to_the_successor_in_order() {
    simulate(|system| async move {
        let (rooms, log) = slow_to_stop(&system, SECOND);
        rooms.get("a").say(0).unwrap();
        system.sleep(IDLE + MS).await;
        for line in 1..=5 {
            rooms.get("a").say(line).unwrap();
            system.sleep(300 * MS).await;
        }
        assert_eq!(rooms.get("a").history().await.unwrap(), [1, 2, 3, 4, 5]);
        assert_eq!(log.take(), ["make a", "stop a [0]", "make a"]);
    });
}
