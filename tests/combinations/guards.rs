//! Limits and breakers, where they have exact times or counts.

use std::future::{pending, poll_fn};
use std::pin::pin;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join, join_all};
use futures_util::stream::{FuturesOrdered, StreamExt};
use zctor::prelude::*;
use zctor::sending::Undelivered;
use zctor::sim::Sim;
use zctor::{BreakerSettings, CircuitState, EventKind, EventKinds, Rate, RateLimiter};
use zctor_keyed::prelude::*;

use crate::cases::SECOND;
use crate::programs::MS;

const HOUR: Duration = Duration::from_secs(3600);
const NEVER: Duration = Duration::MAX;

#[actor(key = u32)]
enum Api {
    #[reply(())]
    #[limit(10, per = "1s", overflow = wait)]
    Paced(Duration),
    #[reply(())]
    #[limit(100, per = "1s", overflow = wait, shared)]
    Pooled,
    #[reply((), error = ())]
    #[breaker(failures = 2, recovery = "30s", successes = 1)]
    #[limit(4, per = HOUR, overflow = wait)]
    Rationed(Duration, Result<(), ()>),
    #[reply((), error = ())]
    #[timeout("5s")]
    #[breaker(failures = 3, recovery = "30s")]
    Charge(Duration, Result<(), ()>),
    #[reply((), error = ())]
    #[breaker(failures = 3, recovery = "30s", shared)]
    #[limit(3, per = HOUR, overflow = wait, shared)]
    Text(Result<(), ()>),
    #[reply((), error = ())]
    #[breaker(calls = 20, rate = 50)]
    Windowed(Result<(), ()>),
    #[reply(())]
    #[breaker(failures = 3, slow = "2s")]
    Slow(Duration),
    /// Forwards a call that never ends.
    #[reply((), deferred)]
    #[timeout("5s")]
    #[breaker(failures = 3)]
    Forward(ApiHandle),
    /// Forwards a call of this length.
    #[reply((), deferred)]
    #[timeout("5s")]
    #[breaker]
    #[limit(10, per = "1s", overflow = wait)]
    PacedForward(ApiHandle, Duration),
    /// Replies from the background after this time.
    #[reply((), error = (), deferred)]
    #[timeout("5s")]
    #[breaker(failures = 1, recovery = "30s", successes = 2, shared)]
    Fetch(Duration, Result<(), ()>),
    #[reply(())]
    Sleep(Duration),
}

/// Never started, so it needs no handlers.
#[actor(mailbox = 1)]
enum Narrow {
    #[reply(())]
    #[breaker(shared)]
    Call,
}

struct ApiState;

async fn take(time: Duration, ctx: &mut Context<Api>) {
    match time {
        Duration::ZERO => {}
        NEVER => pending().await,
        _ => ctx.system().sleep(time).await,
    }
}

#[handlers]
impl ApiActor for ApiState {
    async fn paced(&mut self, time: Duration, ctx: &mut Context<Api>) {
        take(time, ctx).await;
    }
    fn pooled(&mut self) {}
    async fn rationed(
        &mut self,
        time: Duration,
        result: Result<(), ()>,
        ctx: &mut Context<Api>,
    ) -> Result<(), ()> {
        take(time, ctx).await;
        result
    }
    async fn charge(
        &mut self,
        time: Duration,
        result: Result<(), ()>,
        ctx: &mut Context<Api>,
    ) -> Result<(), ()> {
        take(time, ctx).await;
        result
    }
    fn text(&mut self, result: Result<(), ()>) -> Result<(), ()> {
        result
    }
    fn windowed(&mut self, result: Result<(), ()>) -> Result<(), ()> {
        result
    }
    async fn slow(&mut self, time: Duration, ctx: &mut Context<Api>) {
        take(time, ctx).await;
    }
    fn forward(&self, to: ApiHandle, reply: Reply<()>) {
        to.sleep(NEVER).forward(reply);
    }
    fn paced_forward(&self, to: ApiHandle, time: Duration, reply: Reply<()>) {
        to.sleep(time).forward(reply);
    }
    fn fetch(
        &mut self,
        time: Duration,
        result: Result<(), ()>,
        reply: Reply<(), ()>,
        ctx: &mut Context<Api>,
    ) {
        let call = ctx.system().sleep(time);
        ctx.spawn(call.map(move |()| match result {
            Ok(()) => reply.send(()),
            Err(()) => reply.fail(()),
        }));
    }
    async fn sleep(&mut self, time: Duration, ctx: &mut Context<Api>) {
        take(time, ctx).await;
    }
}

