//! A shutdown lets work finish, and then stops the actors so that each `on_stop` finds those that it needs.

use std::sync::{Arc, OnceLock};

use futures_util::future::join;
use zctor::prelude::*;
use zctor::{ExitReason, Topic};

use crate::scripted::{Cache, MS, NOW, SECOND, Stage, Store, act, note, pass, simulate, step};

#[test]
fn stage_delivers_its_backlog_to_an_older_and_a_younger_actor_and_to_a_topic() {
    simulate(async |scene| {
        let older = scene.store(scene.script("store")).recipient(Store::Note);
        let stage = scene.stage(scene.script("stage"));
        let younger = scene.cache(scene.script("cache")).recipient(Cache::Note);
        let topic = Topic::<String>::new();
        let _subscription = topic.subscribe(younger.clone());
        for _ in 0..20 {
            let topic = topic.clone();
            stage.run(pass(&older, "older")).unwrap();
            stage.run(pass(&younger, "younger")).unwrap();
            let publish = act(move |_| _ = topic.publish("news".to_owned()));
            stage.act(publish).unwrap();
        }
        scene.shut_down().await;
        let counts = ["older", "younger", "news"].map(|it| scene.count(it));
        assert_eq!((counts, scene.elapsed()), ([20; 3], NOW));
    });
}

#[test]
fn on_start_finds_another_actor_although_the_shutdown_has_begun() {
    simulate(async |scene| {
        let seat = Store::reserve(&scene.system);
        let store = seat.handle();
        let (settings, inner) = (scene.stage(scene.script("settings")), scene.clone());
        let script = scene.script("store").starting(move || {
            let ask = settings.ask(inner.work(SECOND, "read"));
            step(async { Ok(ask.await?) })
        });
        seat.spawn(script).unwrap();
        store.note("job".to_owned()).unwrap();
        scene.shut_down().await;
        let expected = ["read", "job", "stop settings", "stop store"];
        assert_eq!(scene.lines(), expected);
    });
}

#[test]
fn enums_stop_youngest_first_and_each_flush_is_handled_before_the_next_turn() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let script = scene.script("cache").flushing(store, "from cache");
        let cache = scene.cache(script).recipient(Cache::Note);
        let stage = scene.stage(scene.script("stage").flushing(cache, "from stage"));
        scene.shut_down().await;
        let expected = [
            "stop stage",
            "from stage",
            "stop cache",
            "from cache",
            "stop store",
        ];
        assert_eq!(scene.lines(), expected);
        assert!(matches!(stage.stopped().await, ExitReason::Shutdown));
    });
}

#[test]
fn flush_may_travel_from_an_old_actor_to_a_younger_one_that_still_runs() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store"));
        let cache = scene.cache(scene.script("cache")).recipient(Cache::Note);
        let inner = scene.clone();
        scene.stage(scene.script("stage").stopping(move || {
            let (store, slow) = (store.clone(), inner.work(SECOND, "stored"));
            let onward = pass(&cache, "cached");
            step(async move { Ok(store.run(slow).and_then(|()| store.run(onward))?) })
        }));
        scene.shut_down().await;
        let expected = ["stop stage", "stored", "cached", "stop cache", "stop store"];
        assert_eq!(scene.lines(), expected);
    });
}

#[test]
fn enum_is_as_old_as_its_oldest_live_actor() {
    for (is_alive, expected) in [
        (true, ["stop store", "stop stage"]),
        (false, ["stop stage", "stop store"]),
    ] {
        simulate(async move |scene| {
            let oldest = scene.stage(scene.script("oldest"));
            scene.store(scene.script("store"));
            scene.stage(scene.script("stage"));
            if !is_alive {
                oldest.stop();
                oldest.stopped().await;
            }
            scene.shut_down().await;
            let mut lines = scene.lines();
            lines.retain(|it| it != "stop oldest");
            assert_eq!(lines, expected);
        });
    }
}

#[test]
fn actors_of_one_enum_stop_together() {
    simulate(async |scene| {
        let inner = scene.clone();
        let script = scene.script("stage");
        let script = script.stopping(move || inner.work(SECOND, "saved"));
        (0..20).for_each(|_| _ = scene.stage(script.clone()));
        scene.shut_down().await;
        assert_eq!(scene.times("saved"), [SECOND; 20]);
    });
}

#[test]
fn mailbox_timers_and_spawns_work_until_the_turn_of_an_actor() {
    simulate(async |scene| {
        let script = scene.script("stage");
        let stage = scene.stage(script.first(|ctx| _ = ctx.send_after(SECOND, note("timer"))));
        let inner = scene.clone();
        let script = scene.script("store");
        let store = scene.store(script.stopping(move || inner.work(2 * SECOND, "saved")));
        let meanwhile = async {
            scene.system.sleep(500 * MS).await;
            assert!(scene.system.is_shutting_down());
            assert!(store.note("refused".to_owned()).is_err());
            stage.note("mail".to_owned()).unwrap();
            let late = scene.cache(scene.script("late"));
            late.note("spawned".to_owned()).unwrap();
        };
        join(scene.shut_down(), meanwhile).await;
        let times = ["mail", "spawned", "timer", "stop late", "stop stage"];
        let expected = [500, 500, 1_000, 2_000, 2_000].map(|it| vec![it * MS]);
        assert_eq!(times.map(|it| scene.times(it)), expected);
    });
}

