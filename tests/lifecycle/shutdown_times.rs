//! The times at which a shutdown stops waiting, and shutdowns without a caller.

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join, join3};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::{Restart, Task};
use zctor::{ExitReason, Patience};

use crate::scripted::{
    Cache, HOUR, LIMIT, MS, NOW, Plan, QUIET, SECOND, Scene, Stage, Store, Tree, act, assert_says,
    hang, pass, simulate, simulate_seeds, step,
};

#[test]
fn system_that_is_never_quiet_waits_once_and_then_stops_in_order() {
    simulate(async |scene| {
        scene.never_quiet();
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        scene.cache(scene.script("cache").flushing(store, "flush"));
        scene.shut_down().await;
        let expected = ["stop cache", "flush", "stop store", "stop busy"];
        assert_eq!(scene.lines(), expected);
        assert_eq!(scene.times("stop cache"), [QUIET]);
        assert!(scene.elapsed() <= QUIET + 100 * MS);
    });
}

#[test]
fn time_for_quiet_is_shared_by_all_turns() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        scene.store(scene.script("store"));
        let inner = scene.clone();
        let cache = scene.cache(scene.script("cache").stopping(move || {
            let sent = stage.run(inner.work(2 * SECOND, "second"));
            step(async { Ok(sent?) })
        }));
        cache.run(scene.work(2 * SECOND, "first")).unwrap();
        scene.shut_down().await;
        assert_eq!(scene.times("stop cache"), [2 * SECOND]);
        assert_eq!(scene.times("stop store"), [QUIET]);
        assert_eq!(scene.times("stop stage"), [4 * SECOND]);
    });
}

#[test]
fn backlog_that_outlasts_the_wait_for_quiet_still_reaches_an_older_actor() {
    for (rows, each) in [(6, SECOND), (44, 200 * MS), (4, 2_200 * MS)] {
        simulate(async move |scene| {
            let store = scene.store(scene.script("store")).recipient(Store::Note);
            let stage = scene.stage(scene.script("stage"));
            for _ in 0..rows {
                stage.run(scene.work(each, "made")).unwrap();
                stage.run(pass(&store, "row")).unwrap();
            }
            scene.shut_down().await;
            assert_eq!(scene.count("row"), rows as usize);
            assert_eq!(scene.elapsed(), rows * each);
        });
    }
}

#[test]
fn backlog_that_outlasts_the_limit_leaves_the_last_second_to_older_actors() {
    simulate(async |scene| {
        let inner = scene.clone();
        let save = move || inner.work(900 * MS, "saved");
        scene.store(scene.script("store").stopping(save));
        let stage = scene.stage(scene.script("stage"));
        for _ in 0..100 {
            stage.run(scene.work(400 * MS, "made")).unwrap();
        }
        let error = scene.failed_shutdown().await;
        assert_eq!(scene.times("saved"), [9_900 * MS]);
        assert_eq!(error.killed(), [stage.label()]);
    });
}

#[test]
fn slow_tree_still_reaches_an_older_actor_outside() {
    simulate_seeds(20, async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let drain = scene.work(4_500 * MS, "drained");
        let (inner, script) = (scene.clone(), scene.script("top"));
        let script = script.stopping(move || {
            let (save, flush) = (inner.work(4_200 * MS, "saved"), pass(&store, "flush"));
            step(save.then(|_| flush))
        });
        let plan = Plan {
            base: None,
            top: Some(script),
            server: Some(Task::child(|stop| stop.then(|()| drain))),
        };
        let _tree = Tree::start(&scene.system, plan).await.unwrap();
        scene.shut_down().await;
        let expected = ["drained", "stop top", "saved", "flush", "stop store"];
        assert_eq!(scene.lines(), expected);
        assert_eq!(scene.elapsed(), 8_700 * MS);
    });
}

#[test]
fn slow_pool_still_reaches_the_store_of_an_older_tree() {
    simulate(async |scene| {
        let tree = scene.tree(Some(scene.script("store")), None).await;
        let (store, script) = (tree.base().recipient(Store::Note), scene.script("worker"));
        let pool = Stage::pool(&scene.system, 1, move |_| script.clone());
        for _ in 0..14 {
            pool.next().run(scene.work(500 * MS, "made")).unwrap();
            pool.next().run(pass(&store, "row")).unwrap();
        }
        scene.shut_down().await;
        assert_eq!((scene.count("row"), scene.elapsed()), (14, 7 * SECOND));
    });
}