fn start() -> (Sim, ApiHandle, Keyed<Api>) {
    let sim = Sim::builder(0).quiet().time_limit(100 * HOUR).build();
    let (alone, keys) = (
        Api::spawn(sim.system(), ApiState),
        Api::keyed(sim.system(), |_| ApiState),
    );
    (sim, alone, keys)
}

/// Returns the output of `call`, which begins after `delay`, and the time that it has taken.
pub async fn after<T>(sim: &Sim, delay: Duration, call: impl Future<Output = T>) -> (T, Duration) {
    sim.system().sleep(delay).await;
    let began = sim.elapsed();
    (call.await, sim.elapsed() - began)
}

fn state(api: &ApiHandle, kind: ApiKind) -> CircuitState {
    api.breaker(kind).unwrap().state()
}

#[test]
fn callers_who_have_left_delay_no_other() {
    let (sim, api, _) = start();
    let spike = join_all((0..1_000).map(|_| api.paced(Duration::ZERO).timeout(SECOND)));
    let patient = after(&sim, SECOND / 2, api.paced(Duration::ZERO));
    let (answer, waited) = sim.block_on(join(spike, patient)).unwrap().1;
    assert!(answer.is_ok() && waited <= 600 * MS, "{waited:?}");
    sim.advance(SECOND);
    let burst = [(); 10].map(|()| api.paced(Duration::ZERO).send());
    assert!(burst.into_iter().all(|it| it.wait().is_ok()));
}

#[test]
fn slow_handler_wakes_each_waiting_sender_only_for_its_turn() {
    let (sim, api, _) = start();
    let polls_of_one = async |_| {
        let (mut ask, mut polls) = (pin!(api.paced(SECOND)), 0);
        let counted = poll_fn(|cx| {
            polls += 1;
            ask.as_mut().poll(cx)
        });
        counted.await.unwrap();
        polls
    };
    let polls = sim.block_on(join_all((0..300).map(polls_of_one))).unwrap();
    assert_eq!(polls.into_iter().max(), Some(3));
}

#[test]
fn quiet_key_waits_for_one_call_of_each_busy_key() {
    let (sim, _, keys) = start();
    let imports = join_all((0..1_000).map(|it| keys.get(it % 10).pooled()));
    let (answer, waited) = sim
        .block_on(join(imports, after(&sim, SECOND, keys.get(99).pooled())))
        .unwrap()
        .1;
    assert!(answer.is_ok() && waited <= 110 * MS, "{waited:?}");
}

#[test]
fn asks_that_a_half_open_breaker_refuses_use_no_permit() {
    let (sim, api, _) = start();
    (0..2).for_each(|_| _ = api.rationed(Duration::ZERO, Err(())).wait());
    sim.advance(30 * SECOND);
    let answers = sim
        .block_on(join_all((0..50).map(|_| api.rationed(SECOND, Ok(())))))
        .unwrap();
    assert_eq!(answers.iter().filter(|it| it.is_ok()).count(), 1);
    api.rationed(Duration::ZERO, Ok(())).send().wait().unwrap();
    assert!(
        api.rationed(Duration::ZERO, Ok(()))
            .send()
            .wait()
            .unwrap_err()
            .is_limited()
    );
}

