//! Dropped replies, background work, restarts and shutdowns, where they have exact times or texts.

use std::sync::mpsc;
use std::time::Duration;

use futures_util::future::join_all;
use zctor::prelude::*;
use zctor::{ActorPool, CircuitState, Retry};

use crate::cases::{SECOND, simulate};
use crate::support::{Gate, with_causes, within};

#[actor]
enum Clerk {
    /// Gives its reply to another clerk.
    #[reply((), deferred)]
    Pass(ClerkHandle, Option<ClerkHandle>),
    /// Passes a reply on to the next clerk, or else fails.
    Take(Reply<()>, Option<ClerkHandle>),
    /// Keeps its reply in the state or in the background, and fails.
    #[reply((), deferred)]
    KeepAndFail(bool),
    #[reply((), deferred)]
    Forget,
    #[reply((), deferred)]
    GiveUp,
    #[reply((), deferred)]
    Keep,
    /// Answers from the background after a minute.
    #[reply((), deferred)]
    Poll,
    #[reply((), deferred)]
    #[idempotent]
    Route(ClerkHandle),
    /// Forwards to `Paced`, or else to `Poison`.
    #[reply((), deferred)]
    #[idempotent]
    Transfer(ClerkHandle, bool),
    #[reply(())]
    #[limit(10, per = "1s", burst = 1, overflow = wait)]
    Paced,
    #[reply(())]
    Poison,
    #[reply(())]
    #[limit(1, per = "10s", overflow = reject)]
    Rationed,
    #[reply((), error = ())]
    #[breaker(failures = 1, successes = 1, recovery = "10s")]
    Call(bool),
    /// Waits for a reply that another clerk keeps.
    Await(ClerkHandle),
    /// Blocks a thread in the background.
    Block(Gate),
    Sleep(Duration),
    Crash,
}

#[derive(Default)]
struct ClerkState {
    starts_for: Duration,
    stops_for: Duration,
    stops: Option<mpsc::Sender<()>>,
    kept: Vec<Reply<()>>,
}

#[handlers]
impl ClerkActor for ClerkState {
    async fn on_start(&mut self, ctx: &mut Context<Clerk>) {
        ctx.system().sleep(self.starts_for).await;
    }
    async fn on_stop(&mut self, ctx: &mut Context<Clerk>) {
        ctx.system().sleep(self.stops_for).await;
        self.stops.iter().for_each(|it| it.send(()).unwrap());
    }
    fn pass(
        &mut self,
        other: ClerkHandle,
        next: Option<ClerkHandle>,
        reply: Reply<()>,
    ) -> zctor::Result<()> {
        Ok(other.take(reply, next)?)
    }
    async fn take(
        &mut self,
        reply: Reply<()>,
        next: Option<ClerkHandle>,
        ctx: &mut Context<Clerk>,
    ) -> zctor::Result<()> {
        let told = next.ok_or("no paper")?.take(reply, None);
        ctx.system().sleep(SECOND).await;
        Ok(told?)
    }
    fn keep_and_fail(
        &mut self,
        in_state: bool,
        reply: Reply<()>,
        ctx: &mut Context<Clerk>,
    ) -> zctor::Result<()> {
        match in_state {
            true => self.kept.push(reply),
            false => {
                _ = ctx.spawn(async move {
                    std::future::pending::<()>().await;
                    reply.send(());
                })
            }
        }
        Err("no shelf".into())
    }
    fn forget(&mut self, _reply: Reply<()>) {}
    fn give_up(&mut self, _reply: Reply<()>, ctx: &mut Context<Clerk>) {
        ctx.fail("no ink");
    }
    fn keep(&mut self, reply: Reply<()>) {
        self.kept.push(reply);
    }
    fn poll(&mut self, reply: Reply<()>, ctx: &mut Context<Clerk>) {
        let later = ctx.system().sleep(60 * SECOND);
        let key = ctx.spawn(async move {
            later.await;
            reply.send(());
        });
        ctx.abort_at_stop(key);
    }
    fn route(&self, other: ClerkHandle, reply: Reply<()>) {
        other.rationed().forward(reply);
    }
    fn transfer(&mut self, other: ClerkHandle, is_paced: bool, reply: Reply<()>) {
        match is_paced {
            true => other.paced().forward(reply),
            false => other.poison().forward(reply),
        }
    }
    fn paced(&self) {}
    fn poison(&self) -> zctor::Result<()> {
        Err("poison".into())
    }
    fn rationed(&self) {}
    fn call(&self, succeeds: bool) -> Result<(), ()> {
        succeeds.then_some(()).ok_or(())
    }
    async fn r#await(&mut self, other: ClerkHandle) -> zctor::Result<()> {
        Ok(other.keep().await?)
    }
    fn block(&mut self, gate: Gate, ctx: &mut Context<Clerk>) {
        ctx.spawn(async move { gate.pass() });
    }
    async fn sleep(&mut self, time: Duration) {
        tokio::time::sleep(time).await;
    }
    fn crash(&mut self) -> zctor::Result<()> {
        Err("no desk".into())
    }
}