#[test]
fn open_batch_is_handed_over_without_its_wait() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        scene.store(scene.script("store"));
        (0..3).for_each(|row| stage.row(row).unwrap());
        scene.system.sleep(SECOND).await;
        scene.shut_down().await;
        assert_eq!(scene.lines(), ["3 rows", "stop store", "stop stage"]);
        assert_eq!(scene.elapsed(), SECOND);
    });
}

#[test]
fn actor_and_pool_that_an_actor_has_spawned_stop_right_after_it() {
    for is_supervised in [false, true] {
        simulate(async move |scene| {
            let helpers = Arc::new(OnceLock::new());
            let (made, inner) = (Arc::clone(&helpers), scene.clone());
            let script = scene.script("owner").first(move |ctx| {
                let worker = inner.script("worker");
                let pool = Store::pool(&ctx.system(), 1, move |_| worker.clone());
                made.get_or_init(|| (pool, inner.cache(inner.script("helper"))));
            });
            // The test keeps the handle of the pool, so that the drop of the owner's state does not stop it.
            let found = Arc::clone(&helpers);
            let script = script.stopping(move || {
                let (pool, helper) = found.get().unwrap();
                pool.next().note("flush".to_owned()).unwrap();
                pass(&helper.recipient(Cache::Note), "flush")
            });
            scene.cache(scene.script("oldest"));
            let _tree = if is_supervised {
                Some(scene.tree(None, Some(script)).await)
            } else {
                scene.stage(script).started().await.unwrap();
                None
            };
            scene.shut_down().await;
            let expected = [
                "stop owner",
                "flush",
                "flush",
                "stop helper",
                "stop worker",
                "stop oldest",
            ];
            assert_eq!(scene.lines(), expected);
        });
    }
}

#[test]
fn actor_that_on_stop_spawns_does_its_work_before_older_actors_stop() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let inner = scene.clone();
        scene.stage(scene.script("stage").last(move |_| {
            let heir = inner.cache(inner.script("heir").flushing(store.clone(), "flush"));
            heir.run(inner.work(SECOND, "work")).unwrap();
        }));
        scene.shut_down().await;
        let expected = ["stop stage", "work", "stop heir", "flush", "stop store"];
        assert_eq!(scene.lines(), expected);
    });
}

#[test]
fn pool_stops_at_its_own_age() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let worker = scene.script("worker").flushing(store, "from worker");
        let pool = Stage::pool(&scene.system, 1, move |_| worker.clone());
        let to_pool = pool.next().recipient(Stage::Note);
        scene.cache(scene.script("cache").flushing(to_pool, "from cache"));
        scene.shut_down().await;
        let expected = [
            "stop cache",
            "from cache",
            "stop worker",
            "from worker",
            "stop store",
        ];
        assert_eq!(scene.lines(), expected);
    });
}

#[test]
fn parent_spawns_children_for_its_backlog_and_flushes_to_them() {
    simulate(async |scene| {
        let (writer, inner) = (Arc::new(OnceLock::new()), scene.clone());
        let made = Arc::clone(&writer);
        let script = scene.script("parent").first(move |ctx| {
            let child = ctx.spawn_child(Store::child(inner.script("writer")));
            made.get_or_init(|| child.unwrap().recipient(Store::Note));
        });
        let parent = scene.stage(script.stopping(move || pass(writer.get().unwrap(), "line")));
        for _ in 0..10 {
            let child = Store::child(scene.script("writer"));
            let write = act(|ctx| {
                let writer = ctx.spawn_child(child).unwrap();
                writer.note("line".to_owned()).unwrap();
            });
            parent.act(write).unwrap();
        }
        scene.shut_down().await;
        assert_eq!((scene.count("line"), scene.count("stop writer")), (11, 11));
    });
}

#[test]
fn children_stop_after_their_parent_by_enum_and_youngest_first() {
    simulate(async |scene| {
        let inner = scene.clone();
        scene.stage(scene.script("parent").first(move |ctx| {
            let store = ctx.spawn_child(Store::child(inner.script("store")));
            let (store, scene) = (store.unwrap().recipient(Store::Note), inner.clone());
            let cache = inner.script("cache").stopping(move || {
                let (work, flush) = (scene.work(SECOND, "sorted"), pass(&store, "flush"));
                step(async { work.await.and(flush.await) })
            });
            for _ in 0..2 {
                ctx.spawn_child(Cache::child(cache.clone())).unwrap();
            }
        }));
        scene.shut_down().await;
        assert_eq!(scene.lines()[0], "stop parent");
        assert_eq!(scene.times("flush"), [SECOND; 2]);
        assert_eq!(scene.times("stop store"), [SECOND]);
    });
}

#[test]
fn linked_actors_each_get_their_turn() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let flushing = scene.script("cache");
        scene.cache(flushing.flushing(stage.recipient(Stage::Note), "flush"));
        let store = scene.store(scene.script("store"));
        stage.act(act(move |ctx| ctx.link(&store))).unwrap();
        scene.shut_down().await;
        let expected = ["stop store", "stop cache", "flush", "stop stage"];
        assert_eq!(scene.lines(), expected);
    });
}
