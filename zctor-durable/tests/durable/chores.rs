//! Rewriting all states of an enum, and retiring an enum.

use futures_util::future::{join, join_all};
use zctor_durable::ErrorKind;
use zctor_durable::prelude::*;
use zctor_durable::serde_json::{self, Value};
use zctor_durable::sim::Database;

use crate::meter::{Meter, Note, Reading, clerks, meters};
use crate::nodes::fleet::{on_fleet_once, on_fleets};
use crate::rig::{Rig, fails_with, in_memory_once, in_memory_with, on_file};
use crate::workflows::planner::{Plan, job, planners};
use crate::workflows::workshop::End;
use crate::{MINUTE, MS, SECOND};

/// More than the first two pages.
const KEYS: u32 = 60;

/// Stores each key with version 1 and the count 1.
async fn seed(store: &Store) -> Durable<Meter> {
    let meters = meters(store, 1).await;
    join_all((0..KEYS).map(async |key| meters.get(key).add().id("first").await.unwrap())).await;
    meters
}

async fn restart(rig: &Rig) -> Store {
    rig.stop().await;
    rig.open().await
}

fn stored_count(database: &Database, key: u32) -> Option<i64> {
    let state = database.state("Meter", &key.to_string())?;
    serde_json::from_str::<Value>(&state).unwrap()["count"].as_i64()
}

fn in_memory_and_on_file(test: impl AsyncFn(Rig)) {
    in_memory_once(&test);
    on_file(&test);
}

#[test]
fn cancelled_rewrite_continues_after_a_restart_and_starts_no_actor() {
    in_memory_and_on_file(async |rig| {
        seed(&rig.open().await).await;
        let first = meters(&restart(&rig).await, 2).await;
        fails_with(
            first.rewrite_states().timeout(MS / 2).await,
            &["took longer"],
        );
        let second = meters(&restart(&rig).await, 2).await;
        let rest = second.rewrite_states().await.unwrap();
        assert!((1..KEYS.into()).contains(&rest), "{rest}");
        assert_eq!(second.rewrite_states().await.unwrap(), 0);
        assert_eq!(format!("{second:?}"), "Durable(Meter, 0 active)");
        for key in 0..KEYS {
            assert_eq!(second.inspect(key).await.unwrap().state.unwrap().version, 2);
            assert_eq!(second.get(key).add().await.unwrap(), 102);
        }
    });
}

#[test]
fn rewrite_replaces_aliases_passes_unreadable_states_and_ignores_hash_order() {
    on_file(async |rig| {
        let meters = meters(&rig.open().await, 2).await;
        let states = r#"INSERT INTO zctor_states VALUES
            ('Meter', '1', 1, '{}'), ('Meter', '2', 3, '{"count":1}'), ('Meter', '3', -1, '{"count":1}'),
            ('Meter', '4', 2, '{"total":7,"tags":[1,2,3,4,5,6,7,8]}')"#;
        rig.sql().execute(states, []).unwrap();
        let words = [
            "1 rewritten, 3 unreadable",
            "Meter[1]",
            "no count",
            "Meter[2]",
            "Meter[3]",
            "purge",
        ];
        let error = fails_with(meters.rewrite_states().await, &words);
        assert_eq!(error.kind(), ErrorKind::Unreadable);
        for key in 1..4_u32 {
            meters.purge(key).await.unwrap();
        }
        assert_eq!(meters.rewrite_states().await.unwrap(), 0);
        let count = "SELECT state ->> 'count' FROM zctor_states";
        assert_eq!(rig.sql().query_row(count, [], |row| row.get(0)), Ok(7));
    });
}

#[test]
fn rewrite_marks_the_defaults_of_unmarked_states() {
    on_file(async |rig| {
        let meters = meters(&rig.open().await, 1).await;
        let states = r#"INSERT INTO zctor_states VALUES
            ('Meter', '1', 1, '{"count":1,"unit":0}'), ('Meter', '2', 1, '{"count":1,"unit":5}'),
            ('Meter', '3', 1, '{"count":1,"tags":[1,2,3,4,5,6,7,8],"unit":0}')"#;
        rig.sql().execute(states, []).unwrap();
        assert_eq!(meters.rewrite_states().await.unwrap(), 2);
        assert_eq!(meters.rewrite_states().await.unwrap(), 0);
        let marked = "SELECT count(*) FROM zctor_states WHERE state LIKE '%:0\t}'";
        assert_eq!(rig.sql().query_row(marked, [], |row| row.get(0)), Ok(2));
    });
}

#[test]
fn rewrite_stores_a_fallback_variant_only_with_a_higher_version() {
    on_file(async |rig| {
        let first = meters(&rig.open().await, 1).await;
        let states = r#"INSERT INTO zctor_states VALUES
            ('Meter', '1', 1, '{"count":1,"tariff":"Night"}'), ('Meter', '2', 1, '{"count":1,"tariff":"Light"}')"#;
        rig.sql().execute(states, []).unwrap();
        fails_with(
            first.rewrite_states().await,
            &["1 rewritten", "Meter[1]", "raise the state's version"],
        );
        let kept = "SELECT count(*) FROM zctor_states WHERE state ->> 'tariff' = 'Night'";
        assert_eq!(rig.sql().query_row(kept, [], |row| row.get(0)), Ok(1));
        let second = meters(&restart(&rig).await, 2).await;
        assert_eq!(second.rewrite_states().await.unwrap(), 2);
    });
}

