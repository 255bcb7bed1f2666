//! The rules for actors that call one another, in the programs of `trees.rs`. Most of them say that something happens.
//!
//! A seed chooses the enum, the routes and the times. `ZCTOR_SIM_SEED=7` repeats one seed.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::{self, Either, FutureExt, LocalBoxFuture};
use zctor::observe::Observe;
use zctor::sim::Sim;
use zctor::{AskError, ShutdownError, System};

use crate::programs::MS;
use crate::reports;
use crate::support::{rounds, within};
use crate::trees::{self, At, BAD_JOB, Feed, Job, Root, Source, Task, Way, World};

const SECOND: Duration = Duration::from_secs(1);

/// One run: its world, its tree, and the source of its choices.
struct Run {
    world: Arc<World>,
    root: Root,
    rng: Rng,
    /// The choices so far, for the message of a failure.
    story: String,
}

/// The broken rule, and what was seen.
type Verdict = Result<(), String>;
type Scenario = for<'a> fn(&'a mut Run) -> LocalBoxFuture<'a, Verdict>;

macro_rules! rule {
    ($holds:expr, $($broken:tt)*) => {
        if !$holds {
            return Err(format!($($broken)*));
        }
    };
}

impl Run {
    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.rng.usize(..all.len())]
    }

    fn up_to(&mut self, millis: u32) -> Duration {
        self.rng.u32(0..=millis) * MS
    }

    /// Returns a job that visits some of `places`, at least one.
    fn job(&mut self, places: &[At], ways: &[Way], task: Task) -> Job {
        let surely = self.pick(places);
        let mut route = Vec::new();
        for &at in places {
            if at == surely || self.rng.u8(..3) == 0 {
                route.push((at, self.pick(ways)));
            }
        }
        let job = Job {
            route,
            takes: self.up_to(3),
            task,
        };
        self.tell(&job);
        job
    }

    fn tell(&mut self, choice: &dyn std::fmt::Debug) {
        self.story += &format!("\n    {choice:?}");
    }

    /// Returns the restarts that the supervisors have made, and those that they have charged.
    fn restarts(&self) -> (u64, u64) {
        let mut actors = self.world.system.snapshot().actors;
        // The child that starts late has no budget.
        actors.retain(|it| it.restarts_left != Some(u32::MAX));
        let budgets = actors.iter().filter_map(|it| it.restart_budget);
        (
            actors.iter().map(|it| it.restarts).sum(),
            budgets.map(|it| u64::from(it.max - it.left)).sum(),
        )
    }

    /// Waits until the actors have restarted, and have handled what was sent.
    async fn settle(&self, places: &[At]) {
        for &at in places {
            let job = Job {
                route: Vec::new(),
                takes: Duration::ZERO,
                task: Task::Succeed,
            };
            self.world
                .peer(at)
                .retry(Way::Await, job, 20)
                .await
                .unwrap();
        }
    }
}

const SUPERVISED: [At; 3] = [At::Inner, At::Pool, At::Outer];
const RESTARTED: [At; 4] = [At::Key, At::Inner, At::Pool, At::Outer];

/// One bad job fails its whole route, perhaps with retries, beside innocent long polls with retries.
async fn bad_job(run: &mut Run) -> Verdict {
    let task = run.pick(&[Task::Fail, Task::Panic]);
    let (mut job, retries) = (
        run.job(&RESTARTED, &Way::ALL, task),
        run.pick(&[0, 0, 3, 6]),
    );
    run.tell(&retries);
    let polls = future::join_all(RESTARTED.map(|at| run.world.peer(at).watch()));
    let (first, way) = run.world.next(&mut job).unwrap();
    let answer = match retries {
        0 => first.ask(way, job, None),
        _ => first.retry(way, job, retries),
    };
    let Either::Left((answer, polls)) = future::select(answer, polls).await else {
        return Err("a long poll with retries outlasts restarts".into());
    };
    // On real threads the reason of a crash can be too late for its caller.
    let is_virtual = run.world.hooks_take > Duration::ZERO;
    let has_cause = matches!(&answer, Err(error @ AskError::Crashed { .. }) if format!("{error:?}").contains(BAD_JOB));
    rule!(
        has_cause || !is_virtual && answer.is_err(),
        "a failure keeps its cause: {answer:?}"
    );
    run.settle(&RESTARTED).await;
    let (made, charged) = run.restarts();
    let due = if retries == 0 { made } else { made.div_ceil(4) };
    rule!(
        charged == due,
        "a request is charged one of four crashes: {charged} of {made}"
    );

    let at = run.pick(&SUPERVISED);
    let loops = async {
        for _ in 0..4 {
            run.world.peer(at).crash();
            run.settle(&[at]).await;
        }
    };
    future::select(loops.boxed_local(), polls).await;
    let more = run.restarts().1 - charged;
    rule!(
        more == 4,
        "each crash of a crash loop is charged: {more} of 4 at {at:?}"
    );
    Ok(())
}

