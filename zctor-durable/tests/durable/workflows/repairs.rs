//! An operator looks at a key, and retries, discards or purges.

use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use zctor_durable::prelude::*;
use zctor_durable::{ErrorKind, KeyReport, MessageRole, serde_json};
use zctor_health::stores::{self, Refusal, Request};

use super::planner::{Plan, ask, job, planners};
use super::workshop::{End, Site, Workshop, WorkshopState};
use crate::nodes::fleet::{on_fleet, on_fleet_once};
use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell, timer};
use crate::rig::{fails_with, in_memory, in_memory_once, on_both, on_file};
use crate::{HOUR, MINUTE, MS, SECOND};

/// Returns the numbers of states, timers, tells, asks, jobs and dead letters.
fn counts(report: &KeyReport) -> [usize; 6] {
    let KeyReport {
        state,
        timers,
        tells,
        asks,
        jobs,
        dead_letters,
        ..
    } = report;
    [
        state.iter().len(),
        timers.len(),
        tells.len(),
        asks.len(),
        jobs.len(),
        dead_letters.len(),
    ]
}

#[test]
fn report_has_all_work_of_a_key_and_purge_removes_it() {
    on_both(async |rig| {
        let office = rig.office().await;
        let plans = [
            Plan::At(rig.node.time() + HOUR),
            ask(1, "m", &[Fail]),
            job(2, MS, End::Fail),
            Plan::Detach(3, MS, End::Fail, None),
            Plan::Detach(4, MS, End::Fail, Some(SECOND)),
            Plan::Fragile,
            Plan::Tell("o".to_owned(), vec![Write(7), FailIfBroken]),
        ];
        rig.world.set_broken(true);
        for key in ["p", "p2"] {
            office.planners.get(key).r#do(plans.to_vec()).await.unwrap();
        }
        rig.sleep(2 * SECOND).await;
        let report = office.planners.inspect("p").await.unwrap();
        assert_eq!(
            (counts(&report), report.is_truncated),
            ([1, 1, 1, 1, 2, 1], false)
        );
        let ask = &report.asks[0];
        assert_eq!(
            (&*ask.key, &*ask.variant, ask.json.as_deref(), ask.attempts),
            ("m", "Run", Some(r#"{"steps":["Fail"]}"#), 4)
        );
        assert!(ask.error.as_ref().unwrap().contains("as ordered") && ask.due > Some(report.now));
        assert_eq!(
            (report.tells[0].role, report.timers[0].timer.as_deref()),
            (MessageRole::Outcome, Some("bell"))
        );
        assert_eq!(
            office.store.inspect("Planner", "\"p\"").await.unwrap(),
            report
        );
        assert_eq!(
            serde_json::from_value::<KeyReport>(serde_json::json!(report)).unwrap(),
            report
        );
        for (refused, words) in [
            (office.store.discard(&report.tells[0].id), "must get"),
            (office.store.retry(&report.timers[0].id), "has not failed"),
            (office.store.retry("é7"), "ID is invalid"),
        ] {
            let error = fails_with(refused.await, &[words]);
            assert_eq!(error.kind(), ErrorKind::InvalidInput);
        }
        fails_with(
            office.store.inspect("planner", "p").await,
            &["no enum `planner`", "Notebook, Planner"],
        );

        assert!(office.planners.purge("p").await.unwrap().had_state);
        assert_eq!(
            counts(&office.planners.inspect("p2").await.unwrap()),
            counts(&report)
        );
        office.planners.purge("p2").await.unwrap();
        assert!(
            !office
                .store
                .retry(&report.dead_letters[0].id)
                .await
                .unwrap()
        );
        rig.world.set_broken(false);
        let attempts = office.site.attempts().len();
        rig.sleep(MINUTE).await;
        assert_eq!(counts(&office.planners.inspect("p").await.unwrap()), [0; 6]);
        assert_eq!(
            (office.site.attempts().len(), rig.problems().await),
            (attempts, vec![])
        );
        assert_eq!(lines(&office.notebooks, "o").await, [7, 7]);
        assert!(!office.planners.purge("p").await.unwrap().had_state);
    });
}

#[test]
fn retry_ends_the_wait_and_discard_frees_the_lane() {
    on_both(async |rig| {
        let office = rig.office().await;
        rig.world.set_broken(true);
        office.site.is_broken.store(true, SeqCst);
        // The request is larger than a list shows.
        office
            .plan(&[
                ask(1, "n", &[Fail, Cancel("x".repeat(70_000))]),
                ask(2, "n", &[Write(2)]),
                job(3, MS, End::FailIfBroken),
            ])
            .await;
        run(
            &office.notebooks,
            "a",
            &[
                timer("t", MS, &[Write(1), FailIfBroken]),
                Every("e".to_owned(), MINUTE, vec![Write(9)]),
            ],
        )
        .await;
        rig.sleep(30 * SECOND).await;
        assert_eq!(
            rig.problems().await,
            [
                "the stored `Run` of Notebook keeps failing",
                "the job `Work` of Workshop keeps failing"
            ]
        );
        rig.world.set_broken(false);
        office.site.is_broken.store(false, SeqCst);
        let (planner, notebook) = (
            office.planners.inspect("p").await.unwrap(),
            office.notebooks.inspect("a").await.unwrap(),
        );
        assert_eq!(planner.asks[0].json, None);
        for is_there in [true, false] {
            for message in [&planner.asks[0], &notebook.timers[1]] {
                assert_eq!(office.store.discard(&message.id).await.unwrap(), is_there);
            }
            rig.sleep(SECOND).await;
            for message in [&planner.jobs[0], &notebook.timers[0]] {
                assert_eq!(office.store.retry(&message.id).await.unwrap(), is_there);
            }
            rig.sleep(SECOND).await;
        }
        assert_eq!(
            office.outcomes().await,
            [
                "1: `Run` of Notebook[\"n\"] has given up: an operator has discarded it",
                "2: [2]",
                "3: 3"
            ]
        );
        assert_eq!(rig.problems().await, [""; 0]);
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&office.notebooks, "a").await, [1]);
    });
}