#[test]
fn waiting_sender_learns_of_an_open_breaker_a_stop_and_a_shutdown_immediately() {
    for event in ["open", "stop", "shutdown"] {
        let (sim, alone, keys) = start();
        let api = if event == "shutdown" {
            keys.get(1)
        } else {
            alone
        };
        (0..4).for_each(|_| api.rationed(Duration::ZERO, Ok(())).wait().unwrap());
        // The actor has not exited when its sender is refused, and the key has no state.
        let _work = (event == "stop").then(|| api.sleep(5 * SECOND).send());
        let happens = async {
            match event {
                "open" => api.breaker(ApiKind::Rationed).unwrap().force_open(),
                "stop" => api.stop(),
                _ => {
                    api.stop();
                    sim.system().sleep(MS).await;
                    sim.system().shutdown().await.unwrap();
                }
            }
        };
        let waits = after(&sim, Duration::ZERO, api.rationed(Duration::ZERO, Ok(())));
        let ((answer, waited), _) = sim
            .block_on(join(waits, after(&sim, SECOND, happens)))
            .unwrap();
        let error = answer.unwrap_err();
        assert!(
            if event == "open" {
                error.is_circuit_open()
            } else {
                error.is_stopped()
            },
            "{error}"
        );
        assert!(waited <= SECOND + MS, "{event}: {waited:?}");
    }
}

#[test]
fn lowering_a_limit_for_a_while_admits_no_more() {
    let (sim, api, _) = start();
    let (limiter, minute) = (api.limiter(ApiKind::Paced).unwrap(), 60 * SECOND);
    let take_all = || (0..).take_while(|_| limiter.try_acquire().is_ok()).count();
    api.configure_limit(ApiKind::Paced, Rate::new(100, minute))
        .unwrap();
    take_all();
    let mut passed = 0;
    for quota in [50, 100].repeat(10) {
        api.configure_limit(ApiKind::Paced, Rate::new(quota, minute))
            .unwrap();
        for _ in 0..300 {
            sim.advance(minute / 600);
            passed += take_all();
        }
    }
    assert!((750..=1_000).contains(&passed), "{passed}");
}

#[test]
fn timer_with_steps_of_a_millisecond_keeps_a_higher_rate() {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime
        .enable_time()
        .start_paused(true)
        .build()
        .unwrap()
        .block_on(async {
            let system = System::on_tokio().unwrap();
            let rate = Rate::new(10_000, SECOND).burst(1);
            let (limiter, api) = (
                RateLimiter::new(rate, &system).unwrap(),
                Api::spawn(&system, ApiState),
            );
            api.configure_limit(ApiKind::Paced, rate).unwrap();
            let began = system.now();
            for _ in 0..2_000 {
                limiter.acquire().await.unwrap();
            }
            join_all((0..2_000).map(|_| api.paced(Duration::ZERO))).await;
            let taken = system.now() - began;
            assert!((399 * MS..=410 * MS).contains(&taken), "{taken:?}");
            system.shutdown().await.unwrap();
        });
}

#[test]
fn backlog_behind_one_slow_call_opens_no_breaker() {
    let (sim, api, _) = start();
    let times = [4 * SECOND].into_iter().chain([SECOND * 3 / 5; 20]);
    let answers = sim
        .block_on(join_all(times.map(|time| api.charge(time, Ok(())))))
        .unwrap();
    assert_eq!(answers.iter().filter(|it| it.is_ok()).count(), 2);
    sim.advance(SECOND);
    // The third call has succeeded after its caller's timeout.
    let metrics = api.breaker(ApiKind::Charge).unwrap().metrics();
    assert_eq!(
        (metrics.state, metrics.succeeded, metrics.failed),
        (CircuitState::Closed, 3, 0)
    );
}

