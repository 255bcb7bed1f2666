//! The limits of all nodes together are kept, and nearly used up.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor_durable::prelude::*;

use super::crew::{Crew, NAMES, detached, jobs};
use crate::nodes::fleet::on_fleet;
use crate::rig::{fails_with, in_memory_once, on_both};
use crate::workflows::planner::{Plan, Settings};
use crate::workflows::workshop::{End, Workshop, WorkshopState};
use crate::{HOUR, MINUTE, MS, SECOND};

/// Runs jobs for which the limits need 10 s, while each node is replaced.
async fn run_during_deployment(crew: &mut Crew, count: usize, time: Duration) {
    let begun = crew.fleet.sim.elapsed();
    crew.plan(detached(count, time)).await;
    for name in NAMES {
        crew.fleet.sleep(2 * SECOND).await;
        crew.deploy(name).await;
    }
    crew.finish(MINUTE).await;
    let took = crew.fleet.sim.elapsed() - begun;
    assert!(took < 11_500 * MS, "{took:?}");
    assert_eq!(crew.site.attempts().len(), count);
}

#[test]
fn total_concurrency_is_kept_and_used_during_a_deployment() {
    on_fleet(async |fleet| {
        let mut crew = Crew::of_three(&fleet, |it| it.concurrency(3).total_concurrency(5)).await;
        run_during_deployment(&mut crew, 250, 200 * MS).await;
        assert_eq!(crew.site.most_running.load(SeqCst), 5);
    });
}

#[test]
fn rate_limit_is_kept_and_used_during_a_deployment() {
    on_fleet(async |fleet| {
        let mut crew = Crew::of_three(&fleet, |it| it.rate_limit(20, SECOND)).await;
        run_during_deployment(&mut crew, 200, 30 * MS).await;
        assert_eq!(crew.site.most_starts(SECOND), 20);
    });
}

#[test]
fn rate_limit_above_the_rate_of_commits_is_kept_and_used() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.rate_limit(1_000, SECOND)).await;
        crew.plan(detached(1_200, MS)).await;
        crew.finish(MINUTE).await;
        let most = crew.site.most_starts(SECOND);
        assert!((850..=1_000).contains(&most), "{most}");
    });
}

#[test]
fn dead_node_leaves_its_share_of_the_total_concurrency() {
    on_fleet(async |fleet| {
        let Crew { site, planners, .. } =
            Crew::of_three(&fleet, |it| it.total_concurrency(2)).await;
        planners["a"]
            .get("p")
            .r#do(detached(9, HOUR))
            .await
            .unwrap();
        fleet.until("two run", SECOND, || site.running() == 2).await;
        fleet.sim.node(&site.attempts()[0].node).kill();
        fleet.sleep(8 * SECOND).await;
        assert_eq!((site.running(), site.most_running.load(SeqCst)), (2, 2));
    });
}

#[test]
fn rate_limit_counts_retries_and_outlasts_restarts() {
    on_both(async |rig| {
        let site = Arc::default();
        for start in 0..5 {
            let office = rig.office_with(&site, |it| it.rate_limit(1, MINUTE)).await;
            if start == 0 {
                office.plan(&jobs(0..2, MS, End::Fail)).await;
            }
            rig.sleep(26 * SECOND).await;
            rig.stop().await;
        }
        assert_eq!((site.attempts().len(), site.most_starts(MINUTE)), (3, 1));
    });
}

#[test]
fn shortest_limit_sets_the_pace_until_a_longer_one_is_used_up() {
    on_both(async |rig| {
        let (site, day) = (Arc::default(), 24 * HOUR);
        let set: Settings = |it| {
            it.rate_limit(9, SECOND)
                .rate_limit(20, 24 * HOUR)
                .rate_limit(3, SECOND)
        };
        for (new, time, starts) in [
            (10, 4 * SECOND, 10),
            (0, day / 2, 10),
            (35, 5 * SECOND, 20),
            (0, 11 * HOUR, 20),
            (0, 80 * MINUTE, 30),
            (0, day / 2, 40),
        ] {
            let office = rig.office_with(&site, set).await;
            office.plan(&detached(new, MS)).await;
            rig.sleep(time).await;
            assert_eq!(site.attempts().len(), starts);
            rig.stop().await;
        }
        assert_eq!((site.most_starts(SECOND), site.most_starts(day)), (3, 20));
    });
}

