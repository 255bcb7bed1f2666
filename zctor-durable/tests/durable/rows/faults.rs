//! Explorations: nodes with and without a view come and go, while commits fail and tables are locked.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

use zctor::sim::SimSystem;
use zctor_durable::prelude::*;
use zctor_durable::serde_json;

use super::shelf::Edit::*;
use super::shelf::{Bare, Shelf, ShelfState, start};
use crate::account::pick;
use crate::nodes::faults::explore_scenario;
use crate::nodes::fleet::Fleet;
use crate::{HOUR, MINUTE, MS, SECOND};

const KEYS: u64 = 12;

/// Returns true if the view says that it is complete, and then compares it with the states of that moment.
fn check_snapshot(fleet: &Fleet) -> bool {
    let (is_complete, rows) = fleet.database.table("items");
    let rows_of = |key: u64| {
        let json = fleet.database.state("Shelf", &key.to_string());
        let state: ShelfState = json
            .map(|json| serde_json::from_str(&json).unwrap())
            .unwrap_or_default();
        (0..)
            .zip(state.items)
            .map(move |(seq, item)| vec![key as i64, seq, item as i64])
    };
    if is_complete {
        assert_eq!(
            rows,
            Vec::from_iter((0..KEYS).flat_map(rows_of)),
            "a complete view is wrong"
        );
    }
    is_complete
}

async fn host(fleet: &Fleet, name: &str, has_view: bool) {
    let cluster = fleet.cluster(name).await;
    let store = loop {
        match fleet.database.join(&cluster).await {
            Ok(store) => break store,
            Err(_) => fleet.sleep(100 * MS).await,
        }
    };
    let (idle, new) = (pick(&fleet.sim, &[HOUR, HOUR, 20 * MS]), |_| {
        ShelfState::default()
    });
    if has_view {
        Shelf::durable_builder()
            .idle(idle)
            .build(&store, new)
            .await
            .unwrap();
    } else {
        Bare::durable(&store, new).await.unwrap();
    }
}

/// Changes one key until it is stopped, and returns the numbers of the notes that must be stored.
async fn client(
    fleet: Fleet,
    shelves: Durable<Shelf>,
    key: u64,
    is_stopped: Arc<AtomicBool>,
) -> Vec<i64> {
    let mut notes = Vec::new();
    for number in (0..).take_while(|_| !is_stopped.load(SeqCst)) {
        let item = u64::from(number);
        let edit = pick(
            &fleet.sim,
            &[
                Add(item),
                Add(item),
                Add(item),
                RemoveFirst,
                Dust,
                Delete,
                Fail,
            ],
        );
        let call = || {
            shelves
                .get(key)
                .edit(vec![Log(number, None), edit.clone()])
                .id(number)
                .timeout(3 * SECOND)
        };
        if let Fail = edit {
            call().await.unwrap_err();
            continue;
        }
        while call().await.is_err() {
            fleet.sleep(50 * MS).await;
        }
        notes.push(i64::from(number));
        // Most calls race with a filling, and some keys rest so long that only the filling can mend them.
        let pause = if fleet.sim.random().is_multiple_of(12) {
            5_000
        } else {
            40
        };
        fleet.sleep((fleet.sim.random() % pause) as u32 * MS).await;
    }
    notes
}

async fn make_trouble(fleet: &Fleet, hosts: &mut [String], round: u32) {
    let at = fleet.sim.random() as usize % hosts.len();
    let (victim, table) = (
        fleet.sim.node(&hosts[at]),
        pick(&fleet.sim, &["items", "notes"]),
    );
    match fleet.sim.random() % 5 {
        0 => {
            victim.kill();
            hosts[at] = format!("host-{round}");
            host(fleet, &hosts[at], true).await;
        }
        1 => {
            victim.freeze();
            fleet.sleep(2 * SECOND).await;
            victim.thaw();
        }
        2 => {
            fleet.database.set_locked(table, true);
            fleet.dawdle().await;
            fleet.database.set_locked(table, false);
        }
        _ => {}
    }
}

async fn scenario(sim: SimSystem) {
    let fleet = Fleet {
        failure_timeout: SECOND,
        ..Fleet::new(sim.clone())
    };
    let shelves = Shelf::durable_client(&fleet.join("web").await)
        .await
        .unwrap();
    let mut hosts = ["a", "b"].map(str::to_owned);
    for name in &hosts {
        host(&fleet, name, true).await;
    }
    let is_stopped = Arc::new(AtomicBool::new(false));
    let spawn = |key| {
        (
            key as i64,
            sim.node("web").spawn(client(
                fleet.clone(),
                shelves.clone(),
                key,
                Arc::clone(&is_stopped),
            )),
        )
    };
    let clients = BTreeMap::from_iter((0..KEYS).map(spawn));
    let rounds = async {
        for round in 0..3 {
            // The lowest rate only delays.
            fleet
                .database
                .set_fault_rate(pick(&sim, &[1e-9, 1e-9, 0.03]));
            let visitor = format!("visitor-{round}");
            host(&fleet, &visitor, pick(&sim, &[false, false, false, true])).await;
            fleet.dawdle().await;
            match pick(&sim, &[true, false]) {
                true => sim.node(&visitor).kill(),
                false => drop(fleet.system(&visitor).shutdown().await),
            }
            fleet.dawdle().await;
            make_trouble(&fleet, &mut hosts, round).await;
            fleet.database.set_fault_rate(1e-9);
            fleet
                .until("the view is complete", MINUTE, || check_snapshot(&fleet))
                .await;
        }
        is_stopped.store(true, SeqCst);
    };
    let snapshots = async {
        while !is_stopped.load(SeqCst) {
            check_snapshot(&fleet);
            fleet.sleep(10 * MS).await;
        }
    };
    futures_util::future::join(rounds, snapshots).await;
    for (key, client) in clients {
        let expected = client.await.unwrap();
        let own = fleet
            .database
            .table("notes")
            .1
            .into_iter()
            .filter(|row| row[0] == key);
        assert_eq!(
            Vec::from_iter(own.map(|row| row[2])),
            expected,
            "the notes of {key}"
        );
    }
    assert!(check_snapshot(&fleet));
}

#[test]
fn complete_view_agrees_with_the_states_and_each_append_is_stored_once() {
    explore_scenario(14, scenario);
}

#[test]
fn filling_never_overwrites_a_newer_write_or_revives_a_key() {
    explore_scenario(100, async |sim: SimSystem| {
        let fleet = Fleet::new(sim.clone());
        let open = |name| fleet.database.open(&fleet.system(name));
        let bare = start::<Bare>(&open("old")).await;
        for key in 0..KEYS {
            bare.get(key).edit(vec![Add(1)]).await.unwrap();
        }
        let shelves = start::<Shelf>(&open("new")).await;
        fleet.database.set_fault_rate(pick(&sim, &[1e-9, 0.1]));
        // Each key changes once, so no later write hides a wrong row.
        let change = async |key| {
            fleet.sleep((sim.random() % 40) as u32 * MS).await;
            drop(
                shelves
                    .get(key)
                    .edit(vec![pick(&sim, &[Set(vec![2]), Dust, Delete])])
                    .await,
            );
        };
        futures_util::future::join_all((0..KEYS).map(change)).await;
        fleet
            .until("the view is complete", MINUTE, || check_snapshot(&fleet))
            .await;
    });
}
