//! [`Bank`]: the processes of an exploration.

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::System;
use zctor::sim::{SimNode, SimSystem};
use zctor_durable::prelude::*;
use zctor_durable::serde_json;

use super::fleet::Fleet;
use crate::account::{ARCHIVE, Account, AccountState, Whereabouts, pick};
use crate::{HOUR, MS, SECOND};

/// Each run takes three, so that runs differ in their shards.
const KEYS: [&str; 12] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"];

#[derive(Clone, Copy, PartialEq)]
pub enum Role {
    Host,
    Caller,
}

#[derive(Clone)]
pub struct Process {
    pub node: SimNode,
    pub system: System,
    pub role: Role,
    pub accounts: Durable<Account>,
    /// Set by the trouble that will replace it.
    pub is_ending: Arc<AtomicBool>,
}

pub struct Bank {
    pub fleet: Fleet,
    pub keys: &'static [&'static str],
    pub whereabouts: Whereabouts,
    /// True while nodes may still have states from before a restore.
    pub is_restoring: AtomicBool,
    processes: Mutex<Vec<Process>>,
    names: AtomicU32,
    /// The numbers of states in memory, and their idle time.
    limits: (usize, Duration),
    has_bad_clocks: bool,
}

impl Bank {
    pub fn new(sim: &SimSystem) -> Bank {
        Bank {
            fleet: Fleet {
                failure_timeout: pick(sim, &[SECOND, 2 * SECOND]),
                ..Fleet::new(sim.clone())
            },
            keys: pick(sim, &Vec::from_iter(KEYS.windows(3))),
            whereabouts: Whereabouts::default(),
            is_restoring: AtomicBool::new(false),
            processes: Mutex::default(),
            names: AtomicU32::new(0),
            limits: pick(sim, &[(100, HOUR), (100, HOUR), (100, 20 * MS), (1, HOUR)]),
            has_bad_clocks: pick(sim, &[false, true]),
        }
    }

    pub fn pick<T: Clone>(&self, choices: &[T]) -> T {
        pick(&self.fleet.sim, choices)
    }

    pub async fn pause(&self, longest: Duration) {
        let micros = self.fleet.sim.random() % longest.as_micros() as u64;
        self.fleet.sleep(Duration::from_micros(micros)).await;
    }

    /// Returns the name of a machine that has run no process yet.
    pub fn new_machine(&self) -> String {
        let name = format!("node-{}", self.names.fetch_add(1, SeqCst));
        if self.has_bad_clocks {
            let node = self.fleet.sim.node(&name);
            node.set_clock_rate(self.pick(&[0.8, 0.99, 1.0, 1.25]));
            node.set_time(node.time() + self.pick(&[0, 800, 3_000, 7_000]) * MS - 3 * SECOND);
        }
        name
    }

    pub async fn start(&self, name: &str, role: Role) -> Process {
        let cluster = self.fleet.cluster(name).await;
        let store = loop {
            match self.fleet.database.join(&cluster).await {
                Ok(store) => break store,
                Err(error) => assert!(error.to_string().contains("simulated"), "{error}"),
            }
            self.pause(300 * MS).await;
        };
        let builder = Account::durable_builder().max_attempts(u32::MAX);
        let builder = builder.max_active(self.limits.0).idle(self.limits.1);
        let builder = builder.resource(self.whereabouts.clone());
        let accounts = match role {
            Role::Host => builder.build(&store, AccountState::new),
            Role::Caller => Account::durable_client(&store),
        };
        let process = Process {
            accounts: accounts.await.unwrap(),
            node: self.fleet.sim.node(name),
            system: cluster.system().clone(),
            role,
            is_ending: Arc::default(),
        };
        self.processes.lock().unwrap().push(process.clone());
        process
    }

    /// Returns the processes that have started and not ended.
    pub fn processes(&self) -> Vec<Process> {
        let mut processes = self.processes.lock().unwrap();
        processes.retain(|process| !process.system.has_ended());
        processes.clone()
    }

    /// Returns a random process, and waits for one if all have ended.
    pub async fn any_process(&self) -> Process {
        loop {
            match &self.processes()[..] {
                [] => self.fleet.sleep(100 * MS).await,
                processes => return self.pick(processes),
            }
        }
    }

    /// Reads the states from the database, so that no node notices.
    pub fn stored_states(&self) -> Vec<AccountState> {
        let state = |key: &&str| match self.fleet.database.state("Account", key) {
            Some(json) => serde_json::from_str(&json).unwrap(),
            None => AccountState::new((*key).to_owned()),
        };
        self.keys.iter().chain(&[ARCHIVE]).map(state).collect()
    }
}
