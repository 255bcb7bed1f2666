//! Counts and times of messages: exact in virtual time, and sampled with threads.

use std::pin::Pin;
use std::task::{self, Poll};
use std::time::Duration;

use crate::support::{Gate, eventually, rounds, within};
use zctor::observe::{ActorMetrics, MessageMetrics};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{ActorId, Metrics};

const MS: Duration = Duration::from_millis(1);

#[actor]
enum Job {
    Sleep(u32),
    Quick,
    Block(Option<Gate>),
    #[priority(high)]
    Urgent,
    #[latest]
    Newest,
    #[reply((), error = String)]
    Refuse,
    #[reply(())]
    Ping,
    Later,
    Quit,
    Read,
    Crash,
}

struct Endless;

impl zctor::Stream for Endless {
    type Item = u32;

    fn poll_next(self: Pin<&mut Self>, _: &mut task::Context<'_>) -> Poll<Option<u32>> {
        Poll::Ready(Some(10))
    }
}

struct Worker;

#[handlers]
impl JobActor for Worker {
    async fn sleep(&mut self, value: u32, ctx: &mut Context<Job>) {
        ctx.system().sleep(value * MS).await;
    }
    fn quick(&mut self) {}
    fn block(&mut self, value: Option<Gate>) {
        value.inspect(Gate::pass);
    }
    fn urgent(&mut self) {}
    fn newest(&mut self) {}
    fn refuse(&mut self) -> Result<(), String> {
        Err("no".to_owned())
    }
    fn ping(&mut self) {}
    fn later(&mut self, ctx: &mut Context<Job>) {
        ctx.send_after(MS, Job::Quick);
    }
    fn read(&mut self, ctx: &mut Context<Job>) {
        ctx.attach(Endless, Job::Sleep);
    }
    fn quit(&mut self, ctx: &mut Context<Job>) {
        ctx.stop();
    }
    fn crash(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("on purpose"))
    }
}

#[actor(mailbox = 2, overflow = drop_oldest)]
enum Lossy {
    #[batch(max = 2, within = "1s")]
    Item(u32),
}

#[handlers]
impl LossyActor for Worker {
    async fn item(&mut self, _: Batch<u32>, ctx: &mut Context<Lossy>) {
        ctx.system().sleep(10 * MS).await;
    }
}

#[supervisor]
enum Team {
    #[child]
    Job(Job),
}

impl TeamChildren for Worker {
    fn job(&mut self, _: &TeamHandle) -> Child<Job> {
        Job::child(Worker)
    }
}

fn of(system: &System, message: &str) -> MessageMetrics {
    let metrics = system.metrics().unwrap();
    let found = metrics.message("Job", message);
    found.or(metrics.message("Lossy", message)).unwrap().clone()
}

fn of_actor(system: &System, id: ActorId) -> ActorMetrics {
    system.snapshot().get(id).unwrap().metrics.clone().unwrap()
}

fn system_with(metrics: Metrics) -> System {
    let builder = System::builder().workers(2).blocked_after(Duration::MAX);
    builder.metrics(metrics).build().unwrap()
}

#[test]
fn system_without_metrics_has_none() {
    let system = System::new().unwrap();
    let job = Job::spawn(&system, Worker);
    assert!(system.metrics().is_none());
    assert!(system.watch(job.id()).is_none());
}

#[test]
fn simulated_times_are_exact_although_messages_overtake() {
    let sim = Sim::new(1);
    let job = Job::spawn(sim.system(), Worker);
    (0..100).for_each(|_| job.sleep(10).unwrap());
    sim.advance(7 * MS);
    job.urgent().unwrap();

    let now = of_actor(sim.system(), job.id());
    let in_hand = now.in_hand.unwrap();
    assert_eq!((in_hand.message, in_hand.since), ("Sleep", Duration::ZERO));
    assert_eq!(now.mail, [("Sleep", 99), ("Urgent", 1)]);
    assert_eq!(now.oldest_mail, Some(7 * MS));

    job.ping().wait().unwrap();
    let sleep = of(sim.system(), "Sleep");
    assert_eq!((sleep.handled, sleep.handling.is_sampled()), (100, false));
    assert_eq!(sleep.handling.percentile(99.0), 10 * MS);
    assert_eq!(sleep.waiting.mean(), 495 * MS);
    assert_eq!(sleep.waiting.max(), 990 * MS);
    assert_eq!(of(sim.system(), "Urgent").waiting.max(), 3 * MS);
    let now = of_actor(sim.system(), job.id());
    assert_eq!((now.handling_total, now.handling_max), (1000 * MS, 10 * MS));
    assert_eq!((now.in_hand, now.oldest_mail), (None, None));
}

