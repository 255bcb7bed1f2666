//! Limits and breakers that are configured at run time, shared limits, and durations from constants.

use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{join, join_all};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{BreakerSettings, CircuitState, InvalidRate, Rate};
use zctor_keyed::prelude::*;

use crate::cases::SECOND;

const HOUR: Duration = Duration::from_secs(3600);

#[actor(key = u8, idle = SECOND)]
enum Api {
    #[limit(2, per = HOUR)]
    Login,
    #[limit(2, per = HOUR, shared)]
    Text,
    #[limit(1, per = HOUR, overflow = wait)]
    Export,
    #[limit(1, per = SECOND, overflow = wait, shared)]
    Mail,
    #[reply((), error = ())]
    #[breaker(failures = 2, recovery = HOUR)]
    Charge(Result<(), ()>),
    Hang,
}

struct ApiState;

#[handlers]
impl ApiActor for ApiState {
    fn login(&mut self) {}
    fn text(&mut self) {}
    fn export(&mut self) {}
    fn mail(&mut self) {}
    fn charge(&mut self, result: Result<(), ()>) -> Result<(), ()> {
        result
    }
    async fn hang(&mut self) {
        std::future::pending().await
    }
}

fn start() -> (Sim, ApiHandle, Keyed<Api>) {
    let sim = Sim::builder(0).quiet().build();
    let (alone, keys) = (
        Api::spawn(sim.system(), ApiState),
        Api::keyed(sim.system(), |_| ApiState),
    );
    (sim, alone, keys)
}

fn logins(api: &ApiHandle) -> usize {
    (0..100).filter(|_| api.login().is_ok()).count()
}

fn set_rate(sim: &Sim, kind: ApiKind, count: u32, per: Duration) {
    sim.system()
        .configure_limit::<Api>(kind, Rate::new(count, per))
        .unwrap();
}

/// Returns the second in which each tell is queued. `change` is called after half a second.
fn seconds(
    sim: &Sim,
    tells: impl IntoIterator<Item = zctor::Tell<Api>>,
    change: impl FnOnce(),
) -> Vec<f64> {
    let tells = join_all(tells.into_iter().map(async |tell| {
        tell.await.unwrap();
        sim.elapsed().as_secs_f64()
    }));
    let change = async {
        sim.system().sleep(SECOND / 2).await;
        change();
    };
    sim.block_on(join(tells, change)).unwrap().0
}

#[test]
fn new_rate_reaches_present_and_later_actors_and_refills_nothing() {
    let (sim, alone, keys) = start();
    assert_eq!((logins(&alone), logins(&keys.get(1))), (2, 2));
    sim.advance(5 * SECOND);
    set_rate(&sim, ApiKind::Login, 5, HOUR);
    assert_eq!([&alone, &keys.get(1), &keys.get(2)].map(logins), [3, 3, 5]);
    for count in [5, 4, 1, 5, 2, 1, 4, 1] {
        set_rate(&sim, ApiKind::Login, count, HOUR);
        assert_eq!(logins(&alone), 0);
    }
    assert_eq!(alone.login().unwrap_err().retry_after(), Some(HOUR));
}

#[test]
fn own_settings_outlast_those_of_the_system() {
    let (sim, alone, keys) = start();
    alone
        .configure_limit(ApiKind::Login, Rate::new(9, HOUR))
        .unwrap();
    set_rate(&sim, ApiKind::Login, 5, HOUR);
    assert_eq!((logins(&alone), logins(&keys.get(1))), (9, 5));

    let after = |failures| BreakerSettings::new().failures(failures);
    alone.configure_breaker(ApiKind::Charge, after(7)).unwrap();
    sim.system()
        .configure_breaker::<Api>(ApiKind::Charge, after(4))
        .unwrap();
    let failures = |api: ApiHandle| {
        (0..100).position(|_| api.charge(Err(())).wait().unwrap_err().is_circuit_open())
    };
    assert_eq!([alone, keys.get(1)].map(failures), [Some(7), Some(4)]);
}

#[test]
fn waiting_senders_move_up_in_order_to_a_higher_rate() {
    let (sim, alone, _) = start();
    let times = seconds(&sim, [(); 4].map(|()| alone.export()), || {
        set_rate(&sim, ApiKind::Export, 1, 10 * SECOND)
    });
    assert_eq!(
        Vec::from_iter(times.iter().map(|it| it.floor())),
        [0.0, 10.0, 20.0, 30.0]
    );
}

