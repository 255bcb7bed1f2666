//! Keys that ask other keys at `max_active`, and keys whose callers have left.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::prelude::*;
use zctor::sim::{Explorer, SimSystem};
use zctor_keyed::prelude::*;

use crate::max_active::at_most;
use crate::room::{Log, Room, simulate};
use crate::support::{rounds, within};
use crate::{MS, SECOND};

const MAX_ACTIVE: u64 = 10;

/// The default `start_timeout`.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The distance from a key to the key that it asks.
const STEP: u64 = 1_000_000;

/// The way in which a key asks the next one.
#[derive(Clone, Copy, Debug, Default)]
enum Way {
    #[default]
    Awaited,
    Forwarded,
    Piped,
    /// Through an actor without a key.
    Relayed,
}

#[derive(Clone, Copy, Debug, Default)]
struct Chain {
    length: u64,
    way: Way,
    work: Duration,
    outer_timeout: Option<Duration>,
    inner_timeout: Option<Duration>,
}

#[actor(key = u64)]
enum Link {
    /// Asks the next key, and returns true if the whole chain has answered.
    #[reply(bool, deferred)]
    Call(Chain),
    #[reply(bool)]
    Relay(LinkHandle, Chain),
    /// Begins a chain without a caller.
    Begin(Chain),
}

#[derive(Default)]
struct Counts {
    states: AtomicU64,
    most_states: AtomicU64,
    told: AtomicU64,
}

struct LinkState(Arc<Counts>);

impl Drop for LinkState {
    fn drop(&mut self) {
        self.0.states.fetch_sub(1, SeqCst);
    }
}

fn ask(link: &LinkHandle, chain: Chain, timeout: Option<Duration>) -> zctor::Ask<Link, bool> {
    match timeout {
        Some(limit) => link.call(chain).timeout(limit),
        None => link.call(chain),
    }
}

impl Chain {
    fn of(length: u64) -> Chain {
        let work = 10 * MS;
        Chain {
            length,
            work,
            ..Chain::default()
        }
    }

    /// Works, and returns the next key with the rest of the chain.
    async fn step(mut self, ctx: &mut Context<Link>) -> (LinkHandle, Chain) {
        ctx.system().sleep(self.work).await;
        self.length -= 1;
        (ctx.keyed().get(ctx.key() + STEP), self)
    }
}

#[handlers]
impl LinkActor for LinkState {
    async fn call(&mut self, chain: Chain, reply: Reply<bool>, ctx: &mut Context<Link>) {
        if chain.length == 1 {
            return reply.send(true);
        }
        let (next, rest) = chain.step(ctx).await;
        let asked = ask(&next, rest, rest.inner_timeout);
        match chain.way {
            Way::Awaited => reply.send(matches!(asked.await, Ok(true))),
            Way::Forwarded => asked.forward(reply),
            Way::Piped => _ = ctx.spawn(async { reply.send(matches!(asked.await, Ok(true))) }),
            Way::Relayed => {
                let relay = Link::spawn(&ctx.system(), LinkState(Arc::default()));
                reply.send(matches!(relay.relay(next, rest).await, Ok(true)));
            }
        }
    }
    async fn relay(&mut self, next: LinkHandle, rest: Chain) -> bool {
        matches!(ask(&next, rest, rest.inner_timeout).await, Ok(true))
    }
    async fn begin(&mut self, chain: Chain, ctx: &mut Context<Link>) {
        let (next, rest) = chain.step(ctx).await;
        let is_answered = matches!(next.call(rest).await, Ok(true));
        self.0.told.fetch_add(is_answered.into(), SeqCst);
    }
}

struct Service {
    system: System,
    links: Keyed<Link>,
    counts: Arc<Counts>,
    chain: Chain,
    requests: u64,
    /// Requests go to this many keys in turn.
    keys: u64,
}

impl Service {
    fn new(system: &System, chain: Chain) -> Service {
        let counts = Arc::<Counts>::default();
        let shared = Arc::clone(&counts);
        let builder = Link::keyed_builder().max_active(MAX_ACTIVE as usize);
        let links = builder.build(system, move |_| {
            let states = shared.states.fetch_add(1, SeqCst) + 1;
            shared.most_states.fetch_max(states, SeqCst);
            LinkState(Arc::clone(&shared))
        });
        Service {
            system: system.clone(),
            links,
            counts,
            chain,
            requests: 0,
            keys: STEP,
        }
    }

