//! No retry brings back what was cancelled or purged.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use zctor_durable::prelude::*;

use super::planner::{Plan, planners};
use super::workshop::{Site, Workshop, WorkshopState};
use crate::nodes::fleet::on_fleet;
use crate::notebook::Step::{self, *};
use crate::notebook::{lines, run, tell, timer};
use crate::rig::{in_memory, on_both, on_file};
use crate::{HOUR, MINUTE, MS, SECOND};

/// Returns the number of letters.
async fn retry_all(store: &Store) -> u64 {
    let mut count = 0;
    for cause in store.dead_letter_causes().await.unwrap().causes {
        count += store.retry_dead_letters(&cause.id).await.unwrap();
    }
    count
}

fn detached(name: &str, tag: u32) -> Plan {
    Plan::NamedDetached(name.to_owned(), tag, MS)
}

fn hourly(name: &str, line: u32) -> Step {
    Every(
        name.to_owned(),
        HOUR,
        vec![FailIfBroken, NoteId, Write(line)],
    )
}

fn cancel(name: &str) -> Step {
    Cancel(name.to_owned())
}

#[test]
fn cancelled_job_loses_its_dead_letter_and_other_jobs_keep_theirs() {
    on_both(async |rig| {
        let office = rig
            .office_with(&Arc::default(), |it| it.max_attempts(1))
            .await;
        office.site.is_broken.store(true, SeqCst);
        office.plan(&[detached("a", 1), detached("ab", 2)]).await;
        let other = office.planners.get("p2");
        other.r#do(vec![detached("a", 3)]).await.unwrap();
        rig.sleep(SECOND).await;
        let cancel = Plan::Cancel("a".to_owned());
        assert!(other.r#do(vec![cancel.clone(), Plan::Fail]).await.is_err());
        office.plan(&[cancel, Plan::Delete]).await;
        assert_eq!(retry_all(&office.store).await, 2);
        rig.sleep(SECOND).await;
        assert_eq!(
            [1, 2, 3].map(|tag| office.site.attempts_of(tag).len()),
            [1, 2, 2]
        );
    });
}

#[test]
fn job_that_keeps_dying_and_being_retried_ends_with_a_cancellation_or_a_purge() {
    on_fleet(async |fleet| {
        let front = fleet.join("front").await;
        let planners = planners(&front, &Arc::default(), false).await.unwrap();
        let (store, site) = (fleet.join("back").await, Arc::<Site>::default());
        site.is_broken.store(true, SeqCst);
        let state = WorkshopState {
            site: Arc::clone(&site),
            node: fleet.sim.node("back"),
        };
        let worker = Workshop::worker_builder().max_attempts(1);
        worker.build(&store, state).await.unwrap();
        fleet.until_even("Workshop", &["back"]).await;
        fleet.sleep(SECOND).await;
        for round in 0..12 {
            let jobs = vec![detached("a", round); 1 + round as usize % 3];
            planners.get("p").r#do(jobs).await.unwrap();
            let is_removed = Cell::new(false);
            let operator = async {
                while !is_removed.get() {
                    retry_all(&store).await;
                    fleet.sleep(MS).await;
                }
            };
            let removal = async {
                fleet.sleep(7 * round * MS).await;
                if round % 2 == 0 {
                    let cancel = vec![Plan::Cancel("a".to_owned())];
                    planners.get("p").r#do(cancel).await.unwrap();
                } else {
                    planners.purge("p").await.unwrap();
                }
                is_removed.set(true);
            };
            tokio::join!(operator, removal);
            fleet.sleep(SECOND).await;
            assert_eq!(
                (retry_all(&store).await, fleet.database.waiting_tells()),
                (0, 0),
                "round {round}"
            );
        }
        assert!(site.attempts().len() > 24, "no job was retried");
    });
}

#[test]
fn cancelled_timer_loses_its_dead_letters_after_a_restart() {
    on_both(async |rig| {
        let (_, notebooks) = rig.start_with(|it| it.max_attempts(1)).await;
        rig.world.set_broken(true);
        run(&notebooks, "a", &[hourly("#t", 1), hourly("#t2", 2)]).await;
        run(&notebooks, "b", &[hourly("#t", 3)]).await;
        rig.sleep(2 * HOUR + MINUTE).await;
        rig.stop().await;
        let (store, notebooks) = rig.start_with(|it| it).await;
        assert_eq!(notebooks.inspect("a").await.unwrap().timers.len(), 2);
        run(&notebooks, "a", &[cancel("#t")]).await;
        assert!(
            notebooks
                .get("b")
                .run(vec![cancel("#t"), Fail])
                .await
                .is_err()
        );
        assert_eq!(retry_all(&store).await, 4);
        rig.sleep(SECOND).await;
        // Its letters are now tells that wait for their next attempts.
        run(&notebooks, "a", &[cancel("#t2")]).await;
        rig.world.set_broken(false);
        rig.sleep(MINUTE).await;
        assert_eq!(lines(&notebooks, "a").await, [0; 0]);
        assert_eq!(lines(&notebooks, "b").await, [3, 3]);
        assert_eq!(rig.problems().await, [""; 0]);
        rig.stop().await;
    });
}

#[test]
fn timer_that_is_cancelled_after_its_only_tick_loses_its_dead_letter() {
    on_both(async |rig| {
        let (store, notebooks) = rig.start_with(|it| it.max_attempts(1)).await;
        let timers = ["t", "u"].map(|name| timer(name, MS, &[Fail]));
        run(&notebooks, "a", &timers).await;
        rig.sleep(SECOND).await;
        run(&notebooks, "a", &[cancel("t")]).await;
        assert_eq!(retry_all(&store).await, 1);
    });
}

#[test]
fn cancelled_timer_with_many_dead_letters_leaves_no_row() {
    on_file(async |rig| {
        let (store, notebooks) = rig.start_with(|it| it.max_attempts(1)).await;
        run(
            &notebooks,
            "a",
            &[Every("t".to_owned(), SECOND, vec![Fail])],
        )
        .await;
        rig.sleep(1_100 * SECOND).await;
        assert!(store.dead_letter_causes().await.unwrap().causes[0].count > 1_024);
        run(&notebooks, "a", &[cancel("t")]).await;
        for table in ["messages", "failures", "dead_letters"] {
            let count = format!("SELECT count(*) FROM zctor_{table}");
            assert_eq!(
                rig.sql().query_row(&count, [], |row| row.get(0)),
                Ok(0),
                "{table}"
            );
        }
    });
}

#[test]
fn tick_that_is_retried_while_its_timer_is_cancelled_never_runs() {
    in_memory(async |rig| {
        let (store, notebooks) = rig.start_with(|it| it.max_attempts(1)).await;
        for delay in [50, 98, 99, 100, 101, 102, 104, 108] {
            rig.world.set_broken(true);
            run(&notebooks, "a", &[hourly("t", 1)]).await;
            rig.sleep(HOUR + MINUTE).await;
            rig.world.set_broken(false);
            let notebook = notebooks.get("a");
            let (cancelled, _) =
                tokio::join!(notebook.linger(vec![cancel("t")], 100 * MS), async {
                    rig.sleep(delay * MS).await;
                    retry_all(&store).await
                });
            cancelled.unwrap();
            rig.sleep(MINUTE).await;
            assert_eq!(rig.world.take(), [""; 0], "after {delay} ms");
            assert_eq!(
                (retry_all(&store).await, rig.database.waiting_tells()),
                (0, 0)
            );
        }
    });
}

#[test]
fn letters_outlast_a_deletion_a_new_timer_and_the_purge_of_their_sender() {
    on_both(async |rig| {
        let (store, notebooks) = rig.start_with(|it| it.max_attempts(1)).await;
        rig.world.set_broken(true);
        let steps = [FailIfBroken, Write(1)];
        for key in ["deleted", "set again", "purged"] {
            run(&notebooks, key, &[timer("t", MS, &steps)]).await;
        }
        run(&notebooks, "purged", &[tell("receiver", &steps)]).await;
        rig.sleep(SECOND).await;
        run(&notebooks, "deleted", &[Delete]).await;
        run(&notebooks, "set again", &[timer("t", MS, &[])]).await;
        notebooks.purge("purged").await.unwrap();
        rig.world.set_broken(false);
        assert_eq!(retry_all(&store).await, 3);
        rig.sleep(SECOND).await;
        for key in ["deleted", "set again", "receiver"] {
            assert_eq!(lines(&notebooks, key).await, [1], "{key}");
        }
        assert_eq!(notebooks.inspect("purged").await.unwrap().state, None);
    });
}

#[test]
fn tick_that_cancels_its_own_timer_keeps_the_earlier_dead_letters() {
    on_both(async |rig| {
        let (store, notebooks) = rig.start_with(|it| it.max_attempts(1)).await;
        for step in [Fail, cancel("t")] {
            run(&notebooks, "a", &[timer("t", MS, &[step])]).await;
            rig.sleep(SECOND).await;
        }
        assert_eq!(retry_all(&store).await, 1);
    });
}
