//! The rules where they have exact times or texts, which the judge does not know.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{StreamExt, future, stream};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{ExitReason, Patience, Retry};

use crate::support::within;

pub const SECOND: Duration = Duration::from_secs(1);

#[actor]
pub enum Desk {
    /// Answers from the background after this time.
    #[reply((), deferred)]
    Poll(Duration),
    #[reply(())]
    Work(Duration),
    #[reply(())]
    #[idempotent]
    Poison,
    Loop,
    /// Attaches a stream of so many prices, which is always ready.
    Follow(u32),
    #[latest]
    Price(u32),
    Closed,
    /// Asks the first desk to ask the others.
    #[reply(())]
    Relay(Vec<DeskHandle>),
    #[limit(10, per = "1s", burst = 1, overflow = wait)]
    Paced,
    /// Sends so many `Paced` to a desk.
    #[reply(())]
    Feed {
        to: DeskHandle,
        count: u32,
    },
    #[reply(())]
    WaitFor(DeskHandle),
    #[reply(())]
    TakePermit,
    /// Makes a long poll on a desk, and fails with its error.
    PollOn(DeskHandle),
    #[reply(DeskHandle)]
    SpawnChild,
}

#[derive(Clone, Default)]
pub struct DeskState {
    pub start: Duration,
    pub fails: bool,
    pub notes: Arc<Mutex<Vec<String>>>,
    pub yielded: Arc<AtomicU32>,
}

impl DeskState {
    fn note(&self, note: impl ToString) {
        self.notes.lock().unwrap().push(note.to_string());
    }

    fn notes(&self) -> Vec<String> {
        self.notes.lock().unwrap().clone()
    }
}

#[handlers]
impl DeskActor for DeskState {
    async fn on_start(&mut self, ctx: &mut Context<Desk>) {
        assert!(ctx.stop_reason().is_none() || self.start.is_zero());
        ctx.system().sleep(self.start).await;
        if self.fails {
            ctx.fail(Failure::msg("no greeting"));
        }
    }
    fn poll(&mut self, value: Duration, reply: Reply<()>, ctx: &mut Context<Desk>) {
        let later = ctx.system().sleep(value);
        let key = ctx.spawn(async move {
            later.await;
            reply.send(());
        });
        ctx.abort_at_stop(key);
    }
    async fn work(&mut self, value: Duration, ctx: &mut Context<Desk>) {
        ctx.system().sleep(value).await;
    }
    fn poison(&mut self) -> Result<(), Failure> {
        Err(Failure::msg("poison"))
    }
    fn r#loop(&mut self, ctx: &mut Context<Desk>) -> Result<(), Failure> {
        Ok(ctx.send(Desk::Loop)?)
    }
    fn follow(&mut self, value: u32, ctx: &mut Context<Desk>) {
        let yielded = Arc::clone(&self.yielded);
        let prices = stream::iter(1..=value).inspect(move |price| yielded.store(*price, Relaxed));
        ctx.attach_then(prices, Desk::Price, Desk::Closed);
    }
    fn price(&mut self, value: u32) {
        self.note(value);
    }
    async fn relay(
        &mut self,
        mut value: Vec<DeskHandle>,
        ctx: &mut Context<Desk>,
    ) -> Result<(), Failure> {
        let next = value.remove(0);
        let asked = next.relay(value).send();
        ctx.system().sleep(SECOND).await;
        let result = asked.await;
        ctx.system().sleep(SECOND).await;
        Ok(result?)
    }
    async fn wait_for(&mut self, value: DeskHandle) -> Result<(), AskError> {
        value.work(Duration::ZERO).await
    }
    async fn poll_on(&mut self, value: DeskHandle) -> Result<(), AskError> {
        value.poll(600 * SECOND).await
    }

    fn spawn_child(&mut self, ctx: &mut Context<Desk>) -> Result<DeskHandle, Failure> {
        Ok(ctx.spawn_child(Desk::child(self.clone()))?)
    }

    fn paced(&mut self) {}
    async fn feed(&mut self, to: DeskHandle, count: u32) {
        for _ in 0..count {
            to.paced().await.unwrap();
        }
    }
    async fn take_permit(&mut self, ctx: &mut Context<Desk>) {
        ctx.system().sleep(SECOND).await;
        let limiter = ctx.handle().limiter(DeskKind::Paced).unwrap();
        for _ in 0..5 {
            limiter.acquire().await.unwrap();
        }
    }

    fn closed(&mut self) {
        self.note("closed");
    }
    fn on_stop(&mut self, ctx: &mut Context<Desk>) {
        self.note(format!("{:?}", ctx.stop_reason().unwrap()));
    }
}

#[supervisor(strategy = one_for_all)]
enum Team {
    #[child]
    Front(Desk),
    #[child(dynamic, restart = permanent)]
    Visit(Desk),
}

