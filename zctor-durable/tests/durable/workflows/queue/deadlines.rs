//! A waiting job gives up at its deadline, without a slot and without the rate.

use std::sync::Arc;
use std::time::Duration;

use super::crew::{Crew, detached};
use crate::nodes::fleet::on_fleet;
use crate::rig::{in_memory, in_memory_once, on_both};
use crate::workflows::planner::{Plan, Settings};
use crate::workflows::workshop::End;
use crate::{HOUR, MINUTE, MS, SECOND};

/// Each keeps a backlog of long jobs waiting.
const OBSTACLES: [Settings; 3] = [
    |it| it.concurrency(1),
    |it| it.total_concurrency(1),
    |it| it.rate_limit(1, HOUR),
];

fn hurried(limit: Duration) -> Plan {
    Plan::Job(1, MS, End::Reply, Some(limit))
}

#[test]
fn job_behind_a_backlog_gives_up_at_its_deadline_even_after_a_restart() {
    for set in OBSTACLES {
        on_both(async |rig| {
            let site = Arc::default();
            let office = rig.office_with(&site, set).await;
            office.plan(&detached(100, HOUR)).await;
            office
                .plan(&[Plan::Detach(2, MS, End::Reply, Some(MINUTE))])
                .await;
            let end = rig.sim.elapsed() + MINUTE;
            rig.sleep(5 * SECOND).await;
            office.plan(&[hurried(10 * SECOND)]).await;
            rig.sleep(9_990 * MS).await;
            assert!(office.outcomes().await.is_empty());
            rig.sleep(200 * MS).await;
            office
                .assert_outcome(&["before its first attempt: its deadline has passed"])
                .await;

            rig.stop().await;
            let office = rig.office_with(&site, set).await;
            rig.sleep(end - rig.sim.elapsed() - 10 * MS).await;
            assert!(office.dead_letters().await.is_empty());
            rig.sleep(200 * MS).await;
            assert_eq!(office.dead_letters().await.len(), 1);
            assert!(site.tags().iter().all(|tag| *tag == 0));
        });
    }
}

#[test]
fn waiting_retry_gives_up_with_its_last_error_and_a_running_job_continues() {
    on_both(async |rig| {
        let office = rig.office_with(&Arc::default(), OBSTACLES[0]).await;
        let limit = Some(10 * SECOND);
        office
            .plan(&[
                Plan::Job(1, 3 * SECOND, End::Fail, limit),
                Plan::Job(2, MINUTE, End::Reply, limit),
            ])
            .await;
        rig.sleep(11 * SECOND).await;
        office
            .assert_outcome(&["after 1 failed attempt: its deadline", "the tool is broken"])
            .await;
        rig.sleep(MINUTE).await;
        assert_eq!(office.outcomes().await[1..], ["2: 2"]);
    });
}

#[test]
fn suspect_that_waits_for_the_rate_gives_up_at_its_deadline() {
    in_memory(async |rig| {
        let (site, set): (_, Settings) = (Arc::default(), |it| it.rate_limit(1, MINUTE));
        let mut office = rig.office_with(&site, set).await;
        office
            .plan(&[Plan::Job(1, HOUR, End::Reply, Some(90 * SECOND))])
            .await;
        for seconds in [70, 1] {
            rig.sleep(seconds * SECOND).await;
            rig.node.kill();
            rig.node.restart();
            office = rig.office_with(&site, set).await;
        }
        rig.sleep(20 * SECOND).await;
        office
            .assert_outcome(&["may have been interrupted: its deadline"])
            .await;
        assert_eq!((site.tags().len(), rig.database.attempt_records()), (2, 0));
    });
}

#[test]
fn many_jobs_give_up_together_with_few_reads() {
    in_memory_once(async |rig| {
        let office = rig.office_with(&Arc::default(), OBSTACLES[0]).await;
        office.plan(&detached(100, HOUR)).await;
        office
            .plan(&vec![Plan::Detach(1, MS, End::Reply, Some(MINUTE)); 600])
            .await;
        rig.sleep(SECOND).await;
        let before = rig.database.job_reads();
        rig.sleep(MINUTE).await;
        assert_eq!(rig.database.waiting_tells(), 100);
        rig.sleep(MINUTE).await;
        assert_eq!(rig.database.job_reads() - before, 3);
    });
}

#[test]
fn each_job_gives_up_once_on_busy_nodes_of_which_one_dies() {
    for set in OBSTACLES {
        on_fleet(async |fleet| {
            let crew = Crew::of_three(&fleet, set).await;
            let outcomes = async || crew.planners["a"].get("p").outcomes().await.unwrap().len();
            crew.plan(detached(100, HOUR)).await;
            fleet.sleep(2 * SECOND).await;
            crew.plan(
                [2, 12]
                    .repeat(10)
                    .iter()
                    .map(|it| hurried(*it * SECOND))
                    .collect(),
            )
            .await;
            fleet.sleep(3 * SECOND).await;
            assert_eq!(outcomes().await, 10);
            fleet.sim.node("b").kill();
            fleet.sleep(10 * SECOND).await;
            assert_eq!(
                (outcomes().await, fleet.database.waiting_tells()),
                (20, 100)
            );
            assert!(crew.site.attempts_of(1).is_empty());
        });
    }
}
