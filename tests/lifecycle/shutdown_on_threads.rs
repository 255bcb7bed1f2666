//! The waits for work on real threads: races, blocking jobs, and the ends that a program does not await.

use std::future::ready;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, OnceLock};
use std::thread;

use futures_util::FutureExt;
use zctor::prelude::*;
use zctor::{Result, wait};

use crate::executors;
use crate::scripted::{Cache, MS, QUIET, Scene, Stage, Step, Store, act, note, pass, step};
use crate::support::{Gate, HANG, eventually, rounds, within};

fn scene() -> Scene {
    let builder = executors::builder_with(3).shutdown_limit(HANG).quiet();
    Scene::new(&builder.build().unwrap())
}

#[derive(Clone, Default)]
struct Relay {
    actors: Arc<OnceLock<Vec<Recipient<Step>>>>,
    hops: Arc<AtomicU32>,
}

impl Relay {
    /// Connects dedicated, plain, supervised and pooled actors. One of them passes each token through a future.
    fn of(scene: &Scene) -> (Relay, impl Sized + use<>) {
        let (relay, script) = (Relay::default(), scene.script("relay"));
        let cache = Cache::builder(script.clone()).dedicated();
        let cache = cache.spawn(&scene.system).unwrap().recipient(Cache::Run);
        let tree = wait(scene.tree(Some(script.clone()), Some(script.clone()))).unwrap();
        let stage = scene.stage(script.clone());
        let pool = Store::pool(&scene.system, 1, move |_| script.clone());
        let piped = |hop| Stage::Act(act(|ctx| _ = ctx.pipe(ready(hop), Stage::Run)));
        relay.actors.get_or_init(|| {
            vec![
                cache,
                tree.base().recipient(Store::Run),
                tree.top().recipient(Stage::Run),
                stage.recipient(piped),
                pool.next().recipient(Store::Run),
            ]
        });
        (relay, (tree, pool))
    }

    fn send(&self, hops: u32) -> Result<()> {
        let relay = self.clone();
        let hop = step(async move {
            relay.hops.fetch_add(1, SeqCst);
            if hops > 1 {
                relay.send(hops - 1)
            } else {
                Ok(())
            }
        });
        let next = fastrand::choice(self.actors.get().unwrap()).unwrap();
        Ok(next.tell(hop)?)
    }
}

#[test]
fn two_callers_of_idle_miss_no_hop_of_random_relays() {
    within(20, || {
        let scene = scene();
        let (relay, _alive) = Relay::of(&scene);
        for round in 1..=rounds(2_000) as u32 {
            (0..3).for_each(|_| relay.send(20).unwrap());
            let check = || {
                wait(scene.system.idle()).unwrap().unwrap();
                assert_eq!(relay.hops.load(SeqCst), round * 60);
            };
            thread::scope(|scope| {
                scope.spawn(check);
                check();
            });
        }
        scene.system.shutdown().wait().unwrap();
    });
}

#[test]
fn shutdown_lets_random_relays_finish() {
    within(20, || {
        for _ in 0..rounds(300) {
            let scene = scene();
            let (relay, _alive) = Relay::of(&scene);
            (0..3).for_each(|_| relay.send(20).unwrap());
            match scene.system.shutdown().wait() {
                Ok(()) => assert_eq!(relay.hops.load(SeqCst), 60),
                // Only on a machine so busy that the wait for quiet has expired.
                Err(error) => assert!(scene.elapsed() >= QUIET, "{error}"),
            }
        }
    });
}

/// Starts a blocking job from a handler, and returns when the job waits at its gate.
fn begin_blocking_job(scene: &Scene, has_output: bool) -> Gate {
    let (stage, gate) = (scene.stage(scene.script("stage")), Gate::default());
    let (inner, passed) = (scene.clone(), gate.clone());
    let save = move || {
        passed.pass();
        inner.say("saved");
    };
    let start = act(move |ctx| {
        if has_output {
            ctx.spawn_blocking(save, |_| note("output"));
        } else {
            drop(ctx.system().spawn_blocking(save));
        }
    });
    stage.act(start).unwrap();
    gate.await_arrival();
    gate
}

#[test]
fn idle_and_shutdown_wait_for_a_blocking_job() {
    within(20, || {
        for (has_output, is_shutdown) in
            [(true, true), (true, false), (false, true), (false, false)]
        {
            let scene = scene();
            let gate = begin_blocking_job(&scene, has_output);
            thread::scope(|scope| {
                let end = scope.spawn(|| {
                    if !is_shutdown {
                        wait(scene.system.idle()).unwrap().unwrap();
                        assert_eq!(scene.count("saved"), 1);
                    }
                    scene.system.shutdown().wait().unwrap();
                    (scene.count("saved"), scene.count("output"))
                });
                thread::sleep(20 * MS);
                gate.open();
                assert_eq!(end.join().unwrap(), (1, usize::from(has_output)));
            });
        }
    });
}

