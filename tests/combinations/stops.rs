//! A graceful stop beside streams, futures, crashed siblings and retries, with exact times, counts and reports.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{self, join};
use futures_util::stream::{self, StreamExt};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{ActorPool, Batch, Retry};
use zctor_keyed::prelude::*;

use crate::cases::SECOND;
use crate::programs::MS;
use crate::reports;

type Deed = Box<dyn FnOnce(&mut Context<Reader>) + Send>;

#[actor(key = u8)]
enum Reader {
    Act(Deed),
    /// Takes this time.
    Item(u32, Duration),
    /// Calls `ctx.stop()`.
    Quit(u32),
    Held(u32),
    #[batch(max = 100, within = "1h")]
    Row(u32),
    Notify(ReaderHandle),
    #[reply((), error = String)]
    #[idempotent]
    #[breaker(failures = 1)]
    Charge,
    Crash,
    #[reply(())]
    Fail,
    /// Returns the error of `Fail`, perhaps as a string.
    Depend(ReaderHandle, bool),
}

const STOPPED: u32 = 1_000;
const ENDED: u32 = 1_001;

#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u32>>>);

impl Log {
    fn add(&self, entry: u32) {
        self.0.lock().unwrap().push(entry);
    }

    fn take(&self) -> Vec<u32> {
        std::mem::take(&mut self.0.lock().unwrap())
    }
}

#[handlers]
impl ReaderActor for Log {
    fn ready(&self, next: ReaderKind) -> bool {
        next != ReaderKind::Held
    }
    fn act(&mut self, deed: Deed, ctx: &mut Context<Reader>) {
        deed(ctx);
    }
    async fn item(&mut self, number: u32, takes: Duration, ctx: &mut Context<Reader>) {
        ctx.system().sleep(takes).await;
        self.add(number);
    }
    fn quit(&mut self, number: u32, ctx: &mut Context<Reader>) {
        self.add(number);
        ctx.stop();
    }
    fn held(&mut self, number: u32) {
        self.add(number);
    }
    fn row(&mut self, rows: Batch<u32>) {
        rows.into_iter().for_each(|row| self.add(row));
    }
    fn notify(&mut self, other: ReaderHandle) -> zctor::Result<()> {
        Ok(other.held(0)?)
    }
    fn charge(&mut self) -> Result<(), String> {
        Err("the provider is down".into())
    }
    fn crash(&mut self) -> zctor::Result<()> {
        Err("no disk".into())
    }
    fn fail(&mut self) -> zctor::Result<()> {
        Err("no disk".into())
    }
    async fn depend(&mut self, other: ReaderHandle, quotes: bool) -> zctor::Result<()> {
        // The second ask and the tell are refused.
        let (crashed, _) = join(other.fail().send(), other.fail().send()).await;
        other.held(0).unwrap_err();
        match quotes {
            true => Ok(crashed.map_err(|error| error.to_string())?),
            false => Ok(crashed?),
        }
    }
    fn on_stop(&mut self) {
        self.add(STOPPED);
    }
}

#[supervisor(backoff(min = "2s", max = "10s"))]
enum Library {
    #[child]
    First(Reader),
    #[child]
    Second(Reader),
}

impl LibraryChildren for Log {
    fn first(&mut self, _: &LibraryHandle) -> Child<Reader> {
        Reader::child(Log::default())
    }
    fn second(&mut self, _: &LibraryHandle) -> Child<Reader> {
        Reader::child(self.clone())
    }
}

fn simulate(test: impl AsyncFn(&System, Log) + Send + 'static) {
    reports::collect(30, move || {
        for seed in 0..10 {
            let sim = Sim::builder(seed).quiet().build();
            sim.block_on(test(sim.system(), Log::default())).unwrap();
            drop(sim);
            reports::take();
        }
    });
}

fn act(reader: &ReaderHandle, deed: impl FnOnce(&mut Context<Reader>) + Send + 'static) {
    reader.act(Box::new(deed)).unwrap();
}

/// Attaches the numbers below `end`, and lets the stream read ahead. Returns those that have left their source.
async fn attach(
    system: &System,
    reader: &ReaderHandle,
    end: u32,
    each: impl FnMut(u32) -> Reader + Send + 'static,
) -> Log {
    let read = Log::default();
    let numbers = stream::iter(0..end).inspect({
        let read = read.clone();
        move |number| read.add(*number)
    });
    act(reader, |ctx| {
        ctx.attach_then(numbers, each, Reader::Item(ENDED, Duration::ZERO));
    });
    system.sleep(MS).await;
    read
}

