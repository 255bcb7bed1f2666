//! The queue of a remote child stays with its supervisor, and works like a local child's queue.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use futures_util::future::join_all;
use zctor::prelude::*;
use zctor::{ActorPool, Batch};
use zctor_cluster::Cluster;

use super::net::{MOMENT, Net, SECOND, simulate};

const JOB: Duration = Duration::from_millis(100);

#[actor(remote)]
enum Worker {
    Job,
    Crash,
    #[reply(())]
    Save,
    #[batch(max = 100, within = "1h")]
    Row(u64),
    #[priority(high)]
    UrgentJob,
    /// It is held until the first job.
    #[latest]
    Price,
    #[reply((), error = String)]
    #[breaker(failures = 3, recovery = "1h")]
    Charge,
    /// Takes this time.
    #[reply(())]
    #[breaker(failures = 3, recovery = "1h", slow = "2s")]
    Fetch(Duration),
}

/// Counts the jobs, saves and rows of all workers.
#[derive(Clone, Default)]
struct Done(Arc<AtomicU64>);

impl Done {
    fn get(&self) -> u64 {
        self.0.load(SeqCst)
    }
}

#[handlers]
impl WorkerActor for Done {
    async fn job(&mut self, ctx: &mut Context<Worker>) {
        ctx.system().sleep(JOB).await;
        self.0.fetch_add(1, SeqCst);
    }

    async fn charge(&mut self, ctx: &mut Context<Worker>) -> Result<(), String> {
        self.job(ctx).await;
        Err("the provider is down".to_owned())
    }

    async fn fetch(&mut self, takes: Duration, ctx: &mut Context<Worker>) {
        ctx.system().sleep(takes).await;
    }

    fn ready(&self, next: WorkerKind) -> bool {
        next != WorkerKind::Price || self.get() > 0
    }

    fn price(&mut self) {}

    async fn urgent_job(&mut self, ctx: &mut Context<Worker>) {
        self.job(ctx).await;
    }

    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("bad input"))
    }

    fn save(&mut self) {
        self.0.fetch_add(1, SeqCst);
    }

    fn row(&mut self, rows: Batch<u64>) {
        self.0.fetch_add(rows.len() as u64, SeqCst);
    }
}

fn offer(node: &Cluster, done: &Done) {
    let done = done.clone();
    let spawn = move |system: &System, ()| Worker::spawn(system, done.clone());
    node.register_kind::<Worker, ()>("worker", spawn).unwrap();
}

fn pool(node: &Cluster, size: usize) -> ActorPool<Worker> {
    let builder = node.pool::<Worker>("worker", ()).size(size);
    let pool = builder.spawn(node.system()).unwrap();
    pool.started().wait().unwrap();
    pool
}

/// Sends 200 jobs to two workers on "b" and "c", lets `fault` happen, and returns the jobs that were lost.
fn lost_in(net: &Net, a: &Cluster, b: &Cluster, fault: impl Fn(&WorkerHandle)) -> u64 {
    let done = Done::default();
    [b, &net.node("c")]
        .into_iter()
        .for_each(|node| offer(node, &done));
    net.pass(SECOND);
    let pool = pool(a, 2);
    let on_b = pool.workers().next().unwrap();
    for number in 0..200 {
        pool.next().job().unwrap();
        if number == 20 {
            fault(&on_b);
        }
    }
    net.pass(SECOND * 60);
    let stats = pool.stats();
    assert!(
        (200..=204).contains(&(done.get() + stats.dropped())),
        "{stats}"
    );
    assert_eq!(stats.queued(), 0);
    200 - done.get()
}

#[test]
fn crash_loses_no_queued_job() {
    simulate(|net, a, b| {
        assert_eq!(lost_in(net, a, b, |worker| worker.crash().unwrap()), 0);
        Ok(())
    });
}

#[test]
fn lost_node_loses_at_most_a_window_and_the_pool_counts_it() {
    simulate(|net, a, b| {
        assert!((1..=5).contains(&lost_in(net, a, b, |_| net.freeze(b))));
        Ok(())
    });
}

#[test]
fn jobs_that_are_sent_while_a_node_shuts_down_wait_for_the_next_node() {
    simulate(|net, a, b| {
        let shut_down = |_: &_| {
            let system = b.system().clone();
            a.system()
                .spawn(async move { system.shutdown().await.unwrap() });
            net.pass(JOB);
        };
        assert_eq!(lost_in(net, a, b, shut_down), 0);
        Ok(())
    });
}

