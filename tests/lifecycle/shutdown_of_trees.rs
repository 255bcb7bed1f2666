//! Supervision trees in a shutdown: their place in the order, their restarts, and their losses.

use std::future::pending;
use std::sync::{Arc, OnceLock};

use zctor::ExitReason;
use zctor::prelude::*;
use zctor::supervising::{Restart, Task};

use crate::scripted::{
    Cache, MS, NOW, Plan, SECOND, Stage, Store, Tree, act, assert_says, disk_is_full,
    is_caused_by_the_disk, pass, simulate, simulate_seeds, step,
};

#[test]
fn tree_keeps_its_order_and_waits_for_younger_actors_outside() {
    simulate(async |scene| {
        let oldest = scene.cache(scene.script("oldest")).recipient(Cache::Note);
        let base = scene.script("base").flushing(oldest, "from base");
        let tree = scene.tree(Some(base), Some(scene.script("top"))).await;
        let base = tree.base().recipient(Store::Note);
        scene.stage(scene.script("outsider").flushing(base, "from outsider"));
        scene.shut_down().await;
        let expected = [
            "stop outsider",
            "from outsider",
            "stop top",
            "stop base",
            "from base",
            "stop oldest",
        ];
        assert_eq!(
            (scene.lines(), scene.elapsed()),
            (expected.map(String::from).to_vec(), NOW)
        );
    });
}

#[test]
fn service_stops_as_server_connections_outsiders_store() {
    simulate(async |scene| {
        let plan = Plan {
            base: Some(scene.script("store")),
            top: None,
            server: Some(scene.server()),
        };
        let tree = Tree::start(&scene.system, plan).await.unwrap();
        let store = tree.base().recipient(Store::Note);
        let cache = scene.cache(scene.script("cache").flushing(store, "from cache"));
        let script = scene.script("connection");
        let script = script.flushing(cache.recipient(Cache::Note), "from connection");
        let connection = Stage::child_with(move || script.clone());
        tree.start_child("peer", connection).await.unwrap();
        scene.shut_down().await;
        let mut lines = scene.lines();
        assert_eq!(scene.times("stop server"), [NOW]);
        lines.retain(|it| it != "stop server");
        let expected = [
            "stop connection",
            "from connection",
            "stop cache",
            "from cache",
            "stop store",
        ];
        assert_eq!(lines, expected);
    });
}

#[test]
fn tree_with_a_task_stops_before_younger_actors() {
    simulate(async |scene| {
        let server = Some(scene.server());
        let plan = Plan {
            server,
            ..Plan::default()
        };
        let _tree = Tree::start(&scene.system, plan).await.unwrap();
        scene.store(scene.script("store"));
        scene.shut_down().await;
        assert_eq!(scene.lines(), ["stop server", "stop store"]);
    });
}

#[test]
fn on_stop_that_stops_a_tree_and_waits_for_it_is_not_delayed() {
    simulate(async |scene| {
        let older = scene.tree(Some(scene.script("older")), None).await;
        let (own, inner) = (Arc::new(OnceLock::new()), scene.clone());
        let made = Arc::clone(&own);
        let script = scene.script("owner").first(move |ctx| {
            let plan = Plan {
                base: Some(inner.script("own")),
                ..Plan::default()
            };
            made.get_or_init(|| Tree::spawn(&ctx.system(), plan));
        });
        scene.stage(script.stopping(move || {
            let trees = [own.get().unwrap().clone(), older.clone()];
            step(async {
                for tree in trees {
                    tree.stop();
                    assert!(tree.stopped().await.is_orderly());
                }
                Ok(())
            })
        }));
        scene.shut_down().await;
        assert_eq!(scene.lines(), ["stop owner", "stop own", "stop older"]);
        assert_eq!(scene.elapsed(), NOW);
    });
}

#[test]
fn supervisor_that_is_told_to_stop_restarts_no_killed_child() {
    simulate_seeds(2, async |scene| {
        let (tree, inner) = (scene.tree(None, None).await, scene.clone());
        let script = scene.script("child");
        let script = script.starting(move || inner.work(NOW, "start"));
        let mut children = Vec::new();
        for number in 0..1_000 {
            let script = script.clone();
            let child = Store::child_with(move || script.clone());
            let child = tree.start_child(format!("child {number}"), child);
            children.push(child.await.unwrap());
        }
        children.iter().for_each(|child| child.kill());
        tree.stop();
        assert!(tree.stopped().await.is_orderly());
        assert_eq!(scene.count("start"), 1_000);
        scene.shut_down().await;
    });
}

