//! Explorations: watchers on all nodes, while the nodes, the network and the database fail.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::sim::SimSystem;
use zctor::{AskError, System};

use crate::account::{AccountState, Entry, Order};
use crate::nodes::bank::{Bank, Role};
use crate::nodes::faults::{explore_scenario, settle};
use crate::nodes::fleet::on_fleet;
use crate::nodes::troubles::Trouble::{self, *};
use crate::{MS, SECOND};

const ROUNDS: u32 = 4;
const CALLS: u32 = 10;

/// The time in which each watcher has the latest value, once the shards and the stored messages have settled.
const BOUND: Duration = Duration::from_secs(3);

/// If two owners in a row are lost during its first run, a watch is suspected of crashing them, and pauses for a
/// minute. Its node then tries it again within 10 s, and both clocks may be slow.
const BOUND_OF_SUSPECTS: Duration = Duration::from_secs(100);

type Log = Vec<Entry>;

struct Watcher {
    /// An index into the keys of the bank.
    key: usize,
    system: System,
    /// The stored log at its start, and then each item. None is an error.
    seen: Arc<Mutex<Vec<Option<Log>>>>,
    /// Its last item has said that it is paused as a suspect.
    is_suspect: Arc<AtomicBool>,
}

impl Watcher {
    async fn start(bank: &Arc<Bank>, key: usize) -> Watcher {
        let process = bank.any_process().await;
        let seen = Arc::new(Mutex::new(vec![Some(
            bank.stored_states()[key].log.clone(),
        )]));
        let mut watch = process.accounts.watch(bank.keys[key]).read();
        let (items, pause) = (
            bank.pick(&[1, 3, u32::MAX, u32::MAX]),
            bank.pick(&[0, 0, 300]) * MS,
        );
        let (noted, system) = (Arc::clone(&seen), process.system.clone());
        let is_suspect = Arc::new(AtomicBool::new(false));
        let (suspected, bank) = (Arc::clone(&is_suspect), Arc::downgrade(bank));
        process.node.spawn(async move {
            for _ in 0..items {
                let item = watch.next().await;
                let is_pause = matches!(&item, Some(Err(error)) if error.to_string().contains("ended repeatedly"));
                // An outage and a pause are different errors, so one may follow the other.
                let is_other_error = suspected.swap(is_pause, SeqCst) != is_pause;
                let item = match item {
                    Some(Err(AskError::Unavailable { .. })) if is_other_error && noted.lock().unwrap().last() == Some(&None) => continue,
                    Some(Ok(state)) => Some(state.log),
                    Some(Err(AskError::Unavailable { .. })) => None,
                    Some(Err(error)) => panic!("{error}"),
                    None => return assert!(system.is_shutting_down() || system.has_ended()),
                };
                if let (Some(log), Some(bank)) = (&item, bank.upgrade()) {
                    // The history would not show a value that has come early, and is committed later.
                    let stored = &bank.stored_states()[key].log;
                    let is_early =
                        !stored.is_empty() && log.len() > stored.len() && log.starts_with(stored);
                    assert!(
                        !is_early || bank.is_restoring.load(SeqCst),
                        "not committed yet: {log:?}"
                    );
                }
                noted.lock().unwrap().push(item);
                system.sleep(pause).await;
            }
        });
        Watcher {
            key,
            system: process.system,
            seen,
            is_suspect,
        }
    }

    fn is_current(&self, states: &[AccountState]) -> bool {
        let has_left = self.system.has_ended() || Arc::strong_count(&self.seen) == 1;
        let seen = self.seen.lock().unwrap();
        has_left || matches!(&seen[..], [_, .., Some(log)] if *log == states[self.key].log)
    }

    /// Checks that its values were committed in this order, and none before its start.
    fn check(&self, mut committed: &[Log]) {
        let seen = self.seen.lock().unwrap();
        assert!(
            seen[1..].windows(2).all(|pair| pair[0] != pair[1]),
            "an item is repeated: {seen:?}"
        );
        for log in seen.iter().flatten() {
            let position = committed.iter().position(|other| other == log);
            committed =
                &committed[position.unwrap_or_else(|| panic!("old or not committed: {log:?}"))..];
        }
    }
}

/// Returns each log that a key has had, across its deletions.
fn history(states: &[AccountState], key: usize) -> Vec<Log> {
    let inherited = states.last().unwrap().inherited.get(&states[key].key);
    let mut logs = vec![Log::new()];
    for entry in inherited.into_iter().flatten().chain(&states[key].log) {
        logs.push(match entry {
            Entry::Call(_, Order::Close) => Log::new(),
            entry => [&logs[logs.len() - 1], std::slice::from_ref(entry)].concat(),
        });
    }
    logs
}

