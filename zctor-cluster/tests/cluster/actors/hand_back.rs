//! A remote worker that moves, crashes or leaves hands back the messages that it has not begun.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::join;
use zctor::prelude::*;
use zctor::supervising::Task;
use zctor::{ActorPool, Batch, PoolOf};
use zctor_cluster::Cluster;

use super::net::{MOMENT, Net, SECOND, simulate, simulate_once};

#[actor(remote)]
#[derive(Clone)]
enum Worker {
    Job(u32, Duration),
    #[reply(u32)]
    Ask(u32, Duration),
    /// It is held until the database is there.
    Store(u32),
    #[batch(max = 100, within = "1h")]
    Row(u32),
    #[latest]
    Price(u32),
    /// These two are held like `Store`.
    #[latest(by = key)]
    Stock {
        key: u32,
    },
    #[priority(high)]
    Alarm,
    Upload(String),
    #[reply(u32, deferred)]
    Pass(u32, WorkerHandle),
    Crash,
    Wake,
}

/// The values that the workers of all nodes share.
#[derive(Clone, Default)]
struct World {
    begun: Arc<Mutex<Vec<u32>>>,
    has_database: Arc<AtomicBool>,
    uploads: Arc<AtomicUsize>,
}

impl World {
    fn begun(&self) -> Vec<u32> {
        self.begun.lock().unwrap().clone()
    }

    fn begin(&self, number: u32) {
        self.begun.lock().unwrap().push(number);
    }

    fn offer(&self, node: &Cluster) {
        let world = self.clone();
        let spawn = move |system: &System, ()| Worker::spawn(system, world.clone());
        node.register_kind::<Worker, ()>("worker", spawn).unwrap();
    }
}

#[handlers]
impl WorkerActor for World {
    fn ready(&self, next: WorkerKind) -> bool {
        !matches!(
            next,
            WorkerKind::Store | WorkerKind::Stock | WorkerKind::Alarm
        ) || self.has_database.load(SeqCst)
    }

    async fn job(&mut self, number: u32, takes: Duration, ctx: &mut Context<Worker>) {
        self.begin(number);
        ctx.system().sleep(takes).await;
    }

    async fn ask(&mut self, number: u32, takes: Duration, ctx: &mut Context<Worker>) -> u32 {
        self.begin(number);
        ctx.system().sleep(takes).await;
        number
    }

    fn store(&mut self, number: u32) {
        self.begin(number);
    }

    fn row(&mut self, rows: Batch<u32>) {
        self.begun.lock().unwrap().extend(rows.iter());
    }

    fn price(&mut self, price: u32) {
        self.begin(price);
    }

    async fn upload(&mut self, _: String, ctx: &mut Context<Worker>) {
        // The first ones are fast, so that the window grows.
        if self.uploads.fetch_add(1, SeqCst) >= 20 {
            ctx.system().sleep(SECOND).await;
        }
    }

    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("bad input"))
    }

    fn stock(&mut self, _key: u32) {}

    fn alarm(&mut self) {}

    fn pass(&mut self, number: u32, to: WorkerHandle, reply: Reply<u32>) {
        to.ask(number, MOMENT).forward(reply);
    }

    fn wake(&mut self) {}
}

/// Starts a pool on `home` whose workers are on `host`, and then offers the kind on "c" too.
fn pool(net: &Net, home: &Cluster, host: &Cluster, size: usize) -> (World, ActorPool<Worker>) {
    let world = World::default();
    world.offer(host);
    let builder = home.pool::<Worker>("worker", ()).size(size);
    let pool = builder.spawn(home.system()).unwrap();
    pool.started().wait().unwrap();
    world.offer(&net.node("c"));
    net.pass(SECOND);
    (world, pool)
}

/// Lets `fault` meet a window of tells and asks that has grown for fast jobs, and a handler that takes a second.
fn each_runs_once_and_in_order(
    net: &Net,
    home: &Cluster,
    host: &Cluster,
    fault: impl Fn(&WorkerHandle),
) {
    let (world, pool) = pool(net, home, host, 1);
    let worker = pool.next();
    let mut asks = Vec::new();
    for number in 0..1060 {
        let takes = if number < 1000 {
            Duration::ZERO
        } else {
            SECOND
        };
        match number % 3 {
            0 => asks.push((number, worker.ask(number, takes).send())),
            _ => worker.job(number, takes).unwrap(),
        }
    }
    net.pass(SECOND / 2);
    fault(&worker);
    for (number, ask) in asks {
        assert_eq!(ask.wait().unwrap(), number);
    }
    net.pass(SECOND * 5);
    assert_eq!(world.begun(), Vec::from_iter(0..1060));
    let stats = pool.stats();
    let ends = stats.handled() + stats.dropped();
    assert_eq!(
        (ends, stats.returned(), stats.queued()),
        (1060, 0, 0),
        "{stats}"
    );
    assert!(
        stats.dropped() <= 1,
        "only the running job can be lost: {stats}"
    );
}

