//! `store.job` and `store.tell`. `tests/postgres/intake.rs` has them in the caller's transaction.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use futures_util::future::join_all;
use zctor_durable::prelude::*;
use zctor_durable::{Enqueue, ErrorKind};

use super::costs::commits;
use super::crew::{Crew, NAMES, between};
use crate::health::sample;
use crate::nodes::fleet::{on_fleet, on_fleets};
use crate::notebook::{Notebook, Step, lines};
use crate::rig::{fails_with, in_memory, in_memory_once, on_both};
use crate::workflows::workshop::{End, Workshop};
use crate::{HOUR, MS, SECOND};

fn work(store: &Store, tag: u32) -> Enqueue<Workshop> {
    store.job::<Workshop>().work(tag, MS, End::Reply)
}

#[test]
fn job_waits_for_its_worker_and_becomes_a_dead_letter_if_it_gives_up() {
    on_both(async |rig| {
        let store = rig.open().await;
        work(&store, 1).await.unwrap();
        store
            .job::<Workshop>()
            .work(2, MS, End::Fail)
            .await
            .unwrap();
        rig.stop().await;
        fails_with(
            work(&store, 3).await,
            &["the job `Work` for Workshop was not stored", "closed"],
        );
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1).max_attempts(1))
            .await;
        rig.sleep(SECOND).await;
        let [letter] = &office.dead_letters().await[..] else {
            panic!("no single letter")
        };
        assert_eq!(letter.sender.as_deref(), Some("store.job"));
        assert!(office.store.retry_dead_letter(letter.id).await.unwrap());
        rig.sleep(SECOND).await;
        assert_eq!(office.site.tags(), [1, 2, 2]);
    });
}

#[test]
fn job_is_claimed_by_the_commit_that_stores_it() {
    in_memory(async |rig| {
        let office = rig.office().await;
        let before = commits(&rig).await;
        work(&office.store, 1).await.unwrap();
        assert_eq!(commits(&rig).await - before, 2);
        assert_eq!(office.site.tags(), [1]);
    });
}

#[test]
fn id_is_stored_once_until_its_receipt_expires() {
    on_both(async |rig| {
        let (site, mut office) = (Arc::default(), None);
        for (tag, pause) in [(1, SECOND), (2, 60 * SECOND), (3, SECOND)] {
            let store = &office.insert(rig.office_with(&site, |it| it).await).store;
            let job = |_| {
                work(store, tag)
                    .id("#rate")
                    .keep_receipt(60 * SECOND)
                    .into_future()
            };
            for result in join_all((0..3).map(job)).await {
                assert_eq!(
                    result.err().map(|it| it.kind()),
                    (tag == 2).then_some(ErrorKind::ReusedId)
                );
            }
            work(store, 11).id("for a day").await.unwrap();
            rig.sleep(pause).await;
            rig.stop().await;
        }
        let mut tags = site.tags();
        tags.sort_unstable();
        assert_eq!(tags, [1, 3, 11]);
    });
}

#[test]
fn other_job_with_a_used_id_is_refused_even_in_the_same_commit() {
    on_both(async |rig| {
        let office = rig.office().await;
        let store = &office.store;
        let jobs = [
            work(store, 1),
            work(store, 2),
            work(store, 1),
            store.job::<Workshop>().remind(),
        ];
        let results = join_all(jobs.map(|job| job.id("a").into_future())).await;
        let [first, other_field, same, other_variant] = results.try_into().unwrap();
        first.and(same).unwrap();
        for (result, job) in [(other_field, "`Work`"), (other_variant, "`Remind`")] {
            let words = [
                job,
                "for Workshop was not stored",
                "used for another message",
            ];
            assert_eq!(fails_with(result, &words).kind(), ErrorKind::ReusedId);
        }
        rig.sleep(SECOND).await;
        assert_eq!(office.site.tags(), [1]);
        assert_eq!(office.dead_letters().await, []);
    });
}

