//! Workers in one process.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Duration;

use zctor::prelude::*;
use zctor::supervising::Task;
use zctor_durable::prelude::*;

use super::planner::{Plan, ask, job, planners};
use super::workshop::{End, Workshop, WorkshopState};
use crate::notebook::Step::Write;
use crate::rig::{fails_with, in_memory, in_memory_once, in_memory_with, on_both};
use crate::{HOUR, MINUTE, MS, SECOND};

#[test]
fn jobs_run_together_and_their_asker_answers_meanwhile() {
    on_both(async |rig| {
        let office = rig.office().await;
        let plans = [job(1, MINUTE, End::Reply), job(2, SECOND, End::Decline)];
        office.plan(&plans).await;
        rig.sleep(2 * SECOND).await;
        assert_eq!(office.outcomes().await, ["2: failed with \"declined\""]);
        rig.sleep(MINUTE).await;
        assert_eq!(office.outcomes().await[1..], ["1: 1"]);
    });
}

#[test]
fn outcome_is_found_deep_in_its_message() {
    in_memory(async |rig| {
        let office = rig.office().await;
        office.plan(&[Plan::Repeat("Empty".to_owned(), 2)]).await;
        rig.sleep(SECOND).await;
        assert_eq!(office.outcomes().await, ["5: \"EmptyEmpty\""]);
    });
}

#[test]
fn job_that_keeps_failing_has_one_id_and_gives_up() {
    for (end, error) in [
        (End::Fail, "the tool is broken"),
        (End::Panic, "as ordered"),
    ] {
        on_both(async |rig| {
            let office = rig.office().await;
            office.plan(&[job(1, MS, end)]).await;
            rig.sleep(HOUR).await;
            office.assert_outcome(&["`Work` of Workshop", error]).await;
            let attempts = office.site.attempts();
            assert_eq!(attempts.len(), 12);
            assert!(attempts.iter().all(|it| it.id == attempts[0].id));
            assert_eq!(office.dead_letters().await, []);
        });
    }
}

#[test]
fn worker_that_keeps_failing_is_reported_with_its_error_until_a_job_succeeds() {
    in_memory_with(3, async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1))
            .await;
        office.site.is_broken.store(true, SeqCst);
        office
            .plan(&vec![job(1, SECOND, End::FailIfBroken); 100])
            .await;
        rig.sleep(3 * SECOND).await;
        assert_eq!(rig.problems().await, [""; 0]);
        // By then it does not keep up either.
        rig.sleep(70 * SECOND).await;
        assert_eq!(
            rig.problems().await,
            ["the job `Work` of Workshop keeps failing"]
        );
        let problem = format!("{:?}", rig.report().await.problems[0].1);
        assert!(
            problem.contains("the tool is broken (attempt ") && problem.contains(" for Planner["),
            "{problem}"
        );
        office.site.is_broken.store(false, SeqCst);
        rig.sleep(3 * MINUTE).await;
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn jobs_that_soon_give_up_are_reported_until_they_stop_failing() {
    in_memory_with(3, async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(1))
            .await;
        for _ in 0..8 {
            office.plan(&[job(1, MS, End::Fail)]).await;
            rig.sleep(SECOND).await;
        }
        assert_eq!(
            rig.problems().await,
            ["the job `Work` of Workshop keeps failing"]
        );
        rig.sleep(10 * SECOND).await;
        assert_eq!(rig.problems().await, [""; 0]);
    });
}

#[test]
fn long_job_is_reported_only_if_it_is_unusual() {
    in_memory_with(3, async |rig| {
        let office = rig.office().await;
        let unusual = ["the job `Work` of Workshop takes unusually long"];
        for (jobs, seconds, problems) in [
            (1, 4, &[][..]),
            (1, 30, &[]),
            (3, 90, &[]),
            (3, 500, &unusual),
        ] {
            office
                .plan(&vec![job(1, seconds * SECOND, End::Reply); jobs])
                .await;
            rig.report().await;
            rig.sleep((seconds - 3) * SECOND).await;
            assert_eq!(rig.problems().await, problems);
            rig.sleep(SECOND).await;
        }
    });
}