#[test]
fn running_job_is_cancelled_by_discard_and_finishes_without_result_after_purge() {
    in_memory(async |rig| {
        let office = rig.office().await;
        office
            .plan(&[
                job(1, HOUR, End::Reply),
                Plan::Detach(2, MINUTE, End::Fail, None),
            ])
            .await;
        rig.sleep(SECOND).await;
        let jobs = office.planners.inspect("p").await.unwrap().jobs;
        for job in &jobs {
            assert_eq!(
                (job.is_running, job.due, job.attempts, &job.error),
                (true, None, 0, &None)
            );
        }
        assert!(office.store.retry(&jobs[1].id).await.unwrap());
        assert!(office.store.discard(&jobs[0].id).await.unwrap());
        rig.sleep(SECOND).await;
        office.assert_outcome(&["1: ", "discarded"]).await;
        office.planners.purge("p").await.unwrap();
        assert_eq!(office.site.running(), 1);
        rig.sleep(HOUR).await;
        assert_eq!(
            (office.site.attempts().len(), rig.database.waiting_tells()),
            (2, 0)
        );
        assert_eq!(
            (office.outcomes().await, rig.problems().await),
            (vec![], vec![])
        );
    });
}

#[test]
fn purge_waits_for_a_handler_and_stops_the_messages_behind_it() {
    in_memory(async |rig| {
        let (_store, notebooks) = rig.start_with(|builder| builder).await;
        run(
            &notebooks,
            "a",
            &[
                Slow("n".to_owned(), 20 * MS, vec![Write(1)]),
                tell("n", &[Write(2), NoteId]),
            ],
        )
        .await;
        rig.sleep(MS).await;
        let purged = notebooks.purge("n").await.unwrap();
        assert_eq!((purged.had_state, purged.discarded_tells), (true, 1));
        assert_eq!(purged.first_tells[0].sender.as_ref().unwrap().key, "a");
        rig.sleep(MINUTE).await;
        assert_eq!(
            (rig.database.state("Notebook", "n"), rig.world.take()),
            (None, vec![])
        );
    });
}

#[test]
fn purge_of_a_large_key_answers_its_asks_and_leaves_no_row() {
    on_file(async |rig| {
        let office = rig.office().await;
        for id in 0..600 {
            let steps = vec![Write(id), timer(&id.to_string(), HOUR, &[])];
            office.notebooks.get("n").run(steps).id(id).await.unwrap();
        }
        run(&office.notebooks, "a", &vec![tell("n", &[Fail]); 600]).await;
        office
            .plan(&[ask(1, "n", &[Fail, Cancel("x".repeat(70_000))])])
            .await;
        let mut watch = office.notebooks.watch("n").lines();
        assert_eq!(watch.next().await.unwrap().unwrap().len(), 600);
        let report = office.notebooks.inspect("n").await.unwrap();
        assert_eq!(
            (counts(&report), report.is_truncated),
            ([1, 100, 100, 0, 0, 0], true)
        );
        let purged = office.notebooks.purge("n").await.unwrap();
        assert_eq!(
            (purged.discarded_tells, purged.first_tells.len()),
            (600, 100)
        );
        assert_eq!(watch.next().await.unwrap().unwrap(), [0; 0]);
        rig.sleep(SECOND).await;
        office.assert_outcome(&["its key was purged"]).await;
        for table in ["states", "messages", "receipts", "failures"] {
            let count = format!("SELECT count(*) FROM zctor_{table} WHERE key = 'n'");
            assert_eq!(
                rig.sql().query_row(&count, [], |row| row.get(0)),
                Ok(0),
                "{table}"
            );
        }
        assert_eq!(
            office
                .notebooks
                .get("n")
                .run(vec![Write(5)])
                .id(1)
                .await
                .unwrap(),
            [5]
        );
    });
}