#[test]
fn sibling_of_hung_children_has_half_a_second_for_its_flush_to_an_actor_outside() {
    for (saves, stop_of_store) in [(400 * MS, 9_400 * MS), (800 * MS, 9_500 * MS)] {
        simulate_seeds(20, async move |scene| {
            let store = scene.store(scene.script("store")).recipient(Store::Note);
            let (inner, script) = (scene.clone(), scene.script("cache"));
            let script = script.stopping(move || {
                let (save, flush) = (inner.work(saves, "saved"), pass(&store, "flush"));
                step(save.then(|_| flush))
            });
            let tree = scene.tree(Some(script), None).await;
            for name in ["first", "second"] {
                let child = Cache::child(scene.script("hung")).restart(Restart::Temporary);
                let child = tree.start_child(name, child).await.unwrap();
                child.run(hang()).unwrap();
            }
            let error = scene.failed_shutdown().await;
            assert_eq!(scene.times("stop store"), [stop_of_store]);
            assert_eq!(scene.count("flush"), usize::from(saves < 500 * MS));
            assert_eq!(error.killed().len(), 2, "{error}");
        });
    }
}

#[test]
fn hung_actor_delays_trees_by_a_third_and_others_by_two_thirds_and_is_killed_at_the_limit() {
    simulate(async |scene| {
        scene.cache(scene.script("cache"));
        let _tree = scene.tree(Some(scene.script("base")), None).await;
        let hung = scene.stage(scene.script("hung"));
        hung.run(hang()).unwrap();
        let error = scene.failed_shutdown().await;
        assert_eq!(scene.times("stop base"), [LIMIT / 3]);
        assert_eq!(scene.times("stop cache"), [LIMIT / 3 * 2]);
        assert_eq!(scene.elapsed(), LIMIT);
        assert_eq!(error.killed(), [hung.label()]);
    });
}

#[test]
fn hang_counts_from_before_the_turn_of_its_actor() {
    simulate(async |scene| {
        scene.cache(scene.script("cache"));
        scene.stage(scene.script("hung")).run(hang()).unwrap();
        let store = scene.store(scene.script("store"));
        for _ in 0..11 {
            store.run(scene.work(500 * MS, "row")).unwrap();
        }
        scene.failed_shutdown().await;
        assert_eq!(scene.times("stop cache"), [LIMIT / 3 * 2]);
    });
}

#[test]
fn hung_on_stop_lets_trees_stop_after_two_thirds_and_older_actors_after_them() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let base = scene.script("base").flushing(store, "flush");
        let _tree = scene.tree(Some(base), None).await;
        scene.cache(scene.script("hung").stopping(hang));
        scene.failed_shutdown().await;
        assert_eq!(scene.times("flush"), [LIMIT / 3 * 2]);
        assert_eq!(scene.times("stop store"), [7_500 * MS]);
    });
}

#[test]
fn backlog_of_long_messages_still_reaches_the_store_of_an_older_tree() {
    simulate(async |scene| {
        let tree = scene.tree(Some(scene.script("store")), None).await;
        let store = tree.base().recipient(Store::Note);
        let stage = scene.stage(scene.script("stage"));
        for _ in 0..4 {
            stage.run(scene.work(2_200 * MS, "made")).unwrap();
            stage.run(pass(&store, "row")).unwrap();
        }
        scene.shut_down().await;
        assert_eq!(scene.count("row"), 4);
    });
}

#[test]
fn store_that_gets_a_late_flush_may_write_it_in_a_future() {
    simulate(async |scene| {
        let store = scene.stage(scene.script("store"));
        let cache = scene.cache(scene.script("cache"));
        for _ in 0..15 {
            cache.run(scene.work(500 * MS, "made")).unwrap();
        }
        let write = scene.work(800 * MS, "written");
        let flush = async move { Ok(store.act(act(|ctx| _ = ctx.spawn(write.map(drop))))?) };
        cache.run(step(flush)).unwrap();
        scene.shut_down().await;
        assert_eq!(scene.times("written"), [8_300 * MS]);
    });
}