/// These programs send to actors that stop earlier, so their shutdowns may fail by refusals.
fn kills_none(result: &zctor::Result<()>) -> bool {
    let error = result.as_ref().err();
    error.is_none_or(|it| {
        it.downcast_ref::<ShutdownError>()
            .unwrap()
            .killed()
            .is_empty()
    })
}

/// The tree or the system stops while jobs are on their way. No job fails by itself.
async fn stop_under_load(run: &mut Run) -> Verdict {
    use Task::*;
    let is_shutdown = run.rng.bool();
    run.tell(&is_shutdown);
    // An actor outside the tree does not stop with it, so a refusal would crash it.
    let places = if is_shutdown {
        &At::ALL[..]
    } else {
        &At::ALL[At::Spawned as usize..]
    };
    run.settle(&At::ALL).await;
    let (mut answers, mut counts) = (Vec::new(), [0; 6]);
    for _ in 0..run.rng.usize(1..8) {
        let task = run.pick(&[Succeed, SpawnChild, StartDynamic, SendByProtocol, TellOuter]);
        // A stopping actor fires no timer, so a reply in one would make it wait like a long poll. A panic is a crash,
        // and so is a refusal that has become a string.
        let ways = Vec::from_iter(Way::ALL.into_iter().filter(|way| {
            !matches!(
                way,
                Way::Timer | Way::Spawn | Way::Stringify | Way::PipeString
            )
        }));
        let mut job = run.job(places, &ways, task);
        let (first, way) = run.world.next(&mut job).unwrap();
        answers.push(first.ask(way, job, None));
        let at = run.pick(places);
        counts[at as usize] += usize::from(run.world.peer(at).count().is_ok());
    }
    let pause = run.up_to(8);
    run.world.system.sleep(pause).await;
    if is_shutdown {
        let result = run.world.system.shutdown().await;
        rule!(kills_none(&result), "a shutdown ends in time: {result:?}");
        let error = result.map_or_else(|it| it.to_string(), |()| String::new());
        // The first starts of that child fail by themselves.
        let is_crash = |loss: &str| loss.contains("has crashed") && !loss.contains("\"late\"");
        rule!(
            !error.split(';').any(is_crash),
            "a refusal is no crash: {error}"
        );
    } else {
        (run.root.stop)();
        (&mut run.root.stopped).await;
    }
    future::join_all(answers).await;
    rule!(
        run.world.has_drained_first.load(SeqCst),
        "a task that is the last child finishes before its siblings stop"
    );
    for &at in places {
        let exit = match at {
            At::Key => None,
            _ => Some(run.world.peer(at).stopped().await),
        };
        let seen = run.world.seen()[at as usize].clone();
        let is_orderly =
            exit.as_ref().is_none_or(|it| it.is_orderly()) && (seen.starts, seen.stops) == (1, 1);
        rule!(
            is_orderly,
            "a refusal crashes no stop: {at:?} {exit:?} {seen:?}"
        );
        rule!(
            seen.counted == counts[at as usize],
            "a stop handles its queue: {at:?} {seen:?}"
        );
        rule!(
            !run.world.is_leased(at),
            "the work of an actor that has exited is dropped: {at:?}"
        );
    }
    Ok(())
}

