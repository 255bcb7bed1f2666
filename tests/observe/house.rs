//! A supervisor, and an actor that waits for others, for the tests of snapshots and events.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::ActorId;
use zctor::observe::ActorSnapshot;
use zctor::prelude::*;
use zctor::sim::Sim;

use crate::crew::{Hand, Log, Worker};

/// Longer than any backoff of a `House`.
pub const BACKOFF: Duration = Duration::from_secs(2);

#[supervisor(strategy = one_for_all, backoff(min = "1s", max = "1s"))]
pub enum House {
    #[child(mailbox = 8)]
    Hall(Hand),
    #[child]
    Attic(Hand),
    #[child(dynamic)]
    Guest(Hand),
}

#[derive(Clone, Default)]
pub struct Plan {
    pub log: Log,
    /// The number of starts of the hall that fail.
    pub failures: Arc<Mutex<u32>>,
}

impl HouseChildren for Plan {
    fn hall(&mut self, _: &HouseHandle) -> Child<Hand> {
        Hand::child(Worker::new("hall", &self.log).failing(&self.failures))
    }
    fn attic(&mut self, _: &HouseHandle) -> Child<Hand> {
        Hand::child(Worker::new("attic", &self.log))
    }
    fn guest(&mut self, _: &HouseHandle) -> Child<Hand> {
        Hand::child(hand())
    }
}

pub fn hand() -> Worker {
    Worker::new("hand", &Log::default())
}

pub fn quiet(seed: u64) -> Sim {
    Sim::builder(seed).quiet().build()
}

/// Returns a house that has started, with an empty log.
pub fn house(seed: u64) -> (Sim, HouseHandle, Plan) {
    let (sim, plan) = (quiet(seed), Plan::default());
    let house = House::start(sim.system(), plan.clone()).wait().unwrap();
    plan.log.take();
    (sim, house, plan)
}

/// Returns an actor as it is when all ready tasks have run.
pub fn look(sim: &Sim, id: ActorId) -> ActorSnapshot {
    sim.run_until_idle();
    sim.system().snapshot().get(id).unwrap().clone()
}

#[actor(mailbox = 2, overflow = wait)]
pub enum Caller {
    /// Sleeps a second, and pings.
    Call(CallerHandle),
    /// Sends more than the mailbox holds.
    Flood(CallerHandle),
    /// Waits for the end, with a time limit.
    Outlive(CallerHandle),
    /// Sleeps a minute.
    Nap,
    #[reply(())]
    Ping,
}

pub struct Phone;

#[handlers]
impl CallerActor for Phone {
    async fn call(&mut self, other: CallerHandle, ctx: &mut Context<Caller>) {
        ctx.system().sleep(Duration::from_secs(1)).await;
        let _ = other.ping().await;
    }
    async fn flood(&mut self, other: CallerHandle) {
        for _ in 0..3 {
            let _ = other.nap().await;
        }
    }
    async fn outlive(&mut self, other: CallerHandle, ctx: &mut Context<Caller>) {
        let _ = ctx
            .system()
            .timeout(Duration::from_secs(60), other.stopped())
            .await;
    }
    async fn nap(&mut self, ctx: &mut Context<Caller>) {
        ctx.system().sleep(Duration::from_secs(60)).await;
    }
    fn ping(&self) {}
}