#[test]
fn late_child_stops_waiting_for_an_endless_future_in_time_for_its_on_stop() {
    simulate(async |scene| {
        let inner = scene.clone();
        let top = scene
            .script("top")
            .stopping(move || inner.work(400 * MS, "saved"));
        let tree = scene.tree(Some(scene.script("base")), Some(top)).await;
        let wait = act(|ctx| _ = ctx.spawn(std::future::pending::<()>()));
        tree.top().act(wait).unwrap();
        let cache = scene.cache(scene.script("cache"));
        for _ in 0..16 {
            cache.run(scene.work(490 * MS, "row")).unwrap();
        }
        let error = scene.failed_shutdown().await;
        assert_eq!(scene.times("saved"), [8_900 * MS]);
        assert_eq!((scene.count("stop base"), error.killed().len()), (1, 0));
    });
}

#[test]
fn kill_in_a_tree_that_still_waits_leaves_it_the_whole_last_second() {
    simulate(async |scene| {
        let (base, top) = (scene.script("base"), scene.script("hung"));
        let tree = scene.tree(Some(base), Some(top)).await;
        tree.top().run(hang()).unwrap();
        let cache = scene.cache(scene.script("cache"));
        for _ in 0..100 {
            cache.run(scene.work(400 * MS, "row")).unwrap();
        }
        scene.failed_shutdown().await;
        assert_eq!(scene.times("stop base"), [9 * SECOND]);
    });
}

#[test]
fn hung_children_cost_no_healthy_sibling_its_on_stop_or_its_flush() {
    for hung in [2, 3, 200] {
        simulate_seeds(20, async move |scene| {
            let tree = scene.tree(Some(scene.script("store")), None).await;
            let store = tree.base().recipient(Store::Note);
            let (inner, script) = (scene.clone(), scene.script("cache"));
            let script = script.stopping(move || {
                let (save, flush) = (inner.work(400 * MS, "saved"), pass(&store, "flush"));
                step(save.then(|_| flush))
            });
            let cache = Cache::child_with(move || script.clone());
            tree.start_child("cache", cache).await.unwrap();
            let mut labels = Vec::new();
            for number in 0..hung {
                let child = Stage::child(scene.script("hung")).restart(Restart::Temporary);
                let child = tree.start_child(format!("hung {number}"), child);
                let child = child.await.unwrap();
                child.run(hang()).unwrap();
                labels.push(child.label());
            }
            let late = async {
                scene.system.sleep(9_200 * MS).await;
                scene.failed_shutdown().await
            };
            let (error, ..) = join3(scene.failed_shutdown(), scene.failed_shutdown(), late).await;
            let expected = ["stop cache", "saved", "flush", "stop store"];
            assert_eq!(scene.lines(), expected);
            assert_eq!(scene.elapsed(), 9_400 * MS);
            assert_eq!(error.killed().len(), hung, "{error}");
            assert_says(&error, "could stop within the `shutdown_limit` of 10s: ");
            for label in labels {
                assert_says(&error, &format!("{label} (in the handler of `Run`)"));
            }
        });
    }
}

#[test]
fn hung_branch_costs_no_other_branch_its_order() {
    simulate(async |scene| {
        let root = scene.tree(Some(scene.script("store")), None).await;
        let mut below = root.base().recipient(Store::Note);
        for name in ["first", "second"] {
            let plan = Plan {
                base: Some(scene.script(name).flushing(below, "flush")),
                top: Some(scene.script("top")),
                server: None,
            };
            let branch = Tree::child(plan).restart(Restart::Temporary);
            let branch = root.start_child(name, branch).await.unwrap();
            below = branch.base().recipient(Store::Note);
            if name == "second" {
                branch.top().run(hang()).unwrap();
                let child = Stage::child(scene.script("hung")).restart(Restart::Temporary);
                let child = branch.start_child("hung", child).await.unwrap();
                child.run(hang()).unwrap();
            }
        }
        scene.failed_shutdown().await;
        let mut lines = scene.lines();
        lines.retain(|it| it != "stop top");
        let expected = ["stop second", "flush", "stop first", "flush", "stop store"];
        assert_eq!(lines, expected);
        assert_eq!(scene.count("stop top"), 1);
    });
}

