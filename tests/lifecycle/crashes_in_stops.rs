//! Children that crash after their supervisor has stopped, and the state of that supervisor.

use std::time::Duration;

use futures_util::future::join;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use zctor::ExitReason;
use zctor::prelude::*;
use zctor::supervising::{Restart, Task};

use crate::scripted::{
    HOUR, MS, Plan, QUIET, SECOND, Scene, Script, Stage, Store, StoreHandle, Tree, TreeHandle,
    assert_says, disk_is_full, hang, is_caused_by_the_disk, simulate, simulate_seeds, step,
};
use crate::support::{eventually, rounds, within};

/// Starts a tree whose server needs `drain` after its stop.
async fn serving(scene: &Scene, base: Script, drain: Duration) -> TreeHandle {
    let drain = scene.work(drain, "drained");
    let server = Task::child(|stop| async move {
        stop.await;
        drain.await
    });
    let plan = Plan {
        base: Some(base),
        top: None,
        server: Some(server),
    };
    Tree::start(&scene.system, plan).await.unwrap()
}

/// Queues a wait, and then `count` rows, each behind a message that fails.
fn queue_rows(scene: &Scene, store: &StoreHandle, wait: Duration, count: usize) {
    store.run(scene.work(wait, "waited")).unwrap();
    for _ in 0..count {
        store.run(disk_is_full()).unwrap();
        store.note("row".to_owned()).unwrap();
    }
}

#[test]
fn child_keeps_its_queue_while_a_server_drains() {
    simulate(async |scene| {
        let tree = serving(&scene, scene.script("base"), 2 * SECOND).await;
        queue_rows(&scene, &tree.base(), QUIET + SECOND, 20);
        scene.shut_down().await;
        assert_eq!(scene.times("row"), [QUIET + SECOND; 20]);
        assert_eq!(scene.times("stop base"), [QUIET + 2 * SECOND]);
    });
}

#[test]
fn child_without_a_queue_is_back_for_the_open_requests_of_a_server() {
    simulate(async |scene| {
        let base = serving(&scene, scene.script("base"), 2 * SECOND).await;
        let requests = async {
            scene.system.sleep(500 * MS).await;
            base.base().run(disk_is_full()).unwrap();
            scene.system.sleep(500 * MS).await;
            base.base().note("row".to_owned()).unwrap();
        };
        join(scene.shut_down(), requests).await;
        assert_eq!(scene.lines(), ["row", "drained", "stop base"]);
    });
}

#[test]
fn child_that_was_told_to_stop_finishes_its_queue() {
    for is_shutdown in [false, true] {
        simulate(async move |scene| {
            let tree = scene.tree(Some(scene.script("base")), None).await;
            queue_rows(&scene, &tree.base(), 3 * SECOND, 20);
            if !is_shutdown {
                tree.stop();
                assert!(tree.stopped().await.is_orderly());
            }
            scene.shut_down().await;
            assert_eq!((scene.count("row"), scene.count("stop base")), (20, 1));
        });
    }
}

#[test]
fn crash_at_the_moment_of_the_stop_loses_no_queue() {
    simulate(async |scene| {
        let tree = scene.tree(Some(scene.script("base")), None).await;
        tree.base().run(disk_is_full()).unwrap();
        tree.base().note("row".to_owned()).unwrap();
        tree.stop();
        assert!(tree.stopped().await.is_orderly());
        assert_eq!(scene.lines(), ["row", "stop base"]);
    });
}

#[test]
fn workers_of_a_pool_finish_their_queues() {
    // The crashes come before the pool's turn, or after it.
    for wait in [SECOND, QUIET + SECOND] {
        simulate(async move |scene| {
            let script = scene.script("worker");
            let pool = Store::pool(&scene.system, 3, move |_| script.clone());
            pool.started().await.unwrap();
            for worker in pool.workers() {
                queue_rows(&scene, &worker, wait, 10);
            }
            scene.shut_down().await;
            assert_eq!((scene.count("row"), scene.count("stop worker")), (30, 3));
        });
    }
}

