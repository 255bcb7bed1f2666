//! Explores the chain of batches in flight: the real writer, a hostile network and the database in memory.

mod ledger;
mod network;

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use zctor::extend::guard::lock;
use zctor::extend::{Services, ShutdownPhase};
use zctor::sim::Sim;

use self::ledger::Entry;
use self::network::{Hostile, on_purpose};
use super::clock::Clock;
use super::fencing::LARGE_BATCH;
use super::hook::CommitHook;
use super::shared::Engine;
use super::tenure::{OwnedShards, Term};
use super::transaction::{Chain, Transaction};
use super::writer;
use crate::backend::memory::Memory;
use crate::backend::records::{Address, StateRow, Write};
use crate::backend::roster::Change;
use crate::base::error::StoreError;
use crate::base::time::WallTime;

#[derive(Clone, Copy, PartialEq)]
enum Call {
    Command,
    Large,
    Bad,
    /// A command that also changes the roster.
    Change,
    Query,
    Barrier,
}

struct Node {
    sim: Sim,
    network: Arc<Hostile>,
    engine: Arc<Engine>,
    term: Arc<Term>,
    /// The chain of each key, and its last command.
    keys: [(Arc<Chain>, Option<usize>); 4],
}

impl Node {
    fn start(seed: u64, faults: u64) -> Node {
        Node::on(Sim::builder(seed).quiet().build(), faults)
    }

    fn on(sim: Sim, faults: u64) -> Node {
        let system = sim.system();
        let mut memory = Memory::new(system.for_services(), Arc::default());
        let session = lock(&memory.tables).join(WallTime(0));
        let network = Hostile::new(memory.clone(), faults);
        memory.network = Some(network.clone());
        let (term, owned) = (Term::new(session.node), OwnedShards::default());
        let engine = Arc::new(Engine::new(
            system,
            Box::new(memory),
            &session,
            owned,
            Clock::Wall,
        ));
        let shutdown = system.shutdown_hook(ShutdownPhase::Replicas, String::new());
        let hooks: [Arc<dyn CommitHook>; 1] = [network.ledger.clone()];
        let (its_engine, its_term) = (Arc::clone(&engine), Arc::clone(&term));
        engine
            .system
            .spawn(async move { writer::run(its_engine, its_term, &hooks, shutdown).await });
        let keys = std::array::from_fn(|_| (Chain::of(&term), None));
        Node {
            sim,
            network,
            engine,
            term,
            keys,
        }
    }

    fn is_revoked(&self) -> bool {
        self.network.stored_fence(self.term.node).is_revoked
    }

    /// Revokes all fences, and returns a new one.
    fn take_over(&self) -> Arc<Term> {
        self.network.deliver_strays(50);
        Term::new(lock(&self.network.database.tables).join(WallTime(0)).node)
    }

    /// Ends the term as a node does that has found itself on a former primary.
    fn abandon(&self) {
        *lock(&self.network.abandoned) = Some(self.term.node);
        let _ = self.term.end.set(on_purpose());
    }

    fn rejoin_if_ended(&mut self) {
        if self.term.has_ended() {
            let has_cause =
                self.is_revoked() || *lock(&self.network.abandoned) == Some(self.term.node);
            lock(&self.network.ledger).check(has_cause, "a node knows its own fence");
            self.term = self.take_over();
            self.engine.begin_term(Arc::clone(&self.term));
        }
    }

    fn submit(&mut self, key: usize, call: Call) {
        let has_state = call != Call::Barrier;
        let is_stale = has_state && self.is_revoked();
        let (chain, last) = &mut self.keys[key];
        if chain.is_broken() {
            (*chain, *last) = (Chain::of(&self.term), None);
        }
        let entries = &mut lock(&self.network.ledger).entries;
        let (id, is_command) = (entries.len(), has_state && call != Call::Query);
        entries.push(Entry {
            base: last.filter(|_| has_state),
            is_command,
            is_bad: call == Call::Bad,
            is_stale,
            ..Entry::default()
        });
        let mut writes =
            Vec::from_iter((call == Call::Change).then_some(Write::Change(Change::Recorded)));
        if is_command {
            let json = "0"
                .repeat(if call == Call::Large { LARGE_BATCH } else { 1 })
                .into();
            let address = Address::new("K", format!("{id:06}"));
            writes.push(Write::State(address, Some(StateRow { version: 0, json })));
            *last = Some(id);
        }
        let network = Arc::clone(&self.network);
        let then = move |outcome| lock(&network.ledger).settle(id, &outcome, network.seen.mark());
        assert!(!self.engine.is_closed(), "the writer has ended");
        self.engine
            .submit(Transaction::new(has_state.then_some(&*chain), writes, then));
    }

    fn wait(&self, millis: u64) {
        self.sim.advance(Duration::from_millis(millis));
        assert_eq!(lock(&self.network.ledger).violation, None);
    }