#[test]
fn hung_child_of_a_waiting_branch_is_not_restarted() {
    simulate(async |scene| {
        let root = scene.tree(Some(scene.script("store")), None).await;
        let plan = Plan {
            top: Some(scene.script("hung")),
            ..Plan::default()
        };
        let branch = Tree::child(plan).restart(Restart::Temporary);
        let branch = root.start_child("branch", branch).await.unwrap();
        for _ in 0..3 {
            branch.top().run(hang()).unwrap();
        }
        for name in ["first", "second"] {
            let child = Cache::child(scene.script("hung")).restart(Restart::Temporary);
            let child = root.start_child(name, child).await.unwrap();
            child.run(hang()).unwrap();
        }
        let error = scene.failed_shutdown().await;
        assert_eq!(scene.lines(), ["stop store"]);
        assert_eq!((error.killed().len(), scene.elapsed()), (3, 9 * SECOND));
    });
}

#[test]
fn child_that_only_waits_for_a_future_or_for_its_turn_is_not_considered_hung() {
    simulate(async |scene| {
        let plan = Plan {
            base: None,
            top: Some(scene.script("top")),
            server: Some(scene.server()),
        };
        let tree = Tree::start(&scene.system, plan).await.unwrap();
        let wait = act(|ctx| _ = ctx.spawn(std::future::pending::<()>()));
        tree.top().act(wait).unwrap();
        for name in ["first", "second"] {
            let child = Cache::child(scene.script("hung")).restart(Restart::Temporary);
            let child = tree.start_child(name, child).await.unwrap();
            child.run(hang()).unwrap();
        }
        let error = scene.failed_shutdown().await;
        assert_eq!(scene.lines(), ["stop server", "stop top"]);
        assert_eq!(error.killed().len(), 2, "{error}");
    });
}

#[test]
fn slow_children_leave_the_last_second_to_the_others_and_halve_it() {
    for (slow, stop_of_store) in [(2, 9_000 * MS), (3, 9_550 * MS)] {
        simulate_seeds(20, async move |scene| {
            let tree = scene.tree(Some(scene.script("store")), None).await;
            for number in 0..slow {
                let child = Stage::child(scene.script("slow")).restart(Restart::Temporary);
                let child = tree.start_child(format!("slow {number}"), child);
                let child = child.await.unwrap();
                for _ in 0..100 {
                    child.run(scene.work(400 * MS, "row")).unwrap();
                }
            }
            let error = scene.failed_shutdown().await;
            assert_eq!(scene.times("stop store"), [stop_of_store]);
            assert_eq!(error.killed().len(), slow, "{error}");
        });
    }
}

#[test]
fn last_child_may_use_the_last_second_even_if_another_tree_waits() {
    simulate(async |scene| {
        let other = scene.tree(Some(scene.script("other")), None).await;
        for name in ["first", "second", "third"] {
            let child = Cache::child(scene.script("slow").stopping(hang));
            let child = child.restart(Restart::Temporary);
            other.start_child(name, child).await.unwrap();
        }
        let drain = scene.work(4_900 * MS, "drained");
        let inner = scene.clone();
        let save = move || inner.work(4_800 * MS, "saved");
        let plan = Plan {
            base: None,
            top: Some(scene.script("top").stopping(save)),
            server: Some(Task::child(|stop| stop.then(|()| drain))),
        };
        let _tree = Tree::start(&scene.system, plan).await.unwrap();
        scene.failed_shutdown().await;
        assert_eq!(scene.times("saved"), [9_700 * MS]);
        assert_eq!(scene.times("stop other"), [9_950 * MS]);
    });
}

#[test]
fn brutal_child_that_waits_takes_no_time_from_a_slow_one() {
    simulate(async |scene| {
        let tree = scene.tree(None, None).await;
        let brutal = Store::child(scene.script("brutal")).shutdown(Patience::Brutal);
        let brutal = brutal.restart(Restart::Temporary);
        tree.start_child("brutal", brutal).await.unwrap();
        for name in ["first", "second"] {
            let inner = scene.clone();
            let save = move || inner.work(4_800 * MS, "saved");
            let child = Cache::child(scene.script(name).stopping(save));
            let child = child.restart(Restart::Temporary);
            tree.start_child(name, child).await.unwrap();
        }
        scene.shut_down().await;
        assert_eq!(scene.times("saved"), [4_800 * MS, 9_600 * MS]);
    });
}