#[test]
fn child_skips_its_backoff_for_its_queue() {
    simulate(async |scene| {
        let (tree, script) = (scene.tree(None, None).await, scene.script("store"));
        let child = Store::child_with(move || script.clone()).backoff(HOUR, HOUR);
        let store = tree.start_child("store", child).await.unwrap();
        queue_rows(&scene, &store, MS, 1);
        scene.system.sleep(SECOND).await;
        scene.shut_down().await;
        assert_eq!(scene.times("row"), [SECOND + QUIET]);
    });
}

#[test]
fn start_that_fails_is_not_repeated_and_loses_the_queue() {
    simulate(async |scene| {
        let inner = scene.clone();
        let base = scene.script("base").starting(move || {
            inner.say("start");
            match inner.count("start") {
                1 => step(async { Ok(()) }),
                _ => disk_is_full(),
            }
        });
        let tree = serving(&scene, base, 2 * SECOND).await;
        queue_rows(&scene, &tree.base(), QUIET + SECOND, 1);
        let error = scene.failed_shutdown().await;
        assert_eq!(scene.lines(), ["start", "waited", "start", "drained"]);
        assert_says(&error, "has dropped the message `Note`");
        assert!(is_caused_by_the_disk(&error), "{error}");
    });
}

#[test]
fn child_that_crashes_itself_after_each_start_gets_three_tries() {
    simulate(async |scene| {
        let (tree, inner) = (scene.tree(None, None).await, scene.clone());
        let script = scene.script("stage").first(move |ctx| {
            if inner.system.is_shutting_down() {
                inner.say("restart");
                ctx.send(Stage::Run(disk_is_full())).unwrap();
            }
        });
        let stage = tree.start_child("stage", Stage::child_with(move || script.clone()));
        let (stage, inner) = (stage.await.unwrap(), scene.clone());
        let drain = move || inner.work(2 * SECOND, "drained");
        let last = Store::child(scene.script("last").stopping(drain)).restart(Restart::Temporary);
        tree.start_child("last", last).await.unwrap();
        let meanwhile = async {
            scene.system.sleep(SECOND).await;
            stage.run(disk_is_full()).unwrap();
        };
        let (error, ()) = join(scene.failed_shutdown(), meanwhile).await;
        assert_eq!(scene.count("restart"), 3);
        assert!(is_caused_by_the_disk(&error), "{error}");
    });
}

#[test]
fn restart_does_not_extend_the_timeout_of_the_child() {
    simulate(async |scene| {
        let tree = scene.tree(Some(scene.script("base")), None).await;
        queue_rows(&scene, &tree.base(), 4 * SECOND, 1);
        tree.base().run(hang()).unwrap();
        assert_says(&scene.failed_shutdown().await, "in the handler of `Run`");
        assert_eq!((scene.count("row"), scene.elapsed()), (1, 7_500 * MS));
    });
}

#[supervisor]
enum Shop {
    #[child]
    Writer(Task),
    #[child]
    Orders(Store),
}

struct ShopState {
    scene: Scene,
    _rows: UnboundedSender<()>,
    unread: Option<UnboundedReceiver<()>>,
}

impl ShopChildren for ShopState {
    fn writer(&mut self, _: &ShopHandle) -> Child<Task> {
        let (mut rows, scene) = (self.unread.take().unwrap(), self.scene.clone());
        Task::child(|_| async move {
            while rows.recv().await.is_some() {}
            scene.say("written");
            Ok(())
        })
    }
    fn orders(&mut self, _: &ShopHandle) -> Child<Store> {
        Store::child(self.scene.script("orders"))
    }
}

