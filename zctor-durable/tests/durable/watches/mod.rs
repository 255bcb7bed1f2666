//! Watches: in one process, across nodes, with bad input, and in the explorations of `faults`.

mod faults;
mod limits;
mod nodes;
mod values;

use std::fmt::Debug;
use std::time::Duration;

use zctor::AskError;
use zctor::sim::SimSystem;
use zctor_durable::Watch;

async fn item<T, E>(watch: &mut Watch<T, E>) -> Result<T, AskError<E>> {
    watch.next().await.expect("the stream continues")
}

async fn value<T, E: Debug>(watch: &mut Watch<T, E>) -> T {
    item(watch).await.unwrap()
}

async fn assert_silent<T: Debug, E: Debug>(
    sim: &SimSystem,
    watch: &mut Watch<T, E>,
    time: Duration,
) {
    let item = sim.timeout(time, watch.next()).await;
    assert!(item.is_err(), "{item:?}");
}
