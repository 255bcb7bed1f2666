//! Messages, replies and other unclaimed values that panic when they are dropped.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use zctor::prelude::*;
use zctor::{Pool, Topic};

use super::worker::{Fragile, Key, MS, Worker, WorkerDouble, WorkerKind, hold, spawn};
use crate::support::Gate;

pub fn messages_that_are_left(system: &System) {
    let worker = spawn(system);
    let gate = Gate::default();
    let passes = gate.clone();
    worker.r#do(Box::new(move |_| passes.pass())).unwrap();
    gate.await_arrival();
    for _ in 0..3 {
        worker.take(Fragile).unwrap();
        worker.urgent(Fragile).unwrap();
        worker.collect(Fragile).unwrap();
        worker.newest(Key(None), Some(Fragile)).unwrap();
    }
    worker.kill();
    gate.open();
    worker.stopped().wait().unwrap();
}

pub fn keys_of_messages(system: &System) {
    let worker = spawn(system);
    let gate = Gate::default();
    let passes = gate.clone();
    worker.r#do(Box::new(move |_| passes.pass())).unwrap();
    gate.await_arrival();
    for _ in 0..3 {
        worker.newest(Key(Some(Arc::new(Fragile))), None).unwrap();
    }
    worker.kill();
    gate.open();
    worker.stopped().wait().unwrap();
}

pub fn messages_that_are_collected(system: &System) {
    let worker = spawn(system);
    for _ in 0..3 {
        worker.collect(Fragile).unwrap();
    }
    worker.kill();
    worker.stopped().wait().unwrap();
}

/// The reply comes after its caller is dropped, and just before.
pub fn answers(system: &System) {
    let worker = spawn(system);
    let gate = Gate::default();
    let (give, refuse) = (
        worker.give(gate.clone()).send(),
        worker.refuse(gate.clone()).send(),
    );
    gate.await_arrival();
    drop(give);
    gate.open();
    drop(refuse);
    assert_eq!(worker.ping().wait().unwrap(), 1, "the actor lives");
    let gate = Gate::default();
    let late = worker.give(gate.clone()).timeout(MS).send();
    std::thread::sleep(2 * MS);
    gate.open();
    worker.ping().wait().unwrap();
    assert!(late.wait().is_err_and(|error| error.is_timeout()));
}

pub fn topics(system: &System) {
    let topic = Topic::<Fragile>::new();
    let (gone, here) = (spawn(system), spawn(system));
    let _first = topic.subscribe(gone.recipient(Worker::Take));
    let _second = topic.subscribe(here.recipient(Worker::Take));
    gone.stop();
    gone.stopped().wait().unwrap();
    topic.publish(Fragile);
    for _ in 0..2 {
        let held = Fragile;
        let recipient = here.recipient(move |value| {
            hold(&held);
            Worker::Take(value)
        });
        topic.subscribe(recipient).detach();
    }
    here.stop();
    here.stopped().wait().unwrap();
}

pub fn object_pools(_: &System) {
    let pool = Pool::new(1, || Some(Fragile)).unwrap();
    let all = [pool.take(), pool.take(), pool.take()];
    drop(all);
    drop(pool);
    let held = [Fragile, Fragile, Fragile].map(Arc::new);
    let [make, reset, keep] = held;
    let builder = Pool::builder(move || {
        hold(&make);
        0_u8
    });
    let builder = builder.reset(move |_| hold(&reset));
    let pool = builder.keep(move |_| {
        hold(&keep);
        true
    });
    let last = pool.build().unwrap().take();
    drop(last);
}

pub fn scripts_of_doubles(system: &System) {
    let double = WorkerDouble::new(system);
    for _ in 0..2 {
        let held = Fragile;
        double.expect_ping(move || {
            hold(&held);
            1
        });
        let held = Fragile;
        double.on_ping(move || {
            hold(&held);
            1
        });
    }
    let unmet = catch_unwind(AssertUnwindSafe(|| drop(double)));
    assert!(unmet.is_err(), "it says what it expected");
}

/// The last owner of a crash's cause, or of a breaker's listener, may be a task of the runtime.
pub fn errors_and_listeners(system: &System) {
    let worker = spawn(system);
    worker.fail().unwrap();
    worker.stopped().wait().unwrap();
    let worker = spawn(system);
    let breaker = worker.breaker(WorkerKind::Guarded).unwrap();
    for _ in 0..2 {
        let held = Fragile;
        breaker.on_change(move |_| hold(&held));
    }
    drop((worker, breaker));
    let worker = spawn(system);
    for _ in 0..2 {
        worker.collect(Fragile).unwrap();
    }
    worker.flush_collect().unwrap();
    assert_eq!(worker.ping().wait().unwrap(), 1, "the actor lives");
}
