//! `System::idle` waits for work of each kind, and for nothing else.

use std::future::pending;

use futures_util::future::join;
use futures_util::stream;
use zctor::Topic;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::supervising::{Restart, Task};

use crate::scripted::{
    HOUR, MS, NOW, SECOND, Scene, Stage, Store, act, note, pass, simulate, step,
};

#[test]
fn system_without_actors_is_idle_also_after_its_shutdown() {
    simulate(async |scene| {
        scene.system.idle().await.unwrap();
        scene.stage(scene.script("stage"));
        scene.shut_down().await;
        scene.system.idle().await.unwrap();
        assert_eq!(scene.elapsed(), NOW);
    });
}

#[test]
fn backlog_has_no_time_limit() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        for _ in 0..30 {
            stage.run(scene.work(HOUR / 10, "row")).unwrap();
        }
        scene.system.idle().await.unwrap();
        assert_eq!((scene.count("row"), scene.elapsed()), (30, 3 * HOUR));
        scene.shut_down().await;
    });
}

#[test]
fn message_is_followed_to_older_and_younger_actors_and_through_a_topic() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store"));
        let stage = scene.stage(scene.script("stage"));
        let cache = scene.cache(scene.script("cache"));
        let topic = Topic::<String>::new();
        let _subscription = topic.subscribe(stage.recipient(Stage::Note));
        let publish = step(async move {
            topic.publish("news".to_owned());
            Ok(())
        });
        let forth = step(async move { Ok(cache.run(publish)?) });
        let back = step(async move { Ok(store.run(forth)?) });
        stage.run(back).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.lines(), ["news"]);
    });
}

#[test]
fn hooks_are_work() {
    simulate(async |scene| {
        let (starts, stops) = (scene.clone(), scene.clone());
        let script = scene.script("stage");
        let script = script.starting(move || starts.work(HOUR, "started"));
        let stage = scene.stage(script.stopping(move || stops.work(HOUR, "stopped")));
        scene.system.idle().await.unwrap();
        assert_eq!(scene.elapsed(), HOUR);
        stage.stop();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.lines(), ["started", "stop stage", "stopped"]);
    });
}

#[test]
fn open_batch_is_work() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        (0..3).for_each(|row| stage.row(row).unwrap());
        scene.system.idle().await.unwrap();
        assert_eq!(scene.times("3 rows"), [HOUR]);
    });
}

#[test]
fn futures_of_a_handler_are_work_and_so_are_those_that_their_outputs_start() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let (first, second) = (scene.work(HOUR, "piped"), scene.work(HOUR, "spawned"));
        let next = act(|ctx| _ = ctx.spawn(async { second.await.unwrap() }));
        let start = act(|ctx| _ = ctx.pipe(first, |_| Stage::Act(next)));
        stage.act(start).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.lines(), ["piped", "spawned"]);
        assert_eq!(scene.elapsed(), 2 * HOUR);
    });
}

#[test]
fn aborted_future_is_work_no_longer() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage"));
        let start = act(|ctx| {
            let endless = ctx.spawn(pending());
            ctx.send_after(HOUR, Stage::Act(act(move |ctx| _ = ctx.abort(endless))));
        });
        stage.act(start).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.elapsed(), HOUR);
    });
}

#[test]
fn actor_that_is_spawned_meanwhile_is_waited_for() {
    simulate(async |scene| {
        let (stage, inner) = (scene.stage(scene.script("stage")), scene.clone());
        stage.run(scene.work(SECOND, "first")).unwrap();
        let spawn = step(async move {
            let store = inner.store(inner.script("store"));
            Ok(store.run(inner.work(SECOND, "second"))?)
        });
        stage.run(spawn).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.lines(), ["first", "second"]);
    });
}

#[test]
fn queue_of_a_child_that_waits_for_its_restart_is_work() {
    simulate(async |scene| {
        let (tree, script) = (scene.tree(None, None).await, scene.script("store"));
        let child = Store::child_with(move || script.clone()).backoff(HOUR, HOUR);
        let store = tree.start_child("store", child).await.unwrap();
        store.run(step(async { Err("broken".into()) })).unwrap();
        store.note("row".to_owned()).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.lines(), ["row"]);
    });
}

#[test]
fn timers_streams_tasks_and_open_replies_are_no_work() {
    simulate(async |scene| {
        let tree = scene.tree(None, None).await;
        let server = scene.server().restart(Restart::Temporary);
        tree.start_child("http", server).await.unwrap();
        let stage = scene.stage(scene.script("stage"));
        let _call = stage
            .call(act(|ctx| {
                ctx.send_after(MS, note("timer"));
                ctx.send_every(MS, || note("tick"));
                ctx.attach(stream::pending(), |()| note("item"));
            }))
            .send();
        scene.system.idle().await.unwrap();
        assert_eq!((scene.lines().len(), scene.elapsed()), (0, NOW));
    });
}

#[test]
fn messages_and_outputs_that_ready_holds_are_no_work() {
    for capacity in [None, Some(2)] {
        simulate(async move |scene| {
            let builder = Stage::builder(scene.script("stage"));
            let builder = capacity
                .into_iter()
                .fold(builder, |it, most| it.mailbox(most));
            let stage = builder.spawn(&scene.system).unwrap();
            let held = || Stage::Held(act(|ctx| ctx.send(note("released")).unwrap()));
            stage.tell(held()).unwrap();
            let pipe = act(move |ctx| _ = ctx.pipe(async {}, move |()| held()));
            stage.act(pipe).unwrap();
            scene.system.idle().await.unwrap();
            assert_eq!(scene.count("released"), 0);
            stage.permit(2).unwrap();
            scene.system.idle().await.unwrap();
            assert_eq!((scene.count("released"), scene.elapsed()), (2, NOW));
        });
    }
}

