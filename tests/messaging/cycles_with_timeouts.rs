//! A cycle of several actors is a deadlock only after a second, and an ask with a timeout gets its error.

use std::time::Duration;

use futures_util::future::join_all;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::test::TestClock;

use crate::support::{rounds, within};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
enum Limit {
    None,
    Own(Duration),
    /// The timeout of zctor around the ask.
    Around(Duration),
    /// A timeout that zctor cannot see.
    Tokio(Duration),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum End {
    Answer,
    Timeout,
    Deadlock,
}

#[actor(mailbox = 1)]
enum Peer {
    /// Waits for a time, and then asks all these peers together.
    #[reply(Vec<End>)]
    Call(Duration, Vec<PeerHandle>, Limit),
    #[reply(())]
    Ping,
}

struct PeerState;

async fn ping(peer: &PeerHandle, limit: Limit, system: &System) -> End {
    let result = match limit {
        Limit::None => Some(peer.ping().await),
        Limit::Own(limit) => Some(peer.ping().timeout(limit).await),
        Limit::Around(limit) => system.timeout(limit, peer.ping()).await.ok(),
        Limit::Tokio(limit) => tokio::time::timeout(limit, peer.ping()).await.ok(),
    };
    match result {
        Some(Ok(())) => End::Answer,
        None | Some(Err(AskError::Timeout { .. })) => End::Timeout,
        Some(Err(AskError::Deadlock { .. })) => End::Deadlock,
        Some(Err(other)) => panic!("{other}"),
    }
}

#[handlers]
impl PeerActor for PeerState {
    async fn call(
        &mut self,
        after: Duration,
        peers: Vec<PeerHandle>,
        limit: Limit,
        ctx: &mut Context<Peer>,
    ) -> Vec<End> {
        let system = &ctx.system();
        system.sleep(after).await;
        join_all(peers.iter().map(|peer| ping(peer, limit, system))).await
    }
    fn ping(&self) {}
}

/// Lets two actors ask each other, the second one later. Returns the ends of both asks, and the time of the cycle.
async fn cycle(system: &System, limits: [Limit; 2], is_full: bool) -> ([End; 2], Duration) {
    let [first, second] = [(); 2].map(|()| Peer::spawn(system, PeerState));
    let began = system.now();
    let calls = [
        first.call(2 * MS, vec![second.clone()], limits[0]).send(),
        second.call(3 * MS, vec![first.clone()], limits[1]).send(),
    ];
    system.sleep(MS).await;
    let _queued = is_full.then(|| [first.ping().send(), second.ping().send()]);
    let ends = join_all(calls).await;
    let end = |at: usize| ends[at].as_ref().unwrap()[0];
    ([end(0), end(1)], system.now() - began - 3 * MS)
}

fn assert_cycle(limits: [Limit; 2], ends: [End; 2], time: Duration) {
    for seed in 0..rounds(100) {
        for is_full in [false, true] {
            let sim = Sim::builder(seed).quiet().build();
            let found = sim.block_on(cycle(sim.system(), limits, is_full)).unwrap();
            assert_eq!(found, (ends, time), "seed {seed}, full: {is_full}");
        }
    }
}

#[test]
fn short_timeout_ends_a_cycle_and_the_other_ask_is_answered() {
    for limit in [Limit::Own(250 * MS), Limit::Around(250 * MS)] {
        assert_cycle([limit, Limit::None], [End::Timeout, End::Answer], 249 * MS);
        assert_cycle([Limit::None, limit], [End::Answer, End::Timeout], 250 * MS);
    }
}

#[test]
fn ask_with_a_long_timeout_gets_the_error_after_a_second() {
    for limit in [Limit::Own(5 * SECOND), Limit::Around(5 * SECOND)] {
        assert_cycle([limit, Limit::None], [End::Deadlock, End::Answer], SECOND);
        assert_cycle([Limit::None, limit], [End::Answer, End::Deadlock], SECOND);
    }
}

#[test]
fn first_of_two_timeouts_gets_the_error() {
    let [short, long] = [5, 60].map(|it| Limit::Own(it * SECOND));
    assert_cycle([short, long], [End::Deadlock, End::Answer], SECOND);
    assert_cycle([long, short], [End::Answer, End::Deadlock], SECOND);
}

#[test]
fn ask_that_closes_a_cycle_without_timeouts_fails_after_a_second() {
    for seed in 0..rounds(100) {
        let sim = Sim::builder(seed).quiet().build();
        let found = sim.block_on(cycle(sim.system(), [Limit::None; 2], false));
        assert_eq!(found.unwrap(), ([End::Answer, End::Deadlock], SECOND));
    }
}

#[test]
fn actor_that_asks_itself_fails_immediately_even_with_a_timeout() {
    let sim = Sim::builder(0).quiet().build();
    let (peer, began) = (Peer::spawn(sim.system(), PeerState), sim.system().now());
    let call = peer.call(MS, vec![peer.clone()], Limit::Own(SECOND / 2));
    assert_eq!(sim.block_on(call).unwrap().unwrap(), [End::Deadlock]);
    assert_eq!(sim.system().now() - began, MS);
}

#[test]
fn cycles_of_one_actor_with_ten_others_share_their_second() {
    for seed in 0..rounds(100) {
        let sim = Sim::builder(seed).quiet().build();
        let (system, began) = (sim.system(), sim.system().now());
        let [hub, workers @ ..] = [(); 11].map(|()| Peer::spawn(system, PeerState));
        let asks_hub = |it: &PeerHandle| it.call(2 * MS, vec![hub.clone()], Limit::None);
        let poll = hub.call(MS, workers.to_vec(), Limit::Own(60 * SECOND));
        let calls = join_all(workers.iter().map(asks_hub).chain([poll]));
        let ends = sim.block_on(calls).unwrap().into_iter().map(Result::unwrap);
        let expected = [[End::Answer; 10], [End::Deadlock; 10]].concat();
        assert_eq!(Vec::from_iter(ends.flatten()), expected, "seed {seed}");
        assert_eq!(system.now() - began, SECOND + 2 * MS, "seed {seed}");
    }
}

#[cfg(feature = "tokio")]
#[tokio::test(start_paused = true)]
async fn timeout_of_tokio_ends_a_cycle() {
    let system = System::on_tokio().unwrap();
    let (ends, _) = cycle(&system, [Limit::Tokio(900 * MS), Limit::None], false).await;
    assert_eq!(ends, [End::Timeout, End::Answer]);
    system.shutdown().await.unwrap();
}

#[test]
fn deadlock_is_found_while_the_clock_of_a_test_stands_still() {
    within(20, || {
        let clock = TestClock::new();
        let system = System::builder().clock(&clock).build().unwrap();
        let [first, second] = [(); 2].map(|()| Peer::spawn(&system, PeerState));
        let calls = [(&first, &second), (&second, &first)]
            .map(|(from, to)| from.call(MS, vec![to.clone()], Limit::None).send());
        clock.advance(MS);
        let ends = calls.map(|call| call.wait().unwrap()[0]);
        assert!(ends.contains(&End::Deadlock), "{ends:?}");
    });
}
