//! The variables of a run, and its times.

use std::env;
use std::ops::Range;
use std::time::Duration;

use zctor_rig::bank::Pace;
use zctor_rig::fastrand;

fn variable(name: &str) -> Option<u64> {
    let value = env::var(name).ok()?;
    let number = value.parse();
    Some(number.unwrap_or_else(|_| panic!("{name} is {value:?}, but must be a number")))
}

fn is_on(name: &str) -> bool {
    variable(name).is_some_and(|value| value != 0)
}

pub fn is_soak() -> bool {
    is_on("ZCTOR_LONG_TESTS") || is_on("ZCTOR_FULL_SPEED")
}

pub fn rounds() -> Range<u64> {
    0..variable("ZCTOR_LONG_TESTS").unwrap_or(1).max(1)
}

/// Seeds the choices of this thread and of its clients.
pub fn seed() {
    let seed = variable("ZCTOR_FAULT_SEED").unwrap_or_else(|| fastrand::u64(..));
    println!("ZCTOR_FAULT_SEED={seed}");
    fastrand::seed(seed);
}

pub fn pace(clients: u64, pause_ms: u64) -> Pace {
    let pause = Duration::from_millis(if is_on("ZCTOR_FULL_SPEED") {
        0
    } else {
        pause_ms
    });
    Pace { clients, pause }
}

/// The times that have missed their targets.
#[derive(Default)]
pub struct Times(Vec<String>);

impl Times {
    pub fn report(&mut self, what: &str, time: Duration, target: Option<Duration>) {
        let goal = target.map_or(String::new(), |target| format!(" (target: {target:?})"));
        let line = format!("{what}: {time:.2?}{goal}");
        println!("{line}");
        if target.is_some_and(|target| time > target) {
            self.0.push(line);
        }
    }

    pub fn check(&self) {
        if !self.0.is_empty() {
            println!("these times have missed their targets: {:#?}", self.0);
            assert!(!is_on("ZCTOR_CHECK_TIMES"), "too slow: {:?}", self.0);
        }
    }
}