/// The tree or the system stops while its actors have streams and futures, and one of them may crash.
async fn stop_with_background_work(run: &mut Run) -> Verdict {
    use Source::*;
    let (is_shutdown, is_virtual) = (run.rng.bool(), run.world.hooks_take > Duration::ZERO);
    let places = &At::ALL[if is_shutdown { 0 } else { At::Spawned as usize }..];
    // Only a simulation has its reports in time, so the other runs must lose nothing.
    let (is_slow, crashes) = (is_virtual && run.rng.u8(..4) == 0, run.rng.bool());
    let crashed = crashes.then(|| run.pick(&[At::Pool, At::Outer]));
    run.tell(&(is_shutdown, is_slow, crashed));
    run.settle(&At::ALL).await;
    reports::take();
    let mut feeds = Vec::new();
    for &at in places {
        let feed = Feed {
            source: run.pick(&[Stream, BatchedStream, LatestStream, PipedFuture]),
            pause: run.up_to(5) + MS,
            takes: if is_slow { 400 * MS } else { run.up_to(2) },
            tells: run.pick(&SUPERVISED),
        };
        run.tell(&(at, feed));
        run.world.peer(at).feed(feed);
        feeds.push((at, feed.source, run.world.peer(at).id()));
    }
    let pause = run.up_to(8);
    run.world.system.sleep(pause).await;
    crashed.iter().for_each(|at| run.world.peer(*at).crash());
    let mut claims_no_loss = false;
    if is_shutdown {
        let result = run.world.system.shutdown().await;
        rule!(kills_none(&result), "no item causes a kill: {result:?}");
        claims_no_loss = result.is_ok();
    } else {
        (run.root.stop)();
        (&mut run.root.stopped).await;
    }
    let reports = reports::take();
    for (at, source, id) in feeds {
        let (seen, has_crashed) = (run.world.seen()[at as usize].clone(), crashed == Some(at));
        rule!(
            has_crashed || (seen.starts, seen.stops) == (1, 1),
            "a crashed sibling crashes no stop: {at:?} {seen:?}"
        );
        let names_actor = |it: &&String| match at {
            At::Key => it.starts_with("actor Node[0] "),
            _ => it.starts_with(&format!("actor Node#{} ", id.get())),
        };
        let count = |it: &String| it.rsplit_once("are dropped: ")?.1.parse::<usize>().ok();
        let reported: usize = reports.iter().filter(names_actor).filter_map(count).sum();
        let lost = seen.fed - seen.eaten;
        rule!(
            lost == 0 || has_crashed || !claims_no_loss,
            "a shutdown that loses an item fails: {at:?} {seen:?}"
        );
        let is_right = match source {
            _ if !is_slow && !has_crashed => lost == 0 && reported == 0,
            // The report of its crash names that loss.
            _ if has_crashed && (source == PipedFuture || !is_virtual) => true,
            LatestStream => lost == 0 || reported > 0,
            // A crashed child also reports its queue.
            _ => reported == lost || has_crashed && reported > lost,
        };
        rule!(
            is_right,
            "each item is handled, replaced or reported: {at:?} {seen:?}, reported {reported}"
        );
    }
    Ok(())
}

/// A job fails while the actors on its route stop.
async fn failure_in_a_stop(run: &mut Run) -> Verdict {
    let mut job = run.job(
        &[At::Key],
        &[Way::Await, Way::Batch, Way::Defer],
        Task::Fail,
    );
    let (at, way) = (
        run.pick(&SUPERVISED),
        run.pick(&[Way::Await, Way::Stringify, Way::Batch, Way::Defer]),
    );
    run.tell(&(at, way));
    job.takes += MS;
    // A real refusal, which must not excuse another error.
    let alone = run.world.peer(At::Alone);
    alone.kill();
    alone.stopped().await;
    alone.count().unwrap_err();
    let answer = run.world.peer(at).ask(way, job, None);
    (run.root.stop)();
    answer.await.unwrap_err();
    (&mut run.root.stopped).await;
    let seen = run.world.seen()[at as usize].clone();
    rule!(
        seen.stops + 1 == seen.starts,
        "any other error is a crash, which skips `on_stop`: {seen:?}"
    );
    Ok(())
}

/// Children are killed or restarted in order, and the tree may stop in the middle of that.
async fn restart_and_stop(run: &mut Run) -> Verdict {
    let at = run.pick(&SUPERVISED);
    let (peer, pause) = (run.world.peer(at), run.up_to(6));
    run.tell(&(at, pause));
    if run.rng.bool() {
        peer.kill();
        run.settle(&[at]).await;
    }
    let mut job = run.job(&[at], &[Way::Await], Task::Succeed);
    job.route.clear();
    let answer = peer.ask(Way::Await, job, None);
    (0..5).for_each(|_| peer.count().unwrap());
    run.world.system.restart_actor(peer.id()).unwrap();
    run.world.system.sleep(pause).await;
    (run.root.stop)();
    (&mut run.root.stopped).await;
    let (answer, counted) = (answer.await, run.world.seen()[at as usize].counted);
    rule!(
        answer.is_ok() && counted == 5,
        "an orderly restart loses nothing: {answer:?}, {counted} of 5"
    );
    Ok(())
}

