//! When and where a job is tried again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::crew::{Crew, between, detached, jobs};
use crate::nodes::fleet::on_fleet;
use crate::rig::{in_memory_once, on_both};
use crate::workflows::planner::{Plan, Settings, job};
use crate::workflows::workshop::End;
use crate::{HOUR, MINUTE, MS, SECOND, YEAR};

#[test]
fn job_that_fails_on_one_node_is_tried_on_another() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it.concurrency(2).max_attempts(2)).await;
        crew.plan(jobs(0..90, 100 * MS, End::FailOn('b'))).await;
        crew.finish(4 * SECOND).await;
        crew.assert_replies(0..90).await;
        assert!(crew.site.attempts().len() > 90);
    });
}

#[test]
fn retry_waits_only_briefly_for_a_node_that_is_full() {
    on_fleet(async |fleet| {
        let mut crew = Crew::empty(&fleet, |it| it.concurrency(2));
        crew.start("a").await;
        crew.plan(detached(2, 30 * MINUTE)).await;
        fleet.sleep(SECOND).await;
        crew.start("b").await;
        fleet.sleep(10 * SECOND).await;
        for tag in 1..4 {
            crew.plan(vec![job(tag, MS, End::FailAtFirst(1, None))])
                .await;
            fleet.sleep(700 * MS).await;
        }
        fleet.sleep(10 * SECOND).await;
        crew.assert_replies(1..4).await;
        for attempts in (1..4).map(|tag| crew.site.attempts_of(tag)) {
            let pause = between(attempts[0].ended.unwrap(), attempts[1].began);
            assert!(pause < 2_500 * MS, "{pause:?}");
        }
    });
}

#[test]
fn job_that_fails_everywhere_visits_each_node_and_keeps_its_pace() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it).await;
        crew.plan(jobs(0..1, MS, End::FailAtFirst(5, None))).await;
        // The pauses are 6.2 s in all, and up to a quarter more.
        crew.finish(8 * SECOND).await;
        let nodes = crew.site.attempts().into_iter().take(3).map(|it| it.node);
        assert_eq!(BTreeSet::from_iter(nodes).len(), 3);
    });
}

#[test]
fn named_delay_outlasts_a_restart_and_uses_no_attempt() {
    on_both(async |rig| {
        let site = Arc::default();
        let office = rig.office_with(&site, |it| it.max_attempts(1)).await;
        office
            .plan(&[job(1, MS, End::FailAtFirst(3, Some(10 * SECOND)))])
            .await;
        rig.sleep(SECOND).await;
        rig.stop().await;
        let office = rig.office_with(&site, |it| it.max_attempts(1)).await;
        rig.sleep(35 * SECOND).await;
        assert_eq!(office.outcomes().await, ["1: 1"]);
        for pair in site.attempts().windows(2) {
            let pause = between(pair[0].ended.unwrap(), pair[1].began);
            assert!((10 * SECOND..11_010 * MS).contains(&pause), "{pause:?}");
        }
    });
}

/// Asserts that a lone job ends with these words, and that its last attempt begins between these times.
fn assert_end(set: Settings, plan: &Plan, words: &str, [least, most]: [Duration; 2]) {
    in_memory_once(async |rig| {
        let office = rig.office_with(&Arc::default(), set).await;
        office.plan(std::slice::from_ref(plan)).await;
        rig.sleep(most + SECOND).await;
        office.assert_outcome(&[words]).await;
        let attempts = office.site.attempts();
        let span = between(attempts[0].began, attempts.last().unwrap().began);
        assert!((least..=most).contains(&span), "{plan:?} took {span:?}");
    });
}

const ONCE: [Duration; 2] = [Duration::ZERO; 2];

#[test]
fn named_delay_has_limits() {
    let once = |delay| job(1, MS, End::FailAtFirst(1, Some(delay)));
    assert_end(|it| it, &once(Duration::ZERO), "1: 1", [50 * MS, 60 * MS]);
    assert_end(
        |it| it,
        &once(Duration::MAX),
        "1: 1",
        [31 * 24 * HOUR, YEAR / 10],
    );
    assert_end(|it| it.retry_for(MINUTE), &once(HOUR), "given up", ONCE);
    let hurried = Plan::Job(1, MS, End::FailAtFirst(1, Some(HOUR)), Some(MINUTE));
    assert_end(|it| it, &hurried, "given up", ONCE);
    let always = job(1, MS, End::FailAtFirst(usize::MAX, Some(HOUR)));
    assert_end(
        |it| it.max_attempts(2),
        &always,
        "given up",
        [25 * HOUR, 27 * HOUR],
    );
}

#[test]
fn retry_for_replaces_the_default_attempts_but_not_chosen_ones() {
    let (plan, short) = (&job(1, MS, End::Fail), [MS, SECOND]);
    assert_end(
        |it| it.retry_for(HOUR),
        plan,
        "given up",
        [HOUR - MS, HOUR + SECOND],
    );
    assert_end(
        |it| it.retry_for(Duration::ZERO),
        plan,
        "after 1 failed",
        ONCE,
    );
    assert_end(
        |it| it.max_attempts(2).retry_for(HOUR),
        plan,
        "after 2 failed",
        short,
    );
    assert_end(
        |it| it.retry_for(Duration::MAX).max_attempts(2),
        plan,
        "after 2 failed",
        short,
    );
}