#[test]
fn waiting_senders_of_many_keys_move_back_to_a_lower_rate() {
    let (sim, _, keys) = start();
    let times = seconds(&sim, (0..4).map(|key| keys.get(key).mail()), || {
        set_rate(&sim, ApiKind::Mail, 1, 10 * SECOND)
    });
    assert_eq!(times, [0.0, 5.5, 15.5, 25.5]);
}

#[test]
fn shared_limit_holds_for_all_workers_and_keys_and_outlasts_them() {
    let (sim, alone, keys) = start();
    let pool = Api::pool(sim.system(), 4, |_| ApiState);
    assert_eq!((0..8).filter(|_| pool.next().text().is_ok()).count(), 2);
    drop(pool);
    sim.advance(HOUR / 2);
    assert_eq!(
        (0..8).filter(|key| keys.get(*key).text().is_ok()).count(),
        1
    );
    assert!(alone.limiter(ApiKind::Text).unwrap().try_acquire().is_err());
}

#[test]
fn stalled_actor_holds_up_no_other_at_a_shared_limit() {
    let (sim, stalled, keys) = start();
    stalled.hang().unwrap();
    for _ in 0..10 {
        let tell = stalled.mail();
        sim.system().spawn(async { drop(tell.await) });
    }
    sim.run_until_idle();
    let times = seconds(&sim, [1, 1, 2].map(|key| keys.get(key).mail()), || ());
    // The busy key lets the other one have a turn.
    assert_eq!(times, [1.0, 3.0, 2.0]);
    stalled.kill();
}

#[test]
fn exit_ends_the_wait_for_a_shared_permit() {
    let (sim, alone, keys) = start();
    keys.get(1).mail().wait().unwrap();
    let (told, ()) = sim
        .block_on(join(alone.mail(), async { alone.kill() }))
        .unwrap();
    assert_eq!(
        (told.unwrap_err().reason(), sim.elapsed()),
        (zctor::sending::Undelivered::Stopped, Duration::ZERO)
    );
    assert_eq!(seconds(&sim, [keys.get(2).mail()], || ()), [1.0]);
}

#[test]
fn sender_that_leaves_a_shared_limit_delays_no_later_one() {
    let (sim, alone, keys) = start();
    keys.get(1).mail().wait().unwrap();
    sim.advance(SECOND * 3 / 4);
    assert!(alone.mail().now_or_never().is_none());
    assert_eq!(seconds(&sim, [alone.mail()], || ()), [1.0]);
}

#[actor(mailbox = 1)]
enum Narrow {
    #[limit(1, per = HOUR, shared)]
    Text,
    #[reply(())]
    #[limit(1, per = HOUR, overflow = wait, shared)]
    Mail,
    Fill,
}

#[handlers]
impl NarrowActor for ApiState {
    fn text(&mut self) {}
    fn mail(&mut self) {}
    fn fill(&mut self) {}
}

#[test]
fn undelivered_messages_use_no_shared_permit() {
    let sim = Sim::builder(0).quiet().build();
    let unstarted = Narrow::reserve(sim.system());
    let (full, healthy) = (unstarted.handle(), Narrow::spawn(sim.system(), ApiState));
    full.fill().try_now().unwrap();
    assert!(full.text().try_now().is_err());
    assert!(full.text().now_or_never().is_none());
    assert!(full.mail().now_or_never().is_none());
    assert!(full.mail().send().wait().is_err());
    assert!(full.mail().timeout(SECOND).wait().unwrap_err().is_timeout());

    healthy.text().wait().unwrap();
    sim.run_until_idle();
    healthy.mail().send().wait().unwrap();
    // The sender to an actor that has exited takes no permit, and so returns none.
    drop(unstarted);
    sim.run_until_idle();
    assert!(full.text().wait().is_err() && full.mail().wait().is_err());
    assert!(healthy.text().wait().is_err());
    assert!(healthy.mail().send().wait().unwrap_err().is_limited());
}

