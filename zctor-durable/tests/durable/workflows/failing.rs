//! An operator lists the failing jobs by their causes, and retries the jobs that have one cause in common.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use zctor::prelude::*;
use zctor_durable::prelude::*;
use zctor_durable::serde_json::{self, Value};
use zctor_health::stores::{self, Request};

use super::planner::{Plan, ask, job, planners};
use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::nodes::fleet::on_fleet;
use crate::notebook::Step;
use crate::rig::{fails_with, in_memory_once, on_both};
use crate::{HOUR, MINUTE, MS, SECOND};

/// Returns jobs that fail so many times, and wait for an hour after each.
fn delayed(count: u32, failures: usize) -> Vec<Plan> {
    let end = End::FailAtFirst(failures, Some(HOUR));
    (0..count)
        .map(|tag| Plan::Detach(tag, MS, end, None))
        .collect()
}

#[test]
fn retry_of_a_cause_runs_its_jobs_now_and_nothing_else() {
    on_both(async |rig| {
        let office = rig.office().await;
        let store = &office.store;
        office.site.is_broken.store(true, SeqCst);
        let mut plans = Vec::from_iter((0..46).map(|tag| job(tag, MS, End::FailIfBroken)));
        plans.extend([
            Plan::Remind,
            job(50, HOUR, End::Reply),
            ask(51, "n", &[Step::Fail]),
            Plan::Detach(52, MS, End::FailIfBroken, Some(SECOND)),
        ]);
        office.plan(&plans).await;
        rig.sleep(5 * MINUTE).await;
        let failing = store.failing_jobs().await.unwrap();
        let shown = failing
            .causes
            .iter()
            .map(|it| (&*it.variant, it.count, it.examples.len()));
        assert_eq!(Vec::from_iter(shown), [("Work", 46, 5), ("Remind", 1, 1)]);
        let cause = &failing.causes[0];
        assert!(cause.error.contains("the tool is broken") && !failing.is_truncated);
        let letters = store.dead_letter_causes().await.unwrap();
        fails_with(store.retry_dead_letters(&cause.id).await, &["invalid"]);
        fails_with(
            store.retry_failing_jobs(&letters.causes[0].id).await,
            &["invalid"],
        );

        office.site.is_broken.store(false, SeqCst);
        assert_eq!(store.retry_failing_jobs(&cause.id).await.unwrap(), 46);
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await.len(), 46);
        assert_eq!(
            store.failing_jobs().await.unwrap().causes,
            failing.causes[1..]
        );
        assert_eq!(store.dead_letter_causes().await.unwrap(), letters);
        assert_eq!(store.retry_failing_jobs(&cause.id).await.unwrap(), 0);
    });
}

#[test]
fn job_with_an_empty_error_is_listed_and_can_be_retried() {
    on_both(async |rig| {
        let office = rig.office().await;
        office.plan(&[job(0, MS, End::FailSilently)]).await;
        rig.sleep(MINUTE).await;
        let causes = office.store.failing_jobs().await.unwrap().causes;
        assert!(
            matches!(&causes[..], [it] if it.error.contains("without a message")),
            "{causes:?}"
        );
        assert_eq!(
            office
                .store
                .retry_failing_jobs(&causes[0].id)
                .await
                .unwrap(),
            1
        );
    });
}

#[test]
fn inspector_retries_each_job_once_although_it_fails_again() {
    in_memory_once(async |rig| {
        let office = rig.office().await;
        office.plan(&delayed(1_100, 9)).await;
        rig.sleep(10 * MINUTE).await;
        let store = stores::of(&rig.node.system()).remove(0);
        let answer = store.answer(Request::Causes { with_data: false }).await;
        let answer: Value = serde_json::from_str(&answer.unwrap()).unwrap();
        let cause = &answer["failing_jobs"]["causes"][0];
        assert!(cause["count"] == 1_100 && cause["examples"][0]["json"].is_null());
        let retry = Request::RetryCause(cause["id"].as_str().unwrap().to_owned());
        assert_eq!(store.answer(retry).await.unwrap(), r#"{"retried":1100}"#);
        rig.sleep(MINUTE).await;
        assert_eq!(office.site.attempts().len(), 2_200);
    });
}

#[test]
fn node_without_the_worker_retries_its_jobs_within_a_second() {
    on_fleet(async |fleet| {
        let (front, site) = (fleet.join("front").await, Arc::<Site>::default());
        let planners = planners(&front, &Arc::default(), false).await.unwrap();
        for name in ["a", "b"] {
            let store = fleet.join(name).await;
            let (site, node) = (Arc::clone(&site), fleet.sim.node(name));
            Workshop::worker(&store, WorkshopState { site, node })
                .await
                .unwrap();
        }
        planners.get("p").r#do(delayed(46, 1)).await.unwrap();
        fleet.sleep(MINUTE).await;
        let cause = front.failing_jobs().await.unwrap().causes.remove(0);
        assert_eq!(front.retry_failing_jobs(&cause.id).await.unwrap(), 46);
        fleet.sleep(SECOND).await;
        assert_eq!(
            (site.attempts().len(), fleet.database.waiting_tells()),
            (92, 0)
        );
    });
}

#[actor(durable, worker)]
enum Payments {
    Charge { status: u32 },
}

struct PaymentsState;

#[handlers]
impl PaymentsActor for PaymentsState {
    fn charge(&self, status: u32, ctx: &mut Context<Payments>) -> Result<(), String> {
        ctx.retry_after(HOUR);
        Err(format!("status_code={status}"))
    }
}

#[test]
fn jobs_whose_causes_are_beyond_the_list_share_its_last_cause() {
    in_memory_once(async |rig| {
        let store = rig.open().await;
        Payments::worker(&store, PaymentsState).await.unwrap();
        for status in (400..530).chain([503, 503]) {
            store.job::<Payments>().charge(status).await.unwrap();
        }
        rig.sleep(MINUTE).await;
        let failing = store.failing_jobs().await.unwrap();
        let (first, last) = (&failing.causes[0], &failing.causes[100]);
        assert_eq!(
            (failing.causes.len(), first.count, last.count),
            (101, 3, 30)
        );
        assert!(
            first.error.ends_with("503")
                && last.error.starts_with("other errors")
                && !failing.is_truncated
        );
        assert_eq!(store.retry_failing_jobs(&last.id).await.unwrap(), 30);
    });
}
