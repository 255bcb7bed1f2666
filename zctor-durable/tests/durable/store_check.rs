//! `Store::check` on a file that a process has open, and the start that a sample refuses.

use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use zctor_durable::prelude::*;
use zctor_durable::serde_json::{Value, json};
use zctor_durable::{CheckReport, DurableBuilder, ErrorKind, Pending};

use crate::nodes::fleet::on_fleets;
use crate::rig::{Rig, fails_with, on_file};
use crate::rows::shelf::{self, Bare, CURSED, Edit, Next, Shelf, ShelfState, edit};
use crate::workflows::planner::{Plan, ask, job, planners};
use crate::workflows::workshop::{End, Site, Workshop, WorkshopState};
use crate::{SECOND, YEAR};

async fn stock(store: &Store) -> Durable<Shelf> {
    let shelves = shelf::start(store).await;
    for key in 0..5 {
        edit(&shelves, key, &[Edit::Set(vec![1, 2])]).await;
    }
    shelves
}

async fn stocked(rig: &Rig) {
    stock(&rig.open().await).await;
    rig.sleep(10 * SECOND).await;
}

fn build(builder: DurableBuilder<Shelf>, store: &Store) -> Pending<Durable<Shelf>> {
    builder.build(store, |_| ShelfState::default())
}

async fn check(rig: &Rig, builder: DurableBuilder<Shelf>) -> CheckReport {
    let start = async |store: &Store| build(builder, store).await;
    Store::check(&rig.node.system(), rig.path(), start)
        .await
        .unwrap()
}

#[track_caller]
fn says(report: &CheckReport, words: &[&str]) {
    let text = report.to_string();
    println!("{text}");
    for word in words {
        assert!(text.contains(word), "no {word:?} in the report");
    }
    assert_eq!(
        report.exit_code() == ExitCode::SUCCESS,
        text.contains("passed: ")
    );
}

fn state(item: u64) -> Value {
    json!({ "items": [item], "dusted": 0 })
}

#[test]
fn each_cause_is_counted_across_pages_in_a_short_report() {
    on_file(async |rig| {
        stocked(&rig).await;
        says(
            &check(&rig, Shelf::durable_builder()).await,
            &["Shelf: 5 states", "passed"],
        );
        let damage = format!(
            r#"WITH RECURSIVE n(i) AS (SELECT 1000 UNION ALL SELECT i + 1 FROM n WHERE i < 2099)
            INSERT INTO zctor_states SELECT 'Shelf', i, 1, json_object('items', char(i)) FROM n;
            INSERT INTO zctor_messages SELECT kind, key % 2, key, 'a', 0, 0, key, 1e15, NULL, 0, CAST(char(2, 1000 + key % 900) AS BLOB) FROM zctor_states;
            INSERT INTO zctor_states VALUES ('Shelf', '07', 1, ''), ('Shelf', 8, 3, ''), ('Shelf', 9, 1, '{}');
            UPDATE items SET item = 9 WHERE key = 1;
            DELETE FROM items WHERE key = 2;
            INSERT INTO items VALUES (3, 2, 3);
            ALTER TABLE notes RENAME number TO amount"#,
            state(CURSED)
        );
        rig.sql().execute_batch(&damage).unwrap();
        let report = check(&rig, Shelf::durable_builder())
            .await
            .ignore_enum("Shelf");
        says(
            &report,
            &[
                "1108 states, 1105 waiting messages",
                "version 1: 1107 states",
                "version 3: 1 state",
                "do not fit its key type (1)",
                "states of `Shelf` cannot be read (1101)",
                "Shelf[8]: it has version 3",
                "fails for stored states (1)",
                "stale rows (3)\n    Shelf[1], Shelf[2], Shelf[3]",
                "tells of `Shelf` cannot be read (553)",
                "timers of `Shelf` cannot be read (552)",
                "cannot use the table `notes`",
                "failed: 7 problems",
            ],
        );
        assert!(report.to_string().lines().count() < 40);
    });
}