    /// Sends requests with a pause after each, and returns the count of those that succeed.
    async fn load(&mut self, requests: u64, pause: Duration) -> Arc<AtomicU64> {
        let answered = Arc::<AtomicU64>::default();
        for _ in 0..requests {
            self.requests += 1;
            let link = self.links.get(self.requests % self.keys);
            let asked = ask(&link, self.chain, self.chain.outer_timeout);
            let answered = Arc::clone(&answered);
            self.system.spawn(async move {
                answered.fetch_add(matches!(asked.await, Ok(true)).into(), SeqCst);
            });
            if !pause.is_zero() {
                self.system.sleep(pause).await;
            }
        }
        answered
    }

    /// Asserts that all requests of a load succeed soon.
    async fn serves(&mut self, requests: u64, pause: Duration) {
        let answered = self.load(requests, pause).await;
        self.system.sleep(50 * self.chain.work).await;
        assert_eq!(answered.load(SeqCst), requests, "{:?}", self.chain);
        assert!(self.counts.most_states.load(SeqCst) <= MAX_ACTIVE);
    }

    /// Asserts that the service works again when a steady load has followed a burst for `time`.
    async fn recovers_within(&mut self, time: Duration, pause: Duration) {
        self.load(3 * MAX_ACTIVE, Duration::ZERO).await;
        self.load(time.div_duration_f64(pause) as u64, pause).await;
        self.serves(20, pause).await;
    }
}

/// Runs a long scenario with a few seeds.
fn explore<F: Future<Output = ()>>(scenario: impl Fn(SimSystem) -> F + Send + Sync + 'static) {
    within(60, || {
        Explorer::new(0..rounds(20)).threads(1).check(scenario)
    });
}

#[test]
fn burst_of_known_chains_is_answered_in_full() {
    for way in [Way::Awaited, Way::Forwarded, Way::Piped, Way::Relayed] {
        // The actor in between hides the length of a longer chain.
        let longest = if matches!(way, Way::Relayed) { 2 } else { 4 };
        for length in 2..=longest {
            explore(move |system| async move {
                let mut service = Service::new(
                    &system,
                    Chain {
                        way,
                        ..Chain::of(length)
                    },
                );
                service.serves(1, MS).await;
                service.serves(3 * MAX_ACTIVE, Duration::ZERO).await;
            });
        }
    }
}

#[test]
fn burst_of_tells_that_begin_chains_loses_none() {
    explore(|system| async move {
        let mut service = Service::new(&system, Chain::of(3));
        service.serves(1, MS).await;
        for key in 100..200 {
            service.links.get(key).begin(service.chain).unwrap();
        }
        system.sleep(2 * SECOND).await;
        assert_eq!(service.counts.told.load(SeqCst), 100);
    });
}

#[test]
fn gridlock_by_the_first_burst_ends_with_one_timeout() {
    let timeouts = [None, Some(SECOND)];
    for length in [2, 3] {
        for (outer_timeout, inner_timeout) in timeouts
            .into_iter()
            .flat_map(|outer| timeouts.map(|inner| (outer, inner)))
        {
            let chain = Chain {
                outer_timeout,
                inner_timeout,
                ..Chain::of(length)
            };
            explore(move |system| async move {
                let time = inner_timeout.unwrap_or(TIMEOUT) + 3 * SECOND;
                Service::new(&system, chain)
                    .recovers_within(time, 50 * MS)
                    .await;
            });
        }
    }
}

#[test]
fn gridlock_of_long_chains_through_other_actors_ends() {
    for inner_timeout in [None, Some(SECOND)] {
        let chain = Chain {
            way: Way::Relayed,
            inner_timeout,
            ..Chain::of(3)
        };
        explore(move |system| async move {
            let mut service = Service::new(&system, chain);
            service
                .recovers_within(TIMEOUT + 10 * SECOND, 100 * MS)
                .await;
        });
    }
}

#[test]
fn gridlock_of_keys_that_keep_getting_messages_ends() {
    for inner_timeout in [None, Some(SECOND)] {
        let chain = Chain {
            inner_timeout,
            ..Chain::of(2)
        };
        explore(move |system| async move {
            let mut service = Service::new(&system, chain);
            service.keys = MAX_ACTIVE;
            service
                .recovers_within(TIMEOUT + 10 * SECOND, 50 * MS)
                .await;
        });
    }
}

#[test]
fn gridlock_of_slow_handlers_ends() {
    let chain = Chain {
        work: 2 * SECOND,
        ..Chain::of(2)
    };
    explore(move |system| async move {
        let mut service = Service::new(&system, chain);
        service.serves(1, MS).await;
        service.recovers_within(2 * TIMEOUT, SECOND).await;
        service.serves(3 * MAX_ACTIVE, Duration::ZERO).await;
    });
}

