//! Odd keys, floods, and factories that hang.

use std::future::pending;

use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_keyed::prelude::*;

use crate::max_active::at_most;
use crate::room::{Room, RoomState, rooms, simulate};
use crate::support::{with_causes, within};
use crate::traffic::{Books, Bounded, Note};
use crate::{MS, SECOND};

#[test]
fn empty_key_and_keys_in_any_script_work() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let keys = ["", " ", "\0", "é", "e\u{301}", "大厅", "غرفة", "🦀"];
        for key in keys {
            assert_eq!(rooms.get(key).name().await.unwrap(), key);
        }
        assert_eq!(rooms.active_count(), keys.len());
    });
}

#[test]
fn errors_cut_long_keys_and_escape_control_characters() {
    simulate(|system| async move {
        let (rooms, _) = rooms(&system);
        let long = "大".repeat(10_000);
        for (key, shown) in [(&*long, "大…]"), ("a\n\x1b[2J", r#"["a\n\u{1b}[2J"]"#)] {
            assert_eq!(rooms.get(key).name().await.unwrap(), key);
            let error = rooms.get(key).wait().timeout(MS).await.unwrap_err();
            let error = error.to_string();
            assert!(error.contains(shown) && error.len() < 300, "{error}");
        }
    });
}

#[test]
fn flood_for_a_starting_or_stopping_key_is_bounded_by_its_mailbox() {
    simulate(|system| async move {
        let books = Books::new(1, MS);
        let (state, clock) = (books.clone(), system.unowned());
        let tills = Bounded::keyed_from(&system, move |key| {
            let (state, loading) = (state.open(key, SECOND), clock.sleep(SECOND));
            async move {
                loading.await;
                Ok::<_, Failure>(state)
            }
        });
        let till = tills.get(7);
        for sender in 0..2 {
            for number in 0..100 {
                let told = till.put(Note { sender, number }).try_now();
                assert_eq!(told.is_ok(), number < 2);
            }
            // A sender that waits gets its turn.
            let number = 100;
            till.ask(Note { sender, number }).await.unwrap();
            till.stop();
            system.sleep(MS).await;
        }
        assert_eq!((books.handled().len(), till.dropped()), (6, 0));
    });
}

#[test]
fn hanging_factory_fails_at_the_start_timeout_and_blocks_no_other_key() {
    simulate(|system| async move {
        let rooms = Room::keyed_builder().start_timeout(SECOND);
        let rooms = rooms.build_from(&system, async |key: std::sync::Arc<str>| {
            if &*key == "stuck" {
                pending::<()>().await;
            }
            Ok::<_, Failure>(RoomState::default())
        });
        let stuck = rooms.get("stuck").name().send();
        rooms.get("other").name().await.unwrap();
        assert!(system.elapsed().is_zero());
        let error = with_causes(stuck.await.unwrap_err());
        assert!(error.contains("`start_timeout` of 1s"), "{error}");
        assert_eq!(system.elapsed(), SECOND);
    });
}

#[test]
fn hanging_factory_does_not_hang_the_shutdown() {
    simulate(|system| async move {
        let rooms = Room::keyed_from(&system, |_| pending::<Result<RoomState, Failure>>());
        let stuck = rooms.get("stuck").name().send();
        let error = system.shutdown().await.unwrap_err().to_string();
        assert!(error.contains(r#"Room["stuck"]"#), "{error}");
        assert!(stuck.await.unwrap_err().is_stopped());
        assert!(system.elapsed() < 12 * SECOND);
    });
}

#[test]
fn keys_beyond_the_waiting_line_are_refused_and_the_others_served() {
    within(20, || {
        let sim = Sim::builder(1).trace(false).build();
        let (rooms, log) = at_most(1, sim.system());
        let busy = rooms.get("busy").wait().send();
        sim.advance(MS);
        for key in 0..10_000 {
            rooms.get(&*key.to_string()).say(1).unwrap();
        }
        let late = rooms.get("late");
        assert!(matches!(
            late.say(7).unwrap_err().into_message(),
            Room::Say(7)
        ));
        let error = late.name().wait().unwrap_err();
        assert!(matches!(error, AskError::Unavailable { .. }), "{error}");
        assert!(error.to_string().contains("`max_active`"), "{error}");
        drop(busy);
        sim.advance(SECOND);
        late.name().wait().unwrap();
        let served = log.take().into_iter().filter(|line| line.ends_with("[1]"));
        assert_eq!(served.count(), 10_000);
    });
}