#[test]
fn unreadable_dead_letters_are_noted_and_pass() {
    on_file(async |rig| {
        let shelves = stock(&rig.open().await).await;
        // The tell keeps failing, so it stays as a readable body.
        edit(&shelves, 1, &[Edit::Tell(2, vec![Edit::Fail])]).await;
        let letters = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 200)
            INSERT INTO zctor_dead_letters SELECT i, iif(i > 190, 'Other', 'Shelf'), 0, 1, '', 1, 0, '',
                iif(i % 2, (SELECT body FROM zctor_messages), CAST(char(4) || 'Gone' AS BLOB)) FROM n";
        rig.sql().execute_batch(letters).unwrap();
        says(
            &check(&rig, Shelf::durable_builder()).await,
            &[
                "cannot read 95 dead letters",
                "the oldest is `Gone`",
                "passed",
            ],
        );
    });
}

#[test]
fn new_column_passes_and_is_not_added() {
    on_file(async |rig| {
        stocked(&rig).await;
        let sql = rig.sql();
        let changes = || {
            sql.query_row("PRAGMA data_version", [], |row| row.get::<_, i64>(0))
                .unwrap()
        };
        let before = changes();
        let start = async |store: &Store| Ok::<_, String>(shelf::start::<Next>(store).await);
        let report = Store::check(&rig.node.system(), rig.path(), start)
            .await
            .unwrap();
        says(
            &report,
            &[
                "must add the column `double`",
                "not yet filled for 5 keys",
                "passed",
            ],
        );
        assert_eq!(changes(), before);
        rig.sleep(10 * SECOND).await;
        assert_eq!(rig.problems().await, [""; 0]);
        rig.stop().await;
    });
}

#[test]
fn live_writes_and_varying_rows_are_not_stale() {
    on_file(async |rig| {
        // Rows are compared only if the running release has the same version.
        let release = Shelf::durable_builder().version(2, |_, state| Ok(state));
        let shelves = build(release, &rig.open().await).await.unwrap();
        edit(&shelves, 1, &[Edit::Add(0)]).await;
        rig.sleep(10 * SECOND).await;
        rig.sql()
            .execute("UPDATE zctor_states SET version = 1", [])
            .unwrap();

        // The upgrade runs between the reads of the state and of its rows.
        let path = rig.path();
        let writing = Shelf::durable_builder().version(2, move |_, stored| {
            let write = format!(
                "UPDATE zctor_states SET state = '{}'; UPDATE items SET item = 777",
                state(777)
            );
            rusqlite::Connection::open(&path)?.execute_batch(&write)?;
            Ok(stored)
        });
        says(
            &check(&rig, writing).await,
            &["lower version cannot read", "passed"],
        );

        let calls = AtomicU64::new(0);
        let random = Shelf::durable_builder()
            .version(2, move |_, _| Ok(state(calls.fetch_add(1, SeqCst) % 2)));
        let sim = rig.sim.clone();
        let timed =
            Shelf::durable_builder().version(2, move |_, _| Ok(state(sim.elapsed().as_secs())));
        for varying in [random, timed] {
            says(
                &check(&rig, varying).await,
                &["different rows for one state", "passed"],
            );
        }
    });
}

