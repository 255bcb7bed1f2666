//! The rules where they have exact times or texts, which the judge does not know.

use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{StreamExt, future, stream};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{ExitReason, Patience, Retry};

use crate::support::within;

const SECOND: Duration = Duration::from_secs(1);

#[actor]
enum Desk {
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
}

#[derive(Clone, Default)]
struct DeskState {
    start: Duration,
    notes: Arc<Mutex<Vec<String>>>,
    yielded: Arc<AtomicU32>,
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
    }
    fn poll(&mut self, value: Duration, reply: Reply<()>, ctx: &mut Context<Desk>) {
        let later = ctx.system().sleep(value);
        ctx.spawn(async move {
            later.await;
            reply.send(());
        });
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
    fn closed(&mut self) {
        self.note("closed");
    }
    fn on_stop(&mut self, ctx: &mut Context<Desk>) {
        self.note(format!("{:?}", ctx.stop_reason().unwrap()));
    }
}

#[supervisor]
enum Office {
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

fn simulate<F: Future<Output = ()>>(test: fn(System, DeskState) -> F)
where
    F: 'static,
{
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
