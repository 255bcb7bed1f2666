//! The lists of migrations, and their effect on SQLite files.

use std::fs;
use std::path::{Path, PathBuf};

use rusqlite::Connection;
use zctor::sim::Sim;
use zctor_rig::Folder;

use super::orders::orders;
use crate::backend::migration::Migration;
use crate::backend::sqlite::migrations::{MIGRATIONS, apply};
use crate::backend::sqlite::{Sqlite, tables};
use crate::base::ids::NodeId;
use crate::base::time::WallTime;
use crate::format::json::fnv;

/// A release adds the digests of its migrations to `released`.
pub(super) fn assert_unchanged(
    migrations: &[Migration],
    fill_in: fn(&str) -> String,
    released: &[u64],
) {
    for (number, Migration { name, .. }) in (1..).zip(migrations) {
        assert!(
            name.starts_with(&format!("{number:04}_")),
            "{name} is at {number}"
        );
    }
    let digests = Vec::from_iter(migrations.iter().map(|step| digest(&fill_in(step.sql))));
    assert!(
        digests.starts_with(released),
        "existing stores would miss this change, so put it into a new migration: {digests:#x?}"
    );
}

pub(super) fn digest(sql: &str) -> u64 {
    fnv(sql.bytes().filter(|byte| *byte != b'\r'))
}

#[test]
fn released_migrations_are_unchanged() {
    assert_unchanged(
        MIGRATIONS,
        str::to_owned,
        &[
            0x61a3_e91e_1ad6_a897,
            0x5915_734e_e12c_deb2,
            0x132a_c6ff_29eb_31fe,
            0x2088_8a5c_e38b_c0b6,
            0x5192_613c_02d7_0938,
        ],
    );
    assert_eq!(
        digest(include_str!("../sqlite/tables/catalogue.sql")),
        0x8e7c_106a_d8c4_46ab
    );
}

/// Returns the store's ID.
fn start(path: &Path) -> Result<String, String> {
    match Sqlite::open(Sim::new(0).system().unowned(), path, WallTime(0)) {
        Ok((_, session)) => Ok(session.store_id),
        Err(error) => Err(error.to_string()),
    }
}

fn open(path: &Path) -> Connection {
    Connection::open(path).unwrap()
}

fn text(path: &Path, query: &str) -> String {
    open(path).query_row(query, [], |row| row.get(0)).unwrap()
}

/// Like `.schema` in `sqlite3`.
fn catalogue(path: &Path) -> String {
    let select = "SELECT group_concat(sql, ';') FROM (
        SELECT sql FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*' ORDER BY type <> 'table', name)";
    text(path, select).replace('\r', "")
}

fn released(folder: &Folder, name: &str) -> PathBuf {
    let path = folder.path().join(name);
    fs::copy(
        format!("{}/tests/durable/{name}", env!("CARGO_MANIFEST_DIR")),
        &path,
    )
    .unwrap();
    path
}

#[test]
fn migrated_file_has_the_catalogue_of_a_new_one() {
    let folder = Folder::new();
    let new = folder.path().join("new");
    start(&new).unwrap();
    // The first release's layout on disk stays, because a change would rewrite all rows.
    for (name, layout) in [("format-1.db", ", WITHOUT ROWID"), ("db44560.db", "")] {
        let path = released(&folder, name);
        let id = text(&path, "SELECT id FROM zctor_store");
        assert_eq!(start(&path), Ok(id));
        assert_eq!(
            catalogue(&path).replace(layout, ""),
            catalogue(&new).replace(layout, "")
        );
    }
}

#[test]
fn migration_that_is_cut_at_any_page_is_completed() {
    let folder = Folder::new();
    let path = released(&folder, "format-1.db");
    let _running = Sqlite::open(Sim::new(0).system().unowned(), &path, WallTime(0)).unwrap();
    let file = fs::read(&path).unwrap();
    let log = fs::read(path.with_extension("db-wal")).unwrap();
    assert!(!log.is_empty());
    for length in (0..log.len()).step_by(4_000) {
        let killed = folder.path().join(format!("{length}.db"));
        fs::write(&killed, &file).unwrap();
        fs::write(killed.with_extension("db-wal"), &log[..length]).unwrap();
        start(&killed).unwrap();
        assert_eq!(catalogue(&killed), catalogue(&path));
    }
}

#[test]
fn later_migration_runs_once_and_survives_a_rollback() {
    let folder = Folder::new();
    let path = released(&folder, "db44560.db");
    let later = Migration {
        name: "later",
        sql: "CREATE TABLE zctor_later (id INTEGER)",
    };
    for _ in 0..2 {
        let mut file = open(&path);
        let transaction = file.transaction().unwrap();
        apply(&transaction, &[MIGRATIONS, &[later]].concat()).unwrap();
        transaction.commit().unwrap();
        start(&path).unwrap();
        assert_eq!(
            text(
                &path,
                "SELECT name FROM zctor_migrations ORDER BY number DESC"
            ),
            "later"
        );
    }
}

#[test]
fn copy_of_the_schema_starts_as_a_new_store_with_its_tables() {
    let folder = Folder::new();
    let [original, copy] = ["original", "copy"].map(|name| folder.path().join(name));
    let prepare = |path, fields| {
        tables::schema::prepare(&mut open(path), &orders(fields), NodeId(1))
            .unwrap()
            .unwrap()
    };
    let id = start(&original).unwrap();
    prepare(&original, &[]);
    prepare(&original, &["status"]);
    open(&copy).execute_batch(&catalogue(&original)).unwrap();
    assert_ne!(start(&copy).unwrap(), id);
    prepare(&copy, &["status"]);
    assert_eq!(catalogue(&copy), catalogue(&original));
    let header =
        "SELECT application_id || user_version FROM pragma_application_id, pragma_user_version";
    assert_eq!(text(&copy, header), text(&original, header));
}

#[test]
fn file_with_data_and_without_its_row_starts_after_the_named_command() {
    let folder = Folder::new();
    let path = released(&folder, "db44560.db");
    open(&path)
        .execute_batch("DELETE FROM zctor_store")
        .unwrap();
    let before = fs::read(&path).unwrap();
    let error = start(&path).unwrap_err();
    assert!(fs::read(&path).unwrap() == before);
    open(&path).execute_batch(command_in(&error)).unwrap();
    start(&path).unwrap();
    assert_eq!(text(&path, "SELECT key FROM zctor_states"), "a");
}

pub(super) fn command_in(error: &str) -> &str {
    error
        .split('`')
        .find(|part| part.starts_with("INSERT"))
        .expect(error)
}
