//! Real threads: a node whose workers are all taken by its users is still heard by the others.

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
    /// Takes this long, for as long as the lock is held.
    Work(Duration),
}

struct HogState(Arc<RwLock<()>>);

#[handlers]
impl HogActor for HogState {
    fn work(&mut self, value: Duration) {
        if self.0.try_read().is_err() {
            std::thread::sleep(value);
        }
    }
}

#[test]
fn node_answers_its_peers_ahead_of_a_backlog_of_short_or_long_messages() -> zctor::Result<()> {
    for (actors, millis) in [(2_000, 1), (1_000, 500)] {
        let (busy, idle) = (
            executors::builder_with(2).quiet().build()?,
            executors::system(),
        );
        let config = |name| Config::new(name, Direct::new("127.0.0.1:0")).failure_timeout(LIMIT);
        let a = Cluster::join(&busy, config("a")).wait()?;
        a.register("store", &store(&a))?;
        let lock = Arc::new(RwLock::new(()));
        let working = lock.write().unwrap();
        let hogs: Vec<_> = (0..actors)
            .map(|_| Hog::spawn(&busy, HogState(Arc::clone(&lock))))
            .collect();
        for hog in &hogs {
            (0..200).try_for_each(|_| hog.work(Duration::from_millis(millis)))?;
        }
        // Behind the backlog, each of these round trips would wait for a turn of every actor.
        let handled = || hogs.iter().map(|hog| hog.stats().handled()).sum::<u64>();
        let b = Cluster::join(&idle, config("b").seed(a.address())).wait()?;
        let mut fewest = u64::MAX;
        for _ in 0..10 {
            let before = handled();
            b.lookup_on::<Store>("a", "store").timeout(LIMIT).wait()?;
            fewest = fewest.min(handled() - before);
        }
        assert!(fewest < actors / 2, "{fewest} messages went first");
        drop(working);
    }
    Ok(())
}
