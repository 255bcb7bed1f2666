//! Nodes of 0.1.3, which run the jobs of their shards whatever their claims.
//!
//! In that release a job is a stored ask to a key that no other job has. So its model is an ordinary durable actor
//! with the worker's name, which gets the jobs from the dispatcher and ends them by plain writes. Unlike 0.1.3, the
//! model has no limit of concurrency, and a shutdown waits longer for it.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::StoreError;
use zctor_durable::prelude::*;

use super::crew::{Crew, NAMES, Release, jobs};
use crate::nodes::fleet::on_fleet;
use crate::workflows::workshop::{End, WorkshopState};
use crate::{HOUR, MINUTE, MS, SECOND};

pub const MAX_ATTEMPTS: u32 = 3;

#[actor(durable, key = String)]
enum Workshop {
    #[reply(u32, error = String)]
    Work { tag: u32, time: Duration, end: End },
}

#[derive(Serialize, Deserialize)]
struct NoState {}

#[handlers]
impl WorkshopActor for NoState {
    async fn work(
        &mut self,
        tag: u32,
        time: Duration,
        end: End,
        ctx: &mut Context<Workshop>,
    ) -> zctor::Result<Result<u32, String>> {
        let state = ctx.resource::<WorkshopState>();
        let running = state.begin(tag, ctx.message_id().unwrap(), ctx.time(), false);
        running.work(tag, time, end).await
    }
}

pub async fn start(store: &Store, state: WorkshopState) -> Result<(), StoreError> {
    let builder = Workshop::durable_builder().resource(state);
    let builder = builder.handler_timeout(HOUR).max_attempts(MAX_ATTEMPTS);
    builder.build(store, |_| NoState {}).await.map(drop)
}

#[test]
fn no_job_runs_twice_while_an_outdated_node_joins_and_works() {
    on_fleet(async |fleet| {
        let mut crew = Crew::of_three(&fleet, |it| it).await;
        crew.plan(jobs(0..40, 10 * SECOND, End::Reply)).await;
        fleet.sleep(2 * SECOND).await;
        crew.start("old", Release::Outdated).await;
        for tag in 40..100 {
            crew.plan(jobs(tag..tag + 1, SECOND, End::Reply)).await;
            fleet.sleep(200 * MS).await;
        }
        crew.finish(20 * SECOND).await;
        crew.assert_replies(0..100).await;
        let attempts = crew.site.attempts();
        assert!(attempts.iter().any(|it| it.node == "old"));
        assert_eq!(attempts.len(), 100, "{:?}", crew.site.tags());
    });
}

#[test]
fn rollback_runs_jobs_that_were_claimed_released_postponed_or_waiting() {
    on_fleet(async |fleet| {
        let mut crew = Crew::of_three(&fleet, |it| it.concurrency(4).rate_limit(100, SECOND)).await;
        crew.plan(jobs(0..5, MS, End::FailAtFirst(1, Some(15 * SECOND))))
            .await;
        crew.plan(jobs(5..25, 10 * SECOND, End::Reply)).await;
        fleet
            .until("all slots are used", 2 * SECOND, || {
                crew.site.running() == 12
            })
            .await;
        fleet.shut_down("a").await;
        for name in NAMES {
            fleet.sim.node(name).kill();
        }
        crew.start("a", Release::Outdated).await;
        crew.finish(MINUTE).await;
        crew.assert_replies(0..25).await;
    });
}

#[test]
fn outdated_node_is_reported_as_voiding_the_limits_until_it_is_replaced() {
    on_fleet(async |fleet| {
        let mut crew = Crew::of_three(&fleet, |it| it.total_concurrency(2)).await;
        for release in [Release::Outdated, Release::Current] {
            crew.deploy("c", release).await;
            fleet.sleep(2 * SECOND).await;
            let problems = zctor_health::collect(&fleet.system("a")).problems;
            let is_reported = problems
                .iter()
                .any(|(_, it)| it.detail.contains("`c` runs zctor 0.1.3"));
            assert_eq!(is_reported, release == Release::Outdated);
        }
    });
}