#[test]
fn attempt_is_cancelled_after_an_hour() {
    in_memory_with(3, async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(2))
            .await;
        office.plan(&[job(1, 24 * HOUR, End::Reply)]).await;
        rig.sleep(2 * HOUR + MINUTE).await;
        office
            .assert_outcome(&["2 failed attempts", "`handler_timeout` of 3600s"])
            .await;
        assert_eq!(office.site.running(), 0);
    });
}

#[test]
fn deadline_stops_a_waiting_job_but_not_a_running_one() {
    in_memory(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(1))
            .await;
        for tag in [1, 2] {
            office
                .plan(&[Plan::Job(tag, MINUTE, End::Reply, Some(SECOND))])
                .await;
        }
        rig.sleep(2 * MINUTE).await;
        let outcomes = office.outcomes().await;
        assert!(outcomes.contains(&"1: 1".to_owned()), "{outcomes:?}");
        assert!(
            outcomes
                .iter()
                .any(|it| it.ends_with("its deadline has passed"))
        );
        assert_eq!(office.site.tags(), [1]);
    });
}

#[test]
fn detached_job_becomes_a_dead_letter_whose_retry_has_no_deadline() {
    on_both(async |rig| {
        let office = rig.office().await;
        office.site.is_broken.store(true, SeqCst);
        let detach = |within| Plan::Detach(1, MS, End::FailIfBroken, within);
        office.plan(&[detach(None), detach(Some(SECOND))]).await;
        rig.sleep(HOUR).await;
        office.site.is_broken.store(false, SeqCst);
        for letter in office.dead_letters().await {
            assert_eq!((&*letter.kind, &*letter.message), ("Workshop", "Work"));
            assert!(office.store.retry_dead_letter(letter.id).await.unwrap());
        }
        rig.sleep(HOUR).await;
        assert_eq!(office.site.attempts().len(), 12 + 3 + 2);
        assert_eq!(
            (
                office.dead_letters().await.len(),
                office.outcomes().await.len()
            ),
            (0, 0)
        );
    });
}

#[test]
fn shutdown_lets_a_short_job_finish_and_cancels_a_long_one_without_using_an_attempt() {
    on_both(async |rig| {
        let site = Arc::default();
        let office = rig.office_with(&site, |it| it.max_attempts(1)).await;
        office
            .plan(&[job(1, SECOND, End::Reply), job(2, MINUTE, End::Reply)])
            .await;
        for _ in 0..8 {
            rig.sleep(100 * MS).await;
            let begun = rig.sim.elapsed();
            rig.stop().await;
            assert!(rig.sim.elapsed() - begun < 3 * SECOND);
            rig.office_with(&site, |it| it.max_attempts(1)).await;
        }
        rig.stop().await;
        let office = rig.office_with(&site, |it| it.max_attempts(1)).await;
        rig.sleep(2 * MINUTE).await;
        assert_eq!(office.outcomes().await, ["1: 1", "2: 2"]);
        assert_eq!(site.tags().iter().filter(|tag| **tag == 1).count(), 1);
    });
}

#[test]
fn job_that_fails_during_the_shutdown_uses_no_attempt() {
    in_memory(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(1))
            .await;
        office.plan(&[job(1, SECOND, End::FailInShutdown)]).await;
        rig.sleep(100 * MS).await;
        rig.stop().await;
        assert!(office.site.attempts()[0].has_finished);
        let office = rig.office().await;
        rig.sleep(2 * SECOND).await;
        assert_eq!(office.outcomes().await, ["1: 1"]);
    });
}

#[supervisor]
enum App {
    #[child]
    Server(Task),
}

/// Its server needs three seconds to stop.
struct AppState(System);

impl AppChildren for AppState {
    fn server(&mut self, _: &AppHandle) -> Child<Task> {
        let system = self.0.clone();
        Task::child(|stop| async move {
            stop.await;
            system.sleep(3 * SECOND).await;
            Ok(())
        })
    }
}

