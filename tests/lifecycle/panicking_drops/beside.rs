//! Futures, streams, blocking work and wakers that panic when they are dropped.

use std::future::pending;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context as TaskContext, Poll, Wake, Waker};
use std::time::Duration;

use zctor::Stream;
use zctor::prelude::*;

use super::worker::{Fragile, MS, Worker, hold, in_handler, pending_with, spawn, take};
use crate::support::{Gate, eventually};

/// A waker of another executor. Its last use panics.
pub struct Nasty;

impl Wake for Nasty {
    fn wake(self: Arc<Self>) {
        panic!("a waker that panics, on purpose");
    }
}

pub fn fragile_waker() -> Waker {
    Waker::from(Arc::new(FragileWaker(Fragile)))
}

pub struct FragileWaker(#[allow(dead_code)] Fragile);

#[expect(clippy::manual_noop_waker, reason = "its drop has the effect")]
impl Wake for FragileWaker {
    fn wake(self: Arc<Self>) {}
}

pub fn poll_once<F: Future + Unpin>(future: &mut F, waker: &Waker) -> Poll<F::Output> {
    Pin::new(future).poll(&mut TaskContext::from_waker(waker))
}

pub struct Endless(#[allow(dead_code)] Fragile, u32);

impl Stream for Endless {
    type Item = u32;
    fn poll_next(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<Option<u32>> {
        self.1 += 1;
        Poll::Ready(Some(self.1))
    }
}

pub fn piped_futures(system: &System) {
    in_handler(system, |ctx| {
        ctx.pipe(pending_with(Fragile), |()| Worker::Take(Fragile));
        ctx.pipe(pending(), take::<()>(Fragile));
        ctx.pipe(pending_with(Fragile), take(Fragile));
    });
}

pub fn aborted_pipes(system: &System) {
    in_handler(system, |ctx| {
        let first = ctx.pipe(pending_with(Fragile), take(Fragile));
        ctx.abort(first);
        let second = ctx.attach(Endless(Fragile, 0), move |_| Worker::Take(Fragile));
        ctx.abort(second);
    });
}

pub fn streams(system: &System) {
    in_handler(system, |ctx| {
        let held = Fragile;
        let each = move |_| {
            hold(&held);
            Worker::Take(Fragile)
        };
        ctx.attach_then(Endless(Fragile, 0), each, Worker::Take(Fragile));
    });
}

pub fn results_of_pipes_that_wait(system: &System) {
    in_handler(system, |ctx| {
        for _ in 0..3 {
            ctx.pipe(async {}, |()| Worker::Take(Fragile));
        }
        ctx.stop();
    });
}

pub fn timers_and_monitors(system: &System) {
    let other = spawn(system);
    in_handler(system, move |ctx| {
        ctx.send_after(Duration::from_secs(100), Worker::Take(Fragile));
        ctx.send_after(Duration::from_secs(100), Worker::Take(Fragile));
        let held = Fragile;
        ctx.send_every(Duration::from_secs(100), move || {
            hold(&held);
            Worker::Take(Fragile)
        });
        let held = Fragile;
        ctx.set_receive_timeout(Duration::from_secs(100), move || {
            hold(&held);
            Worker::Take(Fragile)
        });
        let held = Fragile;
        ctx.set_receive_timeout(Duration::from_secs(100), move || {
            hold(&held);
            Worker::Take(Fragile)
        });
        ctx.clear_receive_timeout();
        ctx.monitor(other.actor(), take(Fragile));
        let held = Fragile;
        ctx.trap_exits(move |_| {
            hold(&held);
            Worker::Take(Fragile)
        });
        let held = Fragile;
        ctx.trap_exits(move |_| {
            hold(&held);
            Worker::Take(Fragile)
        });
    });
}

pub fn blocking_work(system: &System) {
    in_handler(system, |ctx| {
        let done = |result: Result<Fragile, _>| {
            result.map(std::mem::forget).unwrap();
            Worker::Take(Fragile)
        };
        ctx.spawn_blocking(|| Fragile, done);
        let held = Fragile;
        let work = ctx.spawn_blocking(move || hold(&held), take(Fragile));
        ctx.abort(work);
    });
    // The result is dropped, because its future is.
    let (gate, held) = (Gate::default(), Fragile);
    let opens = gate.clone();
    let work = system.spawn_blocking(move || {
        opens.pass();
        held
    });
    drop(work);
    gate.open();
}

/// The actor that replies wakes the caller.
pub fn wakers_of_asks(system: &System) {
    let worker = spawn(system);
    for waker in [Waker::from(Arc::new(Nasty)), fragile_waker()] {
        let gate = Gate::default();
        let mut ask = worker.give(gate.clone());
        assert!(poll_once(&mut ask, &waker).is_pending());
        drop(waker);
        gate.open();
        eventually("it was handled", || worker.queued() == 0);
        assert_eq!(worker.ping().wait().unwrap(), 1, "the actor lives");
        std::mem::forget(ask);
    }
}

pub fn wakers_of_clocks(system: &System) {
    for waker in [Waker::from(Arc::new(Nasty)), fragile_waker()] {
        let mut sleep = Box::pin(system.sleep(MS));
        assert!(poll_once(&mut sleep, &waker).is_pending());
        std::mem::forget(waker);
        std::thread::sleep(3 * MS);
        std::mem::forget(sleep);
    }
}
