//! The actors of these tests.

use std::time::Duration;

use zctor::prelude::*;
use zctor::{Exit, ExitReason};
use zctor_cluster::{Cluster, ClusterEvent};

#[actor(remote)]
pub enum Store {
    Push(u32),
    Blob(u32, String),
    #[reply(usize)]
    Append(u32),
    #[reply(Vec<u32>)]
    Items,
    #[reply(u32, error = String)]
    Pop,
    #[reply(String)]
    Text(usize),
    Sleep(Duration),
    #[reply(())]
    Panic,
    #[reply(u32, deferred)]
    Later,
    /// Answers `Later`, or drops its reply. Returns true if that was awaited.
    #[reply(bool)]
    Resolve(Option<u32>),
    #[reply(())]
    Keep(Option<StoreHandle>),
    #[reply(Option<StoreHandle>)]
    Take,
    /// Pushes to the kept handle.
    Pass(u32),
    #[reply(())]
    Tie(Tie, StoreHandle),
    #[internal]
    Gone(Exit),
    /// The ends that it was told of, each with the number of items at that time.
    #[reply(Vec<(usize, u64, String)>)]
    Ends,
}

#[derive(serde::Serialize, serde::Deserialize)]
pub enum Tie {
    Monitor,
    Incarnation,
    Link,
    Unlink,
    Trap,
}

#[derive(Default)]
pub struct Shelf {
    items: Vec<u32>,
    later: Option<Reply<u32>>,
    kept: Option<StoreHandle>,
    ends: Vec<(usize, u64, String)>,
}

impl Shelf {
    pub fn with(items: Vec<u32>) -> Shelf {
        Shelf {
            items,
            ..Shelf::default()
        }
    }
}

#[handlers]
impl StoreActor for Shelf {
    fn push(&mut self, item: u32) {
        self.items.push(item);
    }

    fn blob(&mut self, item: u32, _text: String) {
        self.items.push(item);
    }

    fn append(&mut self, item: u32) -> usize {
        self.items.push(item);
        self.items.len()
    }

    fn items(&self) -> Vec<u32> {
        self.items.clone()
    }

    fn pop(&mut self) -> Result<u32, String> {
        self.items.pop().ok_or_else(|| "empty".to_owned())
    }

    fn text(&self, length: usize) -> String {
        "x".repeat(length)
    }

    async fn sleep(&mut self, time: Duration, ctx: &mut Context<Store>) {
        ctx.system().sleep(time).await;
    }

    fn panic(&mut self) {
        panic!("as asked");
    }

    fn later(&mut self, reply: Reply<u32>) {
        self.later = Some(reply);
    }

    fn resolve(&mut self, value: Option<u32>) -> bool {
        let reply = self.later.take().unwrap();
        let is_awaited = reply.is_awaited();
        if let Some(value) = value {
            reply.send(value);
        }
        is_awaited
    }

    fn keep(&mut self, other: Option<StoreHandle>) {
        self.kept = other;
    }

    fn take(&mut self) -> Option<StoreHandle> {
        self.kept.take()
    }

    fn pass(&mut self, item: u32) {
        self.kept.as_ref().unwrap().push(item).unwrap();
    }

    fn tie(&mut self, tie: Tie, other: StoreHandle, ctx: &mut Context<Store>) {
        match tie {
            Tie::Monitor => drop(ctx.monitor(&other, Store::Gone)),
            Tie::Incarnation => drop(ctx.monitor_incarnation(&other, Store::Gone)),
            Tie::Link => ctx.link(&other),
            Tie::Unlink => assert!(ctx.unlink(&other)),
            Tie::Trap => ctx.trap_exits(Store::Gone),
        }
    }

    fn gone(&mut self, exit: Exit) {
        self.ends
            .push((self.items.len(), exit.id().get(), exit.reason().to_string()));
    }

    fn ends(&self) -> Vec<(usize, u64, String)> {
        self.ends.clone()
    }
}

pub fn store(node: &Cluster) -> StoreHandle {
    Store::spawn(node.system(), Shelf::default())
}

/// Registers `actor` on `home`, and returns its handle on `other`.
pub fn share(actor: &StoreHandle, home: &Cluster, other: &Cluster) -> StoreHandle {
    let name = format!("{}{}", home.name(), actor.id().get());
    home.register(&name, actor).unwrap();
    other.wait_for::<Store>(&name).wait().unwrap()
}

/// Returns a new actor on `home`, and its handle on `other`.
pub fn shared(home: &Cluster, other: &Cluster) -> (StoreHandle, StoreHandle) {
    let real = store(home);
    let remote = share(&real, home, other);
    (real, remote)
}

pub fn end(actor: &StoreHandle) -> ExitReason {
    actor.stopped().wait().unwrap()
}

#[actor]
pub enum Log {
    Note(ClusterEvent),
    #[reply(Vec<ClusterEvent>)]
    All,
}

struct Notes(Vec<ClusterEvent>);

#[handlers]
impl LogActor for Notes {
    fn note(&mut self, event: ClusterEvent) {
        if !matches!(event, ClusterEvent::Problem { .. }) {
            self.0.push(event);
        }
    }

    fn all(&self) -> Vec<ClusterEvent> {
        self.0.clone()
    }
}

pub fn log(node: &Cluster) -> LogHandle {
    let log = Log::spawn(node.system(), Notes(Vec::new()));
    node.subscribe(log.recipient(Log::Note));
    log
}

pub fn lost(log: &LogHandle) -> u64 {
    let count = |event| match event {
        ClusterEvent::Lost { count, .. } => count,
        _ => 0,
    };
    log.all().wait().unwrap().into_iter().map(count).sum()
}

#[track_caller]
pub fn assert_names(error: &dyn std::fmt::Display, parts: &[&str]) {
    let text = error.to_string();
    assert!(
        parts.iter().all(|part| text.contains(part)),
        "{parts:?} in: {text}"
    );
}