#[supervisor]
enum Pair {
    #[child(count = 2)]
    Clerk(Clerk),
}

/// The times that each clerk takes to start and to stop.
#[derive(Default)]
struct Times([(Duration, Duration); 2]);

impl PairChildren for Times {
    fn clerk(&mut self, _: &PairHandle, index: usize) -> Child<Clerk> {
        let (starts_for, stops_for) = self.0[index];
        Clerk::child(ClerkState {
            starts_for,
            stops_for,
            ..ClerkState::default()
        })
    }
}

fn supervised(system: &System) -> (ActorPool<Clerk>, ClerkHandle) {
    let pool = Clerk::pool(system, 1, |_| ClerkState::default());
    let clerk = pool.next();
    (pool, clerk)
}

#[track_caller]
fn assert_crashed(answer: Result<(), AskError>, cause: &str) {
    let error = answer.unwrap_err();
    assert!(matches!(error, AskError::Crashed { .. }), "{error:?}");
    let text = with_causes(error);
    assert!(text.ends_with(cause), "{text}");
}

#[test]
fn reply_that_another_actor_drops_by_its_failure_has_the_cause() {
    simulate(|system, _| async move {
        let [first, second] = [(); 2].map(|()| Clerk::spawn(&system, ClerkState::default()));
        assert_crashed(first.pass(second, None).await, "no paper");
    });
}

#[test]
fn reply_in_the_error_of_a_tell_is_answered() {
    simulate(|system, _| async move {
        let ((_pool, clerk), gone) = (
            supervised(&system),
            Clerk::spawn(&system, ClerkState::default()),
        );
        gone.stop();
        gone.stopped().await;
        assert_crashed(clerk.pass(gone.clone(), None).await, "has stopped");
        let (_other_pool, middle) = supervised(&system);
        assert_crashed(clerk.pass(middle, Some(gone)).await, "has stopped");
    });
}

#[test]
fn reply_that_its_handler_keeps_before_it_fails_has_the_cause() {
    simulate(|system, _| async move {
        let (_pool, clerk) = supervised(&system);
        for in_state in [true, false] {
            assert_crashed(clerk.keep_and_fail(in_state).await, "no shelf");
        }
    });
}

#[test]
fn reply_that_is_dropped_before_ctx_fail_has_the_cause() {
    simulate(|system, _| async move {
        let (_pool, clerk) = supervised(&system);
        assert_crashed(clerk.give_up().await, "no ink");
    });
}

#[test]
fn dropped_reply_is_not_blamed_on_the_next_handler() {
    within(30, || {
        let system = System::builder().quiet().build().unwrap();
        for is_dedicated in [false, true] {
            let builder = Clerk::builder(ClerkState {
                starts_for: SECOND / 50,
                ..ClerkState::default()
            });
            let builder = if is_dedicated {
                builder.dedicated()
            } else {
                builder
            };
            let clerk = builder.spawn(&system).unwrap();
            let forgotten = clerk.forget().send();
            clerk.crash().unwrap();
            assert!(!matches!(
                forgotten.wait(),
                Ok(()) | Err(AskError::Crashed { .. })
            ));
        }
    });
}

#[test]
fn crash_of_an_actor_that_keeps_the_reply_is_no_refusal() {
    simulate(|system, _| async move {
        let ((_pool, keeper), caller) = (
            supervised(&system),
            Clerk::spawn(&system, ClerkState::default()),
        );
        let poll = keeper.poll().send();
        caller.r#await(keeper.clone()).unwrap();
        caller.stop();
        system.sleep(SECOND).await;
        keeper.crash().unwrap();
        let exit = caller.stopped().await;
        assert!(exit.to_string().ends_with("no desk"), "{exit}");
        let error = poll.await.unwrap_err();
        assert!(
            matches!(error, AskError::Stopped { reason: None, .. })
                && std::error::Error::source(&error).unwrap().to_string() == "no desk",
            "{error:?}"
        );
    });
}