    fn open(&self) -> usize {
        let ledger = lock(&self.network.ledger);
        ledger.entries.len() - ledger.settled
    }
}

/// Returns the rare situations that have occurred.
fn explore(seed: u64) -> BTreeSet<&'static str> {
    println!("ZCTOR_SIM_SEED={seed}");
    let mut node = Node::start(seed, [5, 25, 50][seed as usize % 3]);
    let network = Arc::clone(&node.network);
    for _ in 0..25 {
        for _ in 0..=network.below(10) {
            let call = match network.below(40) {
                0 | 1 => Call::Large,
                2 => Call::Bad,
                3 => Call::Change,
                4..7 => Call::Barrier,
                7..16 => Call::Query,
                _ => Call::Command,
            };
            node.submit(network.below(4) as usize, call);
            node.wait(network.below(5));
            match network.below(100) {
                0 => drop(node.take_over()),
                1 => node.abandon(),
                2..40 => node.rejoin_if_ended(),
                _ => {}
            }
        }
        node.wait(600_000);
        assert_eq!(node.open(), 0, "each transaction gets an outcome");
    }
    network.faults.store(0, Relaxed);
    // The first command may find the fence revoked, and the second its state outdated.
    for _ in 0..3 {
        network.deliver_strays(100);
        node.submit(0, Call::Command);
        node.wait(1_000);
        node.rejoin_if_ended();
    }
    let ledger = lock(&network.ledger);
    assert_eq!(
        ledger.entries.last().unwrap().is_ok,
        Some(true),
        "work continues"
    );
    let stored = ledger
        .entries
        .iter()
        .filter(|it| it.is_command && it.is_ok == Some(true));
    assert_eq!(
        lock(&network.database.tables).rows.states.len(),
        stored.count()
    );
    ledger.met.clone()
}

#[test]
fn batches_in_flight_land_exactly_as_their_outcomes_say() {
    if let Ok(seed) = std::env::var("ZCTOR_SIM_SEED") {
        explore(seed.trim().parse().expect("a number"));
        return;
    }
    let is_long = std::env::var_os("ZCTOR_LONG_TESTS").is_some();
    let met = BTreeSet::from_iter((0..if is_long { 1_000 } else { 100 }).flat_map(explore));
    let expected = [
        "a commit after heartbeats",
        "a follower after a takeover",
        "a follower that is early",
        "a follower that lands",
        "a jump",
        "a refusal",
        "a stray follower that lands",
    ];
    assert_eq!(met, expected.into());
}

#[test]
fn stream_of_queries_in_an_outage_gets_its_errors() {
    let mut node = Node::start(0, 100);
    for _ in 0..2_000 {
        node.submit(0, Call::Query);
        node.wait(1);
        assert!(node.open() < 500, "queries pile up");
    }
}

#[test]
fn commit_after_the_leave_of_its_node_reports_no_takeover() {
    for seed in 0..50 {
        let node = Node::start(seed, 30);
        let commit = |change| {
            let stored = node.engine.commit(None, vec![Write::Change(change)]);
            node.sim.block_on(stored).unwrap().map_err(StoreError::from)
        };
        // The outcome of some of these is unknown at first.
        while commit(Change::Leave).is_err() {}
        node.network.faults.store(0, Relaxed);
        // One of those faults may still be reported.
        let reported = || format!("{:?}", node.engine.meters.error());
        let before = reported();
        let error = commit(Change::Beat).unwrap_err();
        assert!(error.to_string().contains("has left"), "{seed}: {error}");
        assert_eq!(reported(), before, "{seed}");
        let reported = node.engine.meters.error();
        assert!(!reported.is_some_and(|it| it.is_lost_fence()), "{seed}");
    }
}

#[test]
fn failed_read_is_logged_unless_the_system_shuts_down() {
    // The log is stderr, so the test runs itself in another process.
    const IS_CHILD: &str = "ZCTOR_TEST_CHILD";
    if std::env::var_os(IS_CHILD).is_none() {
        let mut child = Command::new(std::env::current_exe().unwrap());
        child.arg("failed_read_is_logged").env(IS_CHILD, "yes");
        let output = child.output().unwrap();
        let log = String::from_utf8(output.stderr).unwrap();
        let counts = ["while running", "at the end"].map(|text| log.matches(text).count());
        assert_eq!((output.status.success(), counts), (true, [2, 0]), "{log}");
        return;
    }
    for note in [Engine::note_scan, Engine::note_load] {
        let [running, ended] = [0, 1].map(|seed| Node::on(Sim::new(seed), 0));
        let failed = StoreError::unavailable;
        note(&running.engine, Some(&failed("while running")));
        let shutdown = ended.sim.system().shutdown();
        ended.sim.block_on(shutdown).unwrap().unwrap();
        note(&ended.engine, Some(&failed("at the end")));
    }
}