#[test]
fn breaker_keeps_its_state_under_new_settings() {
    let (sim, alone, _) = start();
    let settings = BreakerSettings::new().failures(2).recovery(10 * SECOND);
    let configure = |settings| {
        sim.system()
            .configure_breaker::<Api>(ApiKind::Charge, settings)
            .unwrap()
    };
    alone.charge(Err(())).wait().unwrap_err();
    configure(settings.recovery(HOUR));
    alone.charge(Err(())).wait().unwrap_err();
    sim.advance(4 * SECOND);
    configure(settings.recovery(Duration::MAX));
    configure(settings);
    assert_eq!(
        alone.charge(Ok(())).wait().unwrap_err().retry_after(),
        Some(6 * SECOND)
    );
    sim.advance(6 * SECOND);
    alone.charge(Ok(())).wait().unwrap();
    alone.charge(Ok(())).wait().unwrap();
    configure(settings.successes(1));
    alone.charge(Ok(())).wait().unwrap();
    assert_eq!(
        alone.breaker(ApiKind::Charge).unwrap().state(),
        CircuitState::Closed
    );
}

#[test]
fn refused_settings_name_their_message_and_change_nothing() {
    let (sim, alone, _) = start();
    let (system, rate) = (sim.system(), Rate::new(9, HOUR));
    let errors = [
        system.configure_limit::<Api>(ApiKind::Login, rate.burst(0)),
        system.configure_limit::<Api>(ApiKind::Hang, rate),
        alone.configure_limit(ApiKind::Text, rate),
        alone.configure_breaker(ApiKind::Login, BreakerSettings::new()),
    ]
    .map(Result::unwrap_err);
    assert!(errors[0].as_error().source().unwrap().is::<InvalidRate>());
    assert_eq!(
        errors.map(|it| it.to_string()),
        [
            "cannot configure `Api::Login`: a rate limit of zero lets nothing through",
            "cannot configure `Api::Hang`: the variant has no `#[limit]`",
            "cannot configure `Api::Text`: its limit is `shared`, so change it for all actors with `System::configure_limit`",
            "cannot configure `Api::Login`: the variant has no `#[breaker]`",
        ]
    );
    assert_eq!(logins(&alone), 2);
}

trait Pace: Send + 'static {
    const BEAT: Duration;
}

impl Pace for u8 {
    const BEAT: Duration = Duration::from_secs(3);
}

#[actor(timeout = T::BEAT)]
enum Heart<T: Pace> {
    #[every(T::BEAT)]
    Beat,
    #[reply(())]
    #[batch(within = HOUR)]
    #[limit(1, per = <T as Pace>::BEAT)]
    Slow(T),
}

#[handlers]
impl<T: Pace> HeartActor<T> for ApiState {
    fn beat(&mut self) {}
    fn slow(&mut self, _: Batch<(T, Reply<()>)>) {}
}

#[supervisor(max_restarts = 1, within = SECOND, backoff(min = HOUR))]
enum Body {
    #[child(shutdown = SECOND)]
    Api(Api),
}

impl BodyChildren for ApiState {
    fn api(&mut self, _: &BodyHandle) -> Child<Api> {
        Api::child(ApiState)
    }
}

#[test]
fn constants_are_the_durations_of_an_actor() {
    let sim = Sim::new(0);
    let heart = Heart::<u8>::spawn(sim.system(), ApiState);
    sim.advance(10 * SECOND);
    assert_eq!(heart.stats().handled(), 3);
    let unstarted = Heart::<u8>::reserve(sim.system());
    assert!(unstarted.handle().slow(0).wait().unwrap_err().is_timeout());
    assert_eq!(sim.elapsed(), 13 * SECOND);
    assert_eq!(
        Heart::<u8>::VARIANTS[1].limit(),
        Some(Rate::new(1, 3 * SECOND))
    );
}

#[test]
fn constants_are_the_durations_of_a_supervisor() {
    let sim = Sim::builder(0).quiet().build();
    let body = Body::start(sim.system(), ApiState).wait().unwrap();
    body.api().kill();
    sim.advance(SECOND);
    body.api().charge(Ok(())).wait().unwrap();
    let restarted = sim.elapsed();
    assert!((HOUR / 2..=HOUR).contains(&restarted), "{restarted:?}");
    body.api().hang().unwrap();
    body.stop();
    body.stopped().wait().unwrap();
    assert_eq!(sim.elapsed(), restarted + SECOND);
}