#[test]
fn refused_and_own_messages_do_not_shift_the_waits_of_others() {
    let sim = Sim::new(1);
    let job = Job::builder(Worker).mailbox(1).spawn(sim.system()).unwrap();
    job.later().unwrap();
    assert!(job.quick().is_err());
    job.quick().or_drop();
    sim.advance(50 * MS);
    job.sleep(5).unwrap();
    sim.run_until_idle();
    job.recipient(|()| Job::Quick).tell(()).unwrap();
    sim.advance(50 * MS);
    let quick = of(sim.system(), "Quick");
    assert_eq!((quick.handled, quick.dropped), (2, 0));
    assert_eq!((quick.waiting.count(), quick.waiting.max()), (1, 5 * MS));
    assert_eq!(sim.system().metrics().unwrap().protocols[0].returned, 2);
}

#[test]
fn batch_is_timed_once_and_evicted_messages_not_at_all() {
    let sim = Sim::new(1);
    let lossy = Lossy::spawn(sim.system(), Worker);
    // The first batch runs from 1 to 11 ms; of the others, those sent at 6 and 7 ms are left.
    for item in 0..8 {
        lossy.item(item).unwrap();
        sim.advance(MS);
    }
    sim.advance(50 * MS);
    let item = of(sim.system(), "Item");
    assert_eq!(item.handled, 4, "two batches of two");
    assert_eq!(item.dropped, 4, "those sent at 2 to 5 ms");
    assert_eq!((item.handling.count(), item.handling.total()), (2, 20 * MS));
    assert_eq!((item.waiting.count(), item.waiting.total()), (4, 9 * MS));
    assert_eq!(of_actor(sim.system(), lossy.id()).lost, 4);
}

#[test]
fn failures_restarts_and_ended_actors_stay_in_the_totals() {
    for seed in 0..rounds(200) {
        let sim = Sim::builder(seed).trace(true).build();
        let team = Team::start(sim.system(), Worker).wait().unwrap();
        let job = team.job();
        job.crash().unwrap();
        (0..3).for_each(|_| job.newest().unwrap());
        job.refuse().wait().unwrap_err();
        job.sleep(100).unwrap();
        job.quick().unwrap();
        sim.advance(4 * MS);
        team.kill();
        sim.run_until_idle();

        let of = |message| of(sim.system(), message);
        assert_eq!((of("Crash").failed, of("Refuse").failed), (1, 1));
        assert_eq!((of("Newest").handled, of("Newest").replaced), (1, 2));
        assert_eq!(of("Sleep").handling.total(), 4 * MS);
        assert_eq!(of("Quick").dropped, 1);
        let all = sim.system().metrics().unwrap().protocols;
        let job = all.iter().find(|it| it.name == "Job").unwrap();
        assert_eq!((job.actors, job.spawned), (0, 1));
        assert_eq!((job.restarts, job.dropped), (1, 1));
    }
}

#[test]
fn watched_actor_keeps_its_last_messages_until_the_last_watch_ends() {
    let sim = Sim::builder(1).trace(true).build();
    let job = Job::spawn(sim.system(), Worker);
    let watch = || sim.system().watch(job.id()).unwrap();
    let first = watch();
    drop(watch());
    (0..40).for_each(|_| job.sleep(1).unwrap());
    job.refuse().wait().unwrap_err();
    let watched = first.read();
    assert_eq!((watched.handling.count(), watched.recent.len()), (41, 32));
    let last = watched.recent[30..].iter();
    let last: Vec<_> = last.map(|it| (it.message, it.waited, it.failed)).collect();
    let sleep = ("Sleep", Some(39 * MS), false);
    assert_eq!(last, [sleep, ("Refuse", Some(40 * MS), true)]);

    drop(first);
    let second = watch();
    job.crash().unwrap();
    sim.run_until_idle();
    assert!(matches!(&second.read().recent[..], [crash] if crash.failed));
}

#[test]
fn actor_that_is_watched_after_a_burst_has_each_wait_timed() {
    within(60, || {
        let system = system_with(Metrics::Sampled);
        let job = Job::spawn(&system, Worker);
        (0..100_001).for_each(|_| job.quick().unwrap());
        job.refuse().wait().unwrap_err();
        let watch = system.watch(job.id()).unwrap();
        (0..100).for_each(|_| job.quick().unwrap());
        job.refuse().wait().unwrap_err();
        assert_eq!(watch.read().waiting.count(), 101);
    });
}