#[test]
fn dead_letters_of_one_cause_are_retried_in_order() {
    in_memory_once(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder.max_attempts(1)).await;
        rig.world.set_broken(true);
        let padding = |line| Cancel("x".repeat(if line == 7 { 70_000 } else { 1 }));
        let mut steps = Vec::from_iter(
            (0..300).map(|line| tell("b", &[Write(line), FailIfBroken, padding(line)])),
        );
        steps.insert(0, tell("c", &[Panic]));
        run(&notebooks, "a", &steps).await;
        rig.sleep(SECOND).await;
        let causes = store.dead_letter_causes().await.unwrap().causes;
        assert_eq!(
            Vec::from_iter(causes.iter().map(|it| (it.count, it.examples.len()))),
            [(300, 5), (1, 1)]
        );
        rig.world.set_broken(false);
        assert_eq!(store.retry_dead_letters(&causes[0].id).await.unwrap(), 300);
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "b").await, Vec::from_iter(0..300));
        assert!(store.discard(&causes[1].examples[0].id).await.unwrap());
        assert_eq!(store.dead_letter_causes().await.unwrap().causes, []);
    });
}

#[test]
fn inspector_gets_data_only_if_it_asks_for_it() {
    in_memory_once(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |builder| builder.max_attempts(1))
            .await;
        office
            .plan(&[
                job(4711, MS, End::Reply),
                Plan::Detach(4711, MS, End::Fail, None),
            ])
            .await;
        rig.sleep(SECOND).await;
        let store = stores::of(&rig.node.system()).remove(0);
        assert_eq!(store.kinds(), ["Notebook", "Planner"]);
        for with_data in [false, true] {
            let (kind, key) = ("Planner".to_owned(), "p".to_owned());
            for request in [
                Request::Key {
                    kind,
                    key,
                    with_data,
                },
                Request::Causes { with_data },
            ] {
                let answer = store.answer(request).await.unwrap();
                assert_eq!(
                    answer.contains(":4711") || answer.contains("4711: "),
                    with_data,
                    "{answer}"
                );
            }
        }
        assert!(matches!(
            store.answer(Request::RetryCause("?".into())).await,
            Err(Refusal::Invalid(_))
        ));
    });
}

#[test]
fn node_without_actors_purges_through_a_takeover_and_without_the_worker() {
    on_fleet(async |fleet| {
        let hosts = fleet.hosts(["a", "b"]).await;
        for host in &hosts {
            planners(&host.store, &host.world, false).await.unwrap();
        }
        fleet.until_even("Planner", &["a", "b"]).await;
        let store = fleet.join("support").await;
        let clients = super::planner::Planner::durable_client(&store)
            .await
            .unwrap();
        clients
            .get("p")
            .r#do(vec![
                ask(1, "n", &[Fail]),
                job(2, MS, End::Reply),
                Plan::Delete,
            ])
            .await
            .unwrap();
        let report = clients.inspect("p").await.unwrap();
        assert_eq!(counts(&report), [0, 0, 0, 1, 1, 0]);
        fleet.sim.node(&report.owner.unwrap()).kill();
        clients.purge("p").await.unwrap();
        assert_eq!(fleet.database.waiting_tells(), 0);
    });
}

#[test]
fn purge_withdraws_waiting_jobs_before_it_reaches_the_owner() {
    on_fleet_once(async |fleet| {
        let planners = planners(&fleet.join("a").await, &Arc::default(), false)
            .await
            .unwrap();
        let (store, site) = (fleet.join("b").await, Arc::<Site>::default());
        let state = WorkshopState {
            site: Arc::clone(&site),
            node: fleet.sim.node("b"),
        };
        Workshop::worker_builder()
            .concurrency(2)
            .build(&store, state)
            .await
            .unwrap();
        let clients = super::planner::Planner::durable_client(&store)
            .await
            .unwrap();
        let jobs = (0..600).map(|tag| Plan::Detach(tag, SECOND, End::Reply, None));
        planners.get("p").r#do(jobs.collect()).await.unwrap();
        fleet
            .until("jobs run", MINUTE, || site.running() == 2)
            .await;
        fleet.sim.node("a").kill();
        fails_with(clients.purge("p").await, &["repeat it"]);
        assert_eq!((site.tags().len(), fleet.database.waiting_tells()), (2, 0));
    });
}

#[test]
fn retired_worker_leaves_no_claim_and_no_rate() {
    on_file(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.rate_limit(1, HOUR))
            .await;
        office
            .plan(&[Plan::Detach(1, HOUR, End::Reply, None)])
            .await;
        rig.sleep(SECOND).await;
        rig.node.kill();
        drop(office);
        rig.sleep(SECOND).await;
        rig.node.restart();
        let rows = || {
            ["messages", "failures", "receipts"].map(|table| {
                let count = format!("SELECT count(*) FROM zctor_{table} WHERE kind = 'Workshop'");
                rig.sql()
                    .query_row(&count, [], |row| row.get::<_, u32>(0))
                    .unwrap()
            })
        };
        assert_eq!(rows(), [1; 3]);
        rig.open().await.retire("Workshop").await.unwrap();
        assert_eq!(rows(), [0; 3]);
    });
}