#[test]
fn call_that_never_ends_fails_when_it_has_itself_run_for_the_timeout() {
    let (sim, api, _) = start();
    let asks = join(api.charge(3 * SECOND, Ok(())), api.charge(NEVER, Ok(())));
    assert!(sim.block_on(asks).unwrap().1.unwrap_err().is_timeout());
    let failed = || api.breaker(ApiKind::Charge).unwrap().metrics().failed;
    sim.advance(3 * SECOND - MS);
    assert_eq!(failed(), 0);
    sim.advance(MS);
    assert_eq!(failed(), 1);
    (0..2).for_each(|_| assert!(api.charge(SECOND, Ok(())).wait().unwrap_err().is_timeout()));
    assert_eq!(state(&api, ApiKind::Charge), CircuitState::Open);
    api.kill();
}

#[test]
fn ask_that_is_slow_in_the_queue_and_in_its_handler_counts_once() {
    let (sim, api, _) = start();
    let _busy = api.sleep(4 * SECOND).send();
    let left = sim.system().timeout(3 * SECOND, api.slow(3 * SECOND));
    sim.block_on(left).unwrap().unwrap_err();
    api.sleep(Duration::ZERO).wait().unwrap();
    let metrics = api.breaker(ApiKind::Slow).unwrap().metrics();
    assert_eq!((metrics.slow, metrics.window_failures), (1, 1));
}

#[test]
fn hang_opens_a_breaker_with_slow_although_its_callers_leave() {
    let (sim, api, _) = start();
    for _ in 0..3 {
        sim.block_on(sim.system().timeout(3 * SECOND, api.slow(NEVER)))
            .unwrap()
            .unwrap_err();
    }
    assert_eq!(state(&api, ApiKind::Slow), CircuitState::Open);
    api.kill();
}

#[test]
fn hang_behind_a_forward_opens_the_breaker_when_the_call_has_lasted_for_the_timeout() {
    let (sim, api, keys) = start();
    for _ in 0..3 {
        // Each call starts a moment after its ask, so it has not run for the whole timeout when its caller gives up.
        let asks = join(api.sleep(MS), api.forward(keys.get(1)));
        assert!(sim.block_on(asks).unwrap().1.unwrap_err().is_timeout());
    }
    assert_eq!(state(&api, ApiKind::Forward), CircuitState::Closed);
    sim.advance(MS);
    assert_eq!(state(&api, ApiKind::Forward), CircuitState::Open);
    keys.get(1).kill();
}

#[test]
fn overload_at_a_limit_opens_no_breaker_although_each_caller_of_a_forward_times_out() {
    let (sim, api, _) = start();
    let forward = async |number: u32| {
        let provider = Api::spawn(sim.system(), ApiState);
        after(
            &sim,
            number * 50 * MS,
            api.paced_forward(provider, 200 * MS),
        )
        .await
        .0
    };
    let answers = sim.block_on(join_all((0..600).map(forward))).unwrap();
    assert!(
        answers[500..]
            .iter()
            .all(|it| !it.as_ref().is_err_and(AskError::is_circuit_open))
    );
    assert!(
        answers[300..400]
            .iter()
            .all(|it| it.as_ref().is_err_and(AskError::is_timeout))
    );
}

#[test]
fn hang_behind_a_forward_opens_the_breaker_although_each_ask_has_waited_for_a_permit() {
    let (sim, api, keys) = start();
    let limiter = api.limiter(ApiKind::PacedForward).unwrap();
    for _ in 0..5 {
        while limiter.try_acquire().is_ok() {}
        assert!(
            api.paced_forward(keys.get(1), NEVER)
                .wait()
                .unwrap_err()
                .is_timeout()
        );
        // The wait for the permit.
        sim.advance(100 * MS);
    }
    assert_eq!(state(&api, ApiKind::PacedForward), CircuitState::Open);
    keys.get(1).kill();
}

