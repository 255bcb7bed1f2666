//! A queued ask runs although its caller has left, unless its timeout has expired or `ready` has postponed it.

use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::Sim;

use crate::support::rounds;

const MS: Duration = Duration::from_millis(1);
const BUSY: Duration = Duration::from_millis(50);

#[actor]
enum Seats {
    Busy(Duration),
    #[reply(())]
    Release,
    #[reply((), deferred)]
    Later,
    #[reply((), deferred)]
    PassOn(SeatsHandle),
    #[batch]
    #[reply(())]
    Log(u32),
    Open,
    /// Postponed until `Open`.
    #[reply(())]
    Take,
    #[reply(())]
    Query,
    #[reply((), error = String)]
    #[breaker(failures = 3, recovery = "1h")]
    Charge,
    #[reply(())]
    #[limit(1, per = "1s", burst = 1, overflow = wait)]
    Limited,
}

#[derive(Clone, Default)]
struct Runs(Arc<AtomicU32>);

impl Runs {
    fn add(&self) {
        self.0.fetch_add(1, SeqCst);
    }

    fn count(&self) -> u32 {
        self.0.load(SeqCst)
    }
}

struct SeatsState {
    runs: Runs,
    is_open: bool,
}

#[handlers]
impl SeatsActor for SeatsState {
    fn ready(&self, next: SeatsKind) -> bool {
        self.is_open || next != SeatsKind::Take
    }
    async fn busy(&mut self, time: Duration, ctx: &mut Context<Seats>) {
        ctx.system().sleep(time).await;
    }
    fn release(&self) {
        self.runs.add();
    }
    fn later(&mut self, reply: Reply<()>) {
        assert!(!reply.is_awaited());
        self.runs.add();
    }
    fn pass_on(&self, to: SeatsHandle, reply: Reply<()>) {
        to.release().forward(reply);
    }
    fn log(&mut self, batch: Batch<(u32, Reply<()>)>) {
        batch.into_iter().for_each(|_| self.runs.add());
    }
    fn open(&mut self) {
        self.is_open = true;
    }
    fn take(&mut self) {
        self.runs.add();
    }
    async fn query(&mut self, ctx: &mut Context<Seats>) {
        ctx.system().sleep(BUSY).await;
    }
    fn charge(&mut self) -> Result<(), String> {
        self.runs.add();
        Err("down".to_owned())
    }
    fn limited(&mut self) {
        self.runs.add();
    }
}

/// Spawns an actor that is in a handler for `time`.
fn busy(system: &System, time: Duration) -> (SeatsHandle, Runs) {
    let (runs, is_open) = (Runs::default(), false);
    let state = SeatsState {
        runs: runs.clone(),
        is_open,
    };
    let seats = Seats::spawn(system, state);
    seats.busy(time).unwrap();
    (seats, runs)
}

fn simulate(test: impl AsyncFn(&System)) {
    for seed in 0..rounds(100) {
        let sim = Sim::builder(seed).quiet().build();
        sim.block_on(test(sim.system())).unwrap();
    }
}

/// Polls an ask, and drops it after a moment.
async fn leave(system: &System, ask: impl IntoFuture) {
    assert!(system.timeout(MS, ask).await.is_err());
}

#[test]
fn ask_runs_however_its_caller_has_left() {
    simulate(async |system| {
        let (seats, runs) = busy(system, BUSY);
        leave(system, seats.release()).await;
        leave(system, seats.release().timeout(2 * BUSY)).await;
        leave(system, seats.later()).await;
        leave(system, seats.log(1)).await;
        drop(seats.release().send());
        system.idle().await.unwrap();
        assert_eq!((runs.count(), seats.skipped()), (5, 0));
    });
}

#[test]
fn ask_is_skipped_after_its_timeout_even_if_its_caller_has_left_before() {
    simulate(async |system| {
        let (seats, runs) = busy(system, BUSY);
        assert!(seats.release().timeout(MS).await.unwrap_err().is_timeout());
        leave(system, seats.release().timeout(BUSY / 2)).await;
        leave(system, seats.log(1).timeout(BUSY / 2)).await;
        system.idle().await.unwrap();
        assert_eq!((runs.count(), seats.skipped()), (0, 3));
    });
}

#[test]
fn forwarded_ask_runs_although_a_reading_handler_has_forwarded_it() {
    simulate(async |system| {
        let ((seats, runs), (front, _)) = (busy(system, BUSY), busy(system, Duration::ZERO));
        leave(system, front.pass_on(seats.clone())).await;
        system.idle().await.unwrap();
        assert_eq!(runs.count(), 1);
    });
}

#[test]
fn postponed_ask_is_skipped_even_if_it_becomes_ready_as_its_caller_leaves() {
    simulate(async |system| {
        let (seats, runs) = busy(system, Duration::ZERO);
        let take = seats.take().send();
        seats.query().await.unwrap();
        seats.open().unwrap();
        drop(take);
        system.idle().await.unwrap();
        assert_eq!((runs.count(), seats.skipped()), (0, 1));
        // It is not postponed any more.
        drop(seats.take().send());
        system.idle().await.unwrap();
        assert_eq!(runs.count(), 1);
    });
}

#[test]
fn failures_of_asks_without_callers_open_the_breaker_which_refuses_the_rest() {
    simulate(async |system| {
        let (seats, runs) = busy(system, BUSY);
        (0..50).for_each(|_| drop(seats.charge().send()));
        system.idle().await.unwrap();
        assert_eq!(runs.count(), 3);
        let refused = seats.charge().await.unwrap_err();
        assert!(matches!(refused, AskError::CircuitOpen { .. }));
    });
}

#[test]
fn asks_without_callers_pile_up_no_burst_beyond_their_rate_limit() {
    simulate(async |system| {
        let second = Duration::from_secs(1);
        let (seats, runs) = busy(system, 10 * second + BUSY);
        for _ in 0..10 {
            assert!(system.timeout(second, seats.limited()).await.is_err());
        }
        system.idle().await.unwrap();
        assert_eq!(runs.count(), 1);
    });
}

#[test]
fn skipped_asks_are_not_timed() {
    let sim = Sim::builder(0).quiet().build();
    let system = sim.system();
    let (seats, _) = busy(system, Duration::ZERO);
    let asks = (0..100).map(|_| seats.query().timeout(BUSY * 5 / 2));
    sim.block_on(futures_util::future::join_all(asks)).unwrap();
    sim.block_on(system.idle()).unwrap().unwrap();
    let metrics = system.metrics().unwrap();
    let handling = &metrics.message("Seats", "Query").unwrap().handling;
    assert_eq!((handling.count(), seats.skipped()), (3, 97));
    assert!(handling.percentile(1.0) > BUSY * 9 / 10);
}
