//! The plan of each statement on SQLite, and the size of rows on disk. The statements come from the
//! source files, so a new statement fails a test until its plan is in [`PLANS`].

use std::fs;
use std::path::Path;

use rusqlite::config::DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG as STABLE_PLANS;
use rusqlite::{Connection, StatementStatus};
use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_durable::prelude::*;

use crate::YEAR;
use crate::format::FORMAT_1;
use crate::rig::{Rig, on_file};

const PURGE: &str = "DELETE FROM zctor_receipts WHERE (";

/// A part of each statement, and how the statement finds its rows. A search must use all columns that
/// the statement compares: `(kind=?)` alone reads nearly the whole table.
#[rustfmt::skip]
const PLANS: &[(&str, &[&str])] = &[
    // Opening. These tables have 1 row, and at most 101.
    ("SELECT application_id", &[]),
    ("max(clock)", &["all of store", "all of nodes"]),
    ("SET revoked = 1 WHERE revoked", &["all of nodes"]),
    ("SET revoked = 1 WHERE id", &["nodes (rowid=?)"]),
    ("INSERT INTO zctor_nodes", &[]),
    ("DELETE FROM zctor_nodes", &["nodes (rowid<?)"]),
    // Commits.
    ("SET commit_number", &["nodes (rowid=?)"]),
    ("SELECT commit_number", &["nodes (rowid=?)"]),
    ("INTO zctor_states", &[]),
    ("DELETE FROM zctor_states", &["states (kind=? AND key=?)"]),
    ("lane = ? AND position < ?", &["messages (kind=? AND timer=? AND key=? AND lane=? AND position<?)"]),
    ("timer = 0 AND key = ? AND lane = ? AND position = ?", &["messages (kind=? AND timer=? AND key=? AND lane=? AND position=?)"]),
    ("INTO zctor_messages", &[]),
    ("DELETE FROM zctor_messages", &["messages (kind=? AND timer=? AND key=? AND lane=? AND position=?)"]),
    ("INTO zctor_receipts", &[]),
    (PURGE, &["receipts (kind=? AND key=? AND id=?)", "receipts (expires<?)"]),
    ("DELETE FROM zctor_receipts WHERE kind", &["receipts (kind=? AND key=? AND id=?)"]),
    ("INTO zctor_failures", &[]),
    ("DELETE FROM zctor_failures", &["failures (rowid=?)"]),
    ("INTO zctor_dead_letters", &[]),
    ("DELETE FROM zctor_dead_letters", &["dead_letters (rowid=?)"]),
    // Loads.
    ("SELECT version, state", &["states (kind=? AND key=?)"]),
    ("SELECT lane, id", &["messages (kind=? AND timer=? AND key=?)"]),
    ("SELECT id FROM zctor_receipts", &["receipts (kind=? AND key=? AND id>?)"]),
    ("SELECT digest", &["receipts (kind=? AND key=? AND id=?)"]),
    // Pages, which end early because nothing is sorted.
    ("m.position > ?", &["m (kind=? AND timer=? AND key=? AND lane=? AND position>?)", "f (rowid=?)"]),
    ("(key, lane) >=", &["m (kind=? AND timer=? AND (key,lane)>(?,?))", "f (rowid=?)"]),
    ("(due, key, lane) >=", &["messages (kind=? AND (due,key,lane)>(?,?,?))"]),
    ("(due, id) >=", &["f (kind=? AND due>?)", "m (kind=? AND timer=? AND key=? AND lane=? AND position=?)"]),
    ("key > ? ORDER BY key;", &["states (kind=? AND key>?)"]),
    ("key >= ? ORDER BY key;", &["states (kind=? AND key>?)"]),
    ("WHERE id >= ?", &["dead_letters (rowid>?)"]),
    ("(m.lane, m.position) >=", &["m (kind=? AND timer=? AND key=? AND (lane,position)>(?,?))", "f (rowid=?)"]),
    ("(key, lane, position) >=", &["messages (kind=? AND timer=? AND (key,lane,position)>(?,?,?))"]),
    ("(f.due, f.id) >=", &["f (kind=? AND due>?)"]),
    ("length(body) FROM", &["dead_letters (rowid=?)"]),
    ("SELECT s.version, s.state, s.key", &["s (kind=? AND key>?)"]),
    ("(timer, key, lane, position) > (", &["messages (kind=? AND (timer,key,lane,position)>(?,?,?,?))"]),
    // Jobs, whose walks end early too.
    ("SELECT due, scheduled", &["failures (rowid=?)"]),
    ("n.id = f.running_on", &["f (kind=? AND due=?)", "n (rowid=?)"]),
    ("due >= ? ORDER BY due, id", &["failures (kind=? AND due>?)"]),
    ("timer = 0 AND key >= ? AND id = position", &["m (kind=? AND timer=? AND key>?)", "f (rowid=?)"]),
    ("lane = ? AND key >= ? AND id = position", &["m (kind=? AND lane=? AND key>?)", "f (rowid=?)"]),
    ("AND lane = ?2 AND key > ?3", &["messages (kind=? AND lane=? AND key>?)"]),
    ("AND +lane = ?2 AND key > ?3", &["messages (kind=? AND timer=? AND key>?)"]),
    ("WHERE lane = ?2 AND kind = ?1", &["dead_letters (kind=? AND lane=? AND key>?)"]),
    ("ORDER BY lane DESC", &["messages (kind=? AND lane<?)"]),
    ("ORDER BY deadline", &["m (kind=? AND <expr>>?)", "f (rowid=?)"]),
    ("m.id = m.position", &["m (kind=? AND timer=? AND key=? AND lane=? AND position=?)", "f (rowid=?)"]),
    // Chores, whose pages end early too.
    ("UPDATE zctor_states", &["states (kind=? AND key=?)"]),
    ("SELECT kind, key FROM zctor_states", &["states (kind=?)"]),
    ("timer = 1 ORDER BY key;", &["messages (kind=? AND timer=?)"]),
    ("FROM zctor_receipts WHERE kind = ?;", &["receipts (kind=?)"]),
    ("FROM zctor_failures WHERE kind = ?;", &["failures (kind=?)"]),
    // The survey, which counts the waiting tells and the dead letters on a separate connection.
    ("SELECT min(kind)", &["states (kind>?)", "messages (kind>?)"]),
    ("timer = 0;", &["messages (kind=? AND timer=?)"]),
    ("timer = 0 AND key = ?;", &["messages (kind=? AND timer=? AND key=?)"]),
    ("GROUP BY key", &["messages (kind=? AND timer=?)"]),
    ("due <= ? LIMIT", &["messages (kind=? AND due<?)"]),
    ("SELECT error FROM", &["failures (rowid=?)"]),
    ("SELECT kind FROM zctor_dead_letters", &["all of dead_letters"]),
];

