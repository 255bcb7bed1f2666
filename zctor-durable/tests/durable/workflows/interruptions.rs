//! Attempts that a crash, a shutdown or a common failure ends.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use zctor_durable::prelude::*;

use super::planner::{Plan, job, planners};
use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::nodes::fleet::on_fleets;
use crate::notebook::Step::{Crash, NoteId, SlowTimer};
use crate::notebook::{run, slow};
use crate::rig::{in_memory_once, on_file};
use crate::{HOUR, MINUTE, MS, SECOND};

#[test]
fn ask_that_a_crash_has_cut_is_not_reported_as_never_begun() {
    in_memory_once(async |rig| {
        let node = rig.node.clone();
        _ = rig.world.kill.set(Box::new(move |_| node.kill()));
        let ask = |within| Plan::Ask(1, "n".into(), vec![Crash], Some(within));
        let office = rig.office().await;
        let _call = office.planners.get("p").r#do(vec![ask(MINUTE)]).send();
        rig.sleep(2 * MINUTE).await;
        assert!(!rig.node.is_alive());
        rig.node.restart();
        // An orderly run in between must not hide the crash.
        drop(rig.open().await);
        rig.stop().await;

        let office = rig.office().await;
        office.plan(&[ask(Duration::ZERO)]).await;
        rig.sleep(SECOND).await;
        let outcomes = office.outcomes().await;
        assert!(
            outcomes[0].contains("may have been interrupted"),
            "{outcomes:?}"
        );
        assert!(
            outcomes[1].contains("before its first attempt"),
            "{outcomes:?}"
        );
    });
}

#[test]
fn restarts_of_the_only_node_are_no_crashes_of_tells_and_timers() {
    on_fleets(1, async |fleet| {
        for restart in 0..8 {
            let host = fleet.host_with("only", |it| it.handler_timeout(HOUR)).await;
            if restart == 0 {
                let steps = [
                    slow("b", HOUR, &[NoteId]),
                    SlowTimer(MS, HOUR, vec![NoteId]),
                ];
                run(&host.notebooks, "a", &steps).await;
            }
            // A suspect would wait longer.
            fleet.sleep(900 * MS).await;
            assert_eq!(host.world.take().len(), 2, "after {restart} restarts");
            fleet.system("only").shutdown().await.unwrap_err();
        }
    });
}

#[test]
fn restarts_of_the_only_node_are_no_crashes_of_a_job() {
    on_fleets(1, async |fleet| {
        for restart in 0..8 {
            let (store, site) = (fleet.join("only").await, Arc::<Site>::default());
            let state = WorkshopState {
                site: Arc::clone(&site),
                node: fleet.sim.node("only"),
            };
            Workshop::worker(&store, state).await.unwrap();
            let planners = planners(&store, &Arc::default(), false).await.unwrap();
            if restart == 0 {
                planners
                    .get("p")
                    .r#do(vec![job(1, HOUR, End::Reply)])
                    .await
                    .unwrap();
            }
            fleet
                .until("the job runs", SECOND, || site.running() == 1)
                .await;
            fleet.shut_down("only").await;
        }
    });
}

#[test]
fn jobs_that_fail_together_come_back_apart_and_give_up_after_about_seven_minutes() {
    in_memory_once(async |rig| {
        let office = rig.office().await;
        office
            .plan(&vec![job(1, Duration::ZERO, End::Fail); 40])
            .await;
        rig.sleep(6 * MINUTE).await;
        assert_eq!(office.outcomes().await.len(), 0);
        rig.sleep(2 * MINUTE).await;
        assert_eq!(office.outcomes().await.len(), 40);
        let last = office.site.attempts().split_off(11 * 40).into_iter();
        let seconds =
            BTreeSet::from_iter(last.map(|it| it.at.duration_since(UNIX_EPOCH).unwrap().as_secs()));
        assert!(seconds.len() >= 10, "{seconds:?}");
    });
}

#[test]
fn timer_from_the_time_when_a_worker_had_keys_runs_as_a_job() {
    on_file(async |rig| {
        let office = rig.office().await;
        office
            .plan(&[Plan::Detach(1, MINUTE, End::Reply, None)])
            .await;
        rig.stop().await;
        rig.sql()
            .execute_batch("DELETE FROM zctor_failures")
            .unwrap();
        rig.sql().execute_batch("UPDATE zctor_messages SET timer = 1, position = 0, due = substr(key, 1, 13) + 60000, key = 'k'").unwrap();
        let office = rig.office().await;
        rig.sleep(30 * SECOND).await;
        assert_eq!(office.site.tags(), [0; 0]);
        rig.sleep(HOUR).await;
        assert_eq!(office.site.tags(), [1]);
    });
}
