//! The features of ordinary actors, in keyed ones.

use std::thread::{self, ThreadId};

use zctor::prelude::*;
use zctor_keyed::prelude::*;

use crate::room::{IDLE, Room, rooms, run, simulate, slow_to_stop};
use crate::support::{eventually, within};
use crate::{MS, SECOND, executors};

#[test]
fn priority_and_latest_apply_to_a_starting_and_a_stopping_key() {
    simulate(|system| async move {
        let (rooms, _) = slow_to_stop(&system, SECOND);
        let room = rooms.get("a");
        for _ in 0..2 {
            room.say(1).unwrap();
            room.title(2).unwrap();
            room.title(3).unwrap();
            room.shout(4).unwrap();
            assert_eq!(room.history().await.unwrap(), [4, 1, 3]);
            system.sleep(IDLE + MS).await;
        }
    });
}

#[test]
fn batch_that_is_being_collected_keeps_the_actor() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        for line in [1, 2, 3, 4] {
            rooms.get("a").bulk(line).unwrap();
        }
        system.sleep(2 * IDLE).await;
        rooms.get("a").bulk(5).unwrap();
        system.sleep(10 * IDLE).await;
        assert_eq!(log.take(), ["make a", "stop a [6, 9]"]);
    });
}

#[test]
fn message_that_ready_holds_back_keeps_the_actor() {
    simulate(|system| async move {
        let (rooms, log) = rooms(&system);
        let popped = rooms.get("a").pop().send();
        system.sleep(3 * IDLE).await;
        rooms.get("a").say(7).unwrap();
        assert_eq!(popped.await.unwrap(), 7);
        system.sleep(IDLE + MS).await;
        assert_eq!(log.take(), ["make a", "stop a []"]);
    });
}

#[test]
fn children_end_with_the_state() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        for _ in 0..2 {
            run(&rooms.get("a"), |ctx| {
                ctx.spawn_child(Guest::child(GuestState)).unwrap();
            });
            system.sleep(IDLE - MS).await;
            assert_eq!(system.actor_count(), 2);
            system.sleep(2 * MS).await;
            assert_eq!(system.actor_count(), 0);
        }
    });
}

#[test]
fn link_ends_only_the_current_states() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let (a, b) = (rooms.get("a"), rooms.get("b"));
        for (is_linked, expected) in [(true, &[][..]), (false, &[1])] {
            a.say(1).unwrap();
            b.name().await.unwrap();
            if is_linked {
                run(&a, |ctx| ctx.link(&ctx.keyed().get("b")));
            }
            a.name().await.unwrap();
            b.crash().unwrap();
            system.sleep(SECOND).await;
            assert_eq!(a.history().await.unwrap(), expected);
        }
    });
}

#[test]
fn monitor_of_an_incarnation_fires_when_the_state_stops() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let (a, b) = (rooms.get("a"), rooms.get("b"));
        b.name().await.unwrap();
        run(&a, |ctx| {
            let b = ctx.keyed().get("b");
            ctx.monitor_incarnation(&b, |_| Room::Say(1));
            ctx.monitor(&b, |_| Room::Say(2));
        });
        a.name().await.unwrap();
        b.stop();
        system.sleep(MS).await;
        assert_eq!(a.history().await.unwrap(), [1]);
        // Without a state and a handle, the actor has exited permanently.
        drop(b);
        system.sleep(MS).await;
        assert_eq!(a.history().await.unwrap(), [1, 2]);
    });
}

#[test]
fn topic_starts_a_subscriber_whose_handle_is_kept() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let (room, news) = (rooms.get("a"), system.topic::<u32>("news").unwrap());
        let _subscription = news.subscribe(room.recipient(Room::Say));
        for line in 0..2 {
            assert_eq!(news.publish(line).delivered(), 1);
            assert_eq!(room.history().await.unwrap(), [line]);
            system.sleep(2 * IDLE).await;
        }
    });
}

/// It has no `idle`, and a key that is a tuple.
#[actor(key = (u64, bool), thread = dedicated)]
enum Guest {
    #[reply(ThreadId)]
    Thread,
}

struct GuestState;

#[handlers]
impl GuestActor for GuestState {
    fn thread(&self) -> ThreadId {
        thread::current().id()
    }
}

#[test]
fn actor_without_idle_stays() {
    simulate(|system| async move {
        let guests = Guest::keyed(&system, |_| GuestState);
        guests.get((7, true)).thread().await.unwrap();
        system.sleep(100 * IDLE).await;
        assert_eq!(guests.active_keys(), [(7, true)]);
    });
}

#[test]
fn each_key_has_its_dedicated_thread() {
    within(5, || {
        let system = executors::system();
        let guests = Guest::keyed_builder().max_active(1);
        let guests = guests.build(&system, |_| GuestState);
        let (first, second) = (guests.get((1, true)), guests.get((2, true)));
        for _ in 0..3 {
            let threads = [&first, &second].map(|guest| guest.thread().wait().unwrap());
            assert_ne!(threads[0], threads[1]);
        }
        eventually("one is evicted", || guests.active_count() == 1);
        system.shutdown().wait().unwrap();
    });
}