#[test]
fn shutdown_of_the_node_waits_for_one_handler() {
    simulate(|net, a, b| {
        each_runs_once_and_in_order(net, a, b, |_| {
            let began = a.system().now();
            b.system().shutdown().wait().unwrap();
            assert!(a.system().now() - began < SECOND);
        });
        Ok(())
    });
}

#[test]
fn node_that_leaves_hands_back() {
    simulate(|net, a, b| {
        each_runs_once_and_in_order(net, a, b, |_| b.leave().wait().unwrap());
        Ok(())
    });
}

#[test]
fn restart_and_kill_keep_the_queue_on_any_node() {
    simulate(|net, a, b| {
        each_runs_once_and_in_order(net, a, b, |it| a.system().restart_actor(it.id()).unwrap());
        Ok(())
    });
    simulate(|net, a, b| {
        each_runs_once_and_in_order(net, a, b, |it| it.kill());
        Ok(())
    });
    simulate(|net, a, _| {
        each_runs_once_and_in_order(net, a, a, |it| a.system().restart_actor(it.id()).unwrap());
        Ok(())
    });
    simulate(|net, a, _| {
        each_runs_once_and_in_order(net, a, a, |it| it.kill());
        Ok(())
    });
}

#[test]
fn held_and_collected_messages_survive_a_crash() {
    simulate(|net, a, b| {
        let (world, pool) = pool(net, a, b, 1);
        let worker = pool.next();
        (0..50).try_for_each(|number| worker.store(number))?;
        worker.crash()?;
        (50..60).try_for_each(|number| worker.row(number))?;
        net.pass(SECOND);
        worker.kill();
        net.pass(SECOND);
        assert_eq!(pool.stats().queued(), 60);
        world.has_database.store(true, SeqCst);
        worker.wake()?;
        net.pass(SECOND);
        let mut begun = world.begun();
        begun.sort_by_key(|number| *number >= 50);
        assert_eq!(begun, Vec::from_iter(0..60));
        let stats = pool.stats();
        assert_eq!(
            (stats.handled(), stats.failed(), stats.dropped()),
            (62, 1, 0)
        );
        Ok(())
    });
}

#[test]
fn latest_message_that_comes_back_does_not_follow_a_newer_one() {
    simulate(|net, a, b| {
        let (world, pool) = pool(net, a, b, 1);
        let worker = pool.next();
        worker.job(0, SECOND)?;
        worker.price(1)?;
        net.pass(MOMENT);
        a.system().restart_actor(worker.id())?;
        net.pass(MOMENT);
        worker.price(2)?;
        worker.price(3)?;
        net.pass(SECOND * 2);
        assert_eq!((world.begun(), pool.stats().dropped()), (vec![0, 3], 2));
        Ok(())
    });
}

#[test]
fn held_replacements_and_alarms_do_not_block_other_messages() {
    simulate(|net, a, b| {
        let world = World::default();
        let bounded = move |system: &System, ()| {
            Ok(Worker::builder(world.clone()).mailbox(6).spawn(system)?)
        };
        b.register_fallible_kind::<Worker, ()>("worker", bounded)?;
        let pool = a.pool::<Worker>("worker", ()).size(1).spawn(a.system())?;
        for _ in 0..2 {
            (0..5).try_for_each(|key| pool.next().stock(key))?;
            (0..20).try_for_each(|_| pool.next().alarm())?;
            net.pass(SECOND);
        }
        assert_eq!(pool.next().ask(7, MOMENT).timeout(SECOND).wait()?, 7);
        Ok(())
    });
}

#[test]
fn flush_is_repeated_for_a_batch_that_comes_back() {
    simulate(|net, a, b| {
        let (world, pool) = pool(net, a, b, 1);
        let worker = pool.next();
        worker.job(0, SECOND)?;
        worker.row(1)?;
        worker.flush_row()?;
        net.pass(MOMENT);
        worker.kill();
        net.pass(SECOND);
        assert_eq!(world.begun(), [0, 1]);
        Ok(())
    });
}

