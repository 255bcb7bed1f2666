//! Actors on a worker that other tasks keep busy, each case beside its twin: a hand-written task with a channel.
//!
//! `actors_wait.rs` counts the polls of other tasks during an operation of actors. `others_wait.rs` counts the
//! messages that busy actors handle while a task, a socket or a timer waits.

mod actors_wait;
mod others_wait;

use std::future::poll_fn;
use std::task::Poll;

use zctor::prelude::*;

use super::{current_thread, multi_thread};
use crate::support::within;

/// Runs a case as a task, with each of tokio's two schedulers. One worker makes the counts repeatable.
fn on_one_worker<F>(case: impl Fn(System) -> F + Send + 'static)
where
    F: Future<Output = ()> + Send + 'static,
{
    within(120, move || {
        for runtime in [current_thread(), multi_thread(1)] {
            let system = runtime.block_on(async { System::builder().on_tokio().quiet().build() });
            let system = system.unwrap();
            runtime
                .block_on(runtime.spawn(case(system.clone())))
                .unwrap();
            runtime.block_on(async { system.shutdown().await }).unwrap();
        }
    });
}

/// Goes to the back of the worker's queue. `yield_now` would also wait for tokio's look at its sockets.
async fn queue_again() {
    let mut has_waited = false;
    poll_fn(|cx| {
        if std::mem::replace(&mut has_waited, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
