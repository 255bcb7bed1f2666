//! Explorations: clients that retry, while the database fails and actors and processes are killed.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::sim::{Explorer, Schedule, SimNode, SimSystem};
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

use crate::account::{ARCHIVE, Account, AccountState, Order, Whereabouts, pick};
use crate::history::{self, Answer, Call};
use crate::support::{rounds, within};
use crate::{HOUR, MS, SECOND};

const KEYS: [&str; 3] = ["a", "b", "c"];
const CLIENTS: u32 = 4;
const CALLS: u32 = 8;

#[derive(Clone, Copy)]
enum Trouble {
    Outage,
    KillActor,
    StopActor,
    KillProcess,
    /// A new process starts, and clients keep calling the old one too.
    TakeOver,
    /// The old process is frozen during the takeover.
    Freeze,
}

#[derive(Clone)]
struct Process {
    node: SimNode,
    accounts: Durable<Account>,
}

struct Bank {
    sim: SimSystem,
    database: Database,
    starts: AtomicU32,
    processes: Mutex<BTreeMap<u32, Process>>,
    troubles: &'static [Trouble],
    /// The numbers of states in memory, and their idle time.
    limits: (usize, Duration),
}

impl Bank {
    async fn start(&self) {
        let number = self.starts.fetch_add(1, SeqCst);
        let node = self.sim.node(&format!("process-{number}"));
        let store = self.database.open(&node.system());
        let builder = Account::durable_builder().max_attempts(u32::MAX);
        let builder = builder.max_active(self.limits.0).idle(self.limits.1);
        let builder = builder.resource(Whereabouts::default());
        let accounts = builder.build(&store, AccountState::new);
        let accounts = accounts.await.unwrap();
        self.processes
            .lock()
            .unwrap()
            .insert(number, Process { node, accounts });
    }

    /// Returns the latest process, or one so many starts before it.
    fn process(&self, age: usize) -> Process {
        let processes = self.processes.lock().unwrap();
        processes
            .values()
            .rev()
            .take(age + 1)
            .next_back()
            .unwrap()
            .clone()
    }

    async fn pause(&self, longest: Duration) {
        let micros = self.sim.random() % longest.as_micros() as u64;
        self.sim.sleep(Duration::from_micros(micros)).await;
    }

    async fn make_trouble(self: Arc<Self>, key: &'static str) {
        self.pause(8 * MS).await;
        let Process { node, accounts } = self.process(0);
        match pick(&self.sim, self.troubles) {
            Trouble::Outage => {
                self.database.set_down(true);
                self.pause(20 * MS).await;
                self.database.set_down(false);
            }
            Trouble::KillActor => accounts.get(key).kill(),
            Trouble::StopActor => accounts.get(key).stop(),
            Trouble::KillProcess => {
                node.kill();
                self.start().await;
            }
            Trouble::TakeOver => self.start().await,
            Trouble::Freeze => {
                node.freeze();
                self.start().await;
                self.pause(30 * MS).await;
                node.thaw();
            }
        }
    }

    /// Sends a command, or a query if there is no order.
    async fn attempt(&self, key: &str, number: u32, order: Option<Order>, has_id: bool) -> Answer {
        let Process { node, accounts } = self.process(pick(&self.sim, &[0, 0, 1]));
        let (account, limit) = (
            accounts.get(key),
            pick(&self.sim, &[3 * MS, 10 * SECOND, 10 * SECOND]),
        );
        let answer = node.spawn(async move {
            let Some(order) = order else {
                return account.read().timeout(limit).await.map(|state| state.log);
            };
            let ask = account.carry(number, order).timeout(limit);
            if has_id {
                ask.id(number).await
            } else {
                ask.await
            }
        });
        Answer::of(answer.await)
    }