#[test]
fn forwarded_limit_keeps_its_time_for_a_retry() {
    simulate(|system, _| async move {
        let [front, back] = [(); 2].map(|()| Clerk::spawn(&system, ClerkState::default()));
        front.route(back.clone()).await.unwrap();
        let error = front.route(back.clone()).await.unwrap_err();
        assert!(
            error.is_limited() && error.may_have_been_handled(),
            "{error:?}"
        );
        assert_eq!(error.retry_after(), Some(10 * SECOND));
        front.route(back).retry(Retry::times(1)).await.unwrap();
    });
}

#[test]
fn attempts_that_crash_after_the_caller_has_given_up_cost_one_restart() {
    simulate(|system, _| async move {
        let pool = Clerk::pool(&system, 1, |_| ClerkState {
            starts_for: 2 * SECOND,
            ..ClerkState::default()
        });
        let front = Clerk::spawn(&system, ClerkState::default());
        let ask = front.transfer(pool.next(), false).timeout(SECOND / 10);
        assert!(ask.retry(Retry::times(3)).await.unwrap_err().is_timeout());
        pool.next().call(true).await.unwrap();
        assert_eq!(pool.next().stats().failed(), 4);
    });
}

#[test]
fn forwards_that_wait_for_a_permit_are_completed_in_a_shutdown() {
    simulate(|system, _| async move {
        let bureau = Pair::start(&system, Times::default()).await.unwrap();
        let transfer = |_| bureau.clerk(1).transfer(bureau.clerk(0), true).send();
        let transfers = [(); 6].map(transfer);
        system.shutdown().await.unwrap();
        let answers = join_all(transfers).await;
        assert!(answers.iter().all(Result::is_ok), "{answers:?}");
    });
}

#[test]
fn late_reply_is_a_timeout_after_a_shutdown_too() {
    simulate(|system, _| async move {
        let clerk = Clerk::spawn(&system, ClerkState::default());
        let poll = clerk.poll().timeout(SECOND).send();
        system.sleep(61 * SECOND).await;
        system.shutdown().await.unwrap();
        assert!(poll.await.unwrap_err().is_timeout());
    });
}

#[test]
fn waits_for_long_polls_leave_the_last_third_of_a_shutdown() {
    #[supervisor]
    enum Bureau {
        #[child(count = 4)]
        Clerk(Clerk),
    }
    struct BureauState(mpsc::Sender<()>);
    impl BureauChildren for BureauState {
        fn clerk(&mut self, _: &BureauHandle, index: usize) -> Child<Clerk> {
            let stops_for = if index == 0 {
                3 * SECOND
            } else {
                Duration::ZERO
            };
            Clerk::child(ClerkState {
                stops_for,
                stops: Some(self.0.clone()),
                ..ClerkState::default()
            })
        }
    }
    simulate(|system, _| async move {
        let (stops, stopped) = mpsc::channel();
        let bureau = Bureau::start(&system, BureauState(stops)).await.unwrap();
        let _polls = [0, 1, 2, 3].map(|index| bureau.clerk(index).poll().send());
        system.shutdown().await.unwrap();
        assert_eq!(stopped.try_iter().count(), 4);
    });
}

#[test]
fn stop_completes_an_orderly_restart_beside_a_slow_start() {
    simulate(|system, _| async move {
        let times = Times([(Duration::ZERO, 2 * SECOND), (600 * SECOND, Duration::ZERO)]);
        let bureau = Pair::start(&system, times).await.unwrap();
        system.restart_actor(bureau.clerk(0).id()).unwrap();
        system.sleep(SECOND / 2).await;
        let queued = bureau.clerk(0).call(true).send();
        bureau.clerk(1).crash().unwrap();
        system.sleep(SECOND / 2).await;
        let began = system.now();
        bureau.stop();
        queued.await.unwrap();
        bureau.stopped().await;
        assert!(system.now() - began < 10 * SECOND);
    });
}

#[test]
fn crashed_child_keeps_no_ask_waiting_while_a_sibling_still_stops() {
    async fn crash(system: System, supervisor_gives_up: bool) {
        let times = Times([
            (Duration::ZERO, Duration::ZERO),
            (Duration::ZERO, 3 * SECOND),
        ]);
        let bureau = Pair::start(&system, times).await.unwrap();
        let clerk = bureau.clerk(0);
        if !supervisor_gives_up {
            bureau.stop();
            system.sleep(SECOND).await;
            clerk.call(true).await.unwrap();
        }
        let (began, crashes) = (system.now(), if supervisor_gives_up { 4 } else { 1 });
        let _crashes = Vec::from_iter((0..crashes).map(|_| clerk.poison().send()));
        for _queued_and_later in 0..2 {
            let status = clerk.call(true).await.err().map(|it| it.http_status());
            let expected = supervisor_gives_up.then_some(503);
            assert_eq!((status, system.now()), (expected, began));
        }
        bureau.stopped().await;
        assert!(system.now() - began >= 2 * SECOND);
    }
    simulate(|system, _| crash(system, false));
    simulate(|system, _| crash(system, true));
}

