//! [`Load`]: the threads of the clients, and the audit of their results.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::accounts::{Accounts, KINDS};
use super::balancer::Balancer;
use super::clients::Clients;
use super::meters::Meter;
use super::sheets::Sheets;
use super::tables::{Balances, Tables};
use crate::http::Request;
use crate::wait_for;

const ACCOUNT_CLIENTS: u64 = 4;
const METER_CLIENTS: u64 = 2;
/// The longest pause of a client between two requests, in milliseconds.
const PAUSE: u64 = 40;
/// The requests of each kind that are considered progress.
const PROGRESS: u64 = 3;
/// An account that no client changes after its first deposit, and its cents.
const SAVER: (&str, u64) = ("saver", 1234);

/// Clients that check each answer. Each wait fails as soon as one of them has seen a wrong answer, or
/// a node in service has exited.
pub struct Load {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
}

struct Shared {
    clients: Clients,
    accounts: Accounts,
    meters: Vec<Meter>,
    sheets: [Sheets; 2],
    is_stopping: AtomicBool,
}

impl Load {
    /// Starts clients on a store that has no accounts yet.
    pub fn start(balancer: &Balancer) -> Load {
        let shared = Arc::new(Shared {
            clients: Clients {
                balancer: balancer.clone(),
                ..Clients::default()
            },
            accounts: Accounts::default(),
            meters: Meter::all(),
            sheets: [0, 1].map(Sheets::new),
            is_stopping: AtomicBool::new(false),
        });
        let threads = Vec::new();
        let mut load = Load { shared, threads };
        load.in_parallel(
            "the first deposit is made",
            [SAVER],
            |shared, (account, cents)| {
                let request = Request::post(format!("/accounts/{account}/deposit/{cents}"));
                assert_eq!(shared.clients.send(&request.id("1")).number(), Some(cents));
            },
        );
        load.resume();
        load
    }

    /// Starts the clients again after [`Load::stop`] or [`Load::audit`].
    pub fn resume(&mut self) {
        assert!(self.threads.is_empty(), "the clients run already");
        self.shared.is_stopping.store(false, Relaxed);
        for _ in 0..ACCOUNT_CLIENTS {
            self.add_client(|shared| shared.accounts.call(&shared.clients));
        }
        for _ in 0..METER_CLIENTS {
            self.add_client(|shared| {
                let meter = fastrand::choice(&shared.meters).unwrap();
                meter.visit(&shared.clients, fastrand::u8(..10) < 3);
            });
        }
        for client in 0..self.shared.sheets.len() {
            self.add_client(move |shared| shared.sheets[client].call(&shared.clients));
        }
    }

    fn add_client(&mut self, call: impl Fn(&Shared) + Send + 'static) {
        let shared = Arc::clone(&self.shared);
        self.threads.push(thread::spawn(move || {
            while !shared.is_stopping.load(Relaxed) {
                call(&shared);
                thread::sleep(Duration::from_millis(fastrand::u64(..=PAUSE)));
            }
        }));
    }

    /// Waits for the open requests, and sends no more.
    pub fn stop(&mut self) {
        self.shared.is_stopping.store(true, Relaxed);
        let threads = std::mem::take(&mut self.threads);
        self.join("all requests are answered", threads);
    }

    /// Waits for a condition.
    #[track_caller]
    pub fn wait_until(&self, what: &str, mut condition: impl FnMut() -> bool) {
        wait_for(what, || {
            self.check();
            if condition() {
                return Ok(());
            }
            let failure = self.shared.clients.last_failure.lock().unwrap().clone();
            Err(format!("{}; the last failure: {failure}", self.summary()))
        });
        self.check();
    }

    /// Waits until deposits, transfers and timers are applied, beyond those that were under way.
    #[track_caller]
    pub fn progress(&self) {
        self.wait_for_more(ACCOUNT_CLIENTS + PROGRESS);
    }