/// Returns the string literals that are statements, each on one line and with a semicolon.
fn statements_in(path: &Path) -> Vec<String> {
    // The statements of the users' tables are generated, and have a test of their plans beside them.
    // Migrations run only at a start.
    if path.is_dir() && !path.ends_with("tables") && !path.ends_with("migrations") {
        let entries = fs::read_dir(path).unwrap();
        return Vec::from_iter(entries.flat_map(|entry| statements_in(&entry.unwrap().path())));
    }
    if path.extension().is_none_or(|extension| extension != "rs") {
        return Vec::new();
    }
    let text = fs::read_to_string(path).unwrap();
    let lines = text.lines().map(str::trim);
    let code = Vec::from_iter(lines.filter(|line| !line.starts_with("//"))).join(" ");
    let mut statements = Vec::new();
    for piece in code.split('"') {
        let verbs = ["SELECT ", "INSERT ", "UPDATE ", "DELETE ", "WITH "];
        if verbs.iter().any(|verb| piece.starts_with(verb)) {
            statements.push(format!("{piece};"));
        } else {
            let names_table = piece.replace("zctor_durable", "").contains("zctor_");
            assert!(!names_table, "{path:?} has a part of a statement: {piece}");
        }
    }
    statements
}

fn statements() -> Vec<String> {
    statements_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/backend/sqlite"))
}

/// Returns the steps that read one of our tables, sort, or build an index. The names of indexes are
/// left out, because they differ between old and new files.
fn plan(connection: &Connection, statement: &str) -> Vec<String> {
    let explain = connection.prepare(&format!("EXPLAIN QUERY PLAN {statement}"));
    let mut explain = explain.unwrap_or_else(|error| panic!("{statement} {error}"));
    let steps = explain.raw_query().mapped(|row| row.get::<_, String>(3));
    let shorten = |step: String| {
        if step.contains("TEMP B-TREE") || step.contains("AUTOMATIC") {
            return Some(step);
        }
        let name = step
            .strip_prefix("SCAN ")
            .or(step.strip_prefix("SEARCH "))?;
        let name = name.split(' ').next()?;
        if ["(subquery", "pragma_", "sqlite_", "CONSTANT"]
            .iter()
            .any(|other| name.starts_with(other))
        {
            return None;
        }
        let table = name.trim_start_matches("zctor_");
        Some(match step.find('(') {
            Some(start) => format!("{table} {}", step[start..].trim_end_matches(" LEFT-JOIN")),
            None => format!("all of {table}"),
        })
    };
    Vec::from_iter(steps.map(Result::unwrap).filter_map(shorten))
}

