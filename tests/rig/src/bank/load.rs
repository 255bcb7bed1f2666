//! [`Load`]: the threads of the clients, and the audit of their results.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::accounts::{Accounts, KINDS};
use super::balancer::Balancer;
use super::clients::{Attempts, Clients};
use super::meters::Meter;
use super::node::Node;
use super::sheets::Sheets;
use super::tables::{Balances, Tables};
use crate::http::Request;
use crate::{random, wait_for};

const METER_CLIENTS: u64 = 2;
/// The requests of each kind that are considered progress.
const PROGRESS: u64 = 3;
/// The requests that are open at a time while all accounts are asked.
const PARALLEL: usize = 32;
/// An account that no audit checks.
const SCRATCH: &str = "scratch";
/// The requests at the full pace after a wait. A fault usually follows a wait, and so meets these requests.
const BURST: u32 = 48;
/// The longest pause of a client after a burst.
const SLOW_PAUSE: Duration = Duration::from_millis(800);

/// The weight of a load.
#[derive(Clone, Copy)]
pub struct Pace {
    /// The clients that make deposits, transfers and timers. Four others check reads and calls
    /// without an idempotency key.
    pub clients: u64,
    /// The longest pause of a client between two requests, at the full pace.
    pub pause: Duration,
}

/// Clients that check each answer. Each wait fails as soon as one of them has seen a wrong answer, or
/// a node in service has exited.
///
/// The clients have their full pace during [`Load::wait_until`] and [`Load::progress`], and shortly
/// afterwards. Otherwise they slow down, because they would use a whole core while the nodes wait for a timeout.
pub struct Load {
    pace: Pace,
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
}

struct Shared {
    clients: Clients,
    accounts: Accounts,
    meters: Vec<Meter>,
    sheets: [Sheets; 2],
    /// The sheets of [`Load::call_during`], with one call each.
    single_calls: Mutex<Vec<Arc<Sheets>>>,
    is_stopping: AtomicBool,
    /// The requests that are left before the clients slow down.
    burst: AtomicU32,
}

impl Shared {
    /// Counts a request, and returns the longest pause after it.
    fn next_pause(&self, pace: Pace) -> Duration {
        let counted = self
            .burst
            .try_update(Relaxed, Relaxed, |left| left.checked_sub(1));
        if counted.is_ok() {
            pace.pause
        } else {
            SLOW_PAUSE
        }
    }
}

impl Load {
    /// An account that no client changes after its first deposit, and its cents.
    pub const SAVER: (&str, u64) = ("saver", 1234);

    /// Starts clients on a store that has no accounts yet.
    pub fn start(balancer: &Balancer) -> Load {
        let pause = Duration::from_millis(40);
        Load::start_at(balancer, Pace { clients: 4, pause })
    }

