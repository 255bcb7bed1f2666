//! Explorations: asks, jobs, deadlines, deletions and an operator's repairs, while commits fail and nodes come and go.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use zctor::sim::{Schedule, Sim, SimSystem};
use zctor_durable::prelude::*;
use zctor_durable::serde_json::{self, Value};

use super::planner::{ASKED, DELETED, FAILED, GAVE_UP, Plan, Planner, REPLIED, planners};
use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::nodes::fleet::Fleet;
use crate::notebook::Step::{Fail, FailIfBroken, Write};
use crate::notebook::{Notebook, NotebookState, World};
use crate::support::{rounds, within};
use crate::{MINUTE, MS, SECOND};

const PLANNERS: [&str; 3] = ["p", "q", "r"];
const NOTEBOOKS: [&str; 2] = ["m", "n"];
const PLANS: u32 = 50;

struct Firm {
    fleet: Fleet,
    /// With one name, the database is a file.
    names: &'static [&'static str],
    world: Arc<World>,
    site: Arc<Site>,
    running: BTreeMap<&'static str, (Store, Durable<Planner>)>,
    /// The tags that an operator has tried to discard, and whether that has certainly succeeded.
    discarded: Arc<Mutex<BTreeMap<u32, bool>>>,
}

impl Firm {
    fn pick<T: Clone>(&self, all: &[T]) -> T {
        all[self.fleet.sim.random() as usize % all.len()].clone()
    }

    async fn try_start(
        &self,
        name: &str,
    ) -> Result<(Store, Durable<Planner>), zctor_durable::StoreError> {
        let (fleet, node) = (&self.fleet, self.fleet.sim.node(name));
        if !node.is_alive() {
            node.restart();
        }
        let store = match self.names {
            [_] => fleet.database.open(&node.system()),
            _ => fleet.database.join(&fleet.cluster(name).await).await?,
        };
        let notebooks = Notebook::durable_builder().max_attempts(4).idle(SECOND);
        let notebooks = notebooks.resource(Arc::clone(&self.world));
        notebooks
            .build(&store, |_| NotebookState::default())
            .await?;
        let (site, workers) = (Arc::clone(&self.site), Workshop::worker_builder());
        let workers = workers.concurrency(3).max_attempts(4);
        workers.build(&store, WorkshopState { site, node }).await?;
        let planners = planners(&store, &self.world, true).await?;
        Ok((store, planners))
    }

    async fn start(&mut self, name: &'static str) {
        loop {
            match self.try_start(name).await {
                Ok(planners) => return drop(self.running.insert(name, planners)),
                Err(_) => self.fleet.sim.node(name).kill(),
            }
        }
    }

    fn random_plan(&self, tag: u32) -> Plan {
        let key = self.pick(&NOTEBOOKS).to_owned();
        let within = self.pick(&[None, None, Some(5 * MS), Some(500 * MS), Some(5 * SECOND)]);
        let time = self.pick(&[Duration::ZERO, 30 * MS, 4 * SECOND]);
        let ends = [
            End::Reply,
            End::Reply,
            End::Decline,
            End::Fail,
            End::FailIfBroken,
        ];
        let steps = [vec![], vec![], vec![FailIfBroken], vec![Fail]];
        match self.pick(&[0, 0, 0, 0, 1, 2, 2, 2, 2, 3]) {
            0 => Plan::Ask(
                tag,
                key,
                [vec![Write(tag)], self.pick(&steps)].concat(),
                within,
            ),
            1 => Plan::Decline(tag, key),
            2 => Plan::Job(tag, time, self.pick(&ends), within),
            _ => Plan::Delete,
        }
    }

    async fn make_trouble(&mut self) {
        let (name, fleet) = (self.pick(self.names), self.fleet.clone());
        let (node, time) = (fleet.sim.node(name), self.pick(&[SECOND, 8 * SECOND]));
        match self.pick(&[0, 0, 1, 1, 2, 3, 4]) {
            0 => node.kill(),
            1 => {
                // The database may be away.
                drop(node.system().shutdown().await);
                node.kill();
            }
            2 => {
                node.freeze();
                fleet.sleep(time).await;
                node.thaw();
            }
            3 => {
                fleet.database.set_down(true);
                fleet.sleep(time).await;
                fleet.database.set_down(false);
            }
            _ => self.running[name].1.get(self.pick(&PLANNERS)).kill(),
        }
        if !node.is_alive() {
            self.start(name).await;
        }
    }

