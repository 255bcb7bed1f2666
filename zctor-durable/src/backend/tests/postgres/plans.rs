//! The work of the server, counted in rows so that the machine's speed does not matter.

use super::job_races::{LIMITED, UNLIMITED, begin, daily, finish, job, withdraw};
use super::job_starts::search;
use super::rig::{eventually, join, new_schema};
use crate::backend::delivery::{Position, Scan, ScanIndex};
use crate::backend::jobs::Jobs;
use crate::backend::lookup::{LetterSearch, Lookup, start_of};
use crate::backend::postgres::Postgres;
use crate::backend::records::Write;
use crate::backend::tests::rig::{Node, at, dead, failed, put, receipt, scan, state, tell, timer};
use crate::backend::{Backend, Read};
use crate::base::ids::MessageId;

/// More than the calls after which the server keeps a plan.
const ROUNDS: i64 = 8;

/// Runs each statement on the large tables.
fn use_each_statement(node: &Node<'_, Postgres>) {
    for id in 1..=ROUNDS {
        let messages = [tell("K", "z", "s", id), timer("K", "z", "t", -id, 0)];
        let letters = [tell("K", "z", "s", 100 + id), tell("K", "z", "s", 200 + id)];
        node.write(&messages.clone().map(put));
        node.write(&letters.clone().map(dead));
        node.write(&[state("K", "z", "1"), receipt("z", "r", 9)]);
        node.read(Read::Actor(at("K", "z")));
        assert!(node.has_receipt("z", "r"));
        let (of, from, limit) = (at("K", "5"), "".into(), 2);
        node.read(Read::ReceiptIds { of, from, limit });
        node.write(&messages.each_ref().map(failed));
        for index in [ScanIndex::Tells, ScanIndex::Timers, ScanIndex::Retries] {
            for now in [9, 2_000] {
                let from = Position {
                    key: "5".into(),
                    ..Position::start()
                };
                node.scan(Scan {
                    from,
                    limit: 2,
                    ..scan(index, now)
                });
            }
        }
        node.lanes(
            &messages.each_ref().map(|message| &message.lane),
            i64::MIN,
            2,
            9,
        );
        node.wait(node.backend.backlog(at("K", "z")));
        node.write(&[
            Write::Failure(MessageId(id), None),
            Write::Failure(MessageId(-id), None),
        ]);
        node.wait(node.backend.failing_jobs("K".into(), Default::default(), 2));
        node.wait(node.backend.summary(at("K", "5")));
        let starts = [false, true].map(|is_timer| start_of(&at("K", "5"), is_timer, ""));
        node.wait(node.backend.sent("K/5".into(), starts[0].clone(), 2));
        node.wait(node.backend.messages(starts.into(), 2, 9));
        node.wait(node.backend.letters(LetterSearch {
            of: Some(at("K", "5")),
            from: MessageId(2_000),
            limit: 2,
            max_body: 9,
        }));
        node.write(&[Write::DeleteReceipt(at("K", "z"), "r".into())]);
        node.keys(Some("5"), 2);
        node.write(&[
            Write::Revive(letters[0].clone()),
            Write::Dead(MessageId(200 + id), None),
        ]);
        node.write(&[
            Write::Handled(messages[0].message_key()),
            state("K", "z", "2"),
        ]);
        node.wait(node.backend.dead_letters(MessageId(2_000), 2));
        let other = tell("K", "5", "s", 300 + id);
        node.write(&[put(other.clone())]);
        node.write(&[
            Write::Handled(other.message_key()),
            Write::Message(other.message_key(), None),
        ]);
        node.write(&messages.map(|message| Write::Message(message.message_key(), None)));
        node.write(&[
            Write::State(at("K", "z"), None),
            Write::Message(letters[0].message_key(), None),
        ]);
    }
    node.write(&[501, 502, 503, 504].map(job).map(put));
    node.write(&[begin(node, 501, LIMITED)]);
    node.write(&[501, 502, 505].map(|id| begin(node, id, UNLIMITED)));
    node.write(&[put(job(506)), begin(node, 506, daily(9))]);
    node.write(&[finish(506)]);
    search(node);
    node.deadlines((0, 0), 9, 2).unwrap();
    node.wait(node.backend.claims("K".into()));
    node.write(&[finish(501), finish(502), withdraw(503), withdraw(504)]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn plans_for_tiny_tables_stay_right_when_the_tables_are_large() {
    let rows_in = |schema: &str, rows: u32| {
        format!(
            "CREATE TEMP VIEW numbers AS SELECT n::text AS key, n FROM generate_series(1000, 999 + {rows}) n;
             INSERT INTO {schema}.zctor_states SELECT 'K', key, 0, '1' FROM numbers ON CONFLICT DO NOTHING;
             INSERT INTO {schema}.zctor_messages
             SELECT 'K', timer, key, 's', CASE WHEN timer THEN 0 ELSE n END, 0, n, n, NULL, 0, ''
             FROM numbers, unnest(ARRAY[false, true]) timer ON CONFLICT DO NOTHING;
             INSERT INTO {schema}.zctor_failures SELECT n, 'K', false, key, 's', 0, n, 0, 0, 0, 0, 0, ''
             FROM numbers ON CONFLICT DO NOTHING;
             INSERT INTO {schema}.zctor_receipts SELECT 'K', key, 'r', 0, n, '' FROM numbers ON CONFLICT DO NOTHING;
             INSERT INTO {schema}.zctor_dead_letters SELECT n, 'K', false, key, 's', 0, 0, '', ''
             FROM numbers ON CONFLICT DO NOTHING;"
        )
    };
    // On the shared server, another test's open transaction would keep deleted rows in the indexes.
    let server = zctor_rig::Server::start_with(&[("fsync", "on")]);
    for analyzed_rows in [None, Some(0), Some(1)] {
        let schema = new_schema();
        let url = format!("{}?schema={schema}", server.url());
        let node = join(&format!("{url}&application_name={schema}"), 1);
        let tables = ["states", "messages", "failures", "receipts", "dead_letters"];
        let each = |sql: &str| {
            String::from_iter(
                tables.map(|name| sql.replace('?', &format!("{schema}.zctor_{name}"))),
            )
        };
        server.sql(&each("ALTER TABLE ? SET (autovacuum_enabled = false);"));
        if let Some(rows) = analyzed_rows {
            server.sql(&(rows_in(&schema, rows) + &each("VACUUM ANALYZE ?;")));
        }
        use_each_statement(&node);
        server.sql(&rows_in(&schema, 5_000));
        use_each_statement(&node);

        // A session reports its counts when it ends.
        drop(node);
        let sessions =
            format!("SELECT count(*) FROM pg_stat_activity WHERE application_name = '{schema}'");
        eventually(|| server.sql(&sessions) == "0");
        let sum = |column: &str, view: &str| -> u64 {
            let sum = format!("SELECT sum({column}) FROM {view} WHERE schemaname = '{schema}'");
            server.sql(&sum).parse().unwrap()
        };
        eventually(|| sum("idx_scan", "pg_stat_user_tables") > 500);
        let rows = sum("seq_tup_read", "pg_stat_user_tables")
            + sum("idx_tup_read", "pg_stat_user_indexes");
        assert!(
            rows < 5_000,
            "{rows} rows were read, after an analysis of {analyzed_rows:?}"
        );
        let moved = format!(
            "SELECT n_tup_upd - n_tup_hot_upd FROM pg_stat_user_tables WHERE relid = '{schema}.zctor_nodes'::regclass"
        );
        // The open transaction of another test can keep the page from being pruned.
        assert!(
            server.sql(&moved).parse::<u32>().unwrap() < 5,
            "the fence's updates are HOT"
        );
    }
}