#[test]
fn waiting_child_that_has_begun_a_long_handler_late_is_not_considered_hung() {
    simulate(async |scene| {
        let tree = scene
            .tree(Some(scene.script("store")), Some(scene.script("top")))
            .await;
        tree.top().run(scene.work(7 * SECOND, "first")).unwrap();
        tree.top().run(scene.work(2_300 * MS, "second")).unwrap();
        for name in ["first", "second"] {
            let child = Cache::child(scene.script("hung")).restart(Restart::Temporary);
            let child = tree.start_child(name, child).await.unwrap();
            child.run(hang()).unwrap();
        }
        let later = async {
            scene.system.sleep(7_500 * MS).await;
            scene.failed_shutdown().await
        };
        join(scene.failed_shutdown(), later).await;
        assert_eq!(scene.lines(), ["first", "second", "stop top", "stop store"]);
    });
}

#[test]
fn slow_server_costs_no_outsider_its_flush_to_the_store_of_the_tree() {
    for drains in [3_200 * MS, 4 * SECOND] {
        simulate(async move |scene| {
            let drain = scene.work(drains, "drained");
            let plan = Plan {
                base: Some(scene.script("store")),
                top: None,
                server: Some(Task::child(|stop| stop.then(|()| drain))),
            };
            let tree = Tree::start(&scene.system, plan).await.unwrap();
            let (store, inner) = (tree.base().recipient(Store::Note), scene.clone());
            scene.cache(scene.script("cache").stopping(move || {
                let (save, flush) = (inner.work(2 * SECOND, "saved"), pass(&store, "flush"));
                step(save.then(|_| flush))
            }));
            scene.shut_down().await;
            let expected = ["drained", "stop cache", "saved", "flush", "stop store"];
            assert_eq!(scene.lines(), expected);
        });
    }
}

#[cfg(feature = "tokio")]
#[tokio::test(start_paused = true)]
async fn wait_for_quiet_is_a_quarter_of_a_short_limit_and_does_not_grow_with_a_long_one() {
    for (limit, quiet) in [(8 * SECOND, 2 * SECOND), (HOUR, QUIET)] {
        let began = std::time::Instant::now();
        let builder = System::builder().on_tokio().shutdown_limit(limit);
        let scene = Scene::new(&builder.build().unwrap());
        scene.never_quiet();
        scene.store(scene.script("store"));
        scene.shut_down().await;
        let waited = scene.times("stop store")[0];
        assert!(waited <= quiet + 2 * MS, "{waited:?}");
        // The schedule also runs in real time, in case a test never advances its clock.
        assert!(waited >= quiet || began.elapsed() >= quiet, "{waited:?}");
    }
}

#[test]
fn handler_in_a_long_poll_is_released_when_all_are_told_to_stop() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let store = scene.store(scene.script("store"));
        let poll = step(async move {
            stage.stopped().await;
            Ok(())
        });
        store.run(poll).unwrap();
        scene.shut_down().await;
        assert_eq!(scene.times("stop store"), [LIMIT / 3 * 2]);
    });
}

#[test]
fn spawns_work_until_all_are_told_to_stop() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        stage.run(scene.work(8 * SECOND, "work")).unwrap();
        let spawn_after = async |time: Duration| {
            scene.system.sleep(time).await;
            let builder = Store::builder(scene.script("late"));
            builder
                .spawn(&scene.system)
                .inspect(|it| it.detach())
                .is_ok()
        };
        let spawns = join(spawn_after(6 * SECOND), spawn_after(7 * SECOND));
        assert_eq!(join(scene.shut_down(), spawns).await.1, (true, false));
        assert_eq!(scene.count("stop late"), 1);
    });
}