#[test]
fn trees_that_start_during_a_shutdown_do_not_crash() {
    simulate(async |scene| {
        let owner = scene.stage(scene.script("owner"));
        let (sender, trees) = std::sync::mpsc::channel();
        for _ in 0..5 {
            let plan = Plan {
                base: Some(scene.script("base")),
                top: Some(scene.script("top")),
                server: Some(scene.server()),
            };
            let sender = sender.clone();
            let open = act(move |ctx| {
                let tree = ctx.spawn_child(Tree::child(plan)).unwrap();
                sender.send(tree.stopped()).unwrap();
            });
            owner.act(open).unwrap();
        }
        scene.shut_down().await;
        let exits = Vec::from_iter(trees.try_iter());
        assert_eq!(exits.len(), 5);
        for exit in exits {
            assert!(matches!(exit.await, ExitReason::Shutdown));
        }
    });
}

#[test]
fn tree_whose_slow_start_a_shutdown_cuts_short_does_not_crash() {
    simulate(async |scene| {
        let inner = scene.clone();
        let base = scene.script("base");
        let plan = Plan {
            base: Some(base.starting(move || inner.work(7 * SECOND, "started"))),
            top: Some(scene.script("top")),
            server: Some(scene.server()),
        };
        let tree = Tree::spawn(&scene.system, plan);
        scene.shut_down().await;
        assert!(matches!(tree.stopped().await, ExitReason::Shutdown));
        assert_eq!(scene.times("stop base"), [7 * SECOND]);
    });
}

#[test]
fn crash_with_a_restart_is_no_loss() {
    simulate(async |scene| {
        let tree = scene.tree(Some(scene.script("base")), None).await;
        tree.base().run(scene.work(MS, "before")).unwrap();
        tree.base().run(disk_is_full()).unwrap();
        tree.base().note("after".to_owned()).unwrap();
        scene.shut_down().await;
        assert_eq!(scene.lines(), ["before", "after", "stop base"]);
    });
}

#[test]
fn older_outsider_delivers_its_backlog_to_a_tree_with_a_task() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let plan = Plan {
            base: Some(scene.script("base")),
            top: None,
            server: Some(scene.server()),
        };
        let tree = Tree::start(&scene.system, plan).await.unwrap();
        stage.run(scene.work(SECOND, "made")).unwrap();
        stage
            .run(pass(&tree.base().recipient(Store::Note), "row"))
            .unwrap();
        scene.shut_down().await;
        let expected = ["made", "row", "stop server", "stop base", "stop stage"];
        assert_eq!(scene.lines(), expected);
    });
}

#[test]
fn child_of_a_nested_tree_waits_for_a_younger_outsider() {
    simulate(async |scene| {
        let root = scene.tree(Some(scene.script("root's")), None).await;
        let plan = Plan {
            base: Some(scene.script("branch's")),
            top: None,
            server: Some(scene.server()),
        };
        let branch = root.start_child("branch", Tree::child(plan).restart(Restart::Temporary));
        let store = branch.await.unwrap().base().recipient(Store::Note);
        scene.cache(scene.script("outsider").flushing(store, "flush"));
        scene.shut_down().await;
        let expected = [
            "stop server",
            "stop outsider",
            "flush",
            "stop branch's",
            "stop root's",
        ];
        assert_eq!(scene.lines(), expected);
        assert_eq!(scene.elapsed(), NOW);
    });
}

#[test]
fn what_a_factory_spawns_stops_right_after_that_child() {
    simulate(async |scene| {
        let (tree, inner) = (
            scene.tree(Some(scene.script("base")), None).await,
            scene.clone(),
        );
        let base = tree.base().recipient(Store::Note);
        let child = Stage::child_with(move || {
            let helper = inner.cache(inner.script("helper").flushing(base.clone(), "from helper"));
            inner
                .script("child")
                .flushing(helper.recipient(Cache::Note), "from child")
        });
        tree.start_child("child", child).await.unwrap();
        scene.shut_down().await;
        let expected = [
            "stop child",
            "from child",
            "stop helper",
            "from helper",
            "stop base",
        ];
        assert_eq!(scene.lines(), expected);
    });
}

#[test]
fn failed_stop_of_a_child_of_each_kind_is_a_loss() {
    for kind in ["supervised", "pooled", "spawned", "task"] {
        simulate(async move |scene| {
            let script = scene.script("child").stopping(disk_is_full);
            let (tree, mut pool) = (scene.tree(None, None).await, None);
            match kind {
                "supervised" => {
                    let child = Store::child_with(move || script.clone());
                    tree.start_child("child", child).await.unwrap();
                }
                "pooled" => pool = Some(Store::pool(&scene.system, 1, move |_| script.clone())),
                "spawned" => {
                    let spawn = act(|ctx| _ = ctx.spawn_child(Store::child(script)).unwrap());
                    scene.stage(scene.script("parent")).act(spawn).unwrap();
                }
                _ => {
                    let task = Task::child(|stop| async {
                        stop.await;
                        disk_is_full().await
                    });
                    tree.start_child("task", task.restart(Restart::Temporary))
                        .await
                        .unwrap();
                }
            }
            let error = scene.failed_shutdown().await;
            assert!(is_caused_by_the_disk(&error), "{kind}: {error}");
            drop(pool);
        });
    }
}