#[test]
fn messages_from_many_threads_are_all_counted() {
    within(60, || {
        for mode in [Metrics::Sampled, Metrics::Exact] {
            let system = system_with(mode);
            let dedicated = Job::builder(Worker).dedicated().spawn(&system).unwrap();
            let spawn = || Job::spawn(&system, Worker);
            let (jobs, each) = ([spawn(), spawn(), dedicated], rounds(30_000));
            let send = || jobs.iter().for_each(|job| job.quick().unwrap());
            std::thread::scope(|threads| {
                for _ in 0..4 {
                    threads.spawn(|| (0..each).for_each(|_| send()));
                }
                (0..100).for_each(|_| drop(system.snapshot()));
            });
            for job in &jobs {
                job.ping().wait().unwrap();
                assert_eq!(of_actor(&system, job.id()).mail, []);
            }
            let quick = of(&system, "Quick");
            assert_eq!(quick.handled, 12 * each);
            let error = if mode == Metrics::Exact { 0 } else { 2 * each };
            for times in [quick.handling, quick.waiting] {
                assert!(times.count().abs_diff(12 * each) <= error, "{times:?}");
            }
            assert!(system.metrics().unwrap().ready_wait.count() > 0);
        }
    });
}

#[test]
fn slow_handler_among_sampled_ones_is_timed_and_its_mail_ages() {
    within(60, || {
        let system = system_with(Metrics::Sampled);
        // A busy worker keeps the system from timing everything, as an idle one does.
        let (other, busy) = (Job::spawn(&system, Worker), Gate::default());
        other.block(Some(busy.clone())).unwrap();
        busy.await_arrival();
        let job = Job::spawn(&system, Worker);
        eventually("most messages are not timed", || {
            (0..1_000).for_each(|_| job.block(None).unwrap());
            job.ping().wait().unwrap();
            let block = of(&system, "Block");
            block.handling.timed().max(block.waiting.timed()) < block.handled / 10
        });

        let longer = of(&system, "Block").handling.max() + 20 * MS;
        let gate = Gate::default();
        job.block(Some(gate.clone())).unwrap();
        job.block(None).unwrap();
        gate.await_arrival();
        eventually("the handler and the mail are old", || {
            let now = system.metrics().unwrap().uptime;
            let job = of_actor(&system, job.id());
            now > job.in_hand.unwrap().since + longer + MS && job.oldest_mail > Some(longer)
        });
        gate.open();
        job.ping().wait().unwrap();
        assert!(of(&system, "Block").handling.max() >= longer);
        let workers = system.metrics().unwrap().workers;
        assert!(workers.iter().all(|worker| worker.busy >= longer));
        busy.open();
    });
}

#[test]
fn blocked_worker_is_counted_and_an_idle_one_is_not_busy() {
    within(60, || {
        let builder = System::builder().workers(1).blocked_after(20 * MS).quiet();
        let system = builder.metrics(Metrics::Sampled).build().unwrap();
        let read = || system.metrics().unwrap();
        let (job, gate) = (Job::spawn(&system, Worker), Gate::default());
        job.block(Some(gate.clone())).unwrap();
        eventually("it is blocked", || read().blocked_workers == 1);
        gate.open();
        eventually("it is back", || read().blocked_workers == 0);
        let mut busy = Duration::ZERO;
        eventually("its time stands still", || {
            std::mem::replace(&mut busy, read().workers[0].busy) == busy
        });
    });
}

#[test]
fn pending_stream_items_are_lost_unless_a_stop_handles_them_or_is_the_actors_own() {
    for (way, is_dropped, is_lost) in [
        ("stop", false, false),
        ("quit", true, false),
        ("kill", true, true),
    ] {
        let sim = Sim::new(1);
        let job = Job::spawn(sim.system(), Worker);
        job.read().unwrap();
        sim.advance(15 * MS);
        match way {
            "stop" => job.stop(),
            "quit" => job.quit().unwrap(),
            _ => job.kill(),
        }
        job.stopped().wait().unwrap();
        assert_eq!(job.stats().dropped() > 0, is_dropped, "{way}");
        assert_eq!(of(sim.system(), "Sleep").dropped > 0, is_lost, "{way}");
    }
}
