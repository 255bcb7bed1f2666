//! Explorations: each healthy message is handled within a bounded time, while others are slow, keep
//! failing, or end their nodes.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use zctor::sim::{Schedule, Sim, SimSystem};
use zctor_durable::prelude::*;

use super::fleet::Fleet;
use crate::account::pick;
use crate::notebook::Step::{self, *};
use crate::notebook::{Notebook, NotebookState, World, slow, tell, timer};
use crate::support::{rounds, within};
use crate::{MINUTE, MS, SECOND};

const NODES: [&str; 3] = ["one", "two", "three"];
const SENDERS: [&str; 4] = ["ann", "bob", "yan", "zoe"];
const HEALTHY: [&str; 3] = ["h1", "h2", "h3"];
const MESSAGES: u32 = 40;

/// The time of a slow handler.
const SLOW: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq)]
enum Trouble {
    /// Only slow and failing neighbours.
    Neighbours,
    /// Links break or fall silent, which loses notices of new tells.
    Links,
    /// Nodes leave and return, which moves the shards.
    Restarts,
    FatalMessage,
}

struct Service {
    fleet: Fleet,
    world: Arc<World>,
    nodes: Mutex<BTreeMap<&'static str, (Store, Durable<Notebook>)>>,
}

impl Service {
    /// Runs a node, and starts it again whenever it ends.
    async fn supervise(self: Arc<Self>, name: &'static str) {
        loop {
            let cluster = self.fleet.cluster(name).await;
            let (database, world) = (self.fleet.database.clone(), Arc::clone(&self.world));
            let system = cluster.system().clone();
            let started = self.fleet.sim.node(name).spawn(async move {
                let store = database.join(&cluster).await.ok()?;
                let builder = Notebook::durable_builder().resource(world);
                let notebooks = builder.build(&store, |_| NotebookState::default());
                Some((store, notebooks.await.ok()?))
            });
            match started.await.flatten() {
                Some(node) => drop(self.nodes.lock().unwrap().insert(name, node)),
                None => self.fleet.sim.node(name).kill(),
            }
            while !system.has_ended() {
                self.fleet.sleep(100 * MS).await;
            }
            self.fleet.dawdle().await;
        }
    }

    /// Repeats a call through random nodes until it succeeds.
    async fn run(&self, key: &str, steps: Vec<Step>) {
        let id = self.fleet.sim.random();
        loop {
            let name = pick(&self.fleet.sim, &NODES);
            let node = self.nodes.lock().unwrap().get(name).cloned();
            if let Some((_, notebooks)) = node {
                let call = notebooks.get(key).run(steps.clone()).id(id).timeout(SECOND);
                if let Some(Ok(_)) = self.fleet.sim.node(name).spawn(call).await {
                    return;
                }
            }
            self.fleet.sleep(50 * MS).await;
        }
    }

    /// Reads the database, so that no node notices.
    fn lines(&self, key: &str) -> Vec<u32> {
        let state = self.fleet.database.state("Notebook", key);
        let state = state.map(|json| serde_json::from_str::<serde_json::Value>(&json).unwrap());
        state.map_or_else(Vec::new, |state| {
            serde_json::from_value(state["lines"].clone()).unwrap()
        })
    }

    async fn make_trouble(&self, trouble: Trouble) {
        let (sim, name) = (&self.fleet.sim, pick(&self.fleet.sim, &NODES));
        let other = sim.node(pick(sim, &NODES));
        match trouble {
            Trouble::Links if other.name() != name => {
                let route = sim.node(name).route_to(&other);
                route.silence();
                self.fleet.sleep(pick(sim, &[20 * MS, 2 * SECOND])).await;
                if pick(sim, &[true, false]) {
                    route.cut();
                }
                route.heal();
            }
            Trouble::Restarts if sim.node(name).is_alive() => {
                let system = self.fleet.system(name);
                sim.node(name)
                    .spawn(async move { drop(system.shutdown().await) });
                self.fleet.sleep(3 * SECOND).await;
            }
            _ => {}
        }
    }
}

