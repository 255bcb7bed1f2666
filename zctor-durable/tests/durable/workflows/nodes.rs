//! Workers on several nodes.

use std::collections::BTreeSet;
use std::sync::Arc;

use zctor_durable::prelude::*;

use super::planner::{Planner, job, planners};
use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::nodes::fleet::{Fleet, on_fleet};
use crate::{MINUTE, SECOND};

/// Starts a node that only runs jobs. One failed attempt would end a job.
async fn start_worker(fleet: &Fleet, name: &str, site: &Arc<Site>) {
    let store = fleet.join(name).await;
    let (site, node) = (Arc::clone(site), fleet.sim.node(name));
    let builder = Workshop::worker_builder().concurrency(64).max_attempts(1);
    builder
        .build(&store, WorkshopState { site, node })
        .await
        .unwrap();
}

/// Starts 30 jobs of a minute on the workers `a` and `b`.
async fn start_jobs(fleet: &Fleet) -> (Arc<Site>, Durable<Planner>) {
    let (store, site) = (fleet.join("front").await, Arc::<Site>::default());
    let planners = planners(&store, &Arc::default(), false).await.unwrap();
    for name in ["a", "b"] {
        start_worker(fleet, name, &site).await;
    }
    fleet.until_even("Workshop", &["a", "b"]).await;
    let jobs = (0..30).map(|tag| job(tag, MINUTE, End::Reply));
    planners.get("p").r#do(jobs.collect()).await.unwrap();
    fleet
        .until("all jobs run", SECOND, || site.running() == 30)
        .await;
    let nodes = BTreeSet::from_iter(site.attempts().into_iter().map(|it| it.node));
    assert_eq!(nodes.len(), 2);
    (site, planners)
}

async fn assert_all_reply(fleet: &Fleet, site: &Site, planners: &Durable<Planner>) {
    let is_done = || fleet.database.waiting_tells() == 0;
    fleet.until("all jobs end", 90 * SECOND, is_done).await;
    let mut outcomes = planners.get("p").outcomes().await.unwrap();
    outcomes.sort_by_key(|text| (text.len(), text.clone()));
    assert_eq!(
        outcomes,
        Vec::from_iter((0..30).map(|tag| format!("{tag}: {tag}")))
    );
    let ids = BTreeSet::from_iter(site.attempts().into_iter().map(|it| (it.tag, it.id)));
    assert_eq!(ids.len(), 30);
}

#[test]
fn rolling_update_does_not_wait_for_long_jobs_and_uses_no_attempt() {
    on_fleet(async |fleet| {
        let (site, planners) = start_jobs(&fleet).await;
        for (old, new) in [("a", "c"), ("b", "d")] {
            start_worker(&fleet, new, &site).await;
            let ((), took) = fleet.timed(fleet.shut_down(old)).await;
            assert!(took < 4 * SECOND, "{took:?}");
        }
        assert_all_reply(&fleet, &site, &planners).await;
        let most = site.most_running.load(std::sync::atomic::Ordering::SeqCst);
        assert_eq!(most, 30, "a job has run twice at the same time");
    });
}

#[test]
fn node_that_joins_takes_shards_without_running_jobs() {
    on_fleet(async |fleet| {
        let (site, planners) = start_jobs(&fleet).await;
        start_worker(&fleet, "c", &site).await;
        fleet.until_even("Workshop", &["a", "b", "c"]).await;
        assert_all_reply(&fleet, &site, &planners).await;
        assert_eq!(site.attempts().len(), 30);
    });
}

#[test]
fn jobs_of_a_frozen_node_run_elsewhere_and_are_cancelled_when_it_thaws() {
    on_fleet(async |fleet| {
        let (site, planners) = start_jobs(&fleet).await;
        let frozen = site.attempts().iter().filter(|it| it.node == "a").count();
        fleet.sim.node("a").freeze();
        let all_run = || site.running() == 30 + frozen;
        fleet.until("the takeover", 15 * SECOND, all_run).await;
        fleet.sim.node("a").thaw();
        fleet
            .until("the thaw", 2 * SECOND, || site.running() <= 30)
            .await;
        assert_all_reply(&fleet, &site, &planners).await;
    });
}