/// Starts a future that takes this time, and whose message has this number.
fn pipe(reader: &ReaderHandle, number: u32, takes: Duration, is_work: bool) {
    act(reader, move |ctx| {
        let pause = ctx.system().sleep(takes);
        let key = ctx.pipe(pause, move |()| Reader::Item(number, Duration::ZERO));
        if !is_work {
            ctx.abort_at_stop(key);
        }
    });
}

#[track_caller]
fn assert_reports(endings: &[&str]) {
    let reports = reports::take();
    let fits = |(report, ending): (&String, &&str)| report.ends_with(ending);
    assert!(
        reports.len() == endings.len() && reports.iter().zip(endings).all(fits),
        "{reports:#?}"
    );
}

fn then_stopped(entries: impl IntoIterator<Item = u32>) -> Vec<u32> {
    Vec::from_iter(entries.into_iter().chain([STOPPED]))
}

#[test]
fn stop_from_outside_handles_the_items_that_were_read_and_reads_no_more() {
    simulate(async |system, log| {
        let library = Library::start(system, log.clone()).await.unwrap();
        let keys = Reader::keyed(system, {
            let log = log.clone();
            move |_| log.clone()
        });
        let alone = || Reader::spawn(system, log.clone());
        let readers = [alone(), keys.get(0), library.second(), alone()];
        for (way, reader) in readers.into_iter().enumerate() {
            let read = attach(system, &reader, 100, |it| Reader::Item(it, 10 * MS)).await;
            let mut before = read.take();
            match way {
                0 | 1 => reader.stop(),
                2 => library.stop(),
                _ => system.shutdown().await.unwrap(),
            }
            if way == 3 {
                // A shutdown lets the stream run for as long as it keeps its actor busy.
                before.extend(read.take().into_iter().chain([ENDED]));
            }
            system.sleep(SECOND).await;
            assert!(before.len() >= 16 && read.take().is_empty());
            assert_eq!((log.take(), reader.dropped()), (then_stopped(before), 0));
            assert_reports(&[]);
        }
    });
}

#[test]
fn stop_sends_the_end_of_a_stream_that_had_ended() {
    simulate(async |system, log| {
        let reader = Reader::spawn(system, log.clone());
        attach(system, &reader, 3, |it| Reader::Item(it, SECOND)).await;
        reader.item(7, MS).unwrap();
        reader.stop();
        reader.stopped().await;
        assert_eq!(log.take(), [0, 7, 1, 2, ENDED, STOPPED]);
    });
}

#[test]
fn items_that_would_outlast_the_wait_are_reported_and_cause_no_kill() {
    simulate(async |system, log| {
        // They were read before the handler proved slow. After the first one, four fifths of the rest of the child's
        // 5 s remain for beginning the others.
        for (takes, handled) in [(900, 5), (1_800, 2), (3_000, 1)] {
            let library = Library::start(system, log.clone()).await.unwrap();
            let reader = library.second();
            attach(system, &reader, 10, move |it| Reader::Item(it, takes * MS)).await;
            library.stop();
            library.stopped().await;
            assert_eq!(log.take(), then_stopped(0..handled));
            assert_eq!(reader.dropped(), u64::from(10 - handled));
            assert_reports(&[&format!("read ahead are dropped: {}", 10 - handled)]);
        }
    });
}

#[test]
fn items_of_spawned_children_leave_time_for_those_that_stop_last() {
    simulate(async |system, log| {
        let library = Library::start(system, Log::default()).await.unwrap();
        for child in [(); 5].map(|()| Reader::child(log.clone())) {
            act(&library.second(), |ctx| {
                act(&ctx.spawn_child(child).unwrap(), |ctx| {
                    ctx.attach(stream::iter(0..100), |it| Reader::Item(it, 190 * MS));
                });
            });
        }
        system.sleep(MS).await;
        library.stop();
        library.stopped().await;
        assert_eq!(log.take().iter().filter(|it| **it == STOPPED).count(), 5);
    });
}