#[test]
fn job_that_fails_while_a_tree_stops_pauses_between_its_free_attempts() {
    in_memory(async |rig| {
        let site = Arc::default();
        let office = rig.office_with(&site, |it| it.max_attempts(1)).await;
        let system = rig.node.system();
        let _app = App::start(&system, AppState(system.unowned()))
            .await
            .unwrap();
        office.plan(&[job(1, 10 * MS, End::FailInShutdown)]).await;
        rig.stop().await;
        let attempts = site.attempts().len();
        assert!((2..=4).contains(&attempts), "{attempts} attempts");
        let office = rig.office().await;
        rig.sleep(2 * SECOND).await;
        assert_eq!(office.outcomes().await, ["1: 1"]);
    });
}

#[test]
fn thousands_of_running_jobs_leave_the_other_slots_usable() {
    in_memory_once(async |rig| {
        let site = Arc::default();
        let long = vec![Plan::Detach(0, HOUR / 2, End::Reply, None); 3_000];
        let office = rig.office_with(&site, |it| it.concurrency(5_000)).await;
        for _ in 0..2 {
            office.plan(&long).await;
            rig.sleep(SECOND).await;
        }
        assert_eq!(site.running(), 5_000);
        rig.sleep(HOUR / 2).await;
        office.plan(&long).await;
        office.plan(&[job(1, MS, End::Reply)]).await;
        rig.sleep(15 * SECOND).await;
        assert_eq!((site.running(), office.outcomes().await.len()), (4_000, 1));
    });
}

#[test]
fn result_of_a_job_outlasts_an_outage_of_the_store() {
    in_memory(async |rig| {
        let office = rig.office().await;
        office.plan(&[job(1, MINUTE, End::Reply)]).await;
        rig.sleep(SECOND).await;
        rig.database.set_down(true);
        rig.sleep(5 * MINUTE).await;
        rig.database.set_down(false);
        rig.sleep(10 * SECOND).await;
        assert_eq!(
            (office.outcomes().await, office.site.tags()),
            (vec!["1: 1".to_owned()], vec![1])
        );
    });
}

#[test]
fn job_that_ends_its_process_gives_up_and_long_jobs_beside_it_finish() {
    for time in [MS, 30 * SECOND] {
        in_memory_with(2, async |rig| {
            let site = Arc::default();
            let mut office = rig.office_with(&site, |it| it).await;
            let mut plans = Vec::from_iter((1..=5).map(|tag| job(tag, 2 * MINUTE, End::Reply)));
            plans[2] = job(3, time, End::Crash);
            office.plan(&plans).await;
            for _ in 0..40 * 60 {
                rig.sleep(SECOND).await;
                if !rig.node.is_alive() {
                    rig.node.restart();
                    office = rig.office_with(&site, |it| it).await;
                }
            }
            let mut outcomes = office.outcomes().await;
            outcomes.sort();
            assert!(outcomes.remove(2).contains("the process has ended"));
            assert_eq!(outcomes, ["1: 1", "2: 2", "4: 4", "5: 5"]);
        });
    }
}

#[test]
fn backlog_is_reported_runs_oldest_first_and_delays_no_other_enum() {
    in_memory_once(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.concurrency(50))
            .await;
        // Twice as many arrive as end.
        for second in 0..100 {
            let detach = |tag| Plan::Detach(tag, SECOND, End::Reply, None);
            office
                .plan(&Vec::from_iter(
                    (second * 100..(second + 1) * 100).map(detach),
                ))
                .await;
            rig.sleep(SECOND).await;
        }
        assert_eq!(
            rig.problems().await,
            ["the worker Workshop cannot keep up with its jobs"]
        );
        office.plan(&[ask(1, "n", &[Write(1)])]).await;
        rig.sleep(10 * MS).await;
        assert_eq!(office.outcomes().await, ["1: [1]"]);

        rig.sleep(2 * MINUTE).await;
        assert_eq!(rig.problems().await, [""; 0]);
        assert_eq!(office.site.most_running.load(SeqCst), 50);
        let mut tags = office.site.tags();
        let overtaken = tags.iter().zip(0..).map(|(tag, place)| tag.abs_diff(place));
        assert!(overtaken.max() < Some(1_500));
        tags.sort_unstable();
        assert_eq!(tags, Vec::from_iter(0..10_000));
    });
}