    /// Retries or discards the newest requests of a planner, in the background.
    fn repair(&self) {
        let (name, key, discards) = (
            self.pick(self.names),
            self.pick(&PLANNERS),
            self.pick(&[true, false]),
        );
        let (store, discarded) = (self.running[name].0.clone(), Arc::clone(&self.discarded));
        drop(self.fleet.sim.node(name).spawn(async move {
            let mut report = store.inspect("Planner", key).await.unwrap_or_default();
            for request in report.asks.pop().into_iter().chain(report.jobs.pop()) {
                let json = request.json.unwrap();
                let tag = json
                    .split([':', ',', '}'])
                    .find_map(|word| word.parse().ok())
                    .unwrap();
                if !discards {
                    drop(store.retry(&request.id).await);
                    continue;
                }
                discarded.lock().unwrap().entry(tag).or_default();
                if matches!(store.discard(&request.id).await, Ok(true)) {
                    discarded.lock().unwrap().insert(tag, true);
                }
            }
        }));
    }

    fn lines(&self, notebook: &str) -> Vec<u32> {
        let state = self.fleet.database.state("Notebook", notebook);
        let state: Option<Value> = state.map(|json| serde_json::from_str(&json).unwrap());
        state.map_or(Vec::new(), |it| {
            serde_json::from_value(it["lines"].clone()).unwrap()
        })
    }

    /// Returns the outcome of each request that was committed, or None if its key was deleted first.
    fn outcomes(&self) -> BTreeMap<u32, Option<u32>> {
        let mut outcomes = BTreeMap::new();
        for planner in PLANNERS {
            let mut open = BTreeSet::new();
            for line in self.lines(&format!("ledger {planner}")) {
                let tag = line / 8;
                match line % 8 {
                    ASKED => assert!(open.insert(tag) && outcomes.insert(tag, None).is_none()),
                    DELETED => open.clear(),
                    outcome => {
                        assert!(open.remove(&tag), "{tag} has an outcome, but is not open");
                        outcomes.insert(tag, Some(outcome));
                    }
                }
            }
            assert!(open.is_empty(), "{open:?} have no outcome");
        }
        outcomes
    }

    /// Each plan comes with a time by which its call had ended, if that call has succeeded.
    fn check(&self, plans: &BTreeMap<u32, (Plan, Option<SystemTime>)>) {
        let written = NOTEBOOKS.map(|key| self.lines(key)).concat();
        let (outcomes, attempts) = (self.outcomes(), self.site.attempts());
        assert!(outcomes.len() > 5, "too little has happened");
        for (tag, (plan, stored_by)) in plans {
            let writes = written.iter().filter(|line| *line == tag).count();
            let attempts = Vec::from_iter(attempts.iter().filter(|it| it.tag == *tag));
            let Some(outcome) = outcomes.get(tag) else {
                assert!(
                    stored_by.is_none() || matches!(plan, Plan::Delete),
                    "{tag} is lost"
                );
                assert_eq!(
                    (writes, attempts.len()),
                    (0, 0),
                    "{tag} was never committed"
                );
                continue;
            };
            let discarded = self.discarded.lock().unwrap().get(tag).copied();
            let is_true = match (plan, *outcome) {
                (_, Some(GAVE_UP) | None) if discarded.is_some() && writes == 0 => true,
                _ if discarded == Some(true) => false,
                (Plan::Ask(..), Some(REPLIED)) | (Plan::Decline(..), Some(FAILED)) => writes == 1,
                (Plan::Ask(_, _, steps, within), Some(GAVE_UP)) => {
                    writes == 0 && (steps.len() > 1 || within.is_some())
                }
                (Plan::Ask(_, _, steps, None), None) if steps.len() == 1 => writes == 1,
                (Plan::Job(_, _, End::Reply | End::FailIfBroken, _), Some(REPLIED))
                | (Plan::Job(_, _, End::Decline, _), Some(FAILED)) => {
                    attempts.iter().any(|it| it.has_finished)
                }
                (Plan::Job(_, _, end, within), Some(GAVE_UP)) => {
                    within.is_some()
                        || matches!(end, End::Fail | End::FailIfBroken)
                        || attempts.len() > 4
                }
                (_, outcome) => outcome.is_none() && writes <= 1,
            };
            assert!(
                is_true,
                "{plan:?} has {outcome:?}, {writes} writes and {attempts:?}"
            );
            assert!(
                attempts.iter().all(|it| it.id == attempts[0].id),
                "{attempts:?}"
            );
            if let (Plan::Job(.., Some(within)), Some(stored_by)) = (plan, stored_by) {
                let is_in_time = attempts
                    .iter()
                    .all(|it| it.at <= *stored_by + *within + 10 * MS);
                assert!(is_in_time, "{plan:?} of {stored_by:?} has {attempts:?}");
            }
        }
    }
}