impl TeamChildren for DeskState {
    fn front(&mut self, _: &TeamHandle) -> Child<Desk> {
        Desk::child(self.clone())
    }
    fn visit(&mut self, _: &TeamHandle) -> Child<Desk> {
        Desk::child(DeskState {
            start: 2 * SECOND,
            fails: true,
            ..self.clone()
        })
    }
}

#[supervisor]
pub enum Office {
    #[child]
    Front(Desk),
    #[child(dynamic)]
    Visit(Desk, Duration),
}

impl OfficeChildren for DeskState {
    fn front(&mut self, _: &OfficeHandle) -> Child<Desk> {
        Desk::child(self.clone())
    }
    fn visit(&mut self, _: &OfficeHandle, start: Duration) -> Child<Desk> {
        Desk::child(DeskState {
            start,
            ..self.clone()
        })
    }
}

pub fn simulate<F: Future<Output = ()> + 'static>(test: fn(System, DeskState) -> F) {
    within(30, move || {
        for seed in 0..10 {
            let sim = Sim::builder(seed).quiet().build();
            let test = test(System::clone(sim.system()), DeskState::default());
            sim.block_on(test).unwrap();
        }
    });
}

#[test]
fn stop_waits_for_background_work_and_gives_a_long_poll_no_reply() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state.clone()).await.unwrap();
        let alone = Desk::spawn(&system, state.clone());
        for (desk, is_child, waits) in [(alone, false, 5), (office.front(), true, 4)] {
            let (short, long) = (desk.poll(SECOND).send(), desk.poll(60 * SECOND).send());
            let began = system.now();
            match is_child {
                true => office.stop(),
                false => desk.stop(),
            }
            short.await.unwrap();
            assert!(matches!(long.await, Err(AskError::NoReply { .. })));
            desk.stopped().await;
            assert_eq!(system.now() - began, waits * SECOND);
        }
        assert_eq!(state.notes(), ["Normal", "Shutdown"]);
    });
}

#[test]
fn no_reply_of_a_long_poll_is_no_crash_in_a_shutdown() {
    simulate(|system, state| async move {
        let [a, b] = [(); 2].map(|()| Desk::spawn(&system, state.clone()));
        a.poll_on(b).unwrap();
        system.sleep(SECOND).await;
        let error = system.shutdown().await.unwrap_err().to_string();
        assert!(
            error.contains("was refused in the handler of `PollOn`"),
            "{error}"
        );
        assert_eq!(state.notes(), ["Shutdown", "Shutdown"]);
    });
}

#[test]
fn spawned_child_ends_its_wait_before_its_parent_is_killed() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state.clone()).await.unwrap();
        let child = office.front().spawn_child().await.unwrap();
        let _work = office.front().work(3 * SECOND).send();
        let long = child.poll(60 * SECOND).send();
        office.stop();
        assert!(matches!(long.await, Err(AskError::NoReply { .. })));
        assert!(child.stopped().await.is_orderly());
        assert_eq!(state.notes().len(), 2);
    });
}

#[test]
fn stop_does_not_wait_for_work_whose_caller_has_left() {
    simulate(|system, state| async move {
        let desk = Desk::spawn(&system, state);
        let poll = desk.poll(60 * SECOND).timeout(SECOND).send();
        let began = system.now();
        desk.work(Duration::ZERO).await.unwrap();
        desk.stop();
        assert!(poll.await.unwrap_err().is_timeout());
        desk.stopped().await;
        assert_eq!(system.now() - began, SECOND);
    });
}

#[test]
fn actor_that_sends_to_itself_in_a_loop_stops_in_order() {
    simulate(|system, state| async move {
        let desk = Desk::spawn(&system, state.clone());
        desk.r#loop().unwrap();
        let queued = Vec::from_iter((0..10).map(|_| desk.work(Duration::ZERO).send()));
        desk.stop();
        future::try_join_all(queued).await.unwrap();
        assert!(matches!(desk.stopped().await, ExitReason::Normal));
        assert_eq!(state.notes(), ["Normal"]);
    });
}

#[test]
fn shutdown_fails_only_for_a_kill_after_the_default_timeout() {
    within(30, || {
        for own in [
            None,
            Some(Patience::Within(5 * SECOND)),
            Some(Patience::Brutal),
        ] {
            let sim = Sim::builder(1).quiet().build();
            let mut pool = Desk::pool_builder(|_| DeskState::default()).size(1);
            if let Some(own) = own {
                pool = pool.shutdown(own);
            }
            let pool = pool.spawn(sim.system()).unwrap();
            let _work = pool.next().work(8 * SECOND).send();
            sim.run_until_idle();
            let result = sim.block_on(sim.system().shutdown()).unwrap();
            assert_eq!(result.is_err(), own.is_none());
            if let Err(error) = result {
                let text = error.to_string();
                assert!(
                    text.contains("default timeout of 5s") && text.contains("Desk#2"),
                    "{text}"
                );
                assert!(text.contains("shutdown("), "{text}");
            }
        }
    });
}