#[test]
fn spawned_children_with_slow_streams_stop_in_turn_and_lose_nothing() {
    simulate(async |system, log| {
        let library = Library::start(system, Log::default()).await.unwrap();
        for child in [(); 3].map(|()| Reader::child(log.clone())) {
            act(&library.second(), |ctx| {
                act(&ctx.spawn_child(child).unwrap(), |ctx| {
                    ctx.attach(stream::iter(0..100), |it| Reader::Item(it, 190 * MS));
                });
            });
        }
        system.sleep(5 * SECOND).await;
        library.stop();
        library.stopped().await;
        assert_eq!(log.take().iter().filter(|it| **it == STOPPED).count(), 3);
        assert_reports(&[]);
    });
}

#[test]
fn result_of_work_does_not_wait_behind_items() {
    simulate(async |system, log| {
        let reader = Reader::spawn(system, log.clone());
        pipe(&reader, 77, 1_500 * MS, true);
        attach(system, &reader, 10, |it| Reader::Item(it, SECOND)).await;
        reader.stop();
        reader.stopped().await;
        assert_eq!(log.take(), [0, 1, 77, 2, 3, 4, 5, STOPPED]);
    });
}

#[test]
fn held_items_are_reported_and_not_awaited() {
    simulate(async |system, log| {
        let reader = Reader::spawn(system, log.clone());
        attach(system, &reader, 3, Reader::Held).await;
        let began = system.now();
        reader.stop();
        reader.stopped().await;
        assert_eq!((log.take(), reader.dropped()), (vec![STOPPED], 3));
        assert_eq!(system.now(), began);
        assert_reports(&["are dropped: 3"]);
    });
}

#[test]
fn own_stop_handles_no_further_item_even_during_a_stop_from_outside() {
    simulate(async |system, log| {
        for is_stopped in [false, true] {
            let reader = Reader::spawn(system, log.clone());
            let each = |number| match number {
                2 => Reader::Quit(2),
                _ => Reader::Item(number, SECOND),
            };
            attach(system, &reader, 10, each).await;
            if is_stopped {
                reader.stop();
            }
            reader.stopped().await;
            assert_eq!((log.take(), reader.dropped()), (then_stopped(0..3), 7));
            assert_reports(&[]);
        }
    });
}

#[test]
fn items_in_a_batch_are_handled_at_a_stop_and_reported_at_a_restart() {
    simulate(async |system, log| {
        let library = Library::start(system, log.clone()).await.unwrap();
        let reader = library.second();
        attach(system, &reader, 0, Reader::Row).await;
        log.take();
        let rows = || stream::iter(0..5).chain(stream::pending());
        act(&reader, move |ctx| _ = ctx.attach(rows(), Reader::Row));
        system.sleep(MS).await;
        system.restart_actor(reader.id()).unwrap();
        system.sleep(MS).await;
        assert_eq!((log.take(), reader.dropped()), (vec![STOPPED], 5));
        assert_reports(&["in a batch are dropped: 5"]);

        act(&reader, move |ctx| _ = ctx.attach(rows(), Reader::Row));
        reader.item(7, SECOND).unwrap();
        system.sleep(MS).await;
        system.shutdown().await.unwrap();
        let mut handled = log.take();
        handled.retain(|it| *it != 7);
        assert_eq!((handled, reader.dropped()), (then_stopped(0..5), 5));
    });
}

#[test]
fn restart_reports_items_and_work() {
    simulate(async |system, log| {
        let library = Library::start(system, log.clone()).await.unwrap();
        pipe(&library.second(), 7, 60 * SECOND, true);
        library.second().crash().unwrap();
        system.sleep(MS).await;
        assert_reports(&["have started are dropped: 1", "no disk"]);

        let library = Library::start(system, log.clone()).await.unwrap();
        let reader = library.second();
        pipe(&reader, 7, 60 * SECOND, true);
        attach(system, &reader, 4, |it| Reader::Item(it, SECOND)).await;
        system.restart_actor(reader.id()).unwrap();
        system.sleep(2 * SECOND).await;
        assert_eq!((log.take(), reader.dropped()), (then_stopped([0]), 3));
        assert_reports(&[
            "the futures that its handlers have started are dropped: 1",
            "have read ahead are dropped: 3",
        ]);
    });
}

