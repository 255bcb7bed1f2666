//! A job ends in the commit of its continuation, unless something is unusual.

use std::sync::Arc;

use super::costs::commits;
use crate::rig::{in_memory, on_both};
use crate::workflows::planner::Plan;
use crate::workflows::workshop::Site;
use crate::{HOUR, MINUTE, MS, SECOND};

fn step(then: &[Plan]) -> Plan {
    Plan::Step(3 * MS, then.to_vec())
}

fn cancel() -> Plan {
    Plan::Cancel("step".to_owned())
}

#[test]
fn each_step_takes_one_commit() {
    on_both(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1).total_concurrency(1))
            .await;
        rig.sleep(SECOND).await;
        let before = commits(&rig).await;
        office.plan(&[step(&[step(&[cancel(), step(&[])])])]).await;
        rig.sleep(SECOND).await;
        assert_eq!(commits(&rig).await - before, 1 + 3);
        assert_eq!(office.outcomes().await, ["0: 0"; 3]);
    });
}

#[test]
fn failing_continuation_uses_its_own_attempts() {
    on_both(async |rig| {
        let office = rig.office().await;
        office.plan(&[step(&[Plan::Fail])]).await;
        rig.sleep(HOUR).await;
        assert_eq!((office.site.tags().len(), rig.world.take().len()), (1, 12));
        assert_eq!(office.dead_letters().await.len(), 1);
    });
}

#[test]
fn continuation_that_ends_the_process_repeats_its_job_once() {
    in_memory(async |rig| {
        let (site, node) = (Arc::<Site>::default(), rig.node.clone());
        rig.world
            .kill
            .get_or_init(|| Box::new(move |_| node.kill()));
        let mut office = rig.office_with(&site, |it| it).await;
        office.plan(&[Plan::Step(SECOND, vec![Plan::Kill])]).await;
        rig.sleep(MINUTE).await;
        while !rig.world.take().is_empty() {
            rig.node.restart();
            office = rig.office_with(&site, |it| it).await;
            rig.sleep(MINUTE).await;
        }
        let letters = office.dead_letters().await;
        assert!(
            matches!(&letters[..], [only] if only.kind == "Planner"),
            "{letters:?}"
        );
        assert_eq!(site.tags().len(), 2);
    });
}

#[test]
fn slow_continuation_runs_once() {
    in_memory(async |rig| {
        let (office, node) = (rig.office().await, rig.node.clone());
        rig.world
            .kill
            .get_or_init(|| Box::new(move |_| node.freeze()));
        // The cancellation reads the store, so the freeze precedes the transaction.
        office
            .plan(&[Plan::Step(SECOND, vec![Plan::Kill, cancel()])])
            .await;
        rig.sleep(2 * SECOND).await;
        rig.node.thaw();
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await, ["0: 0"]);
        assert_eq!(
            (rig.world.take().len(), rig.database.waiting_tells()),
            (1, 0)
        );
    });
}

#[test]
fn discard_beside_a_step_leaves_one_outcome_and_fails_no_call() {
    in_memory(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1))
            .await;
        rig.database.set_fault_rate(1e-9);
        for early in 0..12 {
            let plans = [Plan::Delete, Plan::Step(SECOND, Vec::new())];
            office.plan(&plans).await;
            let end = rig.sim.elapsed() + SECOND;
            let report = office.planners.inspect("p").await.unwrap();
            rig.sleep(end.saturating_sub(rig.sim.elapsed() + early * MS))
                .await;
            let is_discarded = office.store.discard(&report.jobs[0].id).await.unwrap();
            let seen = office.outcomes().await;
            rig.sleep(SECOND).await;
            office
                .assert_outcome(&[if is_discarded { "discarded" } else { "0: 0" }])
                .await;
            assert!(office.outcomes().await.starts_with(&seen));
        }
        assert_eq!(
            (rig.database.attempt_records(), rig.problems().await),
            (0, vec![])
        );
    });
}
