//! Asks that follow one another on a thread share a timer. Each must still get its own timeout.

use std::time::{Duration, Instant};

use zctor::prelude::*;

use crate::executors;
use crate::support::within;

const SHORT: Duration = Duration::from_millis(30);
const HOUR: Duration = Duration::from_secs(3600);

#[actor]
pub(crate) enum Sleeper {
    #[reply(())]
    Sleep(Duration),
}

pub(crate) struct SleeperState;

#[handlers]
impl SleeperActor for SleeperState {
    async fn sleep(&mut self, time: Duration, ctx: &mut Context<Sleeper>) {
        ctx.system().sleep(time).await;
    }
}

/// Leaves a timer for `timeout` to this thread's next ask, unless the machine is so slow that it fires.
fn leave_timer(system: &System, timeout: Duration) {
    let sleeper = Sleeper::spawn(system, SleeperState);
    let answer = sleeper.sleep(SHORT / 10).timeout(timeout).wait();
    assert!(answer.err().is_none_or(|error| error.is_timeout()));
}

fn assert_times_out(system: &System, timeout: Duration) {
    let (sleeper, began) = (Sleeper::spawn(system, SleeperState), Instant::now());
    assert!(
        sleeper
            .sleep(HOUR)
            .timeout(timeout)
            .wait()
            .unwrap_err()
            .is_timeout()
    );
    assert!(began.elapsed() >= timeout);
    sleeper.kill();
}

#[test]
fn timeout_is_independent_of_the_ask_before() {
    within(60, || {
        let system = executors::system();
        for (before, own) in [(HOUR, SHORT), (SHORT, SHORT), (SHORT, 4 * SHORT)] {
            leave_timer(&system, before);
            assert_times_out(&system, own);
        }
    });
}

#[test]
fn timer_of_the_ask_before_ends_no_ask_without_a_timeout() {
    within(60, || {
        let system = executors::system();
        leave_timer(&system, SHORT);
        Sleeper::spawn(&system, SleeperState)
            .sleep(3 * SHORT)
            .wait()
            .unwrap();
    });
}

#[test]
fn timer_of_another_system_is_not_relied_on() {
    within(60, || {
        let (first, second) = (executors::system(), executors::system());
        leave_timer(&first, SHORT);
        assert_times_out(&second, 2 * SHORT);
        leave_timer(&first, SHORT);
        first.shutdown().wait().unwrap();
        assert_times_out(&second, 2 * SHORT);
    });
}

#[test]
fn each_ask_ends_when_replies_race_with_timeouts() {
    within(120, || {
        let system = executors::system();
        let call = || {
            let sleeper = Sleeper::spawn(&system, SleeperState);
            for round in 0..200 {
                let timeout = Duration::from_micros(20 + 7 * round);
                let answer = sleeper.sleep(Duration::ZERO).timeout(timeout).wait();
                assert!(answer.err().is_none_or(|error| error.is_timeout()));
                assert_times_out(&system, timeout);
            }
        };
        std::thread::scope(|scope| (0..4).for_each(|_| drop(scope.spawn(call))));
    });
}