#[test]
fn task_outside_that_keeps_spawning_keeps_no_actor_from_its_turn() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        scene.cache(scene.script("cache").flushing(store, "flush"));
        let accept = async {
            let mut accepted = 0;
            while let Ok(peer) = Stage::builder(scene.script("peer")).spawn(&scene.system) {
                peer.detach();
                peer.run(scene.work(150 * MS, "request")).unwrap();
                accepted += 1;
                scene.system.sleep(100 * MS).await;
            }
            accepted
        };
        let (accepted, ()) = join(accept, scene.shut_down()).await;
        assert_eq!(scene.count("request"), accepted);
        assert_eq!(scene.count("stop peer"), accepted);
        assert_eq!(scene.count("flush"), 1);
        assert!(scene.times("stop store")[0] < QUIET + SECOND);
        assert!(scene.elapsed() <= LIMIT / 3 * 2 + 150 * MS);
    });
}

#[test]
fn hanging_brutal_child_delays_nothing() {
    for is_supervised in [true, false] {
        simulate(async move |scene| {
            let child = Cache::child(scene.script("brutal")).shutdown(Patience::Brutal);
            let tree = scene.tree(None, None).await;
            let parent = scene.stage(scene.script("parent"));
            let brutal = if is_supervised {
                let child = child.restart(Restart::Temporary);
                tree.start_child("brutal", child).await.unwrap()
            } else {
                let (sender, spawned) = tokio::sync::oneshot::channel();
                let spawn = act(|ctx| sender.send(ctx.spawn_child(child).unwrap()).unwrap());
                parent.act(spawn).unwrap();
                spawned.await.unwrap()
            };
            brutal.run(hang()).unwrap();
            brutal.note("dropped".to_owned()).unwrap();
            scene.shut_down().await;
            assert_eq!(scene.lines(), ["stop parent"]);
            assert_eq!(scene.elapsed(), NOW);
        });
    }
}

#[test]
fn hanging_child_below_a_brutal_supervisor_delays_nothing() {
    simulate(async |scene| {
        let root = scene.tree(None, None).await;
        let plan = Plan {
            base: Some(scene.script("base")),
            ..Plan::default()
        };
        let child = Tree::child(plan).shutdown(Patience::Brutal);
        let branch = root.start_child("branch", child.restart(Restart::Temporary));
        let base = branch.await.unwrap().base();
        base.run(hang()).unwrap();
        base.note("dropped".to_owned()).unwrap();
        scene.shut_down().await;
        assert_eq!((scene.lines().len(), scene.elapsed()), (0, NOW));
    });
}

#[test]
fn shutdown_that_was_never_polled_does_nothing() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        drop(scene.system.shutdown());
        scene.system.sleep(HOUR).await;
        assert!(stage.is_alive() && !scene.system.is_shutting_down());
    });
}

#[test]
fn dropped_shutdown_continues_in_order_and_keeps_its_limit() {
    simulate(async |scene| {
        let hung = scene.cache(scene.script("hung").stopping(hang));
        let store = scene.store(scene.script("store")).recipient(Store::Note);
        let stage = scene.stage(scene.script("stage").flushing(store, "flush"));
        stage.run(scene.work(SECOND, "work")).unwrap();
        assert!(scene.system.shutdown().now_or_never().is_none());
        assert!(scene.system.is_shutting_down());
        assert!(matches!(hung.stopped().await, ExitReason::Killed));
        let expected = ["work", "stop stage", "flush", "stop store", "stop hung"];
        assert_eq!(scene.lines(), expected);
        assert_eq!(scene.elapsed(), LIMIT);
        assert_eq!(scene.failed_shutdown().await.killed(), [hung.label()]);
    });
}

#[test]
fn second_caller_does_not_move_the_limit() {
    simulate(async |scene| {
        scene.stage(scene.script("hung")).run(hang()).unwrap();
        let second = async {
            scene.system.sleep(4 * SECOND).await;
            scene.failed_shutdown().await
        };
        let (first, second) = join(scene.failed_shutdown(), second).await;
        assert_eq!(first.to_string(), second.to_string());
        assert_eq!(scene.elapsed(), LIMIT);
    });
}

#[test]
fn end_of_a_simulation_waits_neither_for_quiet_nor_for_turns() {
    let sim = Sim::new(0);
    let scene = Scene::new(sim.system());
    scene.store(scene.script("store"));
    scene.never_quiet();
    sim.run_until_idle();
    drop(sim);
    assert_eq!(scene.times("stop store"), [NOW]);
    assert_eq!(scene.times("stop busy"), [100 * MS]);
}