#[test]
fn waiting_key_that_an_actor_asks_starts_first_and_keeps_its_tells() {
    simulate(|system| async move {
        let (rooms, log) = at_most(1, &system);
        rooms.get("a").work(SECOND).unwrap();
        for key in ["b", "c"] {
            system.sleep(MS).await;
            rooms.get(key).say(1).unwrap();
        }
        system.sleep(MS).await;
        let (askers, _) = at_most(1, &system);
        let history = rooms.get("c").history();
        crate::room::run(&askers.get("x"), |ctx| {
            ctx.spawn(async { assert_eq!(history.await.unwrap(), [1]) });
        });
        assert_eq!(rooms.get("b").history().await.unwrap(), [1]);
        let expected = ["make a", "stop a []", "make c", "stop c [1]", "make b"];
        assert_eq!(log.take(), expected);
    });
}

#[test]
fn unused_reserve_is_released_after_a_second() {
    simulate(|system| async move {
        let (rooms, _) = at_most(2, &system);
        let name = rooms.get("b").name();
        crate::room::run(&rooms.get("a"), |ctx| {
            _ = ctx.spawn(async { drop(name.await) })
        });
        system.sleep(MS).await;
        let _waiting = rooms.get("c").wait().send();
        system.sleep(MS).await;
        assert_eq!(rooms.get("d").name().await.unwrap(), "d");
        assert!(system.elapsed() < 2 * SECOND, "{:?}", system.elapsed());
    });
}

#[test]
fn gridlock_refuses_asks_from_actors_and_keeps_tells() {
    simulate(|system| async move {
        let ((rooms, _), (askers, log)) = (at_most(1, &system), at_most(1, &system));
        let waiting = rooms.get("a").wait().send();
        for (key, pause) in [("b", TIMEOUT + SECOND), ("c", SECOND)] {
            system.sleep(MS).await;
            let (name, log) = (rooms.get(key).name().send(), log.clone());
            crate::room::run(&askers.get("x"), move |ctx| {
                ctx.spawn(async move {
                    let is_refused = matches!(name.await, Err(AskError::Unavailable { .. }));
                    log.add(format!("{key} {is_refused}"));
                });
            });
            rooms.get(key).say(1).unwrap();
            system.sleep(pause).await;
        }
        assert_eq!(log.take(), ["make x", "b false", "c true"]);
        drop(waiting);
        assert_eq!(rooms.get("c").history().await.unwrap(), [1]);
    });
}

#[test]
fn key_whose_asks_have_timed_out_does_not_start() {
    simulate(|system| async move {
        let (rooms, log) = at_most(1, &system);
        rooms.get("a").work(SECOND).unwrap();
        system.sleep(MS).await;
        let [early, late, told] = ["early", "late", "told"].map(|key| rooms.get(key));
        let impatient = late.name().timeout(990 * MS).send();
        system.sleep(MS).await;
        for room in [&early, &told] {
            assert!(room.name().timeout(MS).await.unwrap_err().is_timeout());
        }
        told.say(1).unwrap();
        told.say(2).unwrap();
        let error = impatient.await.unwrap_err();
        assert!(error.is_timeout() && !rooms.is_active("early"));
        assert_eq!(told.history().await.unwrap(), [1, 2]);
        system.sleep(MS).await;
        assert_eq!(log.take(), ["make a", "stop a []", "make told"]);
        assert_eq!([early.skipped(), late.skipped(), told.skipped()], [1; 3]);
        assert_eq!(rooms.active_count(), 1);
        assert_eq!(late.name().await.unwrap(), "late");
    });
}

#[test]
fn key_starts_without_a_message_if_its_start_is_awaited() {
    simulate(|system| async move {
        let (rooms, _) = at_most(1, &system);
        rooms.get("a").work(SECOND).unwrap();
        system.sleep(MS).await;
        drop(rooms.get("b").name().send());
        rooms.get("b").started().await.unwrap();
    });
}

#[test]
fn failed_start_is_not_repeated_for_callers_that_have_left() {
    simulate(|system| async move {
        let log = Log::default();
        let make = log.factory();
        let rooms = Room::keyed(&system, move |key| {
            let mut state = make(key);
            state.fails_to_start = true;
            state
        });
        let room = rooms.get("a");
        room.name().await.unwrap_err();
        system.sleep(MS).await;
        assert!(room.name().timeout(MS).await.unwrap_err().is_timeout());
        system.sleep(SECOND).await;
        assert_eq!(log.take(), ["make a"]);
    });
}

#[test]
fn start_that_is_given_up_does_not_hide_a_crash_from_on_restart() {
    simulate(|system| async move {
        let (rooms, log) = at_most(1, &system);
        let room = rooms.get("a");
        room.crash().unwrap();
        system.sleep(MS).await;
        assert!(room.name().timeout(MS).await.unwrap_err().is_timeout());
        system.sleep(SECOND).await;
        assert_eq!(log.take(), ["make a"]);
        room.name().await.unwrap();
        assert!(log.take().iter().any(|line| line.starts_with("restart")));
    });
}
