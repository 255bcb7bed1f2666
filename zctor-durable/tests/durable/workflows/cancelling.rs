//! A key cancels its jobs by their names.

use std::sync::Arc;
use std::time::Duration;

use zctor::test::Direct;
use zctor_durable::prelude::*;

use super::planner::{HasLedger, Plan, Planner, PlannerState, job, planners};
use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::nodes::fleet::on_fleet;
use crate::rig::{fails_with, in_memory, in_memory_once, on_both};
use crate::{HOUR, MINUTE, MS, SECOND};

fn named(name: &str, tag: u32, time: Duration) -> Plan {
    Plan::Named(name.to_owned(), tag, time, End::Reply)
}

fn cancel(name: &str) -> Plan {
    Plan::Cancel(name.to_owned())
}

/// Returns the outcomes by their tags, each as one word.
async fn outcomes(planners: &Durable<Planner>, key: &str) -> Vec<(u32, &'static str)> {
    let texts = planners.get(key).outcomes().await.unwrap();
    let mut outcomes = Vec::from_iter(texts.iter().map(|text| {
        let tag = text.split_once(": ").unwrap().0;
        let word = match text.rsplit_once(": ").unwrap().1 {
            "it was cancelled before its first attempt" => "untouched",
            "it was cancelled, and an attempt may have begun" => "begun",
            reply if reply == tag => "replied",
            _ => panic!("{text}"),
        };
        (tag.parse().unwrap(), word)
    }));
    outcomes.sort_unstable();
    outcomes
}

#[test]
fn cancelled_jobs_give_up_and_say_if_they_had_begun() {
    on_both(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1))
            .await;
        for plan in [
            named("a", 1, MS),
            Plan::Named("a".to_owned(), 2, MS, End::Fail),
            named("a", 3, HOUR),
            named("a", 4, MS),
            Plan::NamedDetached("a".to_owned(), 5, MS),
            Plan::NamedLarge("a".to_owned(), 70_000),
            named("ab", 6, MS),
            job(7, MS, End::Reply),
        ] {
            office.plan(&[plan]).await;
            rig.sleep(SECOND).await;
        }
        office
            .planners
            .get("p2")
            .r#do(vec![named("a", 8, MS)])
            .await
            .unwrap();
        office.plan(&[cancel("a")]).await;
        office.plan(&[cancel("a"), cancel("")]).await;
        rig.sleep(5 * SECOND).await;
        assert_eq!(
            outcomes(&office.planners, "p").await,
            [
                (1, "replied"),
                (2, "begun"),
                (3, "begun"),
                (4, "untouched"),
                (6, "replied"),
                (7, "replied"),
                (70_000, "untouched")
            ]
        );
        assert_eq!(outcomes(&office.planners, "p2").await, [(8, "replied")]);
        assert!(!office.site.tags().iter().any(|tag| [4, 5].contains(tag)));
        assert_eq!((office.site.running(), rig.problems().await), (0, vec![]));
    });
}

#[test]
fn cancellation_reaches_uncommitted_jobs_but_no_later_one() {
    in_memory(async |rig| {
        let office = rig.office().await;
        let first = vec![named("a", 1, MINUTE)];
        office.planners.get("p").r#do(first).send().await.unwrap();
        office
            .plan(&[named("a", 2, MS), cancel("a"), named("a", 3, MS)])
            .await;
        rig.sleep(5 * SECOND).await;
        let all = outcomes(&office.planners, "p").await;
        assert!(
            matches!(
                all[..],
                [(1, "begun" | "untouched"), (2, "untouched"), (3, "replied")]
            ),
            "{all:?}"
        );
    });
}

#[test]
fn failed_handler_cancels_nothing() {
    in_memory_once(async |rig| {
        let office = rig.office().await;
        office.plan(&[named("a", 1, SECOND)]).await;
        for (plan, words) in [
            (Plan::Fail, "as planned"),
            (named(&"x".repeat(256), 2, MS), "its name has 256 bytes"),
        ] {
            let plans = vec![cancel("a"), plan];
            fails_with(office.planners.get("p").r#do(plans).await, &[words]);
        }
        office.plan(&[]).await;
        rig.sleep(2 * SECOND).await;
        assert_eq!(outcomes(&office.planners, "p").await, [(1, "replied")]);
    });
}

#[test]
fn jobs_beyond_one_read_are_cancelled_after_a_restart() {
    on_both(async |rig| {
        let jobs = (0..600).map(|tag| Plan::NamedDetached((tag % 2).to_string(), tag, MS));
        for (plans, is_empty) in [
            (jobs.collect(), false),
            (vec![cancel("0"), cancel("1")], true),
        ] {
            let planners = planners(&rig.open().await, &rig.world, false)
                .await
                .unwrap();
            planners.get("p").r#do(plans).await.unwrap();
            assert_eq!(
                planners.inspect("p").await.unwrap().jobs.is_empty(),
                is_empty
            );
            rig.stop().await;
        }
    });
}

#[test]
fn cancellation_that_races_other_nodes_and_faults_gives_one_true_outcome() {
    on_fleet(async |fleet| {
        let (store, site) = (fleet.join("front").await, Arc::<Site>::default());
        let planners = planners(&store, &Arc::default(), false).await.unwrap();
        for name in ["a", "b"] {
            let store = fleet.join(name).await;
            let (site, node) = (Arc::clone(&site), fleet.sim.node(name));
            Workshop::worker(&store, WorkshopState { site, node })
                .await
                .unwrap();
        }
        fleet.until_even("Workshop", &["a", "b"]).await;
        fleet.database.set_fault_rate(0.05);
        for tag in 0..20 {
            let (name, time) = (tag.to_string(), if tag % 2 == 0 { HOUR } else { MS });
            for (step, plan) in [
                ("start", named(&name, tag, time)),
                ("cancel", cancel(&name)),
            ] {
                let call = || planners.get("p").r#do(vec![plan.clone()]);
                while call().id(format!("{step} {tag}")).await.is_err() {
                    fleet.sleep(SECOND).await;
                }
                fleet.sleep(tag * MS).await;
            }
        }
        fleet.database.set_fault_rate(0.0);
        let is_done = || fleet.database.waiting_tells() + site.running() == 0;
        fleet.until("all jobs end", MINUTE, is_done).await;
        let all = outcomes(&planners, "p").await;
        assert!(all.iter().map(|(tag, _)| *tag).eq(0..20), "{all:?}");
        assert!(
            site.tags()
                .iter()
                .all(|tag| !all.contains(&(*tag, "untouched")))
        );
    });
}

#[test]
fn direct_call_shows_its_cancellations() {
    let plans = vec![named("a", 1, MS), cancel("a"), named("a", 2, MS)];
    let (state, given) = (
        &mut PlannerState::default(),
        vec![Arc::new(HasLedger(false)) as _],
    );
    let mut handled = Planner::handle_with(state, Planner::Do { plans }, given);
    assert_eq!(handled.take_cancelled_jobs::<Workshop>(), ["a"]);
    assert!(matches!(
        handled.take_jobs()[..],
        [Workshop::Work { tag: 2, .. }]
    ));
}