#[test]
fn waiting_sender_learns_that_a_breaker_is_opened_again_after_its_recovery_time() {
    let (sim, api, _) = start();
    for result in [Ok(()), Ok(()), Err(()), Err(())] {
        _ = api.rationed(Duration::ZERO, result).wait();
    }
    sim.advance(30 * SECOND);
    let waits = after(&sim, Duration::ZERO, api.rationed(Duration::ZERO, Ok(())));
    let opens = async { api.breaker(ApiKind::Rationed).unwrap().force_open() };
    let (answer, waited) = sim
        .block_on(join(waits, after(&sim, SECOND, opens)))
        .unwrap()
        .0;
    assert!(
        answer.unwrap_err().is_circuit_open() && waited == SECOND,
        "{waited:?}"
    );
}

#[test]
fn sender_that_waits_for_capacity_learns_of_an_open_breaker_immediately() {
    let sim = Sim::builder(0).quiet().build();
    let unstarted = Narrow::reserve(sim.system());
    let narrow = unstarted.handle();
    let _queued = narrow.call().send();
    let opens = async || narrow.breaker(NarrowKind::Call).unwrap().force_open();
    let asks = after(&sim, Duration::ZERO, narrow.call());
    let (asked, waited) = sim
        .block_on(join(asks, after(&sim, SECOND, opens())))
        .unwrap()
        .0;
    assert!(asked.unwrap_err().is_circuit_open() && waited == SECOND);

    narrow.breaker(NarrowKind::Call).unwrap().force_close();
    let tells = after(
        &sim,
        Duration::ZERO,
        narrow.recipient(|()| Narrow::Call).send(()),
    );
    let (told, waited) = sim
        .block_on(join(tells, after(&sim, SECOND, opens())))
        .unwrap()
        .0;
    assert_eq!(
        (told.unwrap_err().reason(), waited),
        (Undelivered::Limited, SECOND)
    );
    assert_eq!(
        narrow.breaker(NarrowKind::Call).unwrap().metrics().rejected,
        2
    );
}

#[actor(mailbox = 1)]
enum Counter {
    #[reply(())]
    #[limit(1, per = "1s", overflow = wait)]
    Paced,
    #[limit(1, per = "1s", overflow = wait)]
    Nudge,
    #[reply(())]
    Serve(Duration),
}

struct CounterState;

#[handlers]
impl CounterActor for CounterState {
    fn paced(&self) {}

    fn nudge(&self) {}

    async fn serve(&mut self, time: Duration, ctx: &mut Context<Counter>) {
        ctx.system().sleep(time).await;
    }
}

#[test]
fn sender_keeps_its_position_at_a_full_mailbox_while_it_waits_for_a_new_permit() {
    let sim = Sim::builder(0).quiet().build();
    let counter = Counter::spawn(sim.system(), CounterState);
    let limiter = counter.limiter(CounterKind::Paced).unwrap();
    // The paced ask comes third, and is the first to wait. When a slot is free, its permit is gone.
    let serve = |at| after(&sim, at * MS, counter.serve(10 * SECOND));
    let [first, second, others @ ..] = [0, 1, 3, 4, 5, 6].map(|at| serve(at).boxed_local());
    let paced = after(&sim, 2 * MS, counter.paced()).boxed_local();
    // Unlike `join_all`, this polls only the asks that were woken.
    let asks = FuturesOrdered::from_iter([first, second, paced].into_iter().chain(others));
    let takes_permit = after(&sim, 9_900 * MS, async { limiter.try_acquire().unwrap() });
    let all = join(asks.collect::<Vec<_>>(), takes_permit);
    let (answer, waited) = sim.block_on(all).unwrap().0.remove(2);
    // Only the ask that has taken that slot is handled before it.
    assert_eq!((answer.is_ok(), waited), (true, 30 * SECOND - 2 * MS));
}

