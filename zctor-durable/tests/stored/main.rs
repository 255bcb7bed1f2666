//! Stores that releases have written open whole.
//!
//! `samples/` has a SQLite file and a PostgreSQL dump of each released format, named after the commit whose code has
//! run the program in `write`. Never change a sample. `RELEASING.md` says how to add one.

mod read;
#[path = "../../../tests/support/mod.rs"]
mod support;
mod write;

use std::path::{Path, PathBuf};
use std::{fs, thread};

use crate::read::Format;

const SAMPLES: [(&str, Format); 5] = [
    ("66d0c4b", Format::Actors),
    ("db44560", Format::Workflows),
    ("3790557", Format::Marks),
    ("ac4dc81", Format::Outside),
    // It has the migrations 11 and 12 too.
    ("3c2deeb", Format::Outside),
];

const TODAY: Format = Format::Outside;

fn sample(name: &str) -> PathBuf {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package.join("tests/stored/samples").join(name)
}

/// Returns a path in a new, empty folder.
fn scratch(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("stored-{name}"));
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder.join(name)
}

/// The checks mostly wait, so they run together. Each thread has the name of its commit, which a panic shows.
fn for_each_sample(check: impl Fn(&str, Format) + Sync) {
    thread::scope(|scope| {
        for (commit, format) in SAMPLES {
            let check = &check;
            let thread = thread::Builder::new().name(commit.to_owned());
            let spawned = thread.spawn_scoped(scope, move || check(commit, format));
            spawned.unwrap();
        }
    });
}

fn open_copy(file: &Path, name: &str, format: Format) {
    let copy = scratch(&format!("{name}-copy.db"));
    fs::copy(file, &copy).unwrap();
    read::store(copy.to_str().unwrap(), format, |query| {
        let connection = rusqlite::Connection::open(&copy).unwrap();
        let mut statement = connection.prepare(query).unwrap();
        let rows = statement.query_map([], |row| row.get(0)).unwrap();
        rows.map(Result::unwrap).collect()
    });
}

#[test]
fn file_of_each_format_opens_whole() {
    for_each_sample(|commit, format| open_copy(&sample(&format!("{commit}.db")), commit, format));
}

/// Leaves a sample in `target/tmp/stored-new.db/`.
#[test]
fn file_of_this_tree_opens_whole() {
    let file = scratch("new.db");
    write::store(file.to_str().unwrap());
    open_copy(&file, "new", TODAY);
}

#[test]
fn released_file_of_shapes_accepts_its_program_and_finds_a_change() {
    let text = fs::read_to_string(sample("3790557.shapes.txt")).unwrap();
    let copy = scratch("shapes.txt");
    fs::write(&copy, &text).unwrap();
    write::check_shapes(&copy).unwrap();

    fs::write(&copy, text.replace("visits", "views")).unwrap();
    let report = write::check_shapes(&copy).unwrap_err().to_string();
    assert!(report.contains("`views`"), "{report}");
}

#[cfg(unix)]
mod postgres {
    use zctor_rig::Server;

    use super::*;

    /// Lists the digests of a store's functions, without those that write a program's rows.
    const FUNCTIONS: &str = "SELECT proname, md5(pg_get_functiondef(oid)) FROM pg_proc
        WHERE pronamespace = 'zctor'::regnamespace AND NOT starts_with(proname, 'zctor_write_') ORDER BY 1, 2";

    fn open_dump(server: &Server, dump: &str, name: &str, format: Format) {
        let connect = format!("\\connect postgres_{name}\n");
        server.sql(&format!(
            "CREATE DATABASE postgres_{name};\n{connect}{dump}"
        ));
        read::store(&format!("{}_{name}", server.url()), format, |query| {
            let rows = server.sql(&format!("{connect}SET search_path = zctor; {query}"));
            rows.lines().map(String::from).collect()
        });
    }

    #[test]
    #[ignore = "needs PostgreSQL"]
    fn dump_of_each_format_opens_whole() {
        let server = Server::start();
        server.sql(&zctor_durable::postgres::schema_sql("zctor").unwrap());
        let expected = server.sql(FUNCTIONS);
        assert!(expected.contains("zctor_commit_2"), "{expected}");
        for_each_sample(|commit, format| {
            let dump = fs::read_to_string(sample(&format!("{commit}.sql"))).unwrap();
            open_dump(&server, &dump, commit, format);
            let migrated = server.sql(&format!("\\connect postgres_{commit}\n{FUNCTIONS}"));
            assert_eq!(migrated, expected, "{commit}");
        });
    }

    /// Leaves a sample in `target/tmp/stored-new.sql/`.
    #[test]
    #[ignore = "needs PostgreSQL"]
    fn dump_of_this_tree_opens_whole() {
        let server = Server::start();
        server.sql(&write::store(&server.url()));
        let dump = server.dump();
        // Older versions of psql do not know these commands.
        let is_portable =
            |line: &&str| !line.starts_with("\\restrict") && !line.starts_with("\\unrestrict");
        let dump = String::from_iter(dump.split_inclusive('\n').filter(is_portable));
        fs::write(scratch("new.sql"), &dump).unwrap();
        open_dump(&server, &dump, "new", TODAY);
    }
}
