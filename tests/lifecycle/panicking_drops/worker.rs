//! Actor that owns, sends and receives values whose drop panics.

use std::fmt;
use std::future::pending;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use zctor::Batch;
use zctor::prelude::*;

use crate::support::Gate;

pub const MS: Duration = Duration::from_millis(1);

/// Panics when it is dropped, also while another panic unwinds: if the runtime dropped two of them
/// at once, the process would abort.
pub struct Fragile;

impl Drop for Fragile {
    fn drop(&mut self) {
        panic!("a drop that panics, on purpose");
    }
}

impl Clone for Fragile {
    fn clone(&self) -> Self {
        Fragile
    }
}

/// Captures the whole value, so that a closure owns it.
pub fn hold(_: &Fragile) {}

pub type Job = Box<dyn FnOnce(&mut Context<Worker>) + Send>;

#[actor(double)]
pub enum Worker {
    /// Runs the closure in the handler.
    Do(Job),
    Take(Fragile),
    /// Waits forever.
    Hang(Fragile, Gate),
    #[priority(high)]
    Urgent(Fragile),
    #[batch(max = 100, within = "1h")]
    Collect(Fragile),
    #[latest(by = key)]
    Newest {
        key: Key,
        held: Option<Fragile>,
    },
    Fail,
    #[breaker]
    #[reply(())]
    Guarded,
    #[reply(Fragile)]
    Give(Gate),
    #[reply((), error = Fragile)]
    Refuse(Gate),
    #[reply(u32)]
    Ping,
}

#[derive(Clone)]
pub struct Key(#[allow(dead_code)] pub Option<Arc<Fragile>>);

impl PartialEq for Key {
    fn eq(&self, _: &Key) -> bool {
        true
    }
}
impl Eq for Key {}
impl Hash for Key {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl fmt::Debug for Fragile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Fragile")
    }
}

impl fmt::Display for Fragile {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        panic!("no words, on purpose")
    }
}

impl std::error::Error for Fragile {}

#[derive(Default)]
pub struct Hands(#[allow(dead_code)] pub Option<Fragile>);

#[handlers]
impl WorkerActor for Hands {
    fn r#do(&mut self, job: Job, ctx: &mut Context<Worker>) {
        job(ctx);
    }
    fn take(&mut self, value: Fragile) {
        std::mem::forget(value);
    }
    async fn hang(&mut self, value: Fragile, gate: Gate) {
        gate.arrive();
        pending_with(value).await;
    }
    fn urgent(&mut self, value: Fragile) {
        std::mem::forget(value);
    }
    fn collect(&mut self, values: Batch<Fragile>) {
        drop(values);
    }
    fn fail(&mut self) -> Result<(), Fragile> {
        Err(Fragile)
    }
    fn guarded(&self) {}
    fn newest(&mut self, key: Key, held: Option<Fragile>) {
        std::mem::forget((key, held));
    }
    fn give(&mut self, value: Gate) -> Fragile {
        value.pass();
        Fragile
    }
    fn refuse(&mut self, value: Gate) -> Result<(), Fragile> {
        value.pass();
        Err(Fragile)
    }
    fn ping(&self) -> u32 {
        1
    }
}

pub fn spawn(system: &System) -> WorkerHandle {
    Worker::spawn(system, Hands::default())
}

/// Runs the closure in a handler of a new actor, and then stops the actor.
pub fn in_handler(system: &System, job: impl FnOnce(&mut Context<Worker>) + Send + 'static) {
    let worker = spawn(system);
    // The job may stop the actor, so it waits until the ping is queued.
    let (queued, is_queued) = std::sync::mpsc::channel();
    let job = move |ctx: &mut Context<Worker>| {
        is_queued.recv().unwrap();
        job(ctx);
    };
    worker.r#do(Box::new(job)).unwrap();
    let ping = worker.ping().send();
    queued.send(()).unwrap();
    assert_eq!(ping.wait().unwrap(), 1, "the actor lives");
    worker.stop();
    worker.stopped().wait().unwrap();
}

pub async fn pending_with(held: Fragile) {
    hold(&held);
    pending::<()>().await;
}

pub fn take<T>(held: Fragile) -> impl FnOnce(T) -> Worker + Send + 'static {
    move |_| Worker::Take(held)
}
