//! The check of growth on made-up connections, with many seeds.

use std::f64::consts::TAU;

use super::tests::facts;
use super::{Facts, Memory, run};
use crate::model::kind::Kinds;
use crate::model::recurrence::Clock;

const SEEDS: u64 = 20;

/// The connections of a service. Each one gets a message a second until it closes or is leaked.
#[derive(Clone, Copy)]
struct Load {
    /// The new connections in a second, apart from bursts of four times as many.
    arrivals: fn(f64) -> f64,
    /// The mean lifetime in seconds.
    lifetime: f64,
    /// The share of connections that are leaked, and the time from which they are.
    leak: (f64, f64),
}

const STEADY: Load = Load {
    arrivals: |_| 20.0,
    lifetime: 8.0,
    leak: (0.0, 0.0),
};

/// Returns the seconds in which growth is reported.
fn alarms(load: Load, seed: u64, seconds: u32) -> Vec<u32> {
    let mut random = fastrand::Rng::with_seed(seed);
    let (mut kinds, mut memory) = (Kinds::new(), Memory::default());
    let (mut open, mut leaked, mut spawned, mut handled, mut burst) = (0, 0, 0, 0, 0_u32);
    let is_reported = |second: &u32| {
        let now = f64::from(*second);
        burst = if random.u32(..20) == 0 {
            2
        } else {
            burst.saturating_sub(1)
        };
        let mean = (load.arrivals)(now) * if burst > 0 { 4.0 } else { 1.0 };
        let mut some = |count, share| (0..count).filter(|_| random.f64() < share).count() as u64;
        let (new, closed) = (some(mean as u64 * 2, 0.5), some(open, 1.0 / load.lifetime));
        leaked += some(closed, if now >= load.leak.1 { load.leak.0 } else { 0.0 });
        (open, spawned, handled) = (open + new - closed, spawned + new, handled + open);

        let kind = kinds.entry("Conn").or_default();
        kind.actors.note(now, open + leaked);
        kind.spawned.note(now, spawned);
        kind.handled.note(now, handled);
        let blank = facts(&[]);
        let facts = Facts {
            clock: Clock { now, ..blank.clock },
            kinds: &kinds,
            ..blank
        };
        run(&facts, &mut memory).health.problem_count > 0
    };
    (0..seconds).filter(is_reported).collect()
}

#[test]
fn bursts_waves_and_rising_load_are_no_leak() {
    let loads = [
        STEADY,
        Load {
            lifetime: 40.0,
            ..STEADY
        },
        Load {
            arrivals: |now| 20.0 + 15.0 * (now / 150.0 * TAU).sin(),
            ..STEADY
        },
        Load {
            arrivals: |now| 5.0 + now / 10.0,
            ..STEADY
        },
    ];
    let cases = (0..loads.len()).flat_map(|load| (0..SEEDS).map(move |seed| (load, seed)));
    let alarmed = cases.filter(|(load, seed)| !alarms(loads[*load], *seed, 700).is_empty());
    assert_eq!(alarmed.collect::<Vec<_>>(), []);
}

#[test]
fn leak_among_bursts_is_reported_within_a_minute_and_stays() {
    let load = Load {
        leak: (1.0, 100.0),
        ..STEADY
    };
    for seed in 0..SEEDS {
        let seconds = alarms(load, seed, 400);
        assert!(
            (101..=160).contains(&seconds[0]),
            "seed {seed}: {}",
            seconds[0]
        );
        assert!(
            seconds.iter().copied().eq(seconds[0]..400),
            "seed {seed}: {seconds:?}"
        );
    }
}

#[test]
fn leak_of_one_connection_in_twenty_is_reported_within_twelve_minutes() {
    let load = Load {
        leak: (0.05, 0.0),
        ..STEADY
    };
    for seed in 0..SEEDS {
        assert_ne!(alarms(load, seed, 720), [0; 0], "seed {seed}");
    }
}

#[test]
fn keys_that_keep_arriving_are_no_leak() {
    for is_keyed in [false, true] {
        let (mut kinds, mut memory) = (Kinds::new(), Memory::default());
        let is_reported = (0..120_u32).any(|second| {
            let (now, kind) = (f64::from(second), kinds.entry("Room").or_default());
            kind.is_keyed = is_keyed;
            kind.actors.note(now, u64::from(second) * 50);
            let blank = facts(&[]);
            let facts = Facts {
                clock: Clock { now, ..blank.clock },
                kinds: &kinds,
                ..blank
            };
            run(&facts, &mut memory).health.problem_count > 0
        });
        assert_eq!(is_reported, !is_keyed);
    }
}