#[test]
fn asks_of_a_killed_pool_end_although_its_local_worker_has_another_handle() {
    simulate(|net, a, _| {
        let handles = Arc::new(Mutex::new(Vec::new()));
        a.register_kind::<Worker, ()>("worker", move |system, ()| {
            let worker = Worker::spawn(system, World::default());
            handles.lock().unwrap().push(worker.clone());
            worker
        })?;
        let pool = a.pool::<Worker>("worker", ()).size(1).spawn(a.system())?;
        let asks = [0, 1, 2].map(|number| pool.next().ask(number, SECOND).send());
        net.pass(MOMENT);
        pool.actor().kill();
        assert!(
            asks.into_iter()
                .all(|ask| ask.wait().unwrap_err().is_stopped())
        );
        Ok(())
    });
}

#[test]
fn shutdown_waits_for_the_asks_that_a_worker_has_forwarded_to_another_node() {
    simulate(|net, a, b| {
        let (world, pool) = pool(net, a, b, 1);
        let receiver = Worker::spawn(a.system(), world);
        let asks = [0, 1, 2, 3].map(|number| pool.next().pass(number, receiver.clone()).send());
        net.pass(MOMENT);
        b.system().shutdown().wait()?;
        assert_eq!(asks.map(|ask| ask.wait().unwrap()), [0, 1, 2, 3]);
        Ok(())
    });
}

