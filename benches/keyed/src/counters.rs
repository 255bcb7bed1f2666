//! A counter for each key, in each of the ways that are compared.

use std::sync::{Arc, Mutex};

use dashmap::DashMap;
use kameo::actor::{ActorRef, Spawn as _};
use tokio::sync::{mpsc, oneshot};
use zctor::prelude::*;
use zctor_keyed::prelude::*;

/// Counters that are made at their first use.
pub trait Counters: Clone + Send + Sync + 'static {
    /// Asks the counter with this number, whose key is `key`.
    fn next(&self, number: usize, key: &str) -> impl Future<Output = u64> + Send;
}

#[actor(key = String, idle = "1h")]
pub enum Visit {
    #[reply(u64)]
    Next,
}

/// A key that has used its permit stays in memory for an hour, even after its actor has stopped.
#[actor(key = String, idle = "1h")]
pub enum Login {
    #[reply(u64)]
    #[limit(1, per = "1h")]
    Next,
}

#[actor]
pub enum Plain {
    #[reply(u64)]
    Next,
}

#[derive(kameo::Actor)]
pub struct Count(pub u64);

#[handlers]
impl VisitActor for Count {
    fn next(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[handlers]
impl LoginActor for Count {
    fn next(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[handlers]
impl PlainActor for Count {
    fn next(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

impl Counters for Keyed<Visit> {
    async fn next(&self, _: usize, key: &str) -> u64 {
        self.get(key).next().await.unwrap()
    }
}

impl Counters for Keyed<Login> {
    async fn next(&self, _: usize, key: &str) -> u64 {
        self.get(key).next().await.unwrap()
    }
}

impl Counters for Arc<[VisitHandle]> {
    async fn next(&self, number: usize, _: &str) -> u64 {
        self[number].next().await.unwrap()
    }
}

impl Counters for Arc<[PlainHandle]> {
    async fn next(&self, number: usize, _: &str) -> u64 {
        self[number].next().await.unwrap()
    }
}

/// Spawns a plain actor for each ask, and keeps it alive like an active key.
#[derive(Clone)]
pub struct Spawns(pub System, pub Arc<Mutex<Vec<PlainHandle>>>);

impl Counters for Spawns {
    async fn next(&self, _: usize, _: &str) -> u64 {
        let plain = Plain::spawn(&self.0, Count(0));
        let count = plain.next().await.unwrap();
        self.1.lock().unwrap().push(plain);
        count
    }
}

struct Next;

impl kameo::message::Message<Next> for Count {
    type Reply = u64;

    async fn handle(&mut self, _: Next, _: &mut kameo::message::Context<Self, u64>) -> u64 {
        self.0 += 1;
        self.0
    }
}

pub type KameoMap = Arc<DashMap<String, ActorRef<Count>>>;

impl Counters for KameoMap {
    async fn next(&self, _: usize, key: &str) -> u64 {
        let actor = find(self, key, || Count::spawn(Count(0)));
        actor.ask(Next).await.unwrap()
    }
}

pub type TaskMap = Arc<DashMap<String, mpsc::UnboundedSender<oneshot::Sender<u64>>>>;

impl Counters for TaskMap {
    async fn next(&self, _: usize, key: &str) -> u64 {
        let task = find(self, key, || {
            let (sender, mut requests) = mpsc::unbounded_channel::<oneshot::Sender<u64>>();
            tokio::spawn(async move {
                let mut count = 0;
                while let Some(reply) = requests.recv().await {
                    count += 1;
                    let _ = reply.send(count);
                }
            });
            sender
        });
        let (reply, count) = oneshot::channel();
        task.send(reply).unwrap();
        count.await.unwrap()
    }
}

fn find<T: Clone>(map: &DashMap<String, T>, key: &str, make: impl FnOnce() -> T) -> T {
    let found = map.get(key).map(|entry| entry.clone());
    found.unwrap_or_else(|| map.entry(key.to_owned()).or_insert_with(make).clone())
}