async fn scenario(sim: SimSystem, names: &'static [&'static str], has_operator: bool) {
    let mut firm = Firm {
        fleet: Fleet::new(sim.clone()),
        names,
        world: Arc::default(),
        site: Arc::default(),
        running: BTreeMap::new(),
        discarded: Arc::default(),
    };
    for name in names {
        firm.start(name).await;
    }
    firm.fleet
        .database
        .set_fault_rate(firm.pick(&[1e-9, 0.03, 0.1]));
    let (mut calls, mut plans) = (Vec::new(), BTreeMap::new());
    for tag in 1..=PLANS {
        sim.sleep(firm.pick(&[MS, 10 * MS, 400 * MS])).await;
        let is_broken = firm.pick(&[true, false]);
        firm.world.set_broken(is_broken);
        firm.site.is_broken.store(is_broken, SeqCst);
        let (name, plan) = (firm.pick(names), firm.random_plan(tag));
        let planner = firm.running[name].1.get(firm.pick(&PLANNERS));
        let (call, system) = (planner.r#do(vec![plan.clone()]), firm.fleet.system(name));
        let call = async move { call.await.ok().map(|()| system.time()) };
        let call = sim.node(name).spawn(call);
        // If no caller waited, a commit that hangs until the next kill could take nearly all calls along.
        if tag.is_multiple_of(3) {
            plans.insert(tag, (plan, call.await.flatten()));
        } else {
            calls.push((tag, plan, call));
        }
        if has_operator {
            firm.repair();
        }
        if firm.pick(&[0, 1, 2, 3, 4, 5, 6, 7]) == 0 {
            sim.sleep(firm.pick(&[Duration::ZERO, 3 * MS, 10 * MS, 50 * MS]))
                .await;
            firm.make_trouble().await;
        }
    }
    firm.fleet.database.set_fault_rate(0.0);
    for (tag, plan, call) in calls {
        plans.insert(tag, (plan, call.await.flatten()));
    }
    // Delayed commits arrive.
    sim.sleep(3 * SECOND).await;
    let is_quiet = || firm.fleet.database.waiting_tells() == 0;
    firm.fleet
        .until("all requests end", 6 * MINUTE, is_quiet)
        .await;
    firm.check(&plans);
    let store = firm.fleet.database.open(&sim.node("auditor").system());
    assert_eq!(store.dead_letters(None, 9).await.unwrap(), []);
}

fn explore(seeds: u64, names: &'static [&'static str], has_operator: bool) {
    let run = move |seed: u64| {
        println!("ZCTOR_SIM_SEED={seed}");
        let schedule = [Schedule::Random, Schedule::pct(3, 10_000)][seed as usize % 2];
        let builder = Sim::builder(seed).schedule(schedule).quiet();
        let sim = builder.time_limit(20 * MINUTE).build();
        sim.run(|sim| scenario(sim, names, has_operator)).unwrap();
    };
    within(30, move || match std::env::var("ZCTOR_SIM_SEED") {
        Ok(seed) => run(seed.trim().parse().expect("a number")),
        Err(_) => (0..rounds(seeds)).for_each(run),
    });
}

#[test]
fn each_request_of_one_process_has_one_true_outcome() {
    explore(80, &["a"], false);
}

#[test]
fn each_request_of_three_nodes_has_one_true_outcome() {
    explore(15, &["a", "b", "c"], false);
}

#[test]
fn each_request_has_one_true_outcome_beside_an_operator() {
    explore(40, &["a"], true);
    explore(8, &["a", "b", "c"], true);
}