    async fn client(self: Arc<Self>, client: u32) -> Vec<Call> {
        let (mut calls, mut troubles) = (Vec::new(), Vec::new());
        for number in client * CALLS..(client + 1) * CALLS {
            self.pause(5 * MS).await;
            let (key, order) = (pick(&self.sim, &KEYS), Order::random(&self.sim, &KEYS));
            if self.sim.random().is_multiple_of(4) {
                let trouble = Arc::clone(&self).make_trouble(key);
                troubles.push(self.sim.node("clients").spawn(trouble));
            }
            let may_succeed = !matches!(order, None | Some(Order::Fail(_)));
            let has_id = may_succeed && pick(&self.sim, &[true, true, false]);
            let (begun, mut retries) = (self.sim.steps(), 0);
            let answer = loop {
                let answer = self.attempt(key, number, order.clone(), has_id).await;
                if !has_id || matches!(answer, Answer::Log(_)) {
                    break answer;
                }
                retries += 1;
                assert!(retries < 200, "call {number} never succeeds");
                self.pause(retries * retries * MS).await;
            };
            let (is_query, ended) = (order.is_none(), self.sim.steps());
            calls.push(Call {
                key,
                number,
                is_query,
                begun,
                ended,
                answer,
            });
        }
        for trouble in troubles {
            trouble.await;
        }
        calls
    }

    async fn states(&self) -> Vec<AccountState> {
        let mut states = Vec::new();
        for key in KEYS.into_iter().chain([ARCHIVE]) {
            states.push(self.process(0).accounts.get(key).read().await.unwrap());
        }
        states
    }
}

async fn scenario(sim: SimSystem, troubles: &'static [Trouble]) {
    let bank = Arc::new(Bank {
        database: Database::new(),
        starts: AtomicU32::new(0),
        processes: Mutex::default(),
        troubles,
        limits: (pick(&sim, &[2, 100]), pick(&sim, &[2 * MS, 3 * HOUR])),
        sim: sim.clone(),
    });
    // The lowest rate only delays.
    bank.database.set_fault_rate(pick(&sim, &[1e-9, 0.05, 0.2]));
    bank.start().await;
    let client = |client| sim.node("clients").spawn(Arc::clone(&bank).client(client));
    let mut calls = Vec::new();
    for client in Vec::from_iter((0..CLIENTS).map(client)) {
        calls.extend(client.await.unwrap());
    }
    // No request and no restart helps the last process to finish its work.
    bank.database.set_fault_rate(0.0);
    sim.sleep(HOUR).await;
    assert_eq!(bank.database.waiting_tells(), 0, "tells are stuck");
    let states = bank.states().await;
    history::check(&calls, &states);
    bank.start().await;
    assert_eq!(
        bank.states().await,
        states,
        "the states in memory are not stored"
    );
}

fn explore(troubles: &'static [Trouble]) {
    within(30, move || {
        const SEEDS: u64 = 400;
        let seeds = rounds(SEEDS);
        let explore = |seeds, schedule| {
            let explorer = Explorer::new(seeds).schedule(schedule).step_limit(200_000);
            explorer
                .time_limit(24 * HOUR)
                .check(|sim| scenario(sim, troubles));
        };
        explore(0..seeds / 2, Schedule::Random);
        // A short run takes the first seeds of each schedule of a long run.
        let first = seeds.max(SEEDS) / 2;
        explore(first..first + seeds / 2, Schedule::pct(3, 1_000));
    });
}

#[test]
fn failing_commits_lose_and_repeat_nothing() {
    explore(&[Trouble::Outage]);
}

#[test]
fn killed_actors_lose_and_repeat_nothing() {
    explore(&[Trouble::KillActor, Trouble::KillActor, Trouble::StopActor]);
}

#[test]
fn killed_and_replaced_processes_lose_and_repeat_nothing() {
    explore(&[Trouble::KillProcess, Trouble::TakeOver, Trouble::Freeze]);
}

#[test]
fn all_troubles_together_lose_and_repeat_nothing() {
    use Trouble::*;
    explore(&[Outage, KillActor, StopActor, KillProcess, TakeOver, Freeze]);
}