#[test]
fn sender_that_a_full_mailbox_has_refused_keeps_no_position_at_the_limit() {
    let sim = Sim::builder(0).quiet().build();
    for kind in [CounterKind::Paced, CounterKind::Nudge] {
        let configured = sim
            .system()
            .configure_limit::<Counter>(kind, Rate::new(1, MS));
        configured.unwrap();
    }
    let counter = Counter::spawn(sim.system(), CounterState);
    let serves = join_all([0, 1].map(|at| after(&sim, at * MS, counter.serve(SECOND))));
    let refused = after(&sim, 2 * MS, async {
        let asked = counter.paced().send().await;
        assert!(matches!(asked, Err(AskError::Full { .. })));
        assert!(counter.nudge().try_now().unwrap_err().is_full());
    });
    sim.block_on(join(serves, refused)).unwrap();

    // Behind such a position, the second and the third sender would each wait 4 ms.
    let asks = join_all([(); 3].map(|()| after(&sim, SECOND, counter.paced())));
    assert_eq!(sim.block_on(asks).unwrap()[2].1, 2 * MS);
    let tells = join_all([(); 3].map(|()| after(&sim, SECOND, counter.nudge())));
    assert_eq!(sim.block_on(tells).unwrap()[2].1, 2 * MS);
}

#[test]
fn open_breaker_refuses_a_queued_message_that_was_sent_without_a_reply() {
    let (sim, api, _) = start();
    let _work = api.sleep(SECOND).send();
    let slow = api.recipient(Api::Slow);
    slow.send(Duration::ZERO).now_or_never().unwrap().unwrap();
    api.breaker(ApiKind::Slow).unwrap().force_open();
    assert_eq!(
        slow.send(Duration::ZERO).try_now().unwrap_err().reason(),
        Undelivered::Limited
    );
    sim.advance(2 * SECOND);
    assert_eq!(api.stats().handled(), 1);
}

#[test]
fn shared_breaker_counts_for_all_actors_and_outlasts_them() {
    let (sim, alone, keys) = start();
    let mut events = sim.system().events_of(EventKinds::CIRCUITS);
    let calls = join_all((1..=4).map(|key| keys.get(key).text(Err(()))));
    let answers = sim.block_on(calls).unwrap();
    // The fourth key has waited for a permit.
    assert!(answers[3].as_ref().unwrap_err().is_circuit_open() && sim.elapsed().is_zero());
    assert!(alone.text(Ok(())).wait().unwrap_err().is_circuit_open());
    assert_eq!(state(&keys.get(9), ApiKind::Text), CircuitState::Open);
    assert!(matches!(
        events.try_next().unwrap().kind(),
        EventKind::Circuit {
            message: "Text",
            ..
        }
    ));
    assert!(events.try_next().is_none());

    let settings = BreakerSettings::new().recovery(SECOND);
    let error = alone
        .configure_breaker(ApiKind::Text, settings)
        .unwrap_err();
    assert!(
        error.to_string().contains("its breaker is `shared`"),
        "{error}"
    );
    sim.system()
        .configure_breaker::<Api>(ApiKind::Text, settings)
        .unwrap();
    sim.advance(SECOND);
    assert!(alone.text(Ok(())).send().wait().unwrap_err().is_limited());
}

#[test]
fn asks_that_time_out_in_the_mailbox_after_a_long_wait_for_their_permits_open_no_breaker() {
    let (sim, alone, _) = start();
    let (system, rate) = (sim.system().clone(), Rate::new(10, SECOND).burst(2));
    system.configure_limit::<Api>(ApiKind::Text, rate).unwrap();
    let keys = Api::keyed_from(sim.system(), move |_: u32| {
        system.sleep(100 * MS).map(|()| Ok::<_, Failure>(ApiState))
    });
    let asks = (0..200).map(|key| {
        let ask = keys.get(key).text(Ok(())).timeout(2 * SECOND);
        after(&sim, key * 50 * MS, ask)
    });
    let ends = sim.block_on(join_all(asks)).unwrap();
    assert!(
        ends.iter()
            .any(|(end, _)| end.as_ref().is_err_and(AskError::is_timeout))
    );
    assert_eq!(alone.breaker(ApiKind::Text).unwrap().metrics().opened, 0);
}