#[test]
fn always_ready_stream_with_latest_yields_its_last_item_and_then_its_end() {
    simulate(|system, state| async move {
        let desk = Desk::spawn(&system, state.clone());
        desk.follow(10_000).unwrap();
        desk.work(2 * SECOND).send().await.unwrap();
        system.sleep(SECOND).await;
        let notes = state.notes();
        assert_eq!(notes[notes.len() - 2..], ["10000", "closed"]);
        assert!(notes.len() < 1_000, "{}", notes.len());
    });
}

#[test]
fn always_ready_stream_with_latest_pauses_while_its_actor_is_busy() {
    simulate(|system, state| async move {
        let desk = Desk::spawn(&system, state.clone());
        desk.follow(u32::MAX).unwrap();
        let _work = desk.work(60 * SECOND).send();
        // Virtual time only passes if no task is ready.
        system.sleep(SECOND).await;
        assert!(state.yielded.load(Relaxed) < 10_000);
        desk.kill();
    });
}

#[test]
fn four_attempts_of_one_ask_cost_one_restart() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state).await.unwrap();
        let desk = office.front();
        for _ in 0..3 {
            let error = desk.poison().retry(Retry::times(3)).await.unwrap_err();
            assert!(matches!(error, AskError::Crashed { .. }), "{error}");
            desk.work(Duration::ZERO).await.unwrap();
        }
        desk.poison().await.unwrap_err();
        assert!(office.stopped().await.to_string().contains("gave up"));
    });
}

#[test]
fn slow_start_of_a_dynamic_child_delays_only_its_own_caller() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state).await.unwrap();
        let began = system.now();
        let slow = async {
            office.start_visit(600 * SECOND).await.unwrap();
            assert_eq!(system.now() - began, 600 * SECOND);
        };
        let others = async {
            system.sleep(SECOND).await;
            office.start_visit(Duration::ZERO).await.unwrap();
            office.front().poison().await.unwrap_err();
            office.front().work(Duration::ZERO).await.unwrap();
            assert_eq!(system.now() - began, SECOND);
        };
        future::join(slow, others).await;
    });
}

#[test]
fn stop_of_the_supervisor_answers_a_pending_start() {
    simulate(|system, state| async move {
        let office = Office::start(&system, state).await.unwrap();
        let stop = async {
            system.sleep(SECOND).await;
            office.stop();
        };
        let start = async { office.start_visit(600 * SECOND).await };
        assert!(future::join(start, stop).await.0.is_err());
    });
}

#[test]
fn failed_first_start_during_a_group_restart_is_an_answer() {
    simulate(|system, state| async move {
        let team = Team::start(&system, state).await.unwrap();
        let crash = async {
            system.sleep(SECOND).await;
            team.front().poison().await.unwrap_err();
        };
        let start = async { team.start_visit().await };
        assert!(future::join(start, crash).await.0.is_err());
        system.sleep(60 * SECOND).await;
        team.front().work(Duration::ZERO).await.unwrap();
    });
}

#[test]
fn refusal_behind_another_actor_is_no_crash_in_a_stop() {
    simulate(|system, state| async move {
        let [a, b, c] = [(); 3].map(|()| Desk::spawn(&system, state.clone()));
        c.stop();
        let relayed = a.relay(vec![b.clone(), c]).send();
        system.sleep(SECOND / 2).await;
        for desk in [&a, &b] {
            desk.stop();
        }
        relayed.await.unwrap_err();
        for desk in [a, b] {
            assert!(matches!(desk.stopped().await, ExitReason::Normal));
        }
    });
}

#[test]
fn actor_that_feeds_its_own_limit_keeps_the_rate() {
    simulate(|system, state| async move {
        let desk = Desk::spawn(&system, state);
        let (permits, began) = (desk.take_permit().send(), system.now());
        desk.paced().await.unwrap();
        permits.await.unwrap();
        assert!(system.now() - began < 2 * SECOND);
        let began = system.now();
        desk.feed(desk.clone(), 100).await.unwrap();
        assert!((9..=11).contains(&(system.now() - began).as_secs()));
    });
}

#[test]
fn cycle_through_a_stalled_limit_is_no_deadlock() {
    simulate(|system, state| async move {
        let [a, b] = [(); 2].map(|()| Desk::spawn(&system, state.clone()));
        let fed = b.feed(a.clone(), 30).send();
        a.wait_for(b).await.unwrap();
        fed.await.unwrap();
    });
}