#[test]
fn child_that_asks_its_stopping_supervisor_for_a_start_is_refused() {
    #[actor]
    enum Porter {
        Admit(HouseHandle),
    }
    #[supervisor]
    enum House {
        #[child]
        Porter(Porter),
        #[child(dynamic)]
        Guest(Porter),
    }
    struct Lodge;
    #[handlers]
    impl PorterActor for Lodge {
        async fn admit(
            &mut self,
            house: HouseHandle,
            ctx: &mut Context<Porter>,
        ) -> zctor::Result<()> {
            ctx.system().sleep(SECOND).await;
            house.start_guest().await?;
            Ok(())
        }
    }
    impl HouseChildren for Lodge {
        fn porter(&mut self, _: &HouseHandle) -> Child<Porter> {
            Porter::child(Lodge)
        }
        fn guest(&mut self, _: &HouseHandle) -> Child<Porter> {
            Porter::child(Lodge)
        }
    }
    simulate(|system, _| async move {
        let house = House::start(&system, Lodge).await.unwrap();
        let porter = house.porter();
        porter.admit(house.clone()).unwrap();
        house.stop();
        let exit = porter.stopped().await;
        assert!(exit.is_orderly(), "{exit}");
    });
}

#[test]
fn shutdown_keeps_its_limit_on_a_paused_clock() {
    within(30, || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime
            .enable_all()
            .start_paused(true)
            .build()
            .unwrap()
            .block_on(async {
                let system = System::builder()
                    .on_tokio()
                    .shutdown_limit(2 * SECOND)
                    .quiet()
                    .build()
                    .unwrap();
                let clerk = Clerk::spawn(&system, ClerkState::default());
                clerk.sleep(60 * SECOND).unwrap();
                let began = tokio::time::Instant::now();
                system.shutdown().await.unwrap_err();
                assert!(began.elapsed() < 3 * SECOND, "{:?}", began.elapsed());
            });
    });
}

#[test]
fn future_that_blocks_its_thread_delays_a_restart_only_by_the_grace() {
    within(30, || {
        let system = System::builder()
            .workers(2)
            .grace(SECOND / 20)
            .quiet()
            .build()
            .unwrap();
        let ((_pool, clerk), gate) = (supervised(&system), Gate::default());
        clerk.block(gate.clone()).unwrap();
        gate.await_arrival();
        let began = system.now();
        clerk.crash().unwrap();
        clerk.call(true).wait().unwrap();
        assert!(system.now() - began >= SECOND / 20);
        gate.open();
    });
}

#[test]
fn pool_prefers_an_open_breaker_to_a_restart() {
    simulate(|system, _| async move {
        let pool = Clerk::pool(&system, 3, |_| ClerkState {
            starts_for: 5 * SECOND,
            ..ClerkState::default()
        });
        pool.started().await.unwrap();
        let workers = Vec::from_iter(pool.workers());
        let chosen = || {
            Vec::from_iter((0..6).flat_map(|_| [pool.next(), pool.random(), pool.least_loaded()]))
        };
        workers[0].crash().unwrap();
        workers[1].call(false).await.unwrap_err();
        system.sleep(SECOND).await;
        assert!(chosen().iter().all(|it| it.id() == workers[2].id()));
        workers[2].call(false).await.unwrap_err();
        assert!(chosen().iter().all(|it| it.id() != workers[0].id()));
    });
}

#[test]
fn half_open_worker_gets_only_its_trial_of_many_lazy_asks() {
    simulate(|system, _| async move {
        let pool = Clerk::pool(&system, 2, |_| ClerkState::default());
        pool.started().await.unwrap();
        let tripped = pool.next();
        for choose in [ActorPool::next, ActorPool::random, ActorPool::least_loaded] {
            tripped.call(false).await.unwrap_err();
            system.sleep(10 * SECOND).await;
            let answers = join_all(Vec::from_iter((0..40).map(|_| choose(&pool).call(true)))).await;
            assert!(answers.iter().all(Result::is_ok), "{answers:?}");
            assert_eq!(
                tripped.breaker(ClerkKind::Call).unwrap().state(),
                CircuitState::Closed
            );
        }
    });
}
