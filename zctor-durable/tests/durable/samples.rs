//! The sample at each start: what it finds, what it leaves alone, and when it is not taken.

use std::collections::HashSet;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::SeqCst;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor::sim::SimNode;
use zctor_durable::Row;
use zctor_durable::prelude::*;
use zctor_durable::serde_json::json;

use crate::errands::exits_in;
use crate::health::sample;
use crate::nodes::fleet::{Fleet, on_fleet_once, on_fleets};
use crate::rig::{Rig, in_memory_once, on_both, on_file};
use crate::rows::shelf::{self, Bare, CURSED, Edit, Next, Shelf, ShelfState, edit};
use crate::{MINUTE, MS, SECOND, YEAR};

const UNREADABLE: &str = "stored states of `Bare` cannot be read";
const FAILING: &str = "the view `items` of `Shelf` fails for stored states";

async fn stock(store: &Store) -> Durable<Shelf> {
    let shelves = shelf::start(store).await;
    for key in 0..20 {
        edit(&shelves, key, &[Edit::Set(vec![1, 2])]).await;
    }
    shelves
}

/// Fills a store, and opens it in the next process.
async fn stocked(rig: &Rig) -> Store {
    stock(&rig.open().await).await;
    rig.sleep(10 * SECOND).await;
    rig.stop().await;
    rig.open().await
}

/// Like `stocked`, but the view is filled for version 2. So only the sample runs a later upgrade to that version.
async fn refilled(rig: &Rig) -> Store {
    shelf::start_upgraded(&stocked(rig).await, &[1, 2]).await;
    rig.sleep(10 * SECOND).await;
    rig.stop().await;
    rig.open().await
}

/// Replaces a node by one that fills the view for version 2.
async fn refill(fleet: &Fleet, name: &str) {
    fleet.shut_down(name).await;
    shelf::start_upgraded(&fleet.join(name).await, &[1, 2]).await;
    fleet.sleep(5 * SECOND).await;
}

/// Starts a release whose upgrade replaces the items.
async fn upgrade(
    store: &Store,
    items: impl Fn() -> Vec<u64> + Send + Sync + 'static,
) -> Durable<Shelf> {
    let builder = Shelf::durable_builder()
        .version(2, move |_, _| Ok(json!({ "items": items(), "dusted": 0 })));
    builder
        .build(store, |_| -> ShelfState { panic!("the factory is called") })
        .await
        .unwrap()
}

async fn problems(rig: &Rig) -> Vec<String> {
    rig.sleep(10 * SECOND).await;
    rig.problems().await
}

async fn assert_items(shelves: &Durable<Shelf>, item: u64) {
    let expected = Vec::from_iter((0..20).map(|key| (key, item)));
    assert_eq!(shelf::items(shelves).await, expected);
}

fn problems_of(fleet: &Fleet, name: &str) -> Vec<String> {
    let problems = zctor_health::collect(&fleet.system(name))
        .problems
        .into_iter();
    let of_rows = problems.filter(|(check, _)| check.id == "store_rows");
    of_rows.map(|(_, problem)| problem.text).collect()
}

