//! A healthy service under random traffic. Each variant of its enum does the same work, and differs in one option.
//!
//! No two events of the traffic fall into one instant, so the outcomes do not depend on the simulation's schedule. The
//! exception is an actor that skips an abandoned ask, and so frees two slots of its mailbox together.

use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use fastrand::Rng;
use futures_util::future::{BoxFuture, FutureExt};
use futures_util::stream::{FuturesOrdered, StreamExt};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::{ActorPool, PoolOf, Rate, RateLimiter, Retry, Spawn};
use zctor_keyed::KeyedActor;
use zctor_keyed::prelude::*;

use crate::programs::MS;

/// No call takes half as long as the shortest timeout, even with the start of its actor.
const TIMEOUT: Duration = Duration::from_millis(100);
pub const LONGEST_CALL: Duration = Duration::from_millis(35);
pub const SLOW_START: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Variant {
    Bare,
    Timed,
    Rejecting,
    Waiting,
    Shared,
    Guarded,
    Retried,
    /// A timeout, a shared breaker with `slow`, and a shared limit that waits.
    All,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mailbox {
    Unbounded,
    LockFree,
    Waits,
    Rejects,
    DropsNewest,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Place {
    Alone,
    /// A pool under a supervisor, whose workers are restarted now and then.
    Tree,
    Keyed,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Patience {
    Waits,
    TimesOut(Duration),
    Leaves(Duration),
    /// Sends with `.send()`, and reads the reply after this time.
    ReadsLate(Duration),
}

#[derive(Clone, Copy, Debug)]
pub struct Call {
    pub at: Duration,
    pub takes: Duration,
    pub key: u8,
    pub patience: Patience,
    pub is_from_actor: bool,
    /// In a tree, the caller first stops its worker.
    pub restarts: bool,
}

#[derive(Clone, Debug)]
pub struct Traffic {
    pub seed: u64,
    pub mailbox: Mailbox,
    pub place: Place,
    pub calls: Vec<Call>,
}

impl Traffic {
    pub fn new(seed: u64) -> Traffic {
        use Mailbox::*;
        let mut random = Rng::with_seed(seed);
        let up_to = |random: &mut Rng, most: Duration| {
            Duration::from_nanos(random.u64(1..most.as_nanos() as u64))
        };
        let place = random
            .choice([Place::Alone, Place::Tree, Place::Keyed])
            .unwrap();
        let (gap, impatient) = (
            random.choice([2, 10, 40]).unwrap() * MS,
            random.choice([0, 30, 90]).unwrap(),
        );
        let (count, mut at) = (random.usize(5..60), Duration::ZERO);
        // The calls turn slow, or quick, in the middle of the traffic.
        let (change, lengths) = (
            random.usize(..count),
            [(); 2].map(|()| random.choice([MS, LONGEST_CALL]).unwrap()),
        );
        let calls = Vec::from_iter((0..count).map(|index| {
            at += up_to(&mut random, gap);
            let time = up_to(&mut random, 2 * TIMEOUT);
            Call {
                at,
                takes: up_to(&mut random, lengths[usize::from(index > change)]),
                key: random.u8(..3),
                patience: match random.u8(..3) {
                    _ if random.u8(..100) >= impatient => Patience::Waits,
                    0 => Patience::TimesOut(TIMEOUT + time / 4),
                    1 => Patience::Leaves(time),
                    _ => Patience::ReadsLate(time),
                },
                is_from_actor: random.u8(..3) == 0,
                restarts: place == Place::Tree && random.u8(..30) == 0,
            }
        }));
        let mailbox = random
            .choice([Unbounded, Waits, Rejects, DropsNewest])
            .unwrap();
        Traffic {
            seed,
            mailbox,
            place,
            calls,
        }
    }
}

/// The settings of one run, beside its traffic.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    pub variant: Variant,
    pub rate: Rate,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum End {
    Answered,
    Left,
    /// The ask has timed out in the mailbox or in its handler.
    TimedOut,
    /// The ask has timed out before it was queued.
    Unsent,
    Full,
    Stopped,
    Limited,
    CircuitOpen,
    Other,
}

/// A start of a handler.
#[derive(Clone, Copy, Debug)]
pub struct Start {
    pub call: usize,
    pub actor: u64,
    pub at: Duration,
}

pub struct Record {
    /// The end of each call, with its time.
    pub ends: Vec<(End, Duration)>,
    pub starts: Vec<Start>,
    /// The times at which each call was polled without a result.
    pub polls: Vec<Vec<Duration>>,
    /// The permits that the limit had after an idle hour.
    pub idle_permits: usize,
}

#[derive(Clone)]
struct ServiceState {
    /// The key, or else none: the ID of a key changes when it is forgotten.
    key: Option<u8>,
    began: Instant,
    starts: Arc<Mutex<Vec<Start>>>,
}

/// The number of a call, and the time that it takes.
type Work = (usize, Duration);

impl ServiceState {
    async fn work<P: Protocol>(&mut self, (call, takes): Work, ctx: &mut Context<P>) {
        let (actor, at) = (
            self.key.map_or(ctx.id().get(), u64::from),
            ctx.now() - self.began,
        );
        self.starts.lock().unwrap().push(Start { call, actor, at });
        ctx.system().sleep(takes).await;
    }
}

type Reply = BoxFuture<'static, Result<(), AskError>>;

trait Service: Spawn + KeyedActor<Key = u8> {
    fn alone(system: &System, state: ServiceState) -> Self::Handle;
    fn workers(state: ServiceState) -> Child<PoolOf<Self>>;
    fn keys(system: &System, state: ServiceState) -> Keyed<Self>;
    fn configure(system: &System, rate: Rate);
    fn limiter(actor: &Self::Handle, variant: Variant) -> Option<RateLimiter>;
    fn ask(actor: &Self::Handle, variant: Variant, work: Work, patience: Patience) -> Reply;
    fn stop(actor: &Self::Handle);
}

fn ask<P: Protocol>(ask: zctor::Ask<P, ()>, patience: Patience) -> Reply {
    match patience {
        Patience::TimesOut(timeout) => ask.timeout(timeout).boxed(),
        Patience::ReadsLate(_) => ask.send().boxed(),
        Patience::Waits | Patience::Leaves(_) => ask.boxed(),
    }
}

macro_rules! service {
    ($module:ident, $($options:tt)*) => { mod $module {
        use super::*;

        #[actor(key = u8, $($options)*)]
        pub(super) enum Api {
            #[reply(())]
            Bare(Work),
            #[reply(())] #[timeout("1h")]
            Timed(Work),
            #[reply(())] #[limit(1, per = "1s")]
            Rejecting(Work),
            #[reply(())] #[limit(1, per = "1s", overflow = wait)]
            Waiting(Work),
            #[reply(())] #[limit(1, per = "1s", overflow = wait, shared)]
            Shared(Work),
            #[reply(())] #[breaker(failures = 1)]
            Guarded(Work),
            #[reply(())] #[idempotent]
            Retried(Work),
            #[reply(())] #[timeout("1h")] #[breaker(failures = 1, slow = TIMEOUT, shared)]
            #[limit(1, per = "1s", overflow = wait, shared)]
            All(Work),
        }

        #[handlers]
        impl ApiActor for ServiceState {
            async fn on_start(&mut self, ctx: &mut Context<Api>) { ctx.system().sleep(SLOW_START).await }
            async fn bare(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn timed(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn rejecting(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn waiting(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn shared(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn guarded(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn retried(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
            async fn all(&mut self, work: Work, ctx: &mut Context<Api>) { self.work(work, ctx).await }
        }

        impl Service for Api {
            fn alone(system: &System, state: ServiceState) -> ApiHandle {
                Api::spawn(system, state)
            }
            fn workers(state: ServiceState) -> Child<PoolOf<Api>> {
                Api::pool_builder(move |_| state.clone()).size(2).max_restarts(100).max_restarts_per_worker(100).child()
            }
            fn keys(system: &System, state: ServiceState) -> Keyed<Api> {
                Api::keyed(system, move |key| ServiceState { key: Some(key), ..state.clone() })
            }
            fn configure(system: &System, rate: Rate) {
                for kind in [ApiKind::Rejecting, ApiKind::Waiting, ApiKind::Shared, ApiKind::All] {
                    system.configure_limit::<Api>(kind, rate).unwrap();
                }
            }
            fn limiter(actor: &ApiHandle, variant: Variant) -> Option<RateLimiter> {
                actor.limiter(match variant {
                    Variant::Rejecting => ApiKind::Rejecting,
                    Variant::Waiting => ApiKind::Waiting,
                    Variant::Shared => ApiKind::Shared,
                    Variant::All => ApiKind::All,
                    _ => ApiKind::Bare,
                })
            }
            fn ask(actor: &ApiHandle, variant: Variant, work: Work, patience: Patience) -> Reply {
                ask(match variant {
                    Variant::Bare => actor.bare(work),
                    Variant::Timed => actor.timed(work),
                    Variant::Rejecting => actor.rejecting(work),
                    Variant::Waiting => actor.waiting(work),
                    Variant::Shared => actor.shared(work),
                    Variant::Guarded => actor.guarded(work),
                    Variant::All => actor.all(work),
                    Variant::Retried if patience == Patience::Waits => {
                        return actor.retried(work).retry(Retry::times(3)).boxed();
                    }
                    Variant::Retried => actor.bare(work),
                }, patience)
            }
            fn stop(actor: &ApiHandle) {
                actor.stop();
            }
        }
    } };
}

service!(unbounded, mailbox = unbounded);
service!(lock_free, mailbox = lock_free);
service!(waits, mailbox = 3, overflow = wait);
service!(rejects, mailbox = 3, overflow = reject);
service!(drops_newest, mailbox = 3, overflow = drop_newest);

#[supervisor]
enum Tree<P: Service> {
    #[child]
    Workers(PoolOf<P>),
}

impl<P: Service> TreeChildren<P> for ServiceState {
    fn workers(&mut self, _: &TreeHandle<P>) -> Child<PoolOf<P>> {
        P::workers(self.clone())
    }
}

/// Makes a call in a handler.
#[actor]
enum Client {
    #[reply(End)]
    Run(BoxFuture<'static, End>),
}

struct ClientState;

#[handlers]
impl ClientActor for ClientState {
    async fn run(&mut self, call: BoxFuture<'static, End>) -> End {
        call.await
    }
}

fn end_of(result: Result<(), AskError>) -> End {
    match result {
        Ok(()) => End::Answered,
        Err(error @ AskError::Timeout { .. }) if error.may_have_been_handled() => End::TimedOut,
        Err(AskError::Timeout { .. }) => End::Unsent,
        Err(AskError::Full { .. }) => End::Full,
        Err(AskError::Stopped { .. }) => End::Stopped,
        Err(AskError::Limited { .. }) => End::Limited,
        Err(AskError::CircuitOpen { .. }) => End::CircuitOpen,
        Err(_) => End::Other,
    }
}

/// Awaits the reply that `send` asks for, as patiently as the call says.
async fn await_reply(system: System, call: Call, send: Box<dyn FnOnce() -> Reply + Send>) -> End {
    let reply = send();
    match call.patience {
        Patience::Leaves(time) => system.timeout(time, reply).await.map_or(End::Left, end_of),
        Patience::ReadsLate(time) => {
            system.sleep(time).await;
            end_of(reply.await)
        }
        Patience::Waits | Patience::TimesOut(_) => end_of(reply.await),
    }
}

async fn serve<P: Service>(system: &System, traffic: &Traffic, options: Options) -> Record {
    let state = ServiceState {
        key: None,
        began: system.now(),
        starts: Arc::default(),
    };
    P::configure(system, options.rate);
    let choose: Box<dyn Fn(u8) -> P::Handle> = match traffic.place {
        Place::Alone => {
            let actor = P::alone(system, state.clone());
            Box::new(move |_| actor.clone())
        }
        Place::Tree => {
            let tree = Tree::<P>::start(system, state.clone()).await.unwrap();
            Box::new(move |_| ActorPool::next(&tree.workers()))
        }
        Place::Keyed => {
            let keys = P::keys(system, state.clone());
            Box::new(move |key| keys.get(key))
        }
    };
    let polls = Arc::new(Mutex::new(vec![Vec::new(); traffic.calls.len()]));
    let calls = traffic
        .calls
        .iter()
        .enumerate()
        .map(async |(number, &call)| {
            system.sleep(call.at).await;
            let actor = choose(call.key);
            if call.restarts {
                P::stop(&actor);
                return (End::Stopped, call.at);
            }
            let (polls, clock, began) = (Arc::clone(&polls), system.unowned(), state.began);
            let send = Box::new(move || {
                let mut reply =
                    P::ask(&actor, options.variant, (number, call.takes), call.patience);
                poll_fn(move |cx| {
                    let polled = reply.poll_unpin(cx);
                    if polled.is_pending() {
                        polls.lock().unwrap()[number].push(clock.now() - began);
                    }
                    polled
                })
                .boxed()
            });
            let end = await_reply(system.unowned(), call, send).boxed();
            let end = match call.is_from_actor {
                true => Client::spawn(system, ClientState).run(end).await.unwrap(),
                false => end.await,
            };
            (end, system.now() - state.began)
        });
    // Unlike `join_all`, this polls only the calls that were woken. Another one could take a free slot.
    let ends = FuturesOrdered::from_iter(calls).collect().await;
    system.sleep(3_600_000 * MS).await;
    let limiter = P::limiter(&choose(0), options.variant);
    let idle_permits = (0..100)
        .filter(|_| limiter.as_ref().is_some_and(|it| it.try_acquire().is_ok()))
        .count();
    let starts = state.starts.lock().unwrap().clone();
    let polls = polls.lock().unwrap().clone();
    Record {
        ends,
        starts,
        polls,
        idle_permits,
    }
}

pub fn run(traffic: &Traffic, options: Options) -> Record {
    let sim = Sim::builder(traffic.seed)
        .quiet()
        .time_limit(Duration::MAX)
        .build();
    let system = sim.system();
    let served = match traffic.mailbox {
        Mailbox::Unbounded => serve::<unbounded::Api>(system, traffic, options).boxed_local(),
        Mailbox::LockFree => serve::<lock_free::Api>(system, traffic, options).boxed_local(),
        Mailbox::Waits => serve::<waits::Api>(system, traffic, options).boxed_local(),
        Mailbox::Rejects => serve::<rejects::Api>(system, traffic, options).boxed_local(),
        Mailbox::DropsNewest => serve::<drops_newest::Api>(system, traffic, options).boxed_local(),
    };
    sim.block_on(served)
        .unwrap_or_else(|stalled| panic!("{stalled}\n{options:?}\n{traffic:#?}"))
}