/// Asks with timeouts go to all actors, and are read much later, in any order.
async fn late_reading(run: &mut Run) -> Verdict {
    let mut asks = Vec::new();
    for at in At::ALL {
        let mut job = run.job(&[at], &Way::ALL, Task::Succeed);
        let ((peer, way), timeout) = (run.world.next(&mut job).unwrap(), run.up_to(6) + MS);
        asks.push((
            at,
            run.world.now() + timeout,
            peer.ask(way, job, Some(timeout)),
        ));
    }
    run.world.system.sleep(SECOND).await;
    run.rng.shuffle(&mut asks);
    for (at, deadline, answer) in asks {
        let (answer, replied) = (answer.await, run.world.seen()[at as usize].successes[0]);
        let is_right = match replied < deadline {
            true => answer.is_ok(),
            false => answer.as_ref().is_err_and(AskError::is_timeout),
        };
        rule!(
            is_right,
            "the time of a reply decides: {at:?} at {replied:?} of {deadline:?}: {answer:?}"
        );
    }
    Ok(())
}

/// Without `is_virtual` the hooks take no time.
async fn run(system: &System, seed: u64, is_virtual: bool, scenario: Scenario) -> Verdict {
    let mut rng = Rng::with_seed(seed);
    let world = World::new(system, rng.u32(1..4) * MS * u32::from(is_virtual));
    let root = match seed % 2 {
        0 => trees::shared::start(Arc::clone(&world)).await,
        _ => trees::local::start(Arc::clone(&world)).await,
    };
    let mut run = Run {
        world,
        root,
        rng,
        story: format!("seed {seed}:"),
    };
    let verdict = scenario(&mut run).await.and_then(|()| {
        let overlaps = run
            .world
            .seen()
            .iter()
            .position(|seen| seen.has_met_old_work);
        rule!(
            overlaps.is_none(),
            "a restart waits for the drop of the old work: {:?}",
            overlaps.map(|it| At::ALL[it])
        );
        Ok(())
    });
    let _ = system.shutdown().await;
    run.world.end();
    verdict.map_err(|broken| format!("broken 1 times: {broken}\n{}", run.story))
}

fn explore(scenario: Scenario) {
    within(100, move || {
        let seeds = match std::env::var("ZCTOR_SIM_SEED") {
            Ok(seed) => seed.parse().map(|seed: u64| seed..seed + 1).unwrap(),
            Err(_) => 0..rounds(4_000),
        };
        for seed in seeds {
            let sim = Sim::builder(seed).quiet().step_limit(200_000).build();
            match sim.block_on(run(sim.system(), seed, true, scenario)) {
                Ok(verdict) => verdict.unwrap_or_else(|broken| panic!("{broken}")),
                Err(stalled) => panic!("broken 1 times: seed {seed} ends: {stalled}"),
            }
        }
    });
}

/// Runs the scenarios whose rules hold at any speed.
fn on_threads(system: impl Fn() -> System + Send + 'static) {
    let scenarios: [Scenario; 5] = [
        |run| stop_with_background_work(run).boxed_local(),
        |run| bad_job(run).boxed_local(),
        |run| stop_under_load(run).boxed_local(),
        |run| failure_in_a_stop(run).boxed_local(),
        |run| restart_and_stop(run).boxed_local(),
    ];
    within(100, move || {
        for seed in 0..rounds(100) {
            std::thread::scope(|scope| {
                for scenario in scenarios {
                    let system = system();
                    let verdict =
                        move || futures_executor::block_on(run(&system, seed, false, scenario));
                    scope.spawn(move || verdict().unwrap_or_else(|broken| panic!("{broken}")));
                }
            });
        }
    });
}

#[test]
fn bad_job_keeps_its_cause_and_costs_one_of_four_restarts() {
    explore(|run| bad_job(run).boxed_local());
}

#[test]
fn stop_under_load_crashes_no_actor() {
    explore(|run| stop_under_load(run).boxed_local());
}

#[test]
fn stop_loses_no_background_work_silently() {
    reports::collect(100, || {
        explore(|run| stop_with_background_work(run).boxed_local());
    });
}

#[test]
fn failure_in_a_stop_is_a_crash() {
    explore(|run| failure_in_a_stop(run).boxed_local());
}

#[test]
fn stop_completes_an_orderly_restart() {
    explore(|run| restart_and_stop(run).boxed_local());
}

#[test]
fn reply_that_is_read_late_counts_by_its_time() {
    explore(|run| late_reading(run).boxed_local());
}

#[test]
fn hold_on_zctors_workers() {
    on_threads(|| System::builder().workers(2).quiet().build().unwrap());
}

#[test]
fn hold_on_tokios_workers() {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(2).enable_all().build().unwrap();
    on_threads(move || {
        let _entered = runtime.enter();
        System::builder().on_tokio().quiet().build().unwrap()
    });
}
