//! A replicated actor whose callers leave, on nodes that stop, die, are cut off, or have a disk that fails.
//!
//! Such an enum has none of the options of `programs.rs`, so it has its own histories and its own judge.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use fastrand::Rng;
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor_cluster::link::Simulated;
use zctor_cluster::{Cluster, Config};
use zctor_raft::{Replica, Role, Storage};

use crate::programs::MS;
use crate::support::{rounds, within};

const VOTERS: [&str; 3] = ["a", "b", "c"];
const SECOND: Duration = Duration::from_secs(1);

#[actor(replicated)]
pub enum Book {
    /// Fails for each third number.
    #[reply((), error = u32)]
    Enter(u32),
    #[query(stale)]
    #[reply(Vec<u32>)]
    Entries,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Pages(Vec<u32>);

#[handlers]
impl BookActor for Pages {
    fn enter(&mut self, number: u32) -> Result<(), u32> {
        self.0.push(number);
        if number.is_multiple_of(3) {
            Err(number)
        } else {
            Ok(())
        }
    }

    fn entries(&self) -> Vec<u32> {
        self.0.clone()
    }
}

pub fn join(sim: &Sim, name: &str) -> Cluster {
    let node = sim.system().node(name);
    let config = Config::new(name, Simulated::new(&node)).seed("client");
    let joined = Cluster::join(&node.system(), config.leave_at_shutdown());
    joined.wait().unwrap()
}

fn boot(sim: &Sim, name: &str) -> Replica<Book> {
    let config = zctor_raft::Config::new(VOTERS, Storage::simulated(&sim.system().node(name)));
    let replica = Book::replicate(&join(sim, name), "book", config, Pages::default());
    replica.wait().unwrap()
}

fn check(seed: u64) {
    let (sim, mut random) = (Sim::builder(seed).quiet().build(), Rng::with_seed(seed));
    let client = join(&sim, "client");
    let mut replicas = VOTERS.map(|name| boot(&sim, name));
    let (book, answered) = (
        Book::connect(&client, "book"),
        Arc::new(Mutex::new(Vec::new())),
    );
    let (mut numbers, mut is_untouched) = (1.., [true; 3]);
    book.enter(0).wait().unwrap_err();
    for _ in 0..3 {
        for number in numbers.by_ref().take(8) {
            let (system, ask, answered) = (
                client.system().clone(),
                book.enter(number),
                answered.clone(),
            );
            let (delay, patience) = (MS * random.u32(..50), [MS, 60 * SECOND][random.usize(..2)]);
            client.system().spawn(async move {
                system.sleep(delay).await;
                match system.timeout(patience, ask).await {
                    Ok(Ok(()) | Err(AskError::Failed(_))) => answered.lock().unwrap().push(number),
                    Ok(Err(error)) => panic!("seed {seed}, 6: one node fails no call: {error}"),
                    Err(_) => {}
                }
            });
        }
        sim.advance(MS * random.u32(..30));
        let index = random.usize(..2);
        let node = sim.system().node(VOTERS[index]);
        is_untouched[index] = false;
        match random.u8(..4) {
            0 => sim.system().partition([&node]),
            1 => node.disk().fail_next_sync(),
            how => {
                if how == 2 {
                    node.system().shutdown().wait().unwrap();
                }
                node.crash();
                node.restart();
                replicas[index] = boot(&sim, VOTERS[index]);
            }
        }
        sim.advance(SECOND * 8);
        sim.system().heal();
        node.disk().heal();
        sim.advance(SECOND * 8);
    }

    let entries = replicas[2].handle().entries().wait().unwrap();
    let count = |number| entries.iter().filter(|it| **it == number).count();
    assert!(
        entries.iter().all(|it| count(*it) == 1),
        "seed {seed}, 1: a command runs at most once"
    );
    assert!(
        answered.lock().unwrap().iter().all(|it| count(*it) == 1),
        "seed {seed}, 1: an answered command lasts"
    );
    for (index, replica) in replicas.iter().enumerate() {
        let role = replica.status().role;
        assert!(
            matches!(role, Role::Leader | Role::Follower),
            "seed {seed}, 6: each replica returns: {role:?}"
        );
        assert_eq!(
            replica.handle().entries().wait().unwrap(),
            entries,
            "seed {seed}"
        );
        if is_untouched[index] {
            let metrics = sim.system().node(VOTERS[index]).system().metrics().unwrap();
            let enter = metrics.message("Book", "Enter").unwrap();
            let failed = entries.iter().filter(|it| it.is_multiple_of(3)).count();
            assert_eq!(
                (enter.handled, enter.failed),
                (entries.len() as u64, failed as u64),
                "seed {seed}, 1: each replica counts its handlers"
            );
        }
    }
}

#[test]
fn rules_hold_for_a_replicated_actor() {
    within(100, || (0..rounds(100)).for_each(check));
}
