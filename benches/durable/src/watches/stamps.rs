//! The times at which a process writes values, and at which they arrive in another.

use std::sync::Mutex;
use std::time::{Duration, Instant, UNIX_EPOCH};

use axum::extract::Path;
use tokio::task::JoinHandle;
use tokio::time::sleep;

use crate::load::{key_of, mix};

static ARRIVALS: Mutex<Vec<(u64, u64)>> = Mutex::new(Vec::new());
static OBSERVER: Mutex<Option<JoinHandle<()>>> = Mutex::new(None);

/// Returns the microseconds of the clock that all processes share.
pub fn now() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_micros() as u64
}

/// Returns the answer to a write after a pause, so that HTTP does not compete with the value on its
/// way. The pause varies, so that the writes do not keep step with the polls.
pub async fn written(value: u64, start: u64, acknowledged: u64) -> String {
    sleep(Duration::from_millis(2 + key_of(mix(value), 3))).await;
    format!("{value} {start} {acknowledged}")
}

/// Starts the task that calls [`arrive`].
pub fn observe(task: impl Future<Output = ()> + Send + 'static) {
    ARRIVALS.lock().unwrap().clear();
    *OBSERVER.lock().unwrap() = Some(tokio::spawn(task));
}

pub fn arrive(value: u64) {
    ARRIVALS.lock().unwrap().push((value, now()));
}

/// Waits for the value `last`, stops the observer, and returns each value with its time.
pub async fn arrivals(Path(last): Path<u64>) -> String {
    let observer = OBSERVER.lock().unwrap().take().unwrap();
    let end = Instant::now() + zctor_rig::patience();
    while ARRIVALS
        .lock()
        .unwrap()
        .last()
        .is_none_or(|(value, _)| *value < last)
    {
        assert!(Instant::now() < end, "the value {last} does not arrive");
        sleep(Duration::from_millis(5)).await;
    }
    observer.abort();
    let arrivals = ARRIVALS.lock().unwrap();
    arrivals
        .iter()
        .map(|(value, time)| format!("{value} {time}\n"))
        .collect()
}