#[test]
fn open_shared_breaker_gives_a_new_worker_no_more_than_its_turn() {
    let (sim, ..) = start();
    let pool = Api::pool(sim.system(), 3, |_| ApiState);
    for _ in 0..3 {
        pool.next().text(Err(())).wait().unwrap_err();
    }
    pool.resize(4).wait().unwrap();
    let newest = pool.workers().last().unwrap();
    assert_eq!((0..40).filter(|_| pool.next() == newest).count(), 10);
}

#[test]
fn senders_that_wait_for_a_removed_worker_are_counted_as_returned() {
    let (sim, ..) = start();
    let pool = Api::pool(sim.system(), 4, |_| ApiState);
    let asks = join_all((0..500).map(|_| pool.next().pooled()));
    let resize = after(&sim, SECOND, pool.resize(2).into_future());
    let (ends, (resized, _)) = sim.block_on(join(asks, resize)).unwrap();
    resized.unwrap();
    let (stats, refused) = (
        pool.stats(),
        ends.iter().filter(|it| it.is_err()).count() as u64,
    );
    assert!(refused > 0);
    assert_eq!(
        (stats.queued(), stats.handled(), stats.returned()),
        (0, 500 - refused, refused)
    );
}

#[test]
fn stalled_key_does_not_keep_a_shared_breaker_open() {
    let (sim, _, keys) = start();
    let (stalled, healthy) = (keys.get(0), keys.get(1));
    healthy.fetch(MS, Err(())).wait().unwrap_err();
    let _stall = stalled.sleep(200 * SECOND).send();
    sim.advance(30 * SECOND);
    let queued = stalled.fetch(MS, Ok(())).send();
    assert!(
        stalled
            .fetch(MS, Ok(()))
            .wait()
            .unwrap_err()
            .is_circuit_open()
    );
    (0..2).for_each(|_| healthy.fetch(MS, Ok(())).wait().unwrap());
    assert!(queued.wait().unwrap_err().is_timeout());
    assert_eq!(state(&healthy, ApiKind::Fetch), CircuitState::Closed);
}

#[test]
fn keys_share_one_trial_and_callers_who_leave_start_only_one_more() {
    let (sim, api, keys) = start();
    api.fetch(MS, Err(())).wait().unwrap_err();
    sim.advance(30 * SECOND);
    let leaves = |key| {
        sim.system()
            .timeout(SECOND, keys.get(key).fetch(4 * SECOND, Ok(())))
    };
    let started = [(); 3].map(|()| {
        let answers = sim.block_on(join_all((0..4).map(leaves))).unwrap();
        answers.iter().filter(|it| it.is_err()).count()
    });
    assert_eq!(started, [1, 1, 0]);
    sim.advance(4 * SECOND);
    assert_eq!(state(&api, ApiKind::Fetch), CircuitState::Closed);
}

#[test]
fn rate_without_a_window_keeps_the_declared_window() {
    let (sim, api, _) = start();
    let calls_until_open = |settings| {
        sim.system()
            .configure_breaker::<Api>(ApiKind::Windowed, settings)
            .unwrap();
        api.breaker(ApiKind::Windowed).unwrap().force_close();
        let result = |number: u32| {
            if number.is_multiple_of(4) {
                Ok(())
            } else {
                Err(())
            }
        };
        (0..200).find(|it| {
            api.windowed(result(*it))
                .wait()
                .is_err_and(|error| error.is_circuit_open())
        })
    };
    assert_eq!(
        calls_until_open(BreakerSettings::new().rate(20).minimum(10)),
        Some(10)
    );
    assert_eq!(
        calls_until_open(BreakerSettings::new().rate(50).minimum(100)),
        Some(20)
    );
    assert_eq!(
        calls_until_open(BreakerSettings::new().failures(3)),
        Some(4)
    );
}