#[test]
fn chores_refuse_beside_a_vanished_node_unless_it_has_returned() {
    on_fleet_once(async |fleet| {
        seed(&fleet.join("old").await).await;
        let new = meters(&fleet.join("new").await, 2).await;
        fleet.sim.node("old").freeze();
        fleet.sleep(20 * SECOND).await;
        fails_with(
            new.rewrite_states().await,
            &["0 rewritten", "`old`", "may be frozen"],
        );
        fleet.sim.node("old").thaw();
        fleet.sleep(10 * SECOND).await;
        fleet.shut_down("old").await;
        new.rewrite_states().await.unwrap();

        let store = fleet.join("last").await;
        fleet.sim.node("new").kill();
        fleet.sleep(20 * SECOND).await;
        fails_with(
            store.retire("Meter").await,
            &["(0 states", "`new`", "may be frozen"],
        );
    });
}

#[test]
fn rewrite_ends_although_new_keys_keep_arriving() {
    on_file(async |rig| {
        let meters = meters(&rig.open().await, 2).await;
        let mut rewrite = meters.rewrite_states();
        for key in 100..200_u32 {
            meters.get(key).add().await.unwrap();
            if let Ok(result) = rig.node.system().timeout(MS / 2, &mut rewrite).await {
                assert_eq!(result.unwrap(), 0);
                return;
            }
        }
        panic!("the rewrite still follows the new keys");
    });
}

#[test]
fn old_state_that_appears_behind_the_rewrite_makes_it_incomplete() {
    on_file(async |rig| {
        seed(&rig.open().await).await;
        let meters = meters(&restart(&rig).await, 2).await;
        let old_program = async {
            rig.sleep(MS / 2).await;
            let old = "UPDATE zctor_states SET version = 1 WHERE key = '0' AND version = 2";
            assert_eq!(rig.sql().execute(old, []), Ok(1));
        };
        let (result, ()) = join(meters.rewrite_states(), old_program).await;
        fails_with(result, &["Meter[0] was stored with version 1"]);
        assert_eq!(meters.rewrite_states().await.unwrap(), 1);
    });
}

#[test]
fn rewrite_with_faults_keeps_concurrent_commands_deletions_and_views() {
    on_fleets(40, async |fleet| {
        seed(&fleet.join("old").await).await;
        fleet.shut_down("old").await;
        let one = meters(&fleet.join("one").await, 2).await;
        let other = meters(&fleet.join("other").await, 2).await;
        fleet.until_even("Meter", &["one", "other"]).await;
        fleet.database.set_fault_rate(0.05);
        // Each key gets a query, so that its owner has the old row in memory.
        let command = async |key: u32| {
            let meter = other.get(key);
            while meter.read().await.is_err() {}
            fleet.sleep((fleet.sim.random() % 80) as u32 * MS).await;
            match key % 3 {
                0 => while meter.add().id("second").await.is_err() {},
                1 => while meter.delete().await.is_err() {},
                _ => {}
            }
        };
        let (result, _) = join(one.rewrite_states(), join_all((0..KEYS).map(command))).await;
        result.unwrap();
        let mut readings = Vec::new();
        for key in 0..KEYS {
            let count = [Some(102), None, Some(101)][key as usize % 3];
            assert_eq!(stored_count(&fleet.database, key), count, "key {key}");
            readings.extend(count);
        }
        fleet.database.set_fault_rate(0.0);
        fleet
            .until("the view is complete", MINUTE, || {
                fleet.database.table("readings").0
            })
            .await;
        let (_, rows) = fleet.database.table("readings");
        assert_eq!(
            Vec::from_iter(rows.iter().map(|row| row[row.len() - 1])),
            readings
        );
    });
}

#[test]
fn rewrite_refuses_beside_a_lower_version_and_on_a_client() {
    on_fleet_once(async |fleet| {
        let old = seed(&fleet.join("old").await).await;
        assert_eq!(old.rewrite_states().await.unwrap(), 0);
        let new = meters(&fleet.join("new").await, 2).await;
        fails_with(
            new.rewrite_states().await,
            &["0 rewritten", "`old`", "complete the rollout"],
        );
        let client = Meter::durable_client(&fleet.join("client").await).await;
        fails_with(
            client.unwrap().rewrite_states().await,
            &["a client of `Meter`"],
        );
        fleet.shut_down("old").await;
        assert_eq!(new.rewrite_states().await.unwrap(), u64::from(KEYS));
    });
}

