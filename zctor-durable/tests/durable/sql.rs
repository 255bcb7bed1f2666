//! Another program reads and edits the tables.

use std::time::UNIX_EPOCH;

use zctor::prelude::*;

use crate::notebook::Step::*;
use crate::notebook::{lines, run, tell, timer};
use crate::rig::{fails_with, on_file, wallets};
use crate::{MINUTE, MS, SECOND};

#[test]
fn select_reports_across_keys_while_the_store_is_open() {
    on_file(async |rig| {
        let wallets = wallets(&rig.open().await).await;
        for (key, cents) in [("alice", 100), ("bob", 20), ("carol", 3)] {
            wallets.get(key).deposit(cents).await.unwrap();
        }
        let report =
            "SELECT sum(state ->> 'cents'), min(key) FROM zctor_states WHERE kind = 'Wallet'";
        let row: (i64, String) = rig
            .sql()
            .query_row(report, [], |row| row.try_into())
            .unwrap();
        assert_eq!(row, (123, "alice".to_owned()));
    });
}

#[test]
fn unreadable_state_fails_only_its_key_until_it_is_repaired() {
    on_file(async |rig| {
        run(&rig.start().await, "a", &[Write(1)]).await;
        let (notebooks, sql) = (rig.restart().await, rig.sql());
        let edit = |set: &str| {
            sql.execute(
                &format!("UPDATE zctor_states SET {set} WHERE key = 'a'"),
                [],
            )
            .unwrap()
        };
        let stored = || -> String {
            let select = "SELECT version || hex(state) FROM zctor_states WHERE key = 'a'";
            sql.query_row(select, [], |row| row.get(0)).unwrap()
        };
        for (set, word) in [
            ("state = ''", "cannot be read"),
            (r#"state = '{"lines":[1'"#, "cannot be read"),
            (r#"state = '{"lines":["one"]}'"#, "lines[0]"),
            (r#"state = '{"lines":[1],"colour":"red"}'"#, "colour"),
            ("state = CAST(x'7bff7d' AS TEXT)", "cannot be read"),
            (r#"state = '{"lines":[1]}', version = -1"#, "version"),
        ] {
            edit(set);
            let before = stored();
            fails_with(
                notebooks.get("a").append(9).await,
                &[r#"Notebook["a"]"#, word],
            );
            notebooks.get("b").append(1).await.unwrap();
            assert_eq!(stored(), before);
        }
        run(&notebooks, "b", &[tell("a", &[Write(2)])]).await;
        assert_eq!(rig.problems().await, ["stored rows cannot be read"]);
        edit(r#"state = '{"lines":[1],"colour":null}', version = 1"#);
        assert!(rig.problems().await.is_empty());
        assert_eq!(lines(&notebooks, "a").await, [1, 2]);
    });
}

#[test]
fn edited_messages_hold_up_no_other_key() {
    on_file(async |rig| {
        let keys = ["body", "counts", "id", "key", "lane", "whole"];
        let steps = [
            keys.map(|key| Pay(key.to_owned(), 5)).to_vec(),
            vec![Later(MINUTE, vec![Write(1)])],
        ]
        .concat();
        run(&rig.start().await, "a", &steps).await;
        rig.stop().await;
        let edits = "UPDATE zctor_messages SET body = x'ff00' WHERE key = 'body';
            UPDATE zctor_messages SET attempts = -1, due = -1 WHERE key = 'counts';
            UPDATE zctor_messages SET id = id + 1 WHERE key = 'id';
            UPDATE zctor_messages SET key = CAST(x'6bff' AS TEXT) WHERE key = 'key';
            UPDATE zctor_messages SET lane = CAST(x'ff' AS TEXT) WHERE key = 'lane';";
        rig.sql().execute_batch(edits).unwrap();
        let wallets = wallets(&rig.open().await).await;
        rig.sleep(SECOND).await;
        for (key, cents) in [
            ("body", 0),
            ("counts", 5),
            ("id", 0),
            ("k\u{fffd}", 0),
            ("lane", 0),
            ("whole", 5),
        ] {
            assert_eq!(wallets.get(key).balance().await.unwrap(), cents, "{key}");
        }
        assert!(
            rig.problems()
                .await
                .contains(&"stored rows cannot be read".to_owned())
        );
    });
}

#[test]
fn refused_row_fails_its_whole_transaction_and_no_other_of_the_batch() {
    on_file(async |rig| {
        let notebooks = rig.start().await;
        let trigger = "CREATE TRIGGER veto BEFORE INSERT ON zctor_states WHEN new.key = '7'
            BEGIN SELECT raise(ABORT, 'not this one'); END";
        rig.sql().execute_batch(trigger).unwrap();
        let ask = |key: u32| {
            notebooks
                .get(key.to_string())
                .run(vec![Write(key), tell("sum", &[Write(key)])])
                .send()
        };
        for (key, ask) in Vec::from_iter((0..40).map(|key| (key % 20, ask(key % 20)))) {
            match key {
                7 => assert!(matches!(
                    fails_with(ask.await, &["not"]),
                    AskError::Unavailable { .. }
                )),
                _ => drop(ask.await.unwrap()),
            }
        }
        fails_with(notebooks.get("7").append(9).await, &["not this one"]);
        run(&notebooks, "0", &[tell("7", &[Write(1)])]).await;
        rig.sleep(SECOND).await;
        let told = lines(&notebooks, "sum").await;
        assert!(told.len() == 38 && !told.contains(&7), "{told:?}");
        rig.sql().execute_batch("DROP TRIGGER veto").unwrap();
        rig.sleep(SECOND).await;
        assert_eq!(lines(&notebooks, "7").await, [1]);
    });
}

#[test]
fn refused_commit_is_an_attempt_and_a_broken_store_is_none() {
    on_file(async |rig| {
        let (store, notebooks) = rig.start_with(|builder| builder.max_attempts(2)).await;
        let trigger = "CREATE TRIGGER veto BEFORE INSERT ON zctor_states WHEN new.key = 'vetoed'
            BEGIN SELECT raise(ABORT, 'not this one'); END";
        let sql = rig.sql();
        sql.execute_batch(trigger).unwrap();
        run(&notebooks, "a", &[tell("vetoed", &[NoteId])]).await;
        rig.sleep(MINUTE).await;
        let letter = store.dead_letters(None, 9).await.unwrap().remove(0);
        assert!(letter.error.contains("not this one"), "{letter:?}");
        assert_eq!((letter.attempts, rig.world.take().len()), (2, 2));

        run(&notebooks, "a", &[timer("t", SECOND, &[Write(1), NoteId])]).await;
        sql.execute_batch(
            "CREATE TRIGGER broken BEFORE UPDATE ON zctor_states BEGIN SELECT * FROM missing; END",
        )
        .unwrap();
        rig.sleep(10 * SECOND).await;
        assert!(rig.world.take().len() > 2);
        sql.execute_batch("DROP TRIGGER broken").unwrap();
        rig.sleep(10 * SECOND).await;
        assert_eq!(lines(&notebooks, "a").await, [1]);
        assert_eq!(store.dead_letters(None, 9).await.unwrap(), [letter]);
    });
}

#[test]
fn waiting_message_has_its_last_error_and_first_attempt_until_it_is_gone() {
    on_file(async |rig| {
        let (notebooks, sql) = (rig.start().await, rig.sql());
        let waiting = || -> Vec<(String, i64, u32)> {
            let select = "SELECT error, first_attempt, coalesce(attempts, 0)
                FROM zctor_failures LEFT JOIN zctor_messages USING (id)";
            let mut select = sql.prepare(select).unwrap();
            let rows = select.query_map([], |row| row.try_into()).unwrap();
            rows.map(Result::unwrap).collect()
        };
        rig.world.set_broken(true);
        let begun = rig
            .node
            .time()
            .duration_since(UNIX_EPOCH)
            .unwrap()
            .as_millis() as i64;
        run(
            &notebooks,
            "a",
            &[tell("b", &[FailIfBroken]), timer("t", MS, &[Fail])],
        )
        .await;
        rig.sleep(SECOND).await;
        assert_eq!(waiting().len(), 2);
        for (error, first_attempt, attempts) in waiting() {
            assert!(
                error.contains("as ordered") && attempts == 3,
                "{error} {attempts}"
            );
            assert!((begun..begun + 9).contains(&first_attempt));
        }
        run(&notebooks, "a", &[Cancel("t".to_owned())]).await;
        rig.world.set_broken(false);
        rig.sleep(MINUTE).await;
        assert_eq!(waiting(), []);
    });
}

#[test]
fn retry_that_an_earlier_release_has_planned_is_made_on_time() {
    on_file(async |rig| {
        run(
            &rig.start().await,
            "a",
            &[Pay("bob".to_owned(), 5), Pay("bob".to_owned(), 2)],
        )
        .await;
        rig.stop().await;
        let due = (rig.node.time() + MINUTE)
            .duration_since(UNIX_EPOCH)
            .unwrap();
        let fail = "UPDATE zctor_messages SET attempts = 8, due = ?
            WHERE id = (SELECT min(id) FROM zctor_messages)";
        rig.sql().execute(fail, [due.as_millis() as i64]).unwrap();
        let wallets = wallets(&rig.open().await).await;
        for (time, cents) in [(MINUTE - SECOND, 0), (2 * SECOND, 7)] {
            rig.sleep(time).await;
            assert_eq!(wallets.get("bob").balance().await.unwrap(), cents);
        }
    });
}
