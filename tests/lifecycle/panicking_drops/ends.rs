//! States, factories and arguments that panic when they are dropped at the end of an actor or
//! system.

use zctor::prelude::*;

use super::worker::{
    Fragile, Hands, MS, Worker, WorkerHandle, hold, in_handler, pending_with, take,
};
use crate::executors;
use crate::support::Gate;

pub fn states_that_never_begin(system: &System) {
    in_handler(system, |ctx| {
        ctx.spawn_child(Worker::child(Hands(Some(Fragile))))
            .unwrap();
    });
    let seat = Worker::reserve(system);
    seat.handle().take(Fragile).unwrap();
    seat.handle().take(Fragile).unwrap();
    drop(seat);
}

fn with_a_fragile_state(system: &System) -> WorkerHandle {
    Worker::spawn(system, Hands(Some(Fragile)))
}

/// The state is dropped while the panic of its handler unwinds.
pub fn states_of_handlers_that_panic(system: &System) {
    let worker = with_a_fragile_state(system);
    worker.r#do(Box::new(|_| panic!("on purpose"))).unwrap();
    assert!(!worker.stopped().wait().unwrap().is_orderly());
    let worker = with_a_fragile_state(system);
    worker.hang(Fragile, Gate::default()).unwrap();
    worker.kill();
    worker.stopped().wait().unwrap();
    let worker = with_a_fragile_state(system);
    let gate = Gate::default();
    worker.hang(Fragile, gate.clone()).unwrap();
    gate.await_arrival();
    worker.kill();
    worker.stopped().wait().unwrap();
    let worker = with_a_fragile_state(system);
    worker.stop();
    worker.stopped().wait().unwrap();
}

#[supervisor(max_restarts = 2)]
pub enum Shop {
    #[child(dynamic)]
    Guest(Worker, Fragile),
    #[child(dynamic, restart = transient)]
    Regular(Worker, Fragile),
    #[child(restart = temporary)]
    Clerk(Worker),
}

pub struct Premises(#[allow(dead_code)] Fragile);

impl ShopChildren for Premises {
    fn guest(&mut self, _: &ShopHandle, value: Fragile) -> Child<Worker> {
        std::mem::forget(value);
        Worker::child(Hands::default())
    }
    fn regular(&mut self, _: &ShopHandle, value: Fragile) -> Child<Worker> {
        std::mem::forget(value);
        Worker::child(Hands::default())
    }
    fn clerk(&mut self, _: &ShopHandle) -> Child<Worker> {
        Worker::child(Hands::default())
    }
}

pub fn arguments_and_factories(system: &System) {
    let shop = Shop::start(system, Premises(Fragile)).wait().unwrap();
    let _guest = shop.start_guest(Fragile).wait().unwrap();
    let regular = shop.start_regular(Fragile).wait().unwrap();
    let _second = shop.start_regular(Fragile).wait().unwrap();
    regular.stop();
    regular.stopped().wait().unwrap();
    let factory = || {
        let held = Fragile;
        Worker::child_with(move || {
            hold(&held);
            Hands::default()
        })
    };
    let extra = shop.start_child("extra", factory()).wait().unwrap();
    assert!(shop.start_child("extra", factory()).wait().is_err());
    extra.kill();
    shop.stop();
    shop.stopped().wait().unwrap();
    assert!(shop.start_child("late", factory()).wait().is_err());
    assert!(shop.start_regular(Fragile).wait().is_err());
}

#[supervisor(max_restarts = 2)]
pub enum Street {
    #[child]
    Inn(Inn),
}

#[supervisor]
pub enum Inn {
    #[child(dynamic)]
    Guest(Worker, Fragile),
    Welcome,
}

pub struct Plan;

impl StreetChildren for Plan {
    fn inn(&mut self, _: &StreetHandle) -> Child<Inn> {
        Inn::child(Plan)
    }
}

impl InnChildren for Plan {
    fn guest(&mut self, _: &InnHandle, value: Fragile) -> Child<Worker> {
        std::mem::forget(value);
        Worker::child(Hands::default())
    }
}

#[handlers]
impl InnActor for Plan {
    fn welcome(&mut self, ctx: &mut Context<Inn>) {
        ctx.start_guest(Fragile);
        ctx.start_guest(Fragile);
        panic!("on purpose");
    }
}

/// The supervisor crashes before it starts the children, so that it drops their arguments.
pub fn arguments_of_refused_starts(system: &System) {
    let street = Street::start(system, Plan).wait().unwrap();
    let inn = street.inn();
    inn.welcome().unwrap();
    let guest = inn.start_guest(Fragile);
    drop(guest.wait());
    street.stop();
    street.stopped().wait().unwrap();
}

pub fn pools_of_actors(system: &System) {
    let held = Fragile;
    let pool = Worker::pool(system, 2, move |_| {
        hold(&held);
        Hands(Some(Fragile))
    });
    pool.started().wait().unwrap();
    pool.resize(1).wait().unwrap();
    pool.stop();
    pool.stopped().wait().unwrap();
}

/// A system ends while it still owns values of every kind.
pub fn shutdowns(_: &System) {
    let builder = executors::builder_with(1).quiet();
    let system = builder.shutdown_limit(50 * MS).build().unwrap();
    let worker = with_a_fragile_state(&system);
    let gate = Gate::default();
    let passes = gate.clone();
    let fill = move |ctx: &mut Context<Worker>| {
        for _ in 0..3 {
            ctx.pipe(pending_with(Fragile), take(Fragile));
            ctx.send(Worker::Take(Fragile)).unwrap();
            ctx.send_after(100_000 * MS, Worker::Take(Fragile));
        }
        passes.pass();
    };
    worker.r#do(Box::new(fill)).unwrap();
    gate.await_arrival();
    for _ in 0..3 {
        worker.take(Fragile).unwrap();
    }
    worker.hang(Fragile, Gate::default()).unwrap();
    worker.take(Fragile).unwrap();
    std::thread::spawn(move || {
        std::thread::sleep(5 * MS);
        gate.open();
    });
    assert!(system.shutdown().wait().is_err(), "one hangs");
    let held = Fragile;
    drop(system.spawn_blocking(move || hold(&held)));
    let late = with_a_fragile_state(&system);
    late.stopped().wait().unwrap();
    let seat = Worker::reserve(&system);
    let refused = seat.spawn(Hands(Some(Fragile))).unwrap_err();
    std::mem::forget(refused);
}