#[test]
fn shutdown_finishes_the_queue_of_a_worker_whose_node_leaves_meanwhile() {
    simulate(|net, a, b| {
        let done = Done::default();
        offer(b, &done);
        offer(&net.node("c"), &done);
        net.pass(SECOND);
        let pool = pool(a, 1);
        (0..30).try_for_each(|_| pool.next().job())?;
        let (node, later) = (b.clone(), b.system().sleep(SECOND));
        b.system().spawn(async move {
            later.await;
            node.leave().await.unwrap();
        });
        a.system().shutdown().wait()?;
        assert!(done.get() >= 26, "{}", done.get());
        Ok(())
    });
}

#[test]
fn jobs_with_high_priority_have_a_window_too() {
    simulate(|net, a, b| {
        offer(b, &Done::default());
        let pool = pool(a, 1);
        (0..100).try_for_each(|_| pool.next().urgent_job())?;
        net.pass(SECOND);
        net.freeze(b);
        net.pass(SECOND * 6);
        assert!(
            (1..=5).contains(&pool.stats().dropped()),
            "{}",
            pool.stats()
        );
        Ok(())
    });
}

#[test]
fn held_messages_that_replace_one_another_do_not_fill_the_window() {
    simulate(|net, a, b| {
        offer(b, &Done::default());
        let pool = pool(a, 1);
        for _ in 0..20 {
            pool.next().price()?;
            net.pass(MOMENT);
        }
        Ok(pool.next().save().timeout(SECOND).wait()?)
    });
}

#[test]
fn least_loaded_sees_the_jobs_on_the_other_node() {
    simulate(|net, a, b| {
        offer(b, &Done::default());
        let pool = pool(a, 2);
        let busy = pool.next();
        (0..2).try_for_each(|_| busy.job())?;
        net.pass(MOMENT);
        assert_eq!(busy.stats().queued(), 2);
        assert!((0..4).all(|_| pool.least_loaded().id() != busy.id()));
        Ok(())
    });
}

#[test]
fn open_breaker_refuses_the_asks_in_the_window() {
    simulate(|_, a, b| {
        let done = Done::default();
        offer(b, &done);
        let pool = pool(a, 1);
        let asks = Vec::from_iter((0..100).map(|_| pool.next().charge().send()));
        let errors = Vec::from_iter(asks.into_iter().map(|ask| ask.wait().unwrap_err()));
        // The fourth call begins while the third failure is on its way.
        assert_eq!(done.get(), 4);
        assert!(
            errors[4..].iter().all(|it| it.retry_after().is_some()),
            "{errors:?}"
        );
        Ok(())
    });
}

/// Sends an ask that `takes` some time after each `gap`. Returns true if the breaker has refused one.
fn opens(
    home: &Cluster,
    worker: &WorkerHandle,
    takes: Duration,
    gap: Duration,
    timeout: Duration,
) -> bool {
    let system = home.system();
    let asks = (0..60).map(async |number| {
        system.sleep(number * gap).await;
        worker.fetch(takes).timeout(timeout).await
    });
    let results = zctor::wait(join_all(asks)).unwrap();
    (results.iter()).any(|it| it.as_ref().is_err_and(AskError::is_circuit_open))
}

#[test]
fn backlog_in_the_window_opens_no_breaker() {
    simulate(|_, a, b| {
        offer(b, &Done::default());
        let pool = pool(a, 1);
        assert!(!opens(
            a,
            &pool.next(),
            9 * JOB,
            Duration::ZERO,
            100 * SECOND
        ));
        // Twice the load that the worker can take, so that each call begins just before its timeout.
        assert!(!opens(a, &pool.next(), 6 * JOB, 3 * JOB, 2 * SECOND));
        Ok(())
    });
}

#[test]
fn message_with_high_priority_starts_the_time_of_no_later_call() {
    simulate(|_, a, b| {
        offer(b, &Done::default());
        let pool = pool(a, 1);
        let worker = pool.next();
        let asks = Vec::from_iter((0..12).map(|_| {
            worker.urgent_job().unwrap();
            worker.fetch(12 * JOB).send()
        }));
        asks.into_iter().try_for_each(|ask| ask.wait())?;
        assert_eq!(worker.breaker(WorkerKind::Fetch).unwrap().metrics().slow, 0);
        Ok(())
    });
}