/// Runs a test on a new file, and on one whose tables are `WITHOUT ROWID`.
fn on_new_and_old_file(test: impl Fn(&Connection)) {
    for is_old in [false, true] {
        println!("SQLite {}, old file: {is_old}", rusqlite::version());
        on_file(async |rig| {
            if is_old {
                fs::copy(FORMAT_1, rig.path()).unwrap();
            }
            rig.open().await;
            rig.stop().await;
            let connection = rig.sql();
            connection.set_db_config(STABLE_PLANS, true).unwrap();
            test(&connection);
        });
    }
}

#[test]
fn each_statement_has_its_listed_plan() {
    let statements = statements();
    for (part, _) in PLANS {
        let is_used = statements.iter().any(|statement| statement.contains(part));
        assert!(is_used, "no statement has {part:?}");
    }
    on_new_and_old_file(|connection| {
        for statement in &statements {
            let found = plan(connection, statement);
            let listed = PLANS.iter().filter(|(part, _)| statement.contains(part));
            let [(_, expected)] = Vec::from_iter(listed)[..] else {
                panic!("PLANS needs exactly one entry for {statement} Its plan is {found:?}");
            };
            assert_eq!(found, *expected, "{statement}");
        }
    });
}

#[test]
fn purge_takes_the_same_steps_with_few_and_many_receipts() {
    let mut statements = statements().into_iter();
    let purge = statements.find(|text| text.starts_with(PURGE)).unwrap();
    let fill =
        "WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT ?)
        INSERT OR REPLACE INTO zctor_receipts SELECT 'K', 'hot', n, 0, 7, x'' FROM numbers";
    on_new_and_old_file(|connection| {
        let steps_with = |receipts: i64| {
            connection.execute(fill, [receipts]).unwrap();
            [(6, 0), (7, 1)].map(|(now, deleted)| {
                let mut purge = connection.prepare(&purge).unwrap();
                assert_eq!(purge.execute([now]), Ok(deleted));
                purge.get_status(StatementStatus::VmStep)
            })
        };
        assert_eq!(steps_with(10), steps_with(10_000));
    });
}

#[actor(durable, key = u32)]
enum Page {
    Keep {
        text: String,
    },
    #[reply(String)]
    Echo {
        text: String,
    },
    Postpone {
        text: String,
    },
}

#[derive(Default, Serialize, Deserialize)]
struct PageState(String);

#[handlers]
impl PageActor for PageState {
    fn keep(&mut self, text: String) {
        self.0 = text;
    }
    fn echo(&mut self, text: String) -> String {
        text
    }
    fn postpone(&mut self, text: String, ctx: &mut Context<Page>) {
        ctx.timer("later").after(YEAR, Page::Keep { text });
    }
}

/// Asserts that the texts which `store` stores make a file of one to two times their size.
fn takes_under_twice_its_size(store: impl AsyncFn(&Durable<Page>, u32, String)) {
    const KEYS: u32 = 200;
    for bytes in [1_100, 5_100] {
        on_file(async |rig: Rig| {
            let pages = Page::durable(&rig.open().await, |_| PageState::default()).await;
            let pages = pages.unwrap();
            for key in 0..KEYS {
                store(&pages, key, "x".repeat(bytes)).await;
            }
            rig.stop().await;
            let each = fs::metadata(rig.path()).unwrap().len() as usize / KEYS as usize;
            assert!(
                (bytes..2 * bytes).contains(&each),
                "{bytes} bytes take {each}"
            );
        });
    }
}

#[test]
fn large_state_takes_under_twice_its_size() {
    takes_under_twice_its_size(async |pages, key, text| pages.get(key).keep(text).await.unwrap());
}

#[test]
fn large_reply_takes_under_twice_its_size() {
    takes_under_twice_its_size(async |pages, key, text| {
        pages.get(key).echo(text).id("request").await.unwrap();
    });
}

#[test]
fn large_timer_takes_under_twice_its_size() {
    takes_under_twice_its_size(async |pages, key, text| {
        pages.get(key).postpone(text).await.unwrap();
    });
}
