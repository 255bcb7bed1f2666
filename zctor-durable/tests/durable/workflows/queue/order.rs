//! No job waits behind a backlog that it should overtake, or beside a free slot.

use std::sync::Arc;

use super::crew::{Crew, detached, jobs};
use crate::nodes::fleet::on_fleet;
use crate::rig::{in_memory_once, on_both};
use crate::workflows::planner::{Plan, job};
use crate::workflows::workshop::End;
use crate::{HOUR, MS, SECOND};

#[test]
fn job_behind_the_flood_of_another_sender_is_listed_and_starts_soon() {
    in_memory_once(async |rig| {
        let office = rig.office().await;
        office.plan(&detached(3_000, SECOND)).await;
        rig.sleep(2_500 * MS).await;
        for key in ["ann", "zoe"] {
            let planner = office.planners.get(key);
            planner
                .r#do(vec![job(1, SECOND, End::Reply)])
                .await
                .unwrap();
            assert_eq!(office.planners.inspect(key).await.unwrap().jobs.len(), 1);
            rig.sleep(3 * SECOND).await;
            assert_eq!(planner.outcomes().await.unwrap(), ["1: 1"]);
        }
    });
}

#[test]
fn due_retry_overtakes_a_backlog() {
    in_memory_once(async |rig| {
        let office = rig.office().await;
        office
            .plan(&[job(1, 3 * SECOND, End::FailAtFirst(1, None))])
            .await;
        for key in 0..30 {
            office
                .planners
                .get(key.to_string())
                .r#do(detached(40, SECOND))
                .await
                .unwrap();
        }
        rig.sleep(8_500 * MS).await;
        assert_eq!(office.outcomes().await, ["1: 1"]);
    });
}

#[test]
fn due_retries_leave_slots_to_new_jobs() {
    in_memory_once(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(2))
            .await;
        office
            .plan(&jobs(0..20, SECOND, End::FailAtFirst(usize::MAX, Some(MS))))
            .await;
        rig.sleep(30 * SECOND).await;
        office.plan(&[job(99, MS, End::Reply)]).await;
        rig.sleep(3 * SECOND).await;
        assert_eq!(office.outcomes().await, ["99: 99"]);
    });
}

#[test]
fn free_node_takes_the_jobs_of_busy_ones() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.concurrency(1)).await;
        crew.plan(detached(2, HOUR)).await;
        fleet
            .until("both begin", SECOND, || crew.site.running() == 2)
            .await;
        for tag in 1..20 {
            crew.plan(vec![job(tag, 50 * MS, End::Reply)]).await;
            fleet.sleep(300 * MS).await;
            crew.assert_replies(1..tag + 1).await;
        }
        crew.plan(jobs(20..60, 50 * MS, End::Reply)).await;
        fleet.sleep(3 * SECOND).await;
        crew.assert_replies(1..60).await;
    });
}

#[test]
fn backlog_keeps_all_slots_of_three_nodes_busy() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.concurrency(4)).await;
        crew.plan(detached(360, 200 * MS)).await;
        crew.finish(6_800 * MS).await;
        assert_eq!(crew.site.attempts().len(), 360);
    });
}

#[test]
fn large_jobs_run_whole_after_they_have_waited() {
    on_both(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1))
            .await;
        let texts = [900, 3_000, 50_000].map(|bytes| "x".repeat(bytes));
        office.plan(&detached(1, 5 * SECOND)).await;
        office
            .plan(&texts.clone().map(|text| Plan::Repeat(text, 1)))
            .await;
        rig.sleep(6 * SECOND).await;
        let mut outcomes = office.outcomes().await;
        outcomes.sort_by_key(String::len);
        assert_eq!(
            outcomes,
            texts.map(|text| format!("{}: {text:?}", text.len()))
        );
    });
}

#[test]
fn deep_backlog_runs_roughly_in_order_beside_a_node_that_is_stuck() {
    on_fleet(async |fleet| {
        let mut crew = Crew::empty(&fleet, |it| it.concurrency(32));
        crew.start("a").await;
        fleet.until_even("Workshop", &["a"]).await;
        crew.plan(detached(32, HOUR)).await;
        fleet
            .until("`a` is full", SECOND, || crew.site.running() == 32)
            .await;
        crew.start("b").await;
        fleet.until_even("Workshop", &["a", "b"]).await;
        let detach = |tag| Plan::Detach(tag, 300 * MS, End::Reply, None);
        crew.plan((1..=1_000).map(detach).collect()).await;
        fleet.sleep(5 * SECOND).await;
        let tags = crew.site.tags();
        assert!((1..=100).all(|tag| tags.contains(&tag)), "{tags:?}");
    });
}
