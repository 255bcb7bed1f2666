//! Explorations: calls through all nodes, while the nodes, the network and the database fail.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use zctor::sim::{Schedule, Sim, SimSystem};
use zctor_durable::prelude::*;

use super::bank::{Bank, Role};
use super::troubles::Trouble::{self, *};
use crate::account::{AccountState, Order};
use crate::history::{self, Answer, Call};
use crate::support::{rounds, within};
use crate::{MINUTE, MS, SECOND};

const CALLS: u32 = 60;

/// Sends a command through some node, or a query if there is no order.
async fn attempt(bank: &Bank, key: &str, number: u32, order: Option<Order>, id: bool) -> Answer {
    let process = bank.any_process().await;
    let account = process.accounts.get(key);
    let limit = bank.pick(&[5 * MS, 500 * MS, 10 * SECOND, 10 * SECOND, 10 * SECOND]);
    let answer = process.node.spawn(async move {
        let Some(order) = order else {
            return account.read().timeout(limit).await.map(|state| state.log);
        };
        let ask = account.carry(number, order).timeout(limit);
        if id { ask.id(number).await } else { ask.await }
    });
    Answer::of(answer.await)
}

/// Makes a call. One with an ID is repeated until it succeeds.
async fn call(bank: Arc<Bank>, key: &'static str, number: u32) -> Call {
    let sim = &bank.fleet.sim;
    let order = Order::random(sim, bank.keys);
    let may_succeed = !matches!(order, None | Some(Order::Fail(_)));
    let has_id = may_succeed && bank.pick(&[true, false]);
    let (begun, mut retries) = (sim.steps(), 0);
    let answer = loop {
        let answer = attempt(&bank, key, number, order.clone(), has_id).await;
        if !has_id || matches!(answer, Answer::Log(_)) {
            break answer;
        }
        retries += 1;
        assert!(retries < 50, "call {number} never succeeds");
        bank.pause(retries * 100 * MS).await;
    };
    Call {
        key,
        number,
        is_query: order.is_none(),
        begun,
        ended: sim.steps(),
        answer,
    }
}

/// Starts calls in bursts. None waits for another, so they continue while some nodes hang.
async fn call_through_troubles(bank: &Arc<Bank>, troubles: &[Trouble]) -> Vec<Call> {
    let clients = bank.fleet.sim.node("clients");
    let (mut tasks, mut made) = (Vec::new(), Vec::new());
    let rarity = bank.pick(&[6, 15]);
    for number in 0..CALLS {
        bank.pause(bank.pick(&[4 * MS, 400 * MS])).await;
        let key = bank.pick(bank.keys);
        tasks.push(clients.spawn(call(Arc::clone(bank), key, number)));
        if bank.fleet.sim.random().is_multiple_of(rarity) {
            let (bank, trouble) = (Arc::clone(bank), bank.pick(troubles));
            made.push(clients.spawn(async move { bank.make_trouble(trouble, key).await }));
        }
    }
    let mut calls = Vec::new();
    for trouble in made {
        calls.extend(trouble.await.unwrap());
    }
    bank.fleet.database.set_fault_rate(0.0);
    for task in tasks {
        calls.push(task.await.unwrap());
    }
    calls
}

/// Waits until the nodes have shared the shards and handled all stored messages, without a request.
pub async fn settle(bank: &Bank) {
    let (fleet, processes) = (&bank.fleet, bank.processes());
    // Delayed commits and packets arrive.
    fleet.sleep(3 * SECOND).await;
    let hosts = processes.iter().filter(|it| it.role == Role::Host);
    let hosts = Vec::from_iter(hosts.map(|host| host.node.name()));
    fleet.until_even("Account", &hosts).await;
    let has_no_timer = |state: &AccountState| history::pending_timers(&state.log).is_empty();
    let is_quiet =
        || fleet.database.waiting_tells() == 0 && bank.stored_states().iter().all(has_no_timer);
    let what = "all tells and timers are handled";
    fleet.until(what, MINUTE, is_quiet).await;
}

async fn scenario(sim: SimSystem, troubles: &[Trouble]) {
    let bank = Arc::new(Bank::new(&sim));
    // The lowest rate only delays.
    let rate = bank.pick(&[1e-9, 1e-9, 0.03, 0.1]);
    for _ in 0..bank.pick(&[3, 3, 4]) {
        bank.start(&bank.new_machine(), Role::Host).await;
    }
    bank.start(&bank.new_machine(), Role::Caller).await;
    bank.fleet.database.set_fault_rate(rate);
    let calls = call_through_troubles(&bank, troubles).await;
    settle(&bank).await;
    let states = bank.stored_states();
    history::check(&calls, &states);
    for process in bank.processes() {
        for state in &states {
            let read = process.accounts.get(&state.key).read().timeout(10 * SECOND);
            assert_eq!(read.await.unwrap(), *state, "a state in memory is stale");
        }
    }
}

/// Does not use `Explorer`, whose search for a shorter run would take minutes.
fn run<F: Future<Output = ()>>(seed: u64, scenario: impl Fn(SimSystem) -> F) {
    let schedule = [Schedule::Random, Schedule::pct(3, 10_000)][seed as usize % 2];
    let builder = Sim::builder(seed).schedule(schedule).quiet();
    let sim = builder.time_limit(10 * MINUTE).build();
    let run = || sim.run(scenario).unwrap();
    if catch_unwind(AssertUnwindSafe(run)).is_err() {
        let steps = sim.steps();
        panic!("seed {seed} fails after {steps} steps; ZCTOR_SIM_SEED={seed} repeats it");
    }
}

/// Runs four seeds, and `more` in a long run.
pub fn explore_scenario<F: Future<Output = ()>>(
    more: u64,
    scenario: impl Fn(SimSystem) -> F + Send + 'static,
) {
    within(30, move || match std::env::var("ZCTOR_SIM_SEED") {
        Ok(seed) => run(seed.trim().parse().expect("a number"), scenario),
        Err(_) => (0..4 + rounds(more)).for_each(|seed| run(seed, &scenario)),
    });
}

fn explore(troubles: &'static [Trouble]) {
    explore_scenario(14, move |sim| scenario(sim, troubles));
}

#[test]
fn nodes_that_come_and_go_lose_and_repeat_nothing() {
    explore(&[Kill, Shutdown, Shutdown, Visit, Visit]);
}

#[test]
fn nodes_that_are_taken_over_alive_lose_and_repeat_nothing() {
    explore(&[Freeze, Freeze, CutOff, Unplug]);
}

#[test]
fn partitions_lose_and_repeat_nothing() {
    explore(&[Separate, Separate, Isolate, Exile, BreakConnections, Outage]);
}

#[test]
fn all_troubles_together_lose_and_repeat_nothing() {
    explore(&[
        Kill,
        Shutdown,
        Visit,
        Freeze,
        Separate,
        Isolate,
        BreakConnections,
        CutOff,
        Unplug,
        Outage,
        EndActor,
        StepClock,
    ]);
}