#[test]
fn of_two_jobs_with_one_id_under_faults_only_the_accepted_one_runs() {
    on_fleets(20, async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it).await;
        let stores = [fleet.join("web-1").await, fleet.join("web-2").await];
        let mut accepted = BTreeSet::new();
        fleet.database.set_fault_rate(0.05);
        for id in 0..20 {
            let insist = async |(store, tag)| loop {
                match work(store, tag).id(id).await {
                    Ok(()) => return Some(tag),
                    Err(error) if error.kind() == ErrorKind::ReusedId => return None,
                    Err(_) => fleet.sleep(100 * MS).await,
                }
            };
            let results = join_all(stores.iter().zip(2 * id..).map(insist)).await;
            assert_eq!(results.iter().flatten().count(), 1);
            accepted.extend(results.into_iter().flatten());
        }
        fleet.database.set_fault_rate(0.0);
        fleet.sleep(60 * SECOND).await;
        assert_eq!(BTreeSet::from_iter(crew.site.tags()), accepted);
    });
}

#[test]
fn job_with_a_start_time_starts_then_and_is_no_backlog() {
    on_both(async |rig| {
        let (office, begun) = (rig.office().await, rig.node.time());
        let store = &office.store;
        work(store, 99).after(Duration::MAX).await.unwrap();
        work(store, 90)
            .at(begun + 90 * SECOND)
            .id("a")
            .keep_receipt(SECOND)
            .await
            .unwrap();
        work(store, 20).after(20 * SECOND).await.unwrap();
        work(store, 0).at(UNIX_EPOCH - HOUR).await.unwrap();
        rig.sleep(70 * SECOND).await;
        work(store, 90).id("a").await.unwrap();
        assert_eq!(rig.problems().await, [""; 0]);
        rig.stop().await;
        rig.office_with(&office.site, |it| it).await;
        rig.sleep(60 * SECOND).await;
        assert_eq!(office.site.tags(), [0, 20, 90]);
        for attempt in office.site.attempts() {
            assert!(between(begun + attempt.tag * SECOND, attempt.began) < 100 * MS);
        }
    });
}

#[test]
fn age_of_a_scheduled_job_counts_from_its_start_time() {
    in_memory(async |rig| {
        let job = rig.office().await.store.job::<Workshop>();
        job.work(1, HOUR, End::Reply).after(HOUR).await.unwrap();
        rig.sleep(HOUR + 20 * SECOND).await;
        let age = sample(&rig.report().await, "zctor_durable_oldest_waiting_seconds");
        assert!((20.0..25.0).contains(&age), "{age}");
    });
}

#[test]
fn scheduled_job_keeps_its_message_id_after_a_restore() {
    in_memory(async |rig| {
        let office = rig.office().await;
        work(&office.store, 1).after(HOUR).await.unwrap();
        let backup = rig.database.copy();
        rig.sleep(2 * HOUR).await;
        rig.stop().await;
        rig.database.restore(&backup);
        rig.office_with(&office.site, |it| it).await;
        rig.sleep(SECOND).await;
        assert!(matches!(&office.site.attempts()[..], [one, other] if one.id == other.id));
    });
}

#[test]
fn tells_keep_their_order_and_their_ids_are_apart_from_calls_and_go_with_a_purge() {
    on_both(async |rig| {
        let (store, notebooks) = rig.start_with(|it| it).await;
        let append = |key: &str, line| store.tell(key, Notebook::Append { line });
        append("a", 1).id("x").await.unwrap();
        append("a", 2).await.unwrap();
        append("a", 1).id("x").await.unwrap();
        let reused = append("a", 3).id("x").await.unwrap_err();
        assert_eq!(reused.kind(), ErrorKind::ReusedId);
        append("b", 4).id("x").await.unwrap();
        rig.sleep(SECOND).await;
        notebooks.get("a").append(5).id("x").await.unwrap();
        assert_eq!(lines(&notebooks, "a").await, [1, 2, 5]);
        assert_eq!(lines(&notebooks, "b").await, [4]);
        notebooks.purge("a").await.unwrap();
        append("a", 6).id("x").await.unwrap();
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "a").await, [6]);
    });
}

#[test]
fn tell_to_a_full_key_is_refused() {
    in_memory(async |rig| {
        let (store, _) = rig.start_with(|it| it.max_backlog(3)).await;
        let stuck = || {
            store.tell(
                "a",
                Notebook::Run {
                    steps: vec![Step::Fail],
                },
            )
        };
        for _ in 0..3 {
            stuck().await.unwrap();
        }
        rig.sleep(SECOND).await;
        let error = fails_with(stuck().await, &["`Run` to Notebook[\"a\"]", "max_backlog"]);
        assert_eq!(error.kind(), ErrorKind::Unavailable);
    });
}