#[test]
fn several_limits_are_kept_and_used_during_a_deployment() {
    on_fleet(async |fleet| {
        let set: Settings = |it| it.rate_limit(20, SECOND).rate_limit(40, 4 * SECOND);
        let mut crew = Crew::of_three(&fleet, set).await;
        run_during_deployment(&mut crew, 110, 30 * MS).await;
        assert_eq!(
            [1, 4].map(|it| crew.site.most_starts(it * SECOND)),
            [20, 40]
        );
    });
}

#[test]
fn only_limit_is_spread_evenly_however_long_its_period() {
    on_both(async |rig| {
        let site = Arc::default();
        let office = rig
            .office_with(&site, |it| it.rate_limit(2_000, 24 * HOUR))
            .await;
        office.plan(&detached(50, MS)).await;
        rig.sleep(10 * MINUTE).await;
        assert_eq!(
            (site.attempts().len(), site.most_starts(43 * SECOND)),
            (14, 1)
        );
    });
}

#[test]
fn expired_jobs_use_none_of_the_rate() {
    in_memory_once(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.rate_limit(1, MINUTE))
            .await;
        office
            .plan(&vec![Plan::Job(1, MS, End::Reply, Some(SECOND)); 10])
            .await;
        rig.sleep(70 * SECOND).await;
        assert_eq!(
            (office.site.tags().len(), office.outcomes().await.len()),
            (1, 10)
        );
    });
}

#[test]
fn limit_of_zero_fails_the_start_and_a_corrected_one_does_not() {
    in_memory_once(async |rig| {
        let store = rig.open().await;
        let start = |set: Settings| {
            let (site, node) = (Arc::default(), rig.node.clone());
            set(Workshop::worker_builder()).build(&store, WorkshopState { site, node })
        };
        fails_with(
            start(|it| it.total_concurrency(0)).await,
            &["`total_concurrency` of 0"],
        );
        fails_with(
            start(|it| it.rate_limit(0, SECOND)).await,
            &["`rate_limit`"],
        );
        fails_with(
            start(|it| it.rate_limit(1, Duration::ZERO)).await,
            &["`rate_limit`"],
        );
        fails_with(
            start(|it| it.rate_limit(0, HOUR).rate_limit(1, SECOND)).await,
            &["`rate_limit`"],
        );
        start(|it| it.total_concurrency(1).rate_limit(1, SECOND))
            .await
            .unwrap();
    });
}

#[test]
fn extreme_limits_do_not_overflow() {
    let cases: [(Settings, usize); 6] = [
        (
            |it| it.concurrency(usize::MAX).total_concurrency(usize::MAX),
            5,
        ),
        (
            |it| it.handler_timeout(Duration::MAX).max_attempts(u32::MAX),
            5,
        ),
        (|it| it.rate_limit(u32::MAX, Duration::from_nanos(1)), 5),
        (|it| it.rate_limit(u32::MAX, Duration::MAX), 1),
        (
            |it| {
                it.rate_limit(99, SECOND)
                    .rate_limit(u32::MAX, Duration::MAX)
            },
            5,
        ),
        (|it| it.rate_limit(1, Duration::MAX), 1),
    ];
    for (set, replies) in cases {
        on_both(async |rig| {
            let office = rig.office_with(&Arc::default(), set).await;
            office.plan(&jobs(0..5, MS, End::Reply)).await;
            rig.sleep(SECOND).await;
            assert_eq!(office.outcomes().await.len(), replies);
        });
    }
}

#[test]
fn broken_node_leaves_the_rate_to_the_others_who_soon_retry_its_jobs() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.rate_limit(10, SECOND)).await;
        crew.plan(jobs(0..200, MS, End::FailOn('b'))).await;
        crew.finish(MINUTE).await;
        let attempts = crew.site.attempts();
        assert!((201..230).contains(&attempts.len()), "{}", attempts.len());
        for failed in attempts.iter().filter(|it| it.node == "b") {
            let retried = crew.site.attempts_of(failed.tag)[1].at;
            assert!(retried < failed.at + 5 * SECOND, "{failed:?} {retried:?}");
        }
    });
}

#[test]
fn running_jobs_of_a_purged_key_count_until_they_end() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.total_concurrency(2)).await;
        crew.plan(detached(2, 5 * SECOND)).await;
        fleet
            .until("two run", SECOND, || crew.site.running() == 2)
            .await;
        crew.planners["b"].purge("p").await.unwrap();
        crew.plan(detached(2, SECOND)).await;
        crew.finish(MINUTE).await;
        assert_eq!(crew.site.most_running.load(SeqCst), 2);
        assert!(crew.site.attempts().iter().all(|it| it.has_finished));
    });
}