#[test]
fn retired_enum_leaves_only_its_rows_and_its_askers_give_up() {
    in_memory_and_on_file(async |rig| {
        let store = rig.open().await;
        seed(&store).await.get(0_u32).clutter().await.unwrap();
        rig.sleep(SECOND).await;
        fails_with(store.retire("Meter").await, &["this process runs it"]);

        let store = restart(&rig).await;
        let clerk = clerks(&store).await.get(0_u32);
        clerk.visit(20).await.unwrap();
        assert_eq!(store.dead_letters(None, 9).await.unwrap().len(), 1);
        assert!(format!("{:?}", rig.report().await).contains("Meter"));
        assert_eq!(
            fails_with(
                store.retire("meter").await,
                &["nothing of `meter`", "\"Meter\""]
            )
            .kind(),
            ErrorKind::InvalidInput
        );
        assert_eq!(store.retire("Meter").await.unwrap(), u64::from(KEYS));
        assert!(!format!("{:?}", rig.report().await).contains("Meter"));
        assert_eq!(clerk.refusals().await.unwrap(), 20);
        fails_with(store.retire("Meter").await, &["retired already"]);

        let meters = meters(&store, 1).await;
        rig.sleep(SECOND).await;
        assert_eq!(meters.rows::<Note>().page(9).await.unwrap().rows.len(), 1);
        assert_eq!(
            meters.rows::<Reading>().page(9).await.unwrap().rows.len(),
            0
        );
        assert_eq!(meters.get(0_u32).add().await.unwrap(), 1);
        assert_eq!(meters.get(0_u32).add().id("first").await.unwrap(), 2);
    });
}

#[test]
fn retired_worker_leaves_no_job_and_each_sender_gives_up_once() {
    in_memory_and_on_file(async |rig| {
        let office = rig.office().await;
        let jobs = [
            job(1, MS, End::Fail),
            Plan::Job(2, MS, End::Fail, Some(5 * MINUTE)),
            Plan::Detach(3, MS, End::Fail, None),
        ];
        office.plan(&jobs).await;
        rig.sleep(SECOND).await;
        fails_with(
            office.store.retire("Workshop").await,
            &["this process runs it"],
        );

        let store = restart(&rig).await;
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        assert_eq!(store.retire("Workshop").await.unwrap(), 0);
        assert!(!format!("{:?}", rig.report().await).contains("Workshop"));
        let outcomes = planner.outcomes().await.unwrap();
        assert_eq!(outcomes.concat().matches("was retired").count(), 2);

        rig.stop().await;
        let office = rig.office().await;
        rig.sleep(5 * MINUTE).await;
        assert_eq!(office.outcomes().await, outcomes);
        assert!(office.site.attempts().is_empty());
    });
}

#[test]
fn retirement_with_faults_and_a_crash_answers_each_ask_once() {
    in_memory_with(40, async |rig| {
        seed(&rig.open().await).await;
        let store = restart(&rig).await;
        clerks(&store).await.get(0_u32).visit(30).await.unwrap();
        rig.database.set_fault_rate(0.1);
        let limit = (rig.sim.random() % 100) as u32 * MS;
        fails_with(store.retire("Meter").timeout(limit).await, &["took longer"]);
        rig.node.kill();
        rig.node.restart();
        let store = rig.open().await;
        let clerk = clerks(&store).await.get(0_u32);
        store.retire("Meter").await.unwrap();
        rig.database.set_fault_rate(0.0);
        rig.sleep(MINUTE).await;
        assert_eq!(clerk.refusals().await.unwrap(), 30);
        assert!(!format!("{:?}", rig.report().await).contains("Meter"));
    });
}

#[test]
fn retirement_is_incomplete_until_the_enums_own_asks_are_answered() {
    in_memory_once(async |rig| {
        meters(&rig.open().await, 1)
            .await
            .get(0_u32)
            .consult()
            .await
            .unwrap();
        let store = restart(&rig).await;
        for _ in 0..2 {
            fails_with(
                store.retire("Meter").await,
                &["`Advise` to Clerk[0] is still open"],
            );
        }
        store.retire("Clerk").await.unwrap();
        store.retire("Meter").await.unwrap();
        assert_eq!(rig.database.waiting_tells(), 0);
    });
}

#[test]
fn node_that_starts_the_enum_midway_stops_its_retirement() {
    on_fleets(10, async |fleet| {
        seed(&fleet.join("old").await).await;
        let store = fleet.join("new").await;
        fails_with(
            store.retire("Meter").await,
            &["0 states", "the node `old` runs it"],
        );
        fleet.shut_down("old").await;
        let mut retirement = store.retire("Meter");
        while stored_count(&fleet.database, 0).is_some() {
            let result = fleet.system("new").timeout(MS, &mut retirement).await;
            assert!(result.is_err(), "{result:?}");
        }
        let meters = meters(&fleet.join("back").await, 1).await;
        assert_eq!(meters.get(0_u32).add().await.unwrap(), 1);
        fails_with(retirement.await, &["the node `back` runs it"]);
        assert_eq!(stored_count(&fleet.database, 0), Some(1));

        fleet.shut_down("back").await;
        store.retire("Meter").await.unwrap();
        let again = self::meters(&store, 1).await;
        assert_eq!(again.get(0_u32).add().await.unwrap(), 1);
    });
}
