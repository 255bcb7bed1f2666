//! Waits for progress, with one timeout that only a hang reaches.

use std::time::{Duration, Instant};
use std::{env, thread};

/// Returns the time after which a wait fails its test.
pub fn patience() -> Duration {
    let seconds = env::var("ZCTOR_PATIENCE").map_or(Ok(120), |seconds| seconds.parse());
    Duration::from_secs(seconds.expect("ZCTOR_PATIENCE must be a number of seconds"))
}

/// Repeats `attempt` until it succeeds. After [`patience`] it panics with the last error.
#[track_caller]
pub fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let (begun, patience) = (Instant::now(), patience());
    loop {
        let state = match attempt() {
            Ok(value) => return value,
            Err(state) => state,
        };
        let waited = begun.elapsed();
        assert!(
            waited < patience,
            "waited {patience:?} until {what}: {state}"
        );
        // An attempt may start a process, so a long wait makes few of them.
        thread::sleep((waited / 10).clamp(Duration::from_millis(10), Duration::from_millis(250)));
    }
}

/// Waits until `condition` is true, and panics after [`patience`].
#[track_caller]
pub fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    wait_for(what, || condition().then_some(()).ok_or("in vain".into()));
}