/// Makes calls, watchers and trouble. Then no call follows, so a missed change stays visible.
async fn round(bank: &Arc<Bank>, round: u32, troubles: &[Trouble], watchers: &mut Vec<Watcher>) {
    let (fleet, mut made) = (&bank.fleet, Vec::new());
    // The lowest rate only delays.
    fleet
        .database
        .set_fault_rate(bank.pick(&[1e-9, 1e-9, 0.05, 0.2]));
    let (hot, longest) = (bank.pick(&[0, 1, 2]), bank.pick(&[3 * MS, 1_500 * MS]));
    for number in round * CALLS..(round + 1) * CALLS {
        let key = bank.pick(&[0, 1, 2, hot, hot, hot]);
        if let Some(order) = Order::random(&fleet.sim, bank.keys) {
            let process = bank.any_process().await;
            let call = process
                .accounts
                .get(bank.keys[key])
                .carry(number, order)
                .timeout(3 * SECOND);
            made.push(process.node.spawn(async { drop(call.await) }));
        }
        bank.pause(bank.pick(&[3 * MS, longest])).await;
        watchers.push(Watcher::start(bank, key).await);
        if fleet.sim.random().is_multiple_of(7) {
            let (bank, trouble) = (Arc::clone(bank), bank.pick(troubles));
            let trouble = async move { drop(bank.make_trouble(trouble, bank.keys[key]).await) };
            made.push(fleet.sim.node("clients").spawn(trouble));
        }
    }
    for task in made {
        // A call ends with its node.
        let _ = task.await;
    }
    fleet.database.set_fault_rate(0.0);
    until_current(bank, watchers).await;
}

async fn until_current(bank: &Bank, watchers: &[Watcher]) {
    settle(bank).await;
    let are_current = |or_suspect: bool| {
        let states = bank.stored_states();
        let is_excused = |watcher: &Watcher| or_suspect && watcher.is_suspect.load(SeqCst);
        watchers
            .iter()
            .all(|it| it.is_current(&states) || is_excused(it))
    };
    let (fleet, what) = (&bank.fleet, "each watcher has the latest value");
    fleet.until(what, BOUND, || are_current(true)).await;
    fleet
        .until(what, BOUND_OF_SUSPECTS, || are_current(false))
        .await;
}

async fn scenario(sim: SimSystem, troubles: &[Trouble]) {
    let (bank, mut watchers) = (Arc::new(Bank::new(&sim)), Vec::new());
    for role in [Role::Host, Role::Host, Role::Host, Role::Caller] {
        bank.start(&bank.new_machine(), role).await;
    }
    let mut backups = Vec::new();
    for number in 0..ROUNDS {
        if number == ROUNDS - 1 {
            bank.is_restoring.store(true, SeqCst);
            bank.fleet.database.restore(&bank.pick(&backups));
            until_current(&bank, &watchers).await;
            bank.is_restoring.store(false, SeqCst);
            for watcher in &watchers {
                // Its values are in order again from here on.
                let restored = Some(bank.stored_states()[watcher.key].log.clone());
                *watcher.seen.lock().unwrap() = vec![restored; 2];
            }
        }
        backups.push(bank.fleet.database.copy());
        round(&bank, number, troubles, &mut watchers).await;
        let states = bank.stored_states();
        watchers
            .iter()
            .for_each(|watcher| watcher.check(&history(&states, watcher.key)));
    }
}

fn explore(troubles: &'static [Trouble]) {
    explore_scenario(10, move |sim| scenario(sim, troubles));
}

#[test]
fn watchers_get_committed_values_in_order_while_nodes_come_and_go() {
    explore(&[Kill, Shutdown, Visit, EndActor]);
}

#[test]
fn watchers_get_committed_values_in_order_through_freezes_and_partitions() {
    explore(&[
        Freeze,
        Freeze,
        CutOff,
        CutOff,
        Unplug,
        Separate,
        Isolate,
        BreakConnections,
        Outage,
    ]);
}

/// A later change would hide a missed one, so the explorations above seldom see this race.
#[test]
fn last_change_during_the_run_of_a_query_reaches_its_watcher() {
    on_fleet(async |fleet| {
        let host = fleet.host("a").await;
        for key in (0..50).map(|key| key.to_string()) {
            let notebook = host.notebooks.get(&key);
            notebook.append(1).await.unwrap();
            // While this commit is under way, the query and the last change can gather in one batch.
            let second = notebook.append(2).send();
            let watch = host.notebooks.watch(&key).lines();
            let complete = watch.until(|lines| lines.len() == 3).timeout(BOUND);
            let complete = host.node.spawn(complete);
            let pause = Duration::from_micros(fleet.sim.random() % 2_000);
            fleet.sleep(pause).await;
            notebook.append(3).await.unwrap();
            second.await.unwrap();
            complete.await.unwrap().unwrap();
        }
    });
}
