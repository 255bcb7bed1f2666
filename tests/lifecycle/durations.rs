//! Shortest and longest durations. Each public function that takes a duration accepts the longest
//! one, and accepts or refuses zero, in virtual time, with a test clock and in real time.

use std::time::Duration;

use crate::executors;
use crate::support::within;
use zctor::pools_and_topics::SpawnPool;
use zctor::prelude::*;
use zctor::sim::{Explorer, Fault, Faults, Sim};
use zctor::test::TestClock;
use zctor::{Batch, BreakerSettings, CircuitBreaker, Retry};

const HOUR: Duration = Duration::from_secs(3600);

#[actor]
enum Clock {
    /// Sets each kind of timer to this duration.
    Set(Duration),
    #[batch(max = 2, within = "1ms")]
    Collect(u8),
    #[internal]
    Ring,
    #[reply(u32)]
    #[idempotent]
    Rings,
}

#[derive(Default)]
struct Hand {
    rings: u32,
}

#[handlers]
impl ClockActor for Hand {
    fn set(&mut self, value: Duration, ctx: &mut Context<Clock>) {
        ctx.send_after(value, Clock::Ring);
        ctx.timer("after").after(value, Clock::Ring);
        if !value.is_zero() {
            ctx.send_every(value, || Clock::Ring);
            ctx.timer("every").every(value, || Clock::Ring);
            ctx.set_receive_timeout(value, || Clock::Ring);
        }
    }
    fn collect(&mut self, _batch: Batch<u8>) {}
    fn ring(&mut self) {
        self.rings += 1;
    }
    fn rings(&self) -> u32 {
        self.rings
    }
}

const ENDS: [Duration; 2] = [Duration::MAX, Duration::ZERO];

/// Passes each duration to every function that takes one and works in any system. `wait` waits
/// until that many timers have fired.
fn use_everything(system: &System, wait: impl Fn(&ClockHandle, u32)) {
    for time in ENDS {
        let clock = Clock::spawn(system, Hand::default());
        clock.set(time).unwrap();
        clock.collect(1).unwrap();
        // Timers with the longest duration never fire.
        wait(&clock, if time.is_zero() { 2 } else { 0 });
        assert_eq!(clock.configure_collect(2, time).is_err(), time.is_zero());
        let retry = Retry::times(1).backoff(time, time).within(time);
        let asked = clock.rings().retry(retry).wait();
        assert!(asked.is_ok() || time.is_zero());
        clock.rings().timeout(Duration::MAX).wait().unwrap();
        let none = clock.rings().timeout(Duration::ZERO).wait();
        assert!(none.is_ok() || none.unwrap_err().is_timeout());
        drop(system.sleep(time));

        let settings = BreakerSettings::new().calls(1).recovery(time);
        let breaker = CircuitBreaker::new(settings, system);
        assert_eq!(breaker.is_err(), time.is_zero());
        if let Ok(breaker) = breaker {
            assert!(breaker.call(|| Err::<(), _>("down")).is_err());
            assert!(breaker.call(|| Ok::<_, &str>(())).is_err(), "open for ever");
        }

        let pool = Clock::pool_builder(|_| Hand::default())
            .size(2)
            .within(time)
            .backoff(time, time)
            .shutdown(time)
            .spawn(system)
            .unwrap();
        pool.started().wait().unwrap();
    }
}

#[test]
fn extreme_durations_are_accepted_in_virtual_time() {
    within(60, || {
        let sim = Sim::new(1);
        use_everything(sim.system(), |clock, rings| {
            sim.advance(100 * 365 * 24 * HOUR);
            assert_eq!(clock.rings().wait().unwrap(), rings);
        });
        sim.system().shutdown().wait().unwrap();
        Sim::new(1).advance(Duration::MAX);
    });
}

#[test]
fn extreme_durations_are_accepted_with_a_test_clock() {
    within(60, || {
        let clock = TestClock::new();
        let system = System::builder().clock(&clock).build().unwrap();
        use_everything(&system, |actor, rings| {
            clock.advance(HOUR);
            assert_eq!(actor.rings().wait().unwrap(), rings);
        });
        system.shutdown().wait().unwrap();
    });
}

#[test]
fn extreme_durations_are_accepted_in_real_time() {
    within(60, || {
        for time in ENDS {
            let system = executors::builder()
                .shutdown_limit(Duration::MAX)
                .grace(time.max(HOUR))
                .blocked_after(time)
                .build()
                .unwrap();
            use_everything(&system, |clock, rings| {
                crate::support::eventually("all timers have rung", || {
                    clock.rings().wait().unwrap() == rings
                });
            });
            system.shutdown().wait().unwrap();
        }
    });
}

#[test]
fn extreme_durations_are_accepted_in_faults() {
    within(60, || {
        for time in ENDS {
            let faults = Faults::new()
                .hold::<Clock>(2, time)
                .delay::<Clock>(2, time)
                .jump_clock(5, time);
            Explorer::new(0..20)
                .faults(faults)
                .check(|system| async move {
                    let clock = Clock::spawn(&system, Hand::default());
                    for _ in 0..5 {
                        clock.set(Duration::MAX).unwrap();
                        clock.rings().await.unwrap();
                    }
                });
            let sim = Sim::new(1);
            let run = sim.run(|system| async move {
                let clock = Clock::spawn(&system, Hand::default());
                system.inject(Fault::hold(clock.id(), 2, time));
                system.inject(Fault::delay(clock.id(), 1, time));
                system.inject(Fault::jump(3, time));
                clock.set(time).unwrap();
                clock.rings().await.unwrap();
                clock.rings().await.unwrap();
                system.sleep(Duration::ZERO).await;
            });
            run.unwrap();
        }
    });
}