    /// Waits until so many more deposits, as many transfers and as many timers are applied.
    #[track_caller]
    pub fn wait_for_more(&self, more: u64) {
        let counts = || {
            let counts = self.shared.clients.counts.lock().unwrap();
            KINDS.map(|kind| counts.get(kind).copied().unwrap_or(0))
        };
        let before = counts();
        self.wait_until("requests are applied", || {
            (counts().iter().zip(before)).all(|(now, before)| *now >= before + more)
        });
    }

    /// Waits until so many keys have taken a deposit that each node has some of them.
    pub fn visit_all_shards(&self) {
        let meters = 0..self.shared.meters.len();
        self.in_parallel("all keys answer", meters, |shared, index| {
            shared.meters[index].visit(&shared.clients, true);
        });
    }

    /// Stops the clients, waits for tells and timers, and checks that each stored and each served
    /// balance is exactly what the answers imply. Returns the balances.
    pub fn audit(&mut self, tables: &impl Tables) -> Balances {
        self.stop();
        self.wait_until("all tells and timers are handled", || {
            (tables.rows("SELECT key FROM zctor_messages LIMIT 1")).is_empty()
        });
        let dead = tables.rows("SELECT key || ': ' || error FROM zctor_dead_letters");
        assert!(dead.is_empty(), "the store has dead letters: {dead:?}");

        let (shared, stored) = (&self.shared, tables.balances());
        let mut expected = Balances::from([(SAVER.0.to_owned(), SAVER.1)]);
        expected.extend(shared.accounts.balances());
        expected.extend((shared.meters.iter()).map(|meter| (meter.name.clone(), meter.balance())));
        for sheets in &shared.sheets {
            expected.extend(sheets.balances(&shared.clients, &stored));
        }
        self.check();
        compare("stored", &stored, &expected);

        let accounts = expected.keys().cloned();
        let served = self.in_parallel("all accounts answer", accounts, |shared, account| {
            let response = (shared.clients).send(&Request::get(format!("/accounts/{account}")));
            let cents = response.number();
            (account, cents.unwrap_or_else(|| panic!("{response:?}")))
        });
        compare("served", &served.into_iter().collect(), &expected);
        println!(
            "{} balances are exact after {}",
            expected.len(),
            self.summary()
        );
        expected
    }

    /// Returns the counts of the requests.
    pub fn summary(&self) -> String {
        let counts = self.shared.clients.counts.lock().unwrap();
        Vec::from_iter(counts.iter().map(|(what, count)| format!("{count} {what}"))).join(", ")
    }

    fn check(&self) {
        self.shared.clients.balancer.check_alive();
        let mut problems = self.shared.clients.problems.lock().unwrap().clone();
        problems.truncate(10);
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }

    fn in_parallel<T: Send + 'static, R: Send + 'static>(
        &self,
        what: &str,
        items: impl IntoIterator<Item = T>,
        work: fn(&Shared, T) -> R,
    ) -> Vec<R> {
        let spawn = |item| {
            let shared = Arc::clone(&self.shared);
            thread::spawn(move || work(&shared, item))
        };
        self.join(what, items.into_iter().map(spawn).collect())
    }

    fn join<R>(&self, what: &str, threads: Vec<JoinHandle<R>>) -> Vec<R> {
        self.wait_until(what, || threads.iter().all(JoinHandle::is_finished));
        let results = threads.into_iter().map(JoinHandle::join);
        Vec::from_iter(results.map(|result| result.expect("a client has panicked")))
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.shared.is_stopping.store(true, Relaxed);
        self.shared.clients.is_abandoned.store(true, Relaxed);
    }
}

/// Panics unless the balances are equal. An account without a row has 0 cents.
fn compare(source: &str, found: &Balances, expected: &Balances) {
    let cents = |balances: &Balances, account| i128::from(*balances.get(account).unwrap_or(&0));
    let accounts = BTreeSet::from_iter(found.keys().chain(expected.keys()));
    let errors = (accounts.into_iter())
        .map(|account| (account, cents(found, account) - cents(expected, account)));
    let wrong = Vec::from_iter(errors.filter(|(_, error)| *error != 0));
    assert!(
        wrong.is_empty(),
        "{source} balances are wrong by these cents: {wrong:?}"
    );
}