#[test]
fn slow_hanging_or_silent_worker_opens_its_breaker() {
    simulate(|net, a, b| {
        offer(b, &Done::default());
        let (slow, hanging, silent) = (pool(a, 1), pool(a, 1), pool(a, 1));
        assert!(opens(
            a,
            &slow.next(),
            3 * SECOND,
            Duration::ZERO,
            200 * SECOND
        ));
        assert!(opens(a, &hanging.next(), 3_600 * SECOND, 3 * JOB, SECOND));
        net.freeze(b);
        assert!(opens(a, &silent.next(), JOB, JOB / 2, SECOND));
        Ok(())
    });
}

#[test]
fn flush_and_configure_reach_the_batch_on_the_other_node() {
    simulate(|net, a, b| {
        let done = Done::default();
        offer(b, &done);
        let pool = pool(a, 1);
        let worker = pool.next();
        let after = |rows: u64| {
            (0..rows).for_each(|row| worker.row(row).unwrap());
            net.pass(SECOND);
            done.get()
        };
        assert_eq!(after(130), 100);
        (0..20).try_for_each(|row| worker.row(row))?;
        worker.flush_row()?;
        assert_eq!(after(0), 150);
        worker.configure_row(7, SECOND * 3600)?;
        assert_eq!(after(8), 157);
        // The next incarnation has the settings too.
        worker.crash()?;
        let before = after(0);
        assert_eq!(after(8), before + 7);
        Ok(())
    });
}

#[actor]
enum Front {
    Request,
}

struct Saver(WorkerHandle);

#[handlers]
impl FrontActor for Saver {
    fn request(&mut self) -> zctor::Result<()> {
        Ok(self.0.job()?)
    }

    async fn on_stop(&mut self, ctx: &mut Context<Front>) -> Result<(), AskError> {
        ctx.system().sleep(SECOND * 4).await;
        self.0.save().await
    }
}

#[supervisor]
enum App {
    #[child]
    Worker(Worker),
    #[child]
    Front(Front),
}

struct OnOwnNode(Cluster);

impl AppChildren for OnOwnNode {
    fn worker(&mut self, _: &AppHandle) -> Child<Worker> {
        self.0.child_on(self.0.name(), "worker", ())
    }

    fn front(&mut self, app: &AppHandle) -> Child<Front> {
        Front::child(Saver(app.worker()))
    }
}

#[test]
fn child_on_its_supervisors_node_stops_in_its_turn() {
    simulate(|_, a, _| {
        let done = Done::default();
        offer(a, &done);
        let _app = App::start(a.system(), OnOwnNode(a.clone())).wait()?;
        let pool = pool(a, 1);
        (0..30).try_for_each(|_| pool.next().job())?;
        a.system().shutdown().wait()?;
        assert_eq!(done.get(), 31);
        Ok(())
    });
}

fn stage_reaches_worker(net: &Net, node: &Cluster, host: &Cluster) -> zctor::Result<()> {
    let done = Done::default();
    offer(host, &done);
    net.pass(SECOND);
    let pool = pool(node, 1);
    let front = Front::spawn(node.system(), Saver(pool.workers().next().unwrap()));
    (0..10).try_for_each(|_| front.request())?;
    node.system().shutdown().wait()?;
    assert_eq!(done.get(), 11);
    Ok(())
}

#[test]
fn backlog_and_on_stop_of_a_stage_reach_a_hosted_worker() {
    simulate(stage_reaches_worker);
    simulate(|net, a, _| stage_reaches_worker(net, a, a));
}

#[test]
fn message_is_handled_on_one_node_and_forwarded_on_the_other() {
    simulate(|net, a, b| {
        offer(b, &Done::default());
        let pool = pool(a, 1);
        (0..10).try_for_each(|_| pool.next().job())?;
        net.pass(SECOND * 2);
        let counts = [a, b].map(|node| {
            let metrics = node.system().metrics().unwrap();
            let job = metrics.message("Worker", "Job").unwrap();
            (job.handled, job.forwarded)
        });
        assert_eq!((counts, pool.stats().handled()), ([(0, 10), (10, 0)], 10));
        Ok(())
    });
}
