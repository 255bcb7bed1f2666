//! Real threads: a node whose workers are all taken by its users is still heard by the others.

use std::sync::atomic::{AtomicI64, Ordering::SeqCst};
use std::sync::{Arc, RwLock};
use std::time::Duration;

use zctor::prelude::*;
use zctor_cluster::link::Direct;
use zctor_cluster::{Cluster, Config};

use super::store::{Store, store};
use crate::executors;

const LIMIT: Duration = Duration::from_secs(120);

#[actor]
enum Hog {
    Work,
}

#[derive(Clone)]
struct HogState {
    /// The number of messages, of all hogs, that still take a millisecond.
    short: Arc<AtomicI64>,
    /// Each later message blocks its worker for as long as this is locked.
    long: Arc<RwLock<()>>,
}

#[handlers]
impl HogActor for HogState {
    fn work(&mut self) {
        if self.short.fetch_sub(1, SeqCst) > 0 {
            std::thread::sleep(Duration::from_millis(1));
        } else {
            drop(self.long.read());
        }
    }
}

#[test]
fn node_answers_its_peers_ahead_of_a_backlog_of_short_or_long_messages() -> zctor::Result<()> {
    const HOGS: i64 = 2_000;
    for short in [HOGS / 2, 0] {
        // No spare thread replaces a blocked worker.
        let busy = executors::builder_with(2).blocked_after(LIMIT * 10);
        let busy = busy.quiet().build()?;
        let idle = executors::system();
        let config = |name| Config::new(name, Direct::new("127.0.0.1:0")).failure_timeout(LIMIT);
        let a = Cluster::join(&busy, config("a")).wait()?;
        a.register("store", &store(&a))?;
        let state = HogState {
            short: Arc::new(short.into()),
            long: Arc::default(),
        };
        let working = state.long.write().unwrap();
        let hogs: Vec<_> = (0..HOGS)
            .map(|_| Hog::spawn(&busy, state.clone()))
            .collect();
        for hog in &hogs {
            (0..20).try_for_each(|_| hog.work())?;
        }
        // Half of the hogs get no turn, so an answer that waited behind them would never come.
        let b = Cluster::join(&idle, config("b").seed(a.address())).wait()?;
        for _ in 0..10 {
            b.lookup_on::<Store>("a", "store").timeout(LIMIT).wait()?;
        }
        drop(working);
    }
    Ok(())
}