#[test]
fn stop_waits_for_work_and_for_no_other() {
    simulate(async |system, log| {
        for is_own_stop in [false, true] {
            let (reader, began) = (Reader::spawn(system, log.clone()), system.now());
            pipe(&reader, 1, 2 * SECOND, true);
            pipe(&reader, 2, SECOND, false);
            pipe(&reader, 3, 3 * SECOND, false);
            act(&reader, |ctx| {
                let key = ctx.attach(stream::pending(), Reader::Held);
                ctx.finish_before_stop(key);
                let key = ctx.spawn(future::pending());
                ctx.abort(key);
            });
            match is_own_stop {
                true => act(&reader, |ctx| ctx.stop()),
                false => reader.stop(),
            }
            reader.stopped().await;
            assert_eq!(log.take(), [1, STOPPED]);
            assert_eq!(system.now() - began, 2 * SECOND);
            assert_reports(&[]);
        }
    });
}

#[test]
fn work_that_hangs_is_reported_and_causes_no_kill() {
    simulate(async |system, log| {
        let (parent, began) = (Reader::spawn(system, Log::default()), system.now());
        let child = Reader::child(log.clone());
        act(&parent, |ctx| {
            let child = ctx.spawn_child(child).unwrap();
            // Its first background work begins after its parent has told it to stop.
            child.item(0, SECOND).unwrap();
            pipe(&child, 1, 60 * SECOND, true);
        });
        parent.stop();
        parent.stopped().await;
        assert_eq!(log.take(), [0, STOPPED]);
        // The child's timeout begins again if its queue shrinks after the stop.
        let took = system.now() - began;
        assert!([4_200 * MS, 5 * SECOND].contains(&took), "{took:?}");
        assert_reports(&["the futures that its handlers have started are dropped: 1"]);
    });
}

#[test]
fn kill_drops_work_and_items_immediately() {
    simulate(async |system, log| {
        let reader = Reader::spawn(system, log.clone());
        pipe(&reader, 7, SECOND, true);
        attach(system, &reader, 4, |it| Reader::Item(it, SECOND)).await;
        reader.kill();
        reader.stopped().await;
        assert_eq!((log.take(), reader.dropped()), (vec![], 3));
        assert_reports(&[]);
    });
}

#[test]
fn refusal_by_a_crashed_sibling_crashes_no_stopping_actor() {
    simulate(async |system, log| {
        let library = Library::start(system, log.clone()).await.unwrap();
        let (crashed, healthy) = (library.first(), library.second());
        crashed.crash().unwrap();
        healthy.item(0, SECOND).unwrap();
        healthy.notify(crashed.clone()).unwrap();
        healthy.item(1, MS).unwrap();
        system.sleep(MS).await;
        library.stop();
        library.stopped().await;
        assert_eq!(
            (log.take(), healthy.stats().failed()),
            (then_stopped(0..2), 1)
        );

        // An actor that does not stop still crashes, and the error still has its cause.
        let error = crashed.held(0).unwrap_err();
        assert_eq!(
            std::error::Error::source(&error).unwrap().to_string(),
            "no disk"
        );
        let outsider = Reader::spawn(system, log);
        outsider.notify(crashed).unwrap();
        assert!(!outsider.stopped().await.is_orderly());
    });
}

#[test]
fn ask_whose_own_handler_crashes_is_no_refusal_although_others_are_refused() {
    simulate(async |system, log| {
        for quotes in [false, true] {
            let [caller, other] = [(); 2].map(|()| Reader::spawn(system, log.clone()));
            caller.depend(other, quotes).unwrap();
            caller.stop();
            assert!(!caller.stopped().await.is_orderly());
        }
    });
}

#[test]
fn delay_of_a_retry_ends_at_the_exit_of_its_actor_and_not_at_a_restart() {
    simulate(async |system, log| {
        let library = Library::start(system, log.clone()).await.unwrap();
        let keys = Reader::keyed(system, move |_| log.clone());
        let (active, inactive) = (keys.get(0), keys.get(1));
        let (pool, began) = (Reader::pool(system, 1, |_| Log::default()), system.now());
        let worker = ActorPool::next(&pool);
        let readers = [library.first(), worker, active, inactive.clone()];
        let retries = readers.map(async |reader| {
            reader.charge().await.unwrap_err();
            let error = reader.charge().retry(Retry::times(3)).await.unwrap_err();
            assert!(
                error.is_stopped() && !error.may_have_been_handled(),
                "{error:?}"
            );
            system.now() - began
        });
        let operator = async {
            system.sleep(SECOND).await;
            library.first().crash().unwrap();
            inactive.stop();
            system.sleep(4 * SECOND).await;
            system.shutdown().await.unwrap();
        };
        assert_eq!(
            join(future::join_all(retries), operator).await.0,
            [5 * SECOND; 4]
        );
    });
}