#[test]
fn job_or_outcome_that_is_too_large_has_a_clear_error() {
    in_memory_once(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(1))
            .await;
        // Each fits alone.
        office.plan(&[Plan::Repeat("x".repeat(9 << 20), 1)]).await;
        rig.sleep(SECOND).await;
        office
            .assert_outcome(&["the message with its outcome has", "the limit"])
            .await;

        let planned = office.planners.get("p").r#do(vec![Plan::Oversize]).await;
        fails_with(
            planned,
            &["its job for Workshop cannot be stored", "the limit"],
        );
    });
}

#[test]
fn job_that_sets_a_timer_fails() {
    in_memory(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(1))
            .await;
        office.plan(&[Plan::Remind]).await;
        rig.sleep(SECOND).await;
        office.assert_outcome(&["a worker has no key"]).await;
    });
}

#[test]
fn worker_that_does_not_run_is_reported_and_none_starts_twice_or_without_concurrency() {
    in_memory(async |rig| {
        let store = rig.open().await;
        let planner = planners(&store, &rig.world, false).await.unwrap().get("p");
        planner
            .r#do(vec![job(1, Duration::ZERO, End::Reply)])
            .await
            .unwrap();
        let state = || WorkshopState {
            site: Arc::default(),
            node: rig.node.clone(),
        };
        let idle = Workshop::worker_builder()
            .concurrency(0)
            .build(&store, state());
        fails_with(idle.await, &["`Workshop`", "`concurrency` of 0"]);
        assert_eq!(
            rig.problems().await,
            ["no enum claims the stored kind Workshop"]
        );

        Workshop::worker(&store, state()).await.unwrap();
        fails_with(Workshop::worker(&store, state()).await, &["already has"]);
        assert_eq!(rig.problems().await, [""; 0]);
        assert_eq!(planner.outcomes().await.unwrap(), ["1: 1"]);
    });
}

#[actor]
enum Gauge<T> {
    #[reply(u32)]
    Bump(T),
    #[reply(u32)]
    Level,
}

struct GaugeState(Cell<u32>);

trait Level {
    fn level(&self) -> u32;
}

impl Level for GaugeState {
    fn level(&self) -> u32 {
        self.0.get()
    }
}

/// Like a worker's impl, this one has only handlers with `&self`.
#[handlers]
impl<T> GaugeActor<T> for GaugeState {
    fn level(&self) -> u32 {
        self.level()
    }

    async fn bump(&self, _: T, ctx: &mut Context<Gauge<T>>) -> u32 {
        ctx.system().sleep(MS).await;
        self.0.replace(self.0.get() + 1)
    }
}

#[test]
fn ordinary_actor_that_only_reads_needs_no_sync_state() {
    let sim = zctor::sim::Sim::new(0);
    let gauge = Gauge::spawn(sim.system(), GaugeState(Cell::new(4)));
    assert_eq!(gauge.bump(()).wait().unwrap(), 4);
    assert_eq!(gauge.level().wait().unwrap(), 5);
}

#[test]
fn retried_dead_letter_does_not_wait_for_the_end_of_a_backlog() {
    in_memory_once(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(1).concurrency(100))
            .await;
        office.site.is_broken.store(true, SeqCst);
        office
            .plan(&[Plan::Detach(0, MS, End::FailIfBroken, None)])
            .await;
        rig.sleep(SECOND).await;
        office
            .plan(&Vec::from_iter(
                (0..8_000).map(|_| Plan::Detach(1, SECOND, End::Reply, None)),
            ))
            .await;
        rig.sleep(15 * SECOND).await;
        let letter = office.dead_letters().await.remove(0);
        assert!(office.store.retry_dead_letter(letter.id).await.unwrap());
        rig.sleep(30 * SECOND).await;
        // It has run, and has failed again.
        assert_eq!(office.dead_letters().await.len(), 1);
        assert!(rig.database.waiting_tells() > 3_000);
    });
}