    pub fn start_at(balancer: &Balancer, pace: Pace) -> Load {
        let shared = Arc::new(Shared {
            clients: Clients {
                balancer: balancer.clone(),
                ..Clients::default()
            },
            accounts: Accounts::default(),
            meters: Meter::all(),
            sheets: [0, 1].map(Sheets::new),
            single_calls: Mutex::default(),
            is_stopping: AtomicBool::new(false),
            burst: AtomicU32::new(0),
        });
        let threads = Vec::new();
        let mut load = Load {
            pace,
            shared,
            threads,
        };
        load.in_parallel(
            "the first deposit is made",
            [Load::SAVER],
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
        self.speed_up(BURST);
        for _ in 0..self.pace.clients {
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

    /// Keeps the full pace from now on, for a test that looks for races throughout.
    pub fn keep_full_pace(&self) {
        self.speed_up(u32::MAX);
    }

    fn speed_up(&self, requests: u32) {
        if self.shared.burst.fetch_max(requests, Relaxed) == 0 {
            self.wake_clients();
        }
    }

    fn wake_clients(&self) {
        for client in &self.threads {
            client.thread().unpark();
        }
    }

    fn add_client(&mut self, call: impl Fn(&Shared) + Send + 'static) {
        let shared = Arc::clone(&self.shared);
        let (pace, seed) = (self.pace, fastrand::u64(..));
        self.threads.push(thread::spawn(move || {
            // The seed of the test's thread then decides the requests too.
            fastrand::seed(seed);
            while !shared.is_stopping.load(Relaxed) {
                call(&shared);
                thread::park_timeout(shared.next_pause(pace).mul_f64(fastrand::f64()));
            }
        }));
    }

    /// Waits for the open requests, and sends no more.
    pub fn stop(&mut self) {
        self.shared.is_stopping.store(true, Relaxed);
        self.wake_clients();
        let threads = std::mem::take(&mut self.threads);
        self.join("all requests are answered", threads);
    }

    /// Waits for a condition that the clients' requests bring about.
    #[track_caller]
    pub fn wait_until(&self, what: &str, mut condition: impl FnMut() -> bool) {
        self.wait_slowly_until(what, || {
            self.speed_up(BURST);
            condition()
        });
    }

    /// Waits for a condition that needs only time, and lets the clients slow down.
    #[track_caller]
    pub fn wait_slowly_until(&self, what: &str, mut condition: impl FnMut() -> bool) {
        wait_for(what, || {
            self.check();
            if condition() {
                return Ok(());
            }
            let attempts = self.shared.clients.attempts.lock().unwrap();
            let failure = attempts.failed.last();
            Err(format!("{}; the last failure: {failure:?}", self.summary()))
        });
        self.check();
    }

    /// Waits until deposits, transfers and timers are applied, beyond those that were under way.
    #[track_caller]
    pub fn progress(&self) {
        self.wait_for_more(self.pace.clients + PROGRESS);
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
        self.visit_all_meters(true);
    }

    /// Reads the keys of [`Load::visit_all_shards`], so that their owners have them in memory.
    pub fn read_all_shards(&self) {
        self.visit_all_meters(false);
        self.speed_up(BURST);
    }

    fn visit_all_meters(&self, writes: bool) {
        let visits = (0..self.shared.meters.len()).map(|index| (index, writes));
        self.in_parallel("all keys answer", visits, |shared, (index, writes)| {
            shared.meters[index].visit(&shared.clients, writes);
        });
    }

    /// Sends reads and deposits for the keys of [`Load::visit_all_shards`] to a frozen node, thaws
    /// it, and checks that no answer is stale. Returns how many it has answered, and of how many.
    pub fn thaw_with_queued_requests(&self, node: &Node) -> (usize, usize) {
        let plan = |meter: &Meter| meter.plan(fastrand::u8(..10) < 3);
        let visits = Vec::from_iter(self.shared.meters.iter().map(plan));
        let calls = Vec::from_iter(
            visits
                .iter()
                .map(|visit| visit.request.send_to(node.endpoint.address)),
        );
        self.speed_up(BURST);
        node.thaw();
        let queued = visits.into_iter().zip(calls).enumerate();
        let what = "the queued requests are answered";
        let answered = self.in_parallel(what, queued, |shared, (index, (visit, call))| {
            let first = call.response();
            shared.clients.check_for_password(&first);
            let is_answer = first.is_answer();
            shared.meters[index].finish(&shared.clients, visit, first);
            usize::from(is_answer)
        });
        (answered.iter().sum(), answered.len())
    }

    /// Makes calls without an idempotency key to new accounts, and runs `fault` while they are open.
    pub fn call_during(&self, calls: usize, fault: impl FnOnce()) {
        let call = |_| {
            let mut all = self.shared.single_calls.lock().unwrap();
            let sheets = Arc::new(Sheets::new(self.shared.sheets.len() + all.len()));
            all.push(Arc::clone(&sheets));
            let shared = Arc::clone(&self.shared);
            thread::spawn(move || sheets.call(&shared.clients))
        };
        let threads = (0..calls).map(call).collect();
        fault();
        self.join("the calls have ended", threads);
    }

    /// Starts only one client, which writes to an account that no audit checks, until [`Load::stop`].
    pub fn resume_unchecked(&mut self) {
        assert!(self.threads.is_empty(), "the clients still run");
        self.shared.is_stopping.store(false, Relaxed);
        let shared = Arc::clone(&self.shared);
        self.threads.push(thread::spawn(move || {
            let request = Request::post(format!("/accounts/{SCRATCH}/deposit/1"));
            while !shared.is_stopping.load(Relaxed) {
                shared.clients.send_once(&request);
                thread::sleep(Duration::from_millis(20));
            }
        }));
    }

    /// Returns the attempts since the start, or since [`Load::forget_attempts`].
    pub fn attempts(&self) -> Attempts {
        self.shared.clients.attempts.lock().unwrap().clone()
    }

    pub fn forget_attempts(&self) {
        *self.shared.clients.attempts.lock().unwrap() = Attempts::default();
    }

    /// Stops the clients, waits for tells and timers, and checks that each stored and each served
    /// balance is exactly what the answers imply. Returns the balances.
    pub fn audit(&mut self, tables: &impl Tables) -> Balances {
        let expected = self.settle(tables);
        self.check_served(&expected);
        let (accounts, summary) = (expected.len(), self.summary());
        println!("{accounts} balances are exact after {summary}");
        expected
    }

    /// Does the part of [`Load::audit`] that needs no node.
    pub fn settle(&mut self, tables: &impl Tables) -> Balances {
        self.stop();
        self.wait_until("all tells and timers are handled", || {
            (tables.rows("SELECT key FROM zctor_messages LIMIT 1")).is_empty()
        });
        let dead = tables.rows("SELECT key || ': ' || error FROM zctor_dead_letters");
        assert!(dead.is_empty(), "the store has dead letters: {dead:?}");

        let (shared, mut stored) = (&self.shared, tables.balances());
        stored.remove(SCRATCH);
        let mut expected = Balances::from([(Load::SAVER.0.to_owned(), Load::SAVER.1)]);
        expected.extend(shared.accounts.balances());
        expected.extend((shared.meters.iter()).map(|meter| (meter.name.clone(), meter.balance())));
        let single_calls = shared.single_calls.lock().unwrap().clone();
        for sheets in (shared.sheets.iter()).chain(single_calls.iter().map(Arc::as_ref)) {
            expected.extend(sheets.balances(&shared.clients, &stored));
        }
        self.check();
        compare("stored", &stored, &expected);
        expected
    }

    /// Reads these accounts through the nodes, and checks their balances.
    pub fn check_served(&self, expected: &Balances) {
        let read = |account: &str| Request::get(format!("/accounts/{account}"));
        compare("served", &self.ask_all(expected, read), expected);
    }

    /// Deposits to each of these accounts, and checks the answers. The next audit does not expect
    /// the deposits, so the caller must undo them by a restore.
    pub fn deposit_to_all(&self, balances: &Balances, cents: u64) {
        // One ID for all, because an ID belongs to its account.
        let id = random();
        let deposit =
            |account: &str| Request::post(format!("/accounts/{account}/deposit/{cents}")).id(&id);
        let mut expected = balances.clone();
        expected.values_mut().for_each(|balance| *balance += cents);
        compare("changed", &self.ask_all(balances, deposit), &expected);
    }

    fn ask_all(&self, accounts: &Balances, request: impl Fn(&str) -> Request) -> Balances {
        let requests =
            Vec::from_iter((accounts.keys()).map(|account| (account.clone(), request(account))));
        let shares = requests
            .chunks(requests.len().div_ceil(PARALLEL))
            .map(<[_]>::to_vec);
        let answers = self.in_parallel("all accounts answer", shares, |shared, share| {
            Vec::from_iter(share.into_iter().map(|(account, request)| {
                let response = shared.clients.send(&request);
                let cents = response.number();
                (
                    account,
                    cents.unwrap_or_else(|| panic!("{request:?} got {response:?}")),
                )
            }))
        });
        answers.into_iter().flatten().collect()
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
        self.wait_slowly_until(what, || threads.iter().all(JoinHandle::is_finished));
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