#[test]
fn blocking_job_that_outlasts_the_shutdown_is_a_loss() {
    within(20, || {
        let builder = executors::builder().shutdown_limit(50 * MS).grace(50 * MS);
        let scene = Scene::new(&builder.quiet().build().unwrap());
        let gate = Gate::default();
        let held = gate.clone();
        drop(scene.system.spawn_blocking(move || held.pass()));
        gate.await_arrival();
        let error = wait(scene.failed_shutdown()).unwrap().to_string();
        gate.open();
        let loss = "a job of `spawn_blocking` has not finished in time";
        assert!(error.contains(loss), "{error}");
    });
}

/// Spawns a store, and a younger stage with a backlog and a flush for it.
fn stage_before_store(scene: &Scene) {
    let store = scene.store(scene.script("store")).recipient(Store::Note);
    let stage = scene.stage(scene.script("stage").flushing(store.clone(), "row"));
    (0..100).for_each(|_| stage.run(pass(&store, "row")).unwrap());
}

#[test]
fn dropped_shutdown_continues_on_threads() {
    within(20, || {
        let scene = scene();
        stage_before_store(&scene);
        drop(scene.system.shutdown().now_or_never());
        eventually("the store stops", || scene.count("stop store") == 1);
        assert_eq!(scene.count("row"), 101);
        scene.system.shutdown().wait().unwrap();
    });
}

#[cfg(feature = "tokio")]
#[test]
fn dropped_runtime_stops_actors_in_order_and_is_a_loss() {
    within(20, || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .build()
            .unwrap();
        let builder = System::builder()
            .on_tokio()
            .shutdown_limit(HANG)
            .grace(HANG);
        let scene = runtime.block_on(async { Scene::new(&builder.quiet().build().unwrap()) });
        stage_before_store(&scene);
        drop(runtime);
        let error = wait(scene.failed_shutdown()).unwrap().to_string();
        assert!(
            error.ends_with("tokio runtime was dropped while it had actors"),
            "{error}"
        );
        assert_eq!((scene.count("row"), scene.count("stop store")), (101, 1));
    });
}

/// A tree that is started with `spawn`. Its server logs `accept` when it begins.
#[cfg(feature = "signals")]
fn spawn_server(scene: &Scene) -> crate::scripted::TreeHandle {
    use crate::scripted::{Plan, Tree};

    let inner = scene.clone();
    let server = zctor::supervising::Task::child(|stop| async move {
        inner.say("accept");
        stop.await;
        Ok(())
    });
    let plan = Plan {
        server: Some(server),
        ..Plan::default()
    };
    Tree::spawn(&scene.system, plan)
}

#[cfg(feature = "signals")]
#[test]
fn first_task_waits_until_the_signal_handlers_are_installed() {
    crate::support::alone(20, || {
        tokio::runtime::Runtime::new().unwrap().block_on(async {
            let scene = Scene::new(&System::on_tokio().unwrap());
            let tree = spawn_server(&scene);
            thread::sleep(30 * MS);
            let called = scene.elapsed();
            let shutdown = scene.system.shutdown_on_signal(&tree);
            eventually("the server begins", || scene.count("accept") == 1);
            assert!(scene.times("accept")[0] >= called.min(100 * MS));
            tree.stop();
            shutdown.await.unwrap();
        });
    });
}

#[cfg(feature = "signals")]
#[test]
fn first_task_begins_after_100_ms_without_signal_handlers() {
    within(20, || {
        let scene = scene();
        let _tree = spawn_server(&scene);
        eventually("the server begins", || scene.count("accept") == 1);
        assert!(scene.times("accept")[0] >= 100 * MS);
        scene.system.shutdown().wait().unwrap();
    });
}

#[test]
fn dedicated_actor_may_await_the_idleness_of_another_system() {
    within(20, || {
        let (one, other) = (scene(), scene());
        other.stage(other.script("with the same ID"));
        let builder = Stage::builder(one.script("waiter")).dedicated();
        let waiter = builder.spawn(&one.system).unwrap();
        waiter.ask(step(other.system.idle())).wait().unwrap();
    });
}

#[test]
fn blocking_job_may_spawn_in_the_shutdown_of_a_system_without_actors() {
    within(20, || {
        let builder = executors::builder().shutdown_limit(HANG);
        let scene = Scene::new(&builder.build().unwrap());
        let (gate, inner) = (Gate::default(), scene.clone());
        let held = gate.clone();
        drop(scene.system.spawn_blocking(move || {
            held.pass();
            _ = inner.store(inner.script("store")).note("row".into());
        }));
        gate.await_arrival();
        let mut shutdown = scene.system.shutdown();
        assert!((&mut shutdown).now_or_never().is_none());
        gate.open();
        shutdown.wait().unwrap();
        assert_eq!(scene.lines(), ["row", "stop store"]);
    });
}