#[test]
fn earlier_crash_or_kill_does_not_excuse_the_losses_of_the_next_state() {
    for is_killed in [false, true] {
        simulate(async move |scene| {
            let top = scene.script("top").stopping(disk_is_full);
            let tree = scene.tree(None, Some(top)).await;
            if is_killed {
                tree.top().kill();
            } else {
                tree.top().run(disk_is_full()).unwrap();
            }
            scene.system.sleep(SECOND).await;
            tree.top().held(act(|_| {})).unwrap();
            let error = scene.failed_shutdown().await;
            assert_says(&error, "has crashed in `on_stop`");
            assert_says(&error, "has dropped the message `Held`");
        });
    }
}

#[test]
fn future_that_a_restart_drops_during_the_shutdown_is_a_loss() {
    simulate(async |scene| {
        let tree = scene.tree(None, Some(scene.script("top"))).await;
        tree.top().act(act(|ctx| _ = ctx.spawn(pending()))).unwrap();
        tree.top().run(scene.work(MS, "work")).unwrap();
        tree.top().run(disk_is_full()).unwrap();
        assert_says(&scene.failed_shutdown().await, "has dropped the futures");
    });
}

#[test]
fn crash_of_a_temporary_child_is_a_loss() {
    simulate(async |scene| {
        let tree = scene.tree(None, None).await;
        let child = Store::child(scene.script("store")).restart(Restart::Temporary);
        let store = tree.start_child("store", child).await.unwrap();
        let script = scene.script("outsider");
        scene.stage(script.last(move |_| store.run(disk_is_full()).unwrap()));
        assert!(is_caused_by_the_disk(&scene.failed_shutdown().await));
    });
}

#[cfg(all(unix, feature = "signals"))]
#[test]
fn signal_stops_the_server_without_a_wait_for_quiet() {
    crate::support::alone(20, || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().start_paused(true).build().unwrap();
        runtime.block_on(async {
            let builder = System::builder().on_tokio().shutdown_limit(3600 * SECOND);
            let scene = crate::scripted::Scene::new(&builder.build().unwrap());
            let (store, inner) = (scene.store(scene.script("store")), scene.clone());
            let (release, released) = tokio::sync::oneshot::channel();
            store.run(step(async { Ok(released.await?) })).unwrap();
            let server = Task::child(|stop| async move {
                stop.await;
                inner.say(format!(
                    "shutting down: {}",
                    inner.system.is_shutting_down()
                ));
                release.send(()).unwrap();
                pass(&store.recipient(Store::Note), "open request").await
            });
            let plan = Plan {
                server: Some(server),
                ..Plan::default()
            };
            let tree = Tree::start(&scene.system, plan).await.unwrap();
            let shutdown = scene.system.shutdown_on_signal(&tree);
            let kill = format!("kill -TERM {}", std::process::id());
            let status = std::process::Command::new("sh")
                .args(["-c", &kill])
                .status();
            assert!(status.unwrap().success());
            shutdown.await.unwrap();
            assert_eq!(
                scene.lines(),
                ["shutting down: true", "open request", "stop store"]
            );
            assert_eq!(scene.times("open request"), [NOW]);
            assert!(matches!(tree.stopped().await, ExitReason::Shutdown));
        });
    });
}

#[cfg(all(unix, feature = "signals"))]
#[test]
fn signal_does_not_hide_that_the_root_has_given_up() {
    crate::support::alone(20, || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_all().build().unwrap().block_on(async {
            let system = System::builder().on_tokio().quiet().build().unwrap();
            let (scene, inner) = (crate::scripted::Scene::new(&system), system.clone());
            let server = Task::child(|stop| async move {
                stop.await;
                let kill = format!("kill -TERM {}", std::process::id());
                std::process::Command::new("sh")
                    .args(["-c", &kill])
                    .status()?;
                while !inner.is_shutting_down() {
                    inner.sleep(MS).await;
                }
                Ok(())
            });
            let (store, server) = (scene.script("store"), Some(server));
            let has_failed = Arc::new(OnceLock::new());
            let failed = Arc::clone(&has_failed);
            let store = store.starting(move || match failed.get() {
                Some(()) => disk_is_full(),
                None => step(async { Ok(()) }),
            });
            let (base, top) = (Some(store), None);
            let tree = Tree::start(&system, Plan { base, top, server });
            let tree = tree.await.unwrap();
            let shutdown = system.shutdown_on_signal(&tree);
            has_failed.set(()).unwrap();
            tree.base().run(disk_is_full()).unwrap();
            let error = shutdown.await.unwrap_err().to_string();
            assert!(error.starts_with(&tree.label().to_string()), "{error}");
        });
    });
}