#[test]
fn state_is_dropped_before_a_first_task_that_waits_for_its_sender() {
    simulate_seeds(rounds(20), async |scene| {
        let (rows, unread) = unbounded_channel();
        let state = ShopState {
            scene: scene.clone(),
            _rows: rows,
            unread: Some(unread),
        };
        let shop = Shop::start(&scene.system, state).await.unwrap();
        queue_rows(&scene, &shop.orders(), 3 * SECOND, 5);
        scene.shut_down().await;
        assert_eq!(scene.count("row"), 5);
        assert_eq!(scene.times("written"), [3 * SECOND]);
    });
}

#[supervisor]
enum Desk {
    #[child(shutdown = "1h")]
    Orders(Store),
}

/// Calls its closure before it makes each state.
struct DeskState(Script, Box<dyn FnMut() + Send>);

impl DeskChildren for DeskState {
    fn orders(&mut self, _: &DeskHandle) -> Child<Store> {
        (self.1)();
        Store::child(self.0.clone())
    }
}

#[test]
fn restart_during_a_stop_needs_no_budget() {
    simulate(async |scene| {
        let state = DeskState(scene.script("orders"), Box::new(|| ()));
        let desk = Desk::start(&scene.system, state).await.unwrap();
        queue_rows(&scene, &desk.orders(), Duration::ZERO, 3);
        scene.system.sleep(SECOND).await;
        queue_rows(&scene, &desk.orders(), Duration::ZERO, 10);
        desk.stop();
        assert!(matches!(desk.stopped().await, ExitReason::Normal));
        assert_eq!(scene.count("row"), 13);
    });
}

#[test]
fn crashes_early_in_a_shutdown_cost_neither_the_budget_nor_a_later_queue() {
    simulate(async |scene| {
        let state = DeskState(scene.script("orders"), Box::new(|| ()));
        let desk = Desk::start(&scene.system, state).await.unwrap();
        let busy = scene.cache(scene.script("busy"));
        busy.run(scene.work(2 * SECOND, "done")).unwrap();
        let requests = async {
            for _ in 0..6 {
                scene.system.sleep(100 * MS).await;
                desk.orders().run(disk_is_full()).unwrap();
            }
            scene.system.sleep(100 * MS).await;
            queue_rows(&scene, &desk.orders(), QUIET, 10);
        };
        join(scene.shut_down(), requests).await;
        assert_eq!(scene.count("row"), 10);
    });
}

#[test]
fn factory_that_blocks_does_not_hang_the_shutdown() {
    within(120, || {
        let builder = System::builder().quiet().shutdown_limit(500 * MS);
        let system = builder.build().unwrap();
        let scene = Scene::new(&system);
        let (release, released) = std::sync::mpsc::channel::<()>();
        let (enter, entered) = std::sync::mpsc::channel();
        let (start_crash, crash) = tokio::sync::oneshot::channel::<()>();
        let mut is_first = true;
        let block = move || {
            if !std::mem::take(&mut is_first) {
                enter.send(()).unwrap();
                let _ = released.recv();
            }
        };
        let state = DeskState(scene.script("orders"), Box::new(block));
        let desk = Desk::start(&system, state).wait().unwrap();
        let orders = desk.orders();
        orders.run(step(async { Ok(crash.await?) })).unwrap();
        orders.note("row".to_owned()).unwrap();
        desk.stop();
        eventually("the child stops", || {
            orders.note("late".to_owned()).is_err()
        });
        drop(start_crash);
        entered.recv().unwrap();
        assert!(system.shutdown().wait().is_err());
        drop(release);
    });
}

#[test]
fn no_row_is_lost_on_threads() {
    within(120, || {
        for _ in 0..rounds(300) {
            let system = System::builder().quiet().workers(4).build().unwrap();
            let scene = Scene::new(&system);
            let plan = Plan {
                base: Some(scene.script("base")),
                ..Plan::default()
            };
            let tree = Tree::start(&system, plan).wait().unwrap();
            queue_rows(&scene, &tree.base(), Duration::ZERO, 30);
            tree.stop();
            assert!(tree.stopped().wait().unwrap().is_orderly());
            assert_eq!((scene.count("row"), scene.count("stop base")), (30, 1));
            system.shutdown().wait().unwrap();
        }
    });
}