/// Reads like the manual's loop over a socket: the handler of each output starts the next read.
fn read(ctx: &mut Context<Stage>) {
    ctx.pipe(ctx.system().sleep(SECOND), |()| Stage::Act(act(read)));
}

#[test]
fn read_loop_from_on_start_is_no_work() {
    simulate(async |scene| {
        scene.stage(scene.script("stage").first(read));
        scene.system.idle().await.unwrap();
        scene.system.sleep(3_500 * MS).await;
        scene.system.idle().await.unwrap();
        scene.shut_down().await;
        assert_eq!(scene.elapsed(), 3_500 * MS);
    });
}

#[test]
fn marks_override_which_future_is_work() {
    simulate(async |scene| {
        let stage = scene.stage(scene.script("stage").first(|ctx| {
            let load = ctx.pipe(ctx.system().sleep(HOUR), |()| note("loaded"));
            ctx.finish_before_stop(load);
        }));
        let follow = act(|ctx| {
            let endless = ctx.spawn(pending());
            ctx.abort_at_stop(endless);
        });
        stage.act(follow).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!((scene.count("loaded"), scene.elapsed()), (1, HOUR));
    });
}

#[test]
fn reserved_actor_has_no_work_until_it_is_spawned() {
    simulate(async |scene| {
        let seat = Stage::reserve(&scene.system);
        let stage = seat.handle();
        stage.run(scene.work(SECOND, "row")).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.elapsed(), NOW);
        seat.spawn(scene.script("stage")).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.times("row"), [SECOND]);
    });
}

#[test]
fn reserved_actor_that_is_spawned_meanwhile_is_waited_for() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store"));
        let (seat, script) = (Stage::reserve(&scene.system), scene.script("stage"));
        let stage = seat.handle();
        stage.run(scene.work(SECOND, "second")).unwrap();
        store.run(scene.work(SECOND, "first")).unwrap();
        let spawn = step(async move {
            seat.spawn(script).unwrap();
            Ok(())
        });
        store.run(spawn).unwrap();
        scene.system.idle().await.unwrap();
        assert_eq!(scene.lines(), ["first", "second"]);
    });
}

#[test]
fn two_callers_both_wait_and_one_that_leaves_does_not_disturb_them() {
    simulate(async |scene| {
        let store = scene.store(scene.script("store"));
        let stage = scene.stage(scene.script("stage"));
        for _ in 0..3 {
            stage.run(scene.work(SECOND, "made")).unwrap();
            let pass = pass(&store.recipient(Store::Note), "row");
            stage.run(pass).unwrap();
        }
        let rows_when_idle = async |delay| {
            scene.system.sleep(delay).await;
            scene.system.idle().await.unwrap();
            scene.count("row")
        };
        let both = join(rows_when_idle(NOW), rows_when_idle(SECOND));
        let leaver = scene.system.timeout(1_500 * MS, scene.system.idle());
        let (rows, left) = join(both, leaver).await;
        assert!(left.is_err());
        assert_eq!((rows, scene.elapsed()), ((3, 3), 3 * SECOND));
    });
}

#[test]
fn handler_or_hook_that_awaits_idle_gets_an_error() {
    simulate(async |scene| {
        let inner = scene.clone();
        let wait = move || {
            let scene = inner.clone();
            step(async move {
                scene.say(scene.system.idle().await.unwrap_err().to_string());
                Ok(())
            })
        };
        let script = scene.script("stage").starting(wait.clone());
        let stage = scene.stage(script.stopping(wait.clone()));
        stage.run(wait()).unwrap();
        scene.shut_down().await;
        let mut errors = scene.lines();
        errors.retain(|it| it.starts_with("deadlock: ") && it.contains("awaits `idle()`"));
        assert_eq!(errors.len(), 3, "{:?}", scene.lines());
    });
}

#[test]
fn tasks_and_a_future_from_on_start_await_idle_without_spinning() {
    let sim = Sim::builder(0).step_limit(1_000).build();
    let scene = Scene::new(sim.system());
    let store = scene.store(scene.script("store"));
    store.run(scene.work(HOUR, "row")).unwrap();
    let inner = scene.clone();
    let wait = move || {
        let scene = inner.clone();
        step(async move {
            scene.system.idle().await?;
            scene.say("idle");
            Ok(())
        })
    };
    let tree = sim.block_on(scene.tree(None, None)).unwrap();
    for (name, in_task) in [("first", wait()), ("second", wait())] {
        let task = Task::child(|_| in_task).restart(Restart::Temporary);
        sim.block_on(tree.start_child(name, task)).unwrap().unwrap();
    }
    scene.stage(scene.script("stage").first(move |ctx| {
        ctx.pipe(wait(), |waited| Stage::Run(step(async { waited })));
    }));
    sim.block_on(scene.system.sleep(2 * HOUR)).unwrap();
    assert_eq!(scene.times("idle"), [HOUR; 3]);
}