#[test]
fn bad_input_is_refused_with_its_cause() {
    in_memory_once(async |rig| {
        let store = rig.open().await;
        for (result, cause) in [
            (work(&store, 1).id("").await, "its ID is empty"),
            (
                work(&store, 1).id("x".repeat(256)).await,
                "the limit is 255",
            ),
            (work(&store, 1).id("\0").to_sql().map(drop), "NUL"),
            (
                store
                    .job::<Workshop>()
                    .repeat("x".repeat(17 << 20), 1)
                    .await,
                "the limit is",
            ),
            (
                store
                    .tell("k".repeat(600), Notebook::Append { line: 1 })
                    .await,
                "its key",
            ),
        ] {
            assert_eq!(fails_with(result, &[cause]).kind(), ErrorKind::InvalidInput);
        }
        fails_with(work(&store, 1).to_sql(), &["not in PostgreSQL"]);
        assert_eq!(rig.database.waiting_tells(), 0);
    });
}

#[test]
fn jobs_from_a_node_without_the_worker_start_on_time() {
    on_fleet(async |fleet| {
        let crew = Crew::of_three(&fleet, |it| it).await;
        let (store, begun) = (fleet.join("web").await, fleet.sim.node("a").time());
        for tag in 0..8 {
            work(&store, tag)
                .id(tag)
                .at(begun + tag * SECOND)
                .await
                .unwrap();
        }
        fleet.sleep(10 * SECOND).await;
        assert_eq!(crew.site.attempts().len(), 8);
        for attempt in crew.site.attempts() {
            // The nodes' clocks differ by the latency of the database.
            let due = begun + attempt.tag * SECOND - 20 * MS;
            assert!(between(due, attempt.began) < SECOND, "{attempt:?}");
        }
    });
}

#[test]
fn caller_outlasts_a_short_outage_and_learns_the_cause_of_a_long_one() {
    on_fleet(async |fleet| {
        let store = fleet.join("web").await;
        fleet.database.set_down(true);
        let error = fails_with(
            work(&store, 1).timeout(3 * SECOND).await,
            &["was not stored", "database"],
        );
        assert_eq!(error.kind(), ErrorKind::Unavailable);
        let recovery = async {
            fleet.sleep(2 * SECOND).await;
            fleet.database.set_down(false);
        };
        futures_util::future::join(work(&store, 2).into_future(), recovery)
            .await
            .0
            .unwrap();
        assert_eq!(fleet.database.waiting_tells(), 1);
    });
}

#[test]
fn node_on_a_former_primary_stores_no_job() {
    on_fleet(async |fleet| {
        let [.., c] = fleet.hosts(NAMES).await;
        let former = fleet.database.copy();
        fleet.sleep(2 * SECOND).await;
        fleet.database.redirect("c", Some(&former));
        fails_with(work(&c.store, 1).await, &["another copy of the store"]);
        assert_eq!(former.waiting_tells(), 0);
    });
}

#[test]
fn ids_that_two_nodes_repeat_under_faults_give_one_job_each() {
    on_fleets(60, async |fleet| {
        let mut crew = Crew::of_three(&fleet, |it| it).await;
        let stores = [fleet.join("web-1").await, fleet.join("web-2").await];
        fleet.database.set_fault_rate(0.05);
        for tag in 0..30 {
            let insist = async |store| {
                let job = || work(store, tag).id(tag).after(tag % 3 * SECOND);
                while job().timeout(20 * MS).await.is_err() {
                    fleet.sleep(100 * MS).await;
                }
            };
            join_all(stores.iter().map(insist)).await;
            match tag {
                10 => crew.deploy("a").await,
                20 => {
                    fleet.sim.node("b").kill();
                    crew.start("b").await;
                }
                _ => {}
            }
        }
        fleet.database.set_fault_rate(0.0);
        fleet.sleep(20 * SECOND).await;
        crew.finish(60 * SECOND).await;
        let jobs = BTreeSet::from_iter(crew.site.attempts().into_iter().map(|it| (it.tag, it.id)));
        assert!(jobs.iter().map(|(tag, _)| *tag).eq(0..30), "{jobs:?}");
    });
}