#[test]
fn few_old_states_among_many_are_one_problem_until_they_are_repaired() {
    on_file(async |rig| {
        let store = rig.open().await;
        let insert = r#"WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < 20000)
            INSERT INTO zctor_states (kind, key, version, state)
            SELECT 'Shelf', i, 1, iif(i < 7, '{"items":[]}', '{"items":[],"dusted":0}') FROM n"#;
        rig.sql().execute(insert, []).unwrap();
        let shelves = shelf::start::<Bare>(&store).await;
        assert_eq!(problems(&rig).await, [UNREADABLE]);
        let detail = rig.report().await.problems.remove(0).1.detail;
        for word in ["5 of ", "Shelf[2]", "dusted", "#[serde(default)]"] {
            assert!(detail.contains(word), "{detail}");
        }
        shelves.get(2).edit(Vec::new()).await.unwrap_err();
        assert_eq!(problems(&rig).await, [UNREADABLE]);
        shelves.purge(2).await.unwrap();
        rig.sql()
            .execute(
                r#"UPDATE zctor_states SET state = '{"items":[],"dusted":0}'"#,
                [],
            )
            .unwrap();
        assert!(problems(&rig).await.is_empty());
    });
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Place {
    hall: String,
    number: u64,
}

#[actor(durable, key = Place)]
enum Gauge {
    Touch,
    #[view]
    #[reply(Vec<Reading>)]
    Readings,
}

#[derive(Row, Serialize, Deserialize)]
#[row(table = "readings")]
struct Reading {
    single: f32,
    double: f64,
    at: chrono::DateTime<chrono::Utc>,
    marks: HashSet<u32>,
}

#[derive(Default, Serialize, Deserialize)]
struct GaugeState {
    marks: HashSet<u32>,
}

#[handlers]
impl GaugeActor for GaugeState {
    fn touch(&mut self) {
        self.marks.extend(0..5);
    }

    fn readings(&self) -> Vec<Reading> {
        let reading = |mark: &u32| Reading {
            single: 0.1,
            double: -f64::from(*mark),
            at: chrono::DateTime::from_timestamp_nanos(1_234_567_891),
            marks: self.marks.clone(),
        };
        self.marks.iter().map(reading).collect()
    }
}

#[test]
fn one_key_of_another_shape_is_found_and_normalized_rows_are_no_problem() {
    on_file(async |rig| {
        let start = async || {
            Gauge::durable(&rig.open().await, |_| GaugeState::default())
                .await
                .unwrap()
        };
        let gauges = start().await;
        for number in 0..70 {
            let hall = "north".to_owned();
            gauges.get(Place { hall, number }).touch().await.unwrap();
        }
        rig.sleep(10 * SECOND).await;
        rig.stop().await;
        let insert = r#"INSERT INTO zctor_states (kind, key, version, state)
            VALUES ('Gauge', '{"number":1,"hall":"north"}', 1, '{"marks":[]}')"#;
        rig.sql().execute(insert, []).unwrap();
        let _gauges = start().await;
        assert_eq!(
            problems(&rig).await,
            ["stored keys of `Gauge` do not fit its key type"]
        );
    });
}

#[test]
fn stale_rows_are_filled_again_without_a_higher_version() {
    on_both(async |rig| {
        let shelves = upgrade(&refilled(&rig).await, || vec![3]).await;
        assert!(problems(&rig).await.is_empty());
        assert_items(&shelves, 3).await;
        assert!(shelf::is_complete(&shelves).await);
        let filled = sample(&rig.report().await, "zctor_durable_filled_keys_total");
        assert_eq!(filled, 20.0);
    });
}

#[test]
fn one_stale_row_has_its_view_filled_once() {
    on_file(async |rig| {
        let store = stocked(&rig).await;
        rig.sql()
            .execute("UPDATE items SET item = 9 WHERE key = 7", [])
            .unwrap();
        let shelves = shelf::start::<Shelf>(&store).await;
        rig.sleep(MINUTE).await;
        assert_eq!(shelf::items(&shelves).await[14..16], [(7, 1), (7, 2)]);
        let filled = sample(&rig.report().await, "zctor_durable_filled_keys_total");
        assert_eq!(filled, 20.0);
    });
}

#[test]
fn shards_that_a_node_gains_after_its_sample_are_filled_again_too() {
    on_fleet_once(async |fleet| {
        stock(&fleet.join("a").await).await;
        refill(&fleet, "a").await;
        let shelves = upgrade(&fleet.join("b").await, || vec![3]).await;
        fleet.sleep(6 * MINUTE).await;
        fleet.shut_down("a").await;
        fleet.sleep(10 * SECOND).await;
        assert_items(&shelves, 3).await;
        assert_eq!(fleet.series("b", "filled_keys_total"), 20);
    });
}

#[test]
fn failing_view_is_a_problem_for_years_until_its_keys_are_mended() {
    in_memory_once(async |rig| {
        let shelves = upgrade(&refilled(&rig).await, || vec![CURSED]).await;
        rig.sleep(YEAR).await;
        assert_eq!(rig.problems().await, [FAILING]);
        rig.sleep(YEAR).await;
        for key in 0..20 {
            edit(&shelves, key, &[Edit::RemoveFirst]).await;
        }
        assert!(problems(&rig).await.is_empty());
    });
}

#[test]
fn failing_view_is_found_after_an_outage() {
    in_memory_once(async |rig| {
        let _shelves = upgrade(&refilled(&rig).await, || vec![CURSED]).await;
        rig.database.set_down(true);
        rig.sleep(5 * SECOND).await;
        rig.database.set_down(false);
        rig.sleep(MINUTE).await;
        assert_eq!(problems(&rig).await, [FAILING]);
    });
}

#[test]
fn rows_that_vary_are_no_problem() {
    on_both(async |rig| {
        let calls = AtomicU32::new(0);
        let varying = move || vec![u64::from(calls.fetch_add(1, SeqCst) % 2)];
        let _shelves = upgrade(&refilled(&rig).await, varying).await;
        assert!(problems(&rig).await.is_empty());
        rig.stop().await;
        let sim = rig.sim.clone();
        let _shelves = upgrade(&rig.open().await, move || vec![sim.elapsed().as_secs()]).await;
        assert!(problems(&rig).await.is_empty());
        let filled = sample(&rig.report().await, "zctor_durable_filled_keys_total");
        assert_eq!(filled, 0.0);
    });
}

#[test]
fn writes_and_faults_during_a_rollout_are_no_problem() {
    on_fleets(10, async |fleet| {
        let shelves = stock(&fleet.join("a").await).await;
        fleet.sleep(2 * SECOND).await;
        let _same = shelf::start::<Shelf>(&fleet.join("b").await).await;
        let _next = shelf::start::<Next>(&fleet.join("c").await).await;
        fleet.database.set_fault_rate(0.01);
        let end = fleet.sim.elapsed() + 8 * SECOND;
        for item in (0..2).cycle().take_while(|_| fleet.sim.elapsed() < end) {
            let write = |key: u64| {
                shelves
                    .get(key)
                    .edit(vec![Edit::Set(vec![item])])
                    .into_future()
            };
            futures_util::future::join_all((0..8).map(write)).await;
            fleet.sleep(20 * MS).await;
            for name in ["b", "c"] {
                assert_eq!(problems_of(&fleet, name), [""; 0]);
            }
        }
    });
}

#[test]
fn node_samples_after_clean_exits_and_beside_other_nodes() {
    on_fleet_once(async |fleet| {
        stock(&fleet.join("a").await).await;
        refill(&fleet, "a").await;
        fleet.shut_down("a").await;
        for name in ["b", "c"] {
            let _shelves = upgrade(&fleet.join(name).await, || vec![CURSED]).await;
            fleet.sleep(10 * SECOND).await;
            assert_eq!(problems_of(&fleet, name), [FAILING]);
        }
    });
}

#[test]
fn repair_shows_while_the_sample_waits_for_other_shards() {
    on_fleet_once(async |fleet| {
        stock(&fleet.join("a").await).await;
        refill(&fleet, "a").await;
        let shelves = upgrade(&fleet.join("b").await, || vec![CURSED]).await;
        fleet.sleep(10 * SECOND).await;
        assert_eq!(problems_of(&fleet, "b"), [FAILING]);
        for key in 0..20 {
            edit(&shelves, key, &[Edit::RemoveFirst]).await;
        }
        fleet.sleep(5 * SECOND).await;
        assert_eq!(problems_of(&fleet, "b"), [""; 0]);
    });
}

#[test]
fn sample_is_taken_after_a_kill() {
    in_memory_once(async |rig| {
        shelf::start_upgraded(&stocked(&rig).await, &[1, 2]).await;
        rig.sleep(10 * SECOND).await;
        rig.node.kill();
        rig.node.restart();
        let _shelves = upgrade(&rig.open().await, || vec![CURSED]).await;
        assert_eq!(problems(&rig).await, [FAILING]);
    });
}

#[test]
fn sample_that_an_outage_has_prevented_is_shown() {
    in_memory_once(async |rig| {
        let _shelves = shelf::start::<Shelf>(&stocked(&rig).await).await;
        rig.database.set_down(true);
        rig.sleep(6 * MINUTE).await;
        rig.database.set_down(false);
        assert!(format!("{:?}", rig.report().await).contains("not checked, because the database"));
    });
}

#[test]
fn sample_is_taken_beside_a_frozen_node() {
    on_fleet_once(async |fleet| {
        stock(&fleet.join("a").await).await;
        refill(&fleet, "a").await;
        let store = fleet.join("b").await;
        fleet.sim.node("a").freeze();
        let _shelves = upgrade(&store, || vec![CURSED]).await;
        fleet.sleep(20 * SECOND).await;
        assert_eq!(problems_of(&fleet, "b"), [FAILING]);
    });
}

async fn start_fatal(store: &Store, node: SimNode) -> Durable<Shelf> {
    let fatal = move || {
        node.kill();
        Vec::new()
    };
    upgrade(store, fatal).await
}

#[test]
fn key_whose_sample_is_fatal_is_named_until_it_is_purged() {
    on_both(async |rig| {
        let shelves = shelf::start::<Shelf>(&rig.open().await).await;
        edit(&shelves, 1, &[Edit::Dust]).await;
        rig.stop().await;
        shelf::start_upgraded(&rig.open().await, &[]).await;
        rig.sleep(5 * SECOND).await;
        rig.stop().await;
        let start = async || start_fatal(&rig.open().await, rig.node.clone()).await;
        let (exits, shelves) = exits_in(&rig, 2 * MINUTE, start).await;
        assert_eq!(exits, 3);
        let problem = "the process has ended repeatedly during the sample of Shelf[1]";
        assert_eq!(rig.problems().await, [problem]);
        shelves.purge(1).await.unwrap();
        assert_eq!(problems(&rig).await, [""; 0]);
    });
}

#[test]
fn fatal_upgrade_of_one_key_causes_few_exits_among_three_nodes() {
    for (delay, is_filled) in [(SECOND, false), (SECOND, true), (12 * SECOND, true)] {
        on_fleets(5, async |fleet| {
            edit(
                &shelf::start(&fleet.join("old").await).await,
                1,
                &[Edit::Dust],
            )
            .await;
            if is_filled {
                refill(&fleet, "old").await;
            }
            fleet.shut_down("old").await;
            let names = ["a", "b", "c"];
            let start =
                async |name| start_fatal(&fleet.join(name).await, fleet.sim.node(name)).await;
            for name in names {
                start(name).await;
            }
            let mut exits = 0;
            let end = fleet.sim.elapsed() + 48 * SECOND;
            while fleet.sim.elapsed() < end {
                fleet.sleep(delay).await;
                for name in names
                    .into_iter()
                    .filter(|name| !fleet.sim.node(name).is_alive())
                {
                    exits += 1;
                    start(name).await;
                }
            }
            // The filling and the sample each have their own count.
            assert!((3..=5).contains(&exits), "{exits}");
        });
    }
}