#[test]
fn jobs_and_continuations_are_decoded_and_nothing_runs() {
    on_file(async |rig| {
        let running = planners(&rig.open().await, &rig.world, false)
            .await
            .unwrap();
        let later = std::time::UNIX_EPOCH + 200 * YEAR;
        let plans = vec![
            job(1, SECOND, End::Reply),
            ask(2, "n", &[]),
            Plan::At(later),
        ];
        running.get("p").r#do(plans.clone()).await.unwrap();
        let site = Arc::<Site>::default();
        let start = async |store: &Store| {
            let state = WorkshopState {
                site: Arc::clone(&site),
                node: rig.node.clone(),
            };
            Workshop::worker(store, state).await?;
            let planners = planners(store, &rig.world, false).await?;
            fails_with(
                planners.get("p").r#do(plans.clone()).await,
                &["runs no handler"],
            );
            fails_with(planners.rewrite_states().await, &["move `rewrite_states`"]);
            fails_with(store.retire("Notebook").await, &["move `retire`"]);
            Bare::durable_client(store).await
        };
        let check = async || {
            Store::check(&rig.node.system(), rig.path(), &start)
                .await
                .unwrap()
        };
        let report = check().await;
        says(
            &report,
            &[
                r#"#[tag("Notebook")]"#,
                r#"store.retire("Notebook")"#,
                "Bare: not checked",
                "failed: 1 problem",
            ],
        );
        says(
            &report.ignore_enum("Notebook"),
            &["Planner: 1 state, 1 waiting message", "passed"],
        );

        for name in ["Work", "Ran"] {
            let rename =
                "UPDATE zctor_messages SET body = CAST(replace(body, ?1, upper(?1)) AS BLOB)";
            rig.sql().execute(rename, [name]).unwrap();
        }
        says(
            &check().await,
            &[
                "jobs of `Workshop` cannot be read (1)",
                "continuations of `Planner` cannot be read (2)",
                "`RAN`",
            ],
        );
        rig.sleep(10 * SECOND).await;
        assert!(site.attempts().is_empty());
    });
}

#[test]
fn missing_store_and_bad_start_function_are_errors() {
    on_file(async |rig| {
        let check = async |starts: usize| {
            let start = async |store: &Store| -> zctor::Result<()> {
                for _ in 0..starts {
                    build(Shelf::durable_builder(), store).await?;
                }
                Ok(())
            };
            Store::check(&rig.node.system(), rig.path(), start).await
        };
        fails_with(check(1).await, &["not the file of a store"]);
        assert!(!rig.path().exists());
        rig.open().await;
        rig.stop().await;
        fails_with(check(0).await, &["no enum"]);
        fails_with(check(2).await, &["already has actors"]);
        says(
            &check(1).await.unwrap(),
            &["must create the table `items`", "passed"],
        );
    });
}

#[test]
fn strict_start_refuses_each_cause_until_it_is_turned_off() {
    let cursed = format!(
        "DELETE FROM zctor_view_marks; UPDATE zctor_states SET state = '{}'",
        state(CURSED)
    );
    for (damage, cause) in [
        (
            "UPDATE zctor_states SET key = '01' WHERE key = 1",
            "key type",
        ),
        (
            "UPDATE zctor_states SET state = '{}' WHERE key = 1",
            "cannot be read, such as Shelf[1]",
        ),
        ("UPDATE items SET item = 9 WHERE key = 1", "stale rows"),
        (&cursed, "fails for stored states"),
    ] {
        on_file(async |rig| {
            stocked(&rig).await;
            let restart = async |is_strict| {
                rig.stop().await;
                build(
                    Shelf::durable_builder().strict_start(is_strict),
                    &rig.open().await,
                )
                .await
            };
            restart(true).await.unwrap();
            rig.sleep(SECOND).await;
            rig.sql().execute_batch(damage).unwrap();
            let error = fails_with(restart(true).await, &[cause, "strict_start"]);
            assert_eq!(error.kind(), ErrorKind::Unreadable);
            restart(false).await.unwrap();
        });
    }
}

#[test]
fn strict_start_passes_beside_writes_and_takes_no_shard_if_it_fails() {
    on_fleets(10, async |fleet| {
        let shelves = stock(&fleet.join("a").await).await;
        fleet.sleep(2 * SECOND).await;
        let strict = || Shelf::durable_builder().strict_start(true);
        let broken = strict().version(2, |_, _| Err("as ordered".into()));
        fails_with(build(broken, &fleet.join("b").await).await, &["as ordered"]);
        fleet.sleep(5 * SECOND).await;
        let start = build(strict(), &fleet.join("c").await);
        let toggle = async |key| {
            for item in 0..40 {
                edit(&shelves, key, &[Edit::Set(vec![item % 2])]).await;
            }
        };
        let writes = futures_util::future::join_all((0..5).map(&toggle));
        futures_util::future::join(start, writes).await.0.unwrap();
    });
}
