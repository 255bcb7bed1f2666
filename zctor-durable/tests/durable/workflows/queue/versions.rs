//! A version of the workshop that lacks the variant `Work`, and needs no simulation.

use std::sync::Arc;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::sim::Database;

use super::crew::{Crew, jobs};
use crate::nodes::fleet::on_fleet;
use crate::rig::in_memory_once;
use crate::workflows::planner::{Plan, job, planners};
use crate::workflows::workshop::End;
use crate::{MINUTE, MS, SECOND};

#[actor(durable, worker)]
enum Workshop {
    Remind,
}

struct WorkshopState;

#[handlers]
impl WorkshopActor for WorkshopState {
    async fn remind(&self, ctx: &mut Context<Workshop>) {
        ctx.system().sleep(30 * SECOND).await;
    }
}

#[test]
fn unreadable_jobs_move_to_a_node_that_can_read_them_and_use_no_attempt() {
    on_fleet(async |fleet| {
        let mut crew = Crew::empty(&fleet, |it| it.concurrency(2).max_attempts(1));
        crew.start("a").await;
        for name in ["b", "c"] {
            Workshop::worker(&fleet.join(name).await, WorkshopState)
                .await
                .unwrap();
        }
        fleet.until_even("Workshop", &["a", "b", "c"]).await;
        crew.plan(jobs(0..40, 100 * MS, End::Reply)).await;
        crew.finish(4 * SECOND).await;
        crew.assert_replies(0..40).await;
        let is_reported = || {
            let problems = zctor_health::collect(&fleet.system("b")).problems;
            problems
                .iter()
                .any(|(_, it)| it.text.contains("cannot be read"))
        };
        assert!(is_reported());
        fleet
            .until("the report ends", 6 * SECOND, || !is_reported())
            .await;
    });
}

#[test]
fn unreadable_job_gives_up_at_its_deadline_and_waits_without_one() {
    in_memory_once(async |rig| {
        let store = rig.open().await;
        Workshop::worker_builder()
            .concurrency(1)
            .build(&store, WorkshopState)
            .await
            .unwrap();
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        let hurried = Plan::Job(1, MS, End::Reply, Some(MINUTE));
        planner
            .r#do(vec![hurried, job(2, MS, End::Reply), Plan::Remind])
            .await
            .unwrap();
        rig.sleep(59 * SECOND).await;
        assert_eq!(planner.outcomes().await.unwrap(), ["0: ()"]);
        rig.sleep(2 * SECOND).await;
        let outcome = &planner.outcomes().await.unwrap()[1];
        let reason =
            "before its first attempt: its deadline has passed while it waited for a version";
        assert!(outcome.contains(reason), "{outcome}");

        rig.sleep(20 * MINUTE).await;
        rig.stop().await;
        let office = rig.office().await;
        rig.sleep(31 * SECOND).await;
        assert_eq!(office.outcomes().await[2..], ["2: 2"]);
    });
}

#[test]
fn unreadable_jobs_leave_the_rate_to_the_others() {
    in_memory_once(async |rig| {
        let store = rig.open().await;
        let builder = Workshop::worker_builder().rate_limit(1, SECOND);
        builder.build(&store, WorkshopState).await.unwrap();
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        let plans = [jobs(0..100, MS, End::Reply), vec![Plan::Remind; 5]];
        planner.r#do(plans.concat()).await.unwrap();
        rig.sleep(40 * SECOND).await;
        assert_eq!(planner.outcomes().await.unwrap().len(), 5);
    });
}

/// The nodes of a simulation have the default limit.
#[tokio::test(start_paused = true)]
async fn higher_shutdown_limit_lets_a_long_job_finish() -> zctor::Result<()> {
    for (limit, seconds, records) in [(50, 29, 0), (20, 12, 1)] {
        let system = System::builder()
            .on_tokio()
            .shutdown_limit(limit * SECOND)
            .build()?;
        let database = Database::new();
        let store = database.open(&system);
        Workshop::worker(&store, WorkshopState).await?;
        let planners = planners(&store, &Arc::default(), false).await?;
        planners.get("p").r#do(vec![Plan::Remind]).await?;
        system.sleep(900 * MS).await;
        let begun = tokio::time::Instant::now();
        system.shutdown().await?;
        assert_eq!(
            (begun.elapsed().as_secs(), database.attempt_records()),
            (seconds, records)
        );
    }
    Ok(())
}