#[test]
fn transient_child_hands_back_if_its_node_leaves() {
    #[supervisor]
    enum App {
        #[child(restart = transient)]
        Worker(Worker),
    }
    struct AppState(Cluster, Vec<&'static str>);
    impl AppChildren for AppState {
        fn worker(&mut self, _: &AppHandle) -> Child<Worker> {
            self.0.child_on(self.1.pop().unwrap(), "worker", ())
        }
    }
    simulate(|net, a, b| {
        let world = World::default();
        [a, b].into_iter().for_each(|node| world.offer(node));
        let app = App::start(a.system(), AppState(a.clone(), vec!["a", "b"])).wait()?;
        (0..20).try_for_each(|number| app.worker().job(number, SECOND))?;
        net.pass(SECOND * 3 / 2);
        b.leave().wait()?;
        net.pass(SECOND * 20);
        assert_eq!(world.begun(), Vec::from_iter(0..20));
        Ok(())
    });
}

#[test]
fn child_keeps_its_queue_through_a_crash_and_a_move_while_a_server_drains() {
    #[supervisor]
    enum App {
        #[child]
        Worker(Worker),
        #[child(shutdown = "1m")]
        Server(Task),
    }
    struct AppState(Cluster, Vec<&'static str>);
    impl AppChildren for AppState {
        fn worker(&mut self, _: &AppHandle) -> Child<Worker> {
            self.0.child_on(self.1.pop().unwrap(), "worker", ())
        }
        fn server(&mut self, _: &AppHandle) -> Child<Task> {
            let system = self.0.system().clone();
            Task::child(|stop| async move {
                stop.await;
                system.sleep(SECOND * 30).await;
                Ok(())
            })
        }
    }
    simulate(|net, a, b| {
        let world = World::default();
        [a, b].into_iter().for_each(|node| world.offer(node));
        let app = App::start(a.system(), AppState(a.clone(), vec!["a", "b", "b"])).wait()?;
        app.stop();
        net.pass(SECOND);
        app.worker().crash()?;
        (0..20).try_for_each(|number| app.worker().job(number, SECOND))?;
        net.pass(SECOND * 5 / 2);
        b.leave().wait()?;
        assert!(app.stopped().wait()?.is_orderly());
        assert_eq!(world.begun(), Vec::from_iter(0..20));
        Ok(())
    });
}

#[test]
fn worker_on_the_last_node_finishes_what_its_time_allows() {
    simulate(|net, a, b| {
        let world = World::default();
        world.offer(b);
        let pool = a.pool::<Worker>("worker", ()).size(1).spawn(a.system())?;
        (0..4).try_for_each(|number| pool.next().job(number, SECOND * 4))?;
        net.pass(SECOND);
        b.system().shutdown().wait()?;
        assert_eq!(world.begun(), [0, 1]);
        world.offer(&net.node("c"));
        net.pass(SECOND * 15);
        assert_eq!(world.begun(), [0, 1, 2, 3]);
        Ok(())
    });
}

#[test]
fn worker_on_the_last_node_uses_the_last_third_if_its_pool_stops_meanwhile() {
    simulate(|net, a, b| {
        let world = World::default();
        world.offer(b);
        let builder = a.pool::<Worker>("worker", ()).size(1).shutdown(SECOND * 60);
        let pool = builder.spawn(a.system())?;
        (0..4).try_for_each(|number| pool.next().job(number, SECOND * 5 / 2))?;
        net.pass(SECOND / 2);
        let stop = async {
            a.system().sleep(SECOND).await;
            pool.stop();
        };
        zctor::wait(join(b.system().shutdown().into_future(), stop))?.0?;
        assert_eq!(world.begun(), [0, 1, 2, 3]);
        Ok(())
    });
}

#[test]
fn messages_of_other_senders_do_not_widen_the_window() {
    simulate(|net, a, b| {
        let (world, pool) = pool(net, a, b, 1);
        (0..100).try_for_each(|number| pool.next().job(number, SECOND / 5))?;
        for _ in 0..200 {
            let _ = b.system().broadcast(Worker::Wake);
            net.pass(MOMENT);
        }
        net.freeze(b);
        net.pass(SECOND * 30);
        let (lost, counted) = (100 - world.begun().len() as u64, pool.stats().dropped());
        assert!(lost <= 4 && counted == lost + 1, "{lost}, {counted}");
        Ok(())
    });
}

#[test]
fn window_of_large_messages_has_a_few_megabytes() {
    simulate_once(|net, a, b| {
        let (_, pool) = pool(net, a, b, 1);
        (0..60).try_for_each(|_| pool.next().upload("x".repeat(900_000)))?;
        net.pass(SECOND * 2);
        net.freeze(b);
        net.pass(SECOND * 10);
        assert!(
            (2..=6).contains(&pool.stats().dropped()),
            "{}",
            pool.stats()
        );
        Ok(())
    });
}

#[test]
fn rebalance_loses_no_slow_job_and_a_stop_completes_it() {
    simulate(|net, a, b| {
        let (world, pool) = pool(net, a, b, 2);
        (0..40).try_for_each(|number| pool.next().job(number, SECOND * 2))?;
        net.pass(MOMENT);
        assert_eq!(a.rebalance(&pool).wait()?, 1);
        net.pass(SECOND * 34);
        let last = pool.workers().last().unwrap();
        a.system().restart_actor(last.id())?;
        net.pass(MOMENT);
        pool.stop();
        pool.stopped().wait()?;
        assert_eq!(world.begun().len(), 40);
        Ok(())
    });
}

#[test]
fn rebalance_avoids_a_node_on_which_a_worker_has_just_crashed() {
    simulate(|net, a, b| {
        let (_, pool) = pool(net, a, b, 2);
        assert_eq!(a.rebalance(&pool).wait()?, 1);
        pool.workers().try_for_each(|it| it.crash())?;
        net.pass(SECOND);
        b.system().shutdown().wait()?;
        World::default().offer(&net.node_again("b"));
        net.pass(SECOND);
        assert_eq!(a.rebalance(&pool).wait()?, 0);
        net.pass(SECOND * 60);
        assert_eq!(a.rebalance(&pool).wait()?, 1);
        Ok(())
    });
}

#[test]
fn rebalance_returns_if_its_pool_is_restarted() {
    #[supervisor]
    enum App {
        #[child]
        Workers(PoolOf<Worker>),
    }
    struct AppState(Cluster);
    impl AppChildren for AppState {
        fn workers(&mut self, _: &AppHandle) -> Child<PoolOf<Worker>> {
            self.0.pool::<Worker>("worker", ()).size(2).child()
        }
    }
    simulate(|net, a, b| {
        let world = World::default();
        world.offer(b);
        let app = App::start(a.system(), AppState(a.clone())).wait()?;
        let pool = app.workers();
        world.offer(&net.node("c"));
        net.pass(SECOND);
        (0..6).try_for_each(|number| pool.next().job(number, SECOND))?;
        let (system, id) = (a.system().clone(), pool.actor().id());
        a.system().spawn(async move {
            system.sleep(SECOND / 2).await;
            system.restart_actor(id).unwrap();
        });
        let began = a.system().now();
        a.rebalance(&pool).wait()?;
        assert!(a.system().now() - began < SECOND * 5);
        net.pass(SECOND * 10);
        assert_eq!(world.begun().len(), 6);
        Ok(())
    });
}