async fn scenario(sim: SimSystem, trouble: Trouble, bound: Duration) {
    let service = Arc::new(Service {
        fleet: Fleet::new(sim.clone()),
        world: Arc::default(),
        nodes: Mutex::default(),
    });
    let (fleet, clients, killer) = (&service.fleet, sim.node("clients"), sim.clone());
    let kill = move |system: &zctor::System| killer.node(system.name()).kill();
    service.world.kill.get_or_init(|| Box::new(kill));
    // The lowest rate only delays.
    fleet.database.set_fault_rate(1e-12);
    for name in NODES {
        clients.spawn(Arc::clone(&service).supervise(name));
    }
    fleet
        .until("all nodes run", MINUTE, || {
            service.nodes.lock().unwrap().len() == 3
        })
        .await;
    fleet.until_even("Notebook", &NODES).await;

    // The names of these senders sort first. Each slow key has work for longer than the test lasts.
    let mut neighbours =
        Vec::from_iter((0..600).map(|number| slow(["s1", "s2"][number % 2], SLOW, &[])));
    neighbours.extend(
        HEALTHY
            .iter()
            .flat_map(|key| [tell(key, &[Fail]), tell(key, &[])]),
    );
    service.run("a-neighbour", neighbours).await;
    let troubled = Arc::clone(&service);
    let troubles = clients.spawn(async move {
        for _ in 0..4 {
            troubled.fleet.dawdle().await;
            troubled.make_trouble(trouble).await;
        }
    });

    let mut checks = Vec::new();
    for line in 0..MESSAGES {
        fleet.sleep(pick(&sim, &[MS, 20 * MS, 600 * MS])).await;
        if trouble == Trouble::FatalMessage && line == 5 {
            let fatal = [tell(HEALTHY[0], &[Crash]), timer("fatal", SECOND, &[Crash])];
            service.run("a-culprit", vec![pick(&sim, &fatal)]).await;
        }
        let (sender, receiver) = (pick(&sim, &SENDERS), pick(&sim, &HEALTHY));
        // A slow key may have begun a handler, and its backlog gets one more turn.
        let (key, step, delay) = match sim.random() % 5 {
            0 => (sender, Later(300 * MS, vec![Write(line)]), 300 * MS),
            1 => ("s1", tell("s1", &[Write(line)]), 3 * SLOW),
            _ => (receiver, tell(receiver, &[Write(line)]), Duration::ZERO),
        };
        service.run(sender, vec![step]).await;
        let service = Arc::clone(&service);
        checks.push((
            sender,
            key,
            clients.spawn(async move {
                service.fleet.sleep(delay + bound).await;
                service.lines(key).contains(&line)
            }),
        ));
    }
    let mut lanes = BTreeMap::<_, Vec<u32>>::new();
    for ((sender, key, check), line) in checks.into_iter().zip(0..) {
        assert_eq!(
            check.await,
            Some(true),
            "{line} from {sender} to {key} is late"
        );
        lanes.entry((sender, key)).or_default().push(line);
    }
    troubles.await;
    for ((sender, key), sent) in lanes.into_iter().filter(|((sender, key), _)| sender != key) {
        let mut handled = service.lines(key);
        handled.retain(|line| sent.contains(line));
        assert_eq!(handled, sent, "from {sender} to {key}");
    }
    if trouble == Trouble::FatalMessage {
        fleet.sleep(40 * SECOND).await;
        let store = service.nodes.lock().unwrap()[NODES[0]].0.clone();
        let letters = store.dead_letters(None, 9).await.unwrap();
        let is_fatal =
            |key: &str, sender| key == "a-culprit" || sender == Some("Notebook/a-culprit");
        assert!(
            matches!(&letters[..], [only] if is_fatal(&only.key, only.sender.as_deref())),
            "{letters:?}"
        );
    }
    clients.kill();
    NODES.into_iter().for_each(|name| sim.node(name).kill());
}

fn explore(trouble: Trouble, bound: Duration) {
    let run = move |seed: u64| {
        let schedule = [Schedule::Random, Schedule::pct(3, 10_000)][seed as usize % 2];
        let builder = Sim::builder(seed).schedule(schedule).quiet();
        let sim = builder.time_limit(5 * MINUTE).build();
        let run = || sim.run(|sim| scenario(sim, trouble, bound)).unwrap();
        if catch_unwind(AssertUnwindSafe(run)).is_err() {
            panic!("seed {seed} fails; ZCTOR_SIM_SEED={seed} repeats it");
        }
    };
    within(30, move || match std::env::var("ZCTOR_SIM_SEED") {
        Ok(seed) => run(seed.trim().parse().expect("a number")),
        Err(_) => (0..1 + rounds(8)).for_each(run),
    });
}

#[test]
fn slow_and_failing_neighbours_delay_no_healthy_message() {
    explore(Trouble::Neighbours, 50 * MS);
}

#[test]
fn lost_notices_delay_a_tell_by_under_a_second() {
    explore(Trouble::Links, SECOND);
}

#[test]
fn moves_delay_a_message_by_a_few_seconds() {
    explore(Trouble::Restarts, 6 * SECOND);
}

#[test]
fn fatal_message_alone_becomes_a_dead_letter_and_others_continue() {
    explore(Trouble::FatalMessage, 15 * SECOND);
}
