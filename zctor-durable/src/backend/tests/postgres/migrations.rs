//! The migrations of released stores, and made-up migrations of a later release.

use std::sync::LazyLock;
use std::thread;
use std::time::Duration;

use zctor::sim::Sim;

use super::altered::remedy;
use super::opening::log;
use super::rig::{
    Frozen, SERVER, assert_says, eventually, grant, join, new_schema, new_store, refusal,
    url_of_new_role,
};
use crate::backend::jobs::Jobs;
use crate::backend::migration::Migration;
use crate::backend::postgres::migrations::MIGRATIONS;
use crate::backend::postgres::tables::ddl::{self, Indexed};
use crate::backend::postgres::{Postgres, Target, schema};
use crate::backend::tests::migrations::{assert_unchanged, digest};
use crate::backend::tests::orders::orders;
use crate::backend::tests::rig::{block_on, state};
use crate::base::error::{ErrorKind, StoreError};

static LATER: LazyLock<Vec<Migration>> = LazyLock::new(|| {
    let later = [
        "CREATE TABLE IF NOT EXISTS {schema}.zctor_later (id bigint PRIMARY KEY);
         CREATE OR REPLACE FUNCTION {schema}.zctor_timeline_1() RETURNS bigint LANGUAGE sql AS 'SELECT 7::bigint';",
        "-- A comment.\nCREATE INDEX CONCURRENTLY zctor_versions\n    ON {schema}.zctor_states (version) WHERE version > 9;\n",
    ];
    [
        MIGRATIONS,
        &later.map(|sql| Migration { name: "later", sql }),
    ]
    .concat()
});

fn start_later(url: &str) -> Result<Postgres, StoreError> {
    start_with(url, &LATER)
}

fn start_with(url: &str, migrations: &'static [Migration]) -> Result<Postgres, StoreError> {
    let target = Target::from_url(url.trim_start_matches("postgres://"))?;
    block_on(Postgres::connect_with(
        Sim::new(0).system(),
        target,
        migrations,
    ))
}

/// Creates the store of a release, with the state `a`.
pub(super) fn restore(release: &str, schema: &str) {
    let path = format!(
        "{}/tests/postgres/{release}.sql",
        env!("CARGO_MANIFEST_DIR")
    );
    SERVER.sql(
        &std::fs::read_to_string(path)
            .unwrap()
            .replace("format_1", schema),
    );
    // A migration would watch a live row for 2 s, under the lock that all tests share.
    SERVER.sql(&format!(
        "UPDATE {schema}.zctor_nodes SET revoked = true, revoked_at = now()"
    ));
}

pub(super) fn dump(schema: &str, part: &str) -> String {
    let mut command = SERVER.folder().command("pg_dump");
    let dump = zctor_rig::run(command.args([part, "--schema", schema, &SERVER.url()]));
    // These lines have a random key.
    String::from_iter(
        dump.split_inclusive('\n')
            .filter(|line| !line.contains("restrict ")),
    )
}

fn catalogue(schema: &str) -> String {
    dump(schema, "--schema-only").replace(schema, "zctor")
}

/// Waits until a statement of this store waits for a lock, and ends its session.
fn kill_waiting(schema: &str) {
    let kill = format!(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity
         WHERE wait_event_type = 'Lock' AND strpos(query, '\"{schema}\"') > 0"
    );
    eventually(|| SERVER.sql(&kill) == "t");
}

fn validity(schema: &str) -> String {
    validity_of(schema, "zctor_versions")
}

fn validity_of(schema: &str, index: &str) -> String {
    SERVER.sql(&format!(
        "SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('{schema}.{index}')"
    ))
}

#[test]
fn released_migrations_are_unchanged() {
    let fill_in = |sql: &str| schema::fill_in(sql, "zctor");
    let catalogue = fill_in(include_str!("../../postgres/sql/catalogue.sql"));
    assert_unchanged(
        MIGRATIONS,
        fill_in,
        &[
            0xf1f5_2e12_ec28_ad7d,
            0xe5c7_4070_eff8_5df4,
            0x59f0_d50f_3f9d_17ed,
            0xc81c_ab2d_ea55_6b37,
            0xd2aa_b3f5_1bc5_8f58,
            0x876d_cec9_2dd8_0205,
            0xa3bb_3dea_9d2e_7807,
            0x37e2_60b4_d3fa_2f7d,
            0xe216_33a9_b2d2_72b6,
            0xae8e_8869_1786_dc3d,
            0x3d7e_8b2e_4f9b_63d2,
            0x1eb9_55c5_90e3_485b,
        ],
    );
    assert_eq!(
        digest(&catalogue),
        0x48c4_ad72_0587_2e81,
        "existing stores would miss this change of catalogue.sql, so put it into a new migration"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn nodes_that_migrate_together_leave_the_catalogue_of_a_new_store() {
    let (new, url) = new_store();
    join(&url, 1);
    let expected = catalogue(&new);
    for release in ["format-1", "db44560"] {
        let (name, url) = &new_store();
        restore(release, name);
        thread::scope(|scope| {
            for process in 2..5 {
                scope.spawn(move || assert_eq!(join(url, process).keys(None, 9), "a"));
            }
        });
        let worker = join(url, 5);
        worker.wait(worker.backend.prepare_jobs());
        eventually(|| validity_of(name, "zctor_senders") == "t");
        eventually(|| validity_of(name, "zctor_deadlines") == "t");
        eventually(|| validity_of(name, "zctor_dead_jobs") == "t");
        eventually(|| validity_of(name, "zctor_intake_receivers") == "t");
        assert_eq!(catalogue(name), expected, "{release}");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_corrects_the_functions_that_the_sql_of_an_early_release_has_replaced() {
    let (name, url) = new_store();
    join(&url, 1);
    let expected = catalogue(&name);
    let early = new_schema();
    restore("db44560", &early);
    let functions = SERVER.sql(&format!(
        "SELECT pg_get_functiondef(oid) || ';' FROM pg_proc
         WHERE pronamespace = '{early}'::regnamespace AND proname IN ('zctor_join_1', 'zctor_check_tells_1')"
    ));
    SERVER.sql(&functions.replace(&early, &name));
    assert_ne!(catalogue(&name), expected);
    join(&url, 2);
    assert_eq!(catalogue(&name), expected);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_may_not_migrate_changes_nothing_and_names_the_command() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    let command = format!("`zctor-durable schema {name}`");
    restore("db44560", &name);
    grant(&name);
    let before = dump(&name, "--no-sync");
    let error = refusal(&url);
    assert_says(&error, &[&command]);
    assert_eq!(error.kind(), ErrorKind::Configuration);
    assert_eq!(dump(&name, "--no-sync"), before);
    SERVER.sql(&schema::sql(&name));
    assert_eq!(join(&url, 1).keys(None, 9), "a");
    // As in a copy from SQLite.
    SERVER.sql(&format!("SET ROLE {name}; {}", schema::sql(&name)));

    let error = start_later(&url).map(drop).unwrap_err();
    assert_says(&error, &["`later`", &command]);
    let sql = schema::migrate(&name, &LATER);
    SERVER.sql(&format!(
        "BEGIN; {sql} {sql} COMMIT; SET ROLE {name}; TABLE {name}.zctor_later"
    ));
    start_later(&url).unwrap();
    let build = sql
        .lines()
        .rfind(|line| line.starts_with("-- CREATE INDEX CONCURRENTLY"));
    SERVER.sql(&build.unwrap()[3..]);
    assert_eq!(validity(&name), "t");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_cannot_read_the_list_is_told_its_grant() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    SERVER.sql(&schema::sql(&name));
    grant(&name);
    SERVER.sql(&format!(
        "REVOKE ALL ON {name}.zctor_migrations FROM {name}"
    ));
    let error = refusal(&url).to_string();
    let expected = format!("GRANT SELECT ON {name}.zctor_migrations TO {name}");
    assert_eq!(remedy(&error), expected);
    SERVER.sql(&expected);
    join(&url, 1).write(&[state("K", "a", "1")]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn migration_widens_no_right() {
    let (name, url) = new_store();
    url_of_new_role(&name);
    restore("format-1", &name);
    SERVER.sql(&format!(
        "REVOKE ALL ON ALL FUNCTIONS IN SCHEMA {name} FROM PUBLIC;
         GRANT EXECUTE ON FUNCTION {name}.zctor_commit_1 TO {name}; GRANT SELECT ON {name}.zctor_nodes TO {name}"
    ));
    join(&url, 2).start(&orders(&[]));
    let rights = format!(
        "SELECT has_table_privilege('{name}', '{name}.zctor_migrations', 'SELECT'),
            has_table_privilege('{name}', '{name}.zctor_states', 'SELECT'),
            has_function_privilege('{name}', '{name}.zctor_read_1'::regproc, 'EXECUTE'),
            bool_or(has_function_privilege('public', oid, 'EXECUTE'))
         FROM pg_proc WHERE pronamespace = '{name}'::regnamespace"
    );
    assert_eq!(SERVER.sql(&rights), "f|f|f|f");

    let function = format!("{name}.zctor_timeline_1");
    SERVER.sql(&format!("REVOKE ALL ON FUNCTION {function} FROM {name}; GRANT ALL ON FUNCTION {function} TO pg_monitor"));
    let rights = format!("proacl FROM pg_proc WHERE oid = '{function}'::regproc");
    let before = SERVER.sql(&format!("SELECT {rights}"));
    start_later(&url).unwrap();
    assert_eq!(
        SERVER.sql(&format!("SELECT {function}(), {rights}")),
        format!("7|{before}")
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_restores_the_list_and_only_warns_if_it_cannot_restrict_the_functions() {
    // Advisory locks and event triggers affect a whole database.
    let database = new_schema();
    SERVER.sql(&format!("CREATE DATABASE {database}"));
    let url = format!("{}/{database}", SERVER.url().rsplit_once('/').unwrap().0);
    let sql = |sql: &str| SERVER.sql(&format!("\\connect {database}\n{sql}"));
    let error_of = |failing: &str| {
        sql(&format!(
            "\\unset ON_ERROR_STOP\n{failing}\n\\echo :LAST_ERROR_MESSAGE"
        ))
    };
    let log_of_start = || log(url.clone());
    let create = schema::sql("zctor");
    sql(&create.repeat(2));
    let mut dump = SERVER.folder().command("pg_dump");
    sql(&zctor_rig::run(dump.args([
        "--clean",
        "--schema=zctor",
        &url,
    ])));
    // As in `pg_restore --clean` of a dump without the list.
    assert!(error_of("DROP TABLE zctor.zctor_store;").contains("depend on it"));
    sql("DROP VIEW zctor.zctor_migrations");

    let copy = Frozen::at(&url, &create);
    assert!(error_of(&schema::in_turn("", Duration::ZERO)).contains("advisory lock"));
    assert!(copy.runs("ROLLBACK"));
    assert_eq!(log_of_start(), "");

    sql("GRANT ALL ON FUNCTION zctor.zctor_select_1 TO PUBLIC");
    sql("CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no DDL'; END $$;
         CREATE EVENT TRIGGER refuse ON ddl_command_start EXECUTE FUNCTION refuse()");
    assert_eq!(log_of_start().matches("no DDL").count(), 1);
    sql("DROP EVENT TRIGGER refuse");
    assert_eq!(log_of_start(), "");
    assert_eq!(
        sql("SELECT count(*) FROM zctor.zctor_migrations"),
        MIGRATIONS.len().to_string()
    );

    // As after a restore without privileges.
    sql("GRANT ALL ON FUNCTION zctor.zctor_select_1 TO PUBLIC");
    assert_eq!(log_of_start(), "");
    let is_open =
        "SELECT has_function_privilege('public', 'zctor.zctor_select_1'::regproc, 'EXECUTE')";
    assert_eq!(sql(is_open), "f");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn tables_of_versions_get_row_security_and_no_default_privileges() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    restore("db44560", &name);
    grant(&name);
    SERVER.sql(&format!(
        "CREATE ROLE {name}_guest; GRANT USAGE ON SCHEMA {name} TO PUBLIC;
         GRANT ALL ON {name}.zctor_nodes, {name}.zctor_states TO {name}_guest;
         ALTER DEFAULT PRIVILEGES IN SCHEMA {name} GRANT ALL ON TABLES TO PUBLIC, pg_monitor;
         ALTER TABLE {name}.zctor_nodes ENABLE ROW LEVEL SECURITY;
         CREATE POLICY service ON {name}.zctor_nodes TO {name} USING (true);
         CREATE POLICY few ON {name}.zctor_nodes USING (slot < 0) WITH CHECK (slot < 0)"
    ));
    SERVER.sql(&schema::sql(&name));
    let running = join(&url, 2);
    for table in ["node", "shard"].map(|of| format!("{name}.zctor_{of}_versions")) {
        let access = SERVER.sql(&format!(
            "SET ROLE {name}; INSERT INTO {table} VALUES ('K', 1, 2); SET ROLE {name}_guest;
             SELECT count(*), has_table_privilege('pg_monitor', '{table}', 'SELECT, INSERT') FROM {table}"
        ));
        assert_eq!(access, "0|f");
    }
    assert_eq!(running.roster().versions["K"].shards, [(1, 2)].into());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn migration_that_fails_refuses_the_start_and_undoes_the_earlier_ones() {
    let (name, url) = new_store();
    restore("format-1", &name);
    let before = catalogue(&name);
    let steps = MIGRATIONS.to_vec().leak();
    steps[9].sql = "RAISE 'as ordered';";
    let error = start_with(&url, steps).map(drop).unwrap_err();
    assert_says(&error, &["as ordered"]);
    assert_eq!(catalogue(&name), before);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_migrates_the_intake_once_an_open_insert_has_ended() {
    let (name, url) = new_store();
    SERVER.sql(&schema::migrate(&name, &MIGRATIONS[..11]));
    let insert = format!("INSERT INTO {name}.zctor_intake (entry) VALUES ('')");
    let caller = Frozen::after(&SERVER, &insert);
    let waiters = format!(
        "SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = '{name}.zctor_intake'::regclass"
    );
    thread::scope(|scope| {
        scope.spawn(|| drop(join(&url, 1)));
        eventually(|| SERVER.sql(&waiters) == "1");
        eventually(|| SERVER.sql(&waiters) == "0");
        assert!(caller.runs("COMMIT"));
    });
    let counts = format!(
        "SELECT count(*), (SELECT count(*) FROM {name}.zctor_intake) FROM {name}.zctor_migrations"
    );
    assert_eq!(SERVER.sql(&counts), format!("{}|1", MIGRATIONS.len()));
}

/// Returns the name and the URL of a store whose role owns it, and is no superuser.
fn owned_store() -> (String, String) {
    let name = new_schema();
    let url = url_of_new_role(&name);
    SERVER.sql(&format!("CREATE SCHEMA AUTHORIZATION {name}"));
    (name, url)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn renamed_store_whose_list_another_role_owns_starts_after_the_printed_sql() {
    let (name, url) = owned_store();
    join(&url, 1).write(&[state("K", "a", "1")]);
    SERVER.sql(&format!(
        "ALTER VIEW {name}.zctor_migrations OWNER TO postgres; GRANT SELECT ON {name}.zctor_migrations TO {name};
         ALTER SCHEMA {name} RENAME TO {name}_new"
    ));
    let url = format!("{url}_new");
    let command = format!("`zctor-durable schema {name}_new`");
    assert_says(&refusal(&url), &[&command, "must be owner of view"]);
    SERVER.sql(&schema::sql(&format!("{name}_new")));
    assert_eq!(join(&url, 2).keys(None, 9), "a");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_of_an_empty_table_waits_for_no_commit_and_no_other_build() {
    let (name, url) = owned_store();
    join(&url, 1);
    SERVER.sql(&format!("CREATE TABLE {name}.other (id bigint)"));
    thread::scope(|scope| {
        let lock = format!("LOCK {name}.other, {name}.zctor_states IN ROW EXCLUSIVE MODE");
        let _commit = Frozen::after(&SERVER, &lock);
        let build = format!("CREATE INDEX CONCURRENTLY ids ON {name}.other (id)");
        scope.spawn(move || Frozen::after(&SERVER, "COMMIT").runs(&build));
        eventually(|| {
            !SERVER
                .sql(&format!("SELECT to_regclass('{name}.ids')"))
                .is_empty()
        });
        let _node = start_later(&url).unwrap();
        eventually(|| validity(&name) == "f");
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn migration_that_meets_a_lock_lets_commits_pass_and_tries_again() {
    let (name, url) = new_store();
    let running = join(&url, 1);
    // A rollback does not reset a sequence.
    SERVER.sql(&format!("CREATE SEQUENCE {name}.attempts"));
    let sql = "PERFORM nextval('{schema}.attempts'); LOCK {schema}.zctor_states;";
    let steps = &*[MIGRATIONS, &[Migration { name: "lock", sql }]]
        .concat()
        .leak();
    thread::scope(|scope| {
        let _report = Frozen::after(&SERVER, &format!("TABLE {name}.zctor_states"));
        scope.spawn(|| drop(start_with(&url, steps).unwrap()));
        eventually(|| SERVER.sql(&format!("SELECT is_called FROM {name}.attempts")) == "t");
        running.write(&[state("K", "a", "1")]);
        eventually(|| SERVER.sql(&format!("SELECT last_value > 1 FROM {name}.attempts")) == "t");
    });
    let latest = format!("SELECT name FROM {name}.zctor_migrations ORDER BY number DESC LIMIT 1");
    assert_eq!(SERVER.sql(&latest), "lock");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn later_migrations_survive_a_rollback_and_are_repeated_after_a_renaming() {
    let (name, url) = new_store();
    start_later(&url).unwrap();
    let expected = catalogue(&name);
    join(&url, 1).write(&[state("K", "a", "1")]);
    SERVER.sql(&schema::sql(&name));
    assert_eq!(catalogue(&name), expected);

    let (renamed, url) = new_store();
    SERVER.sql(&format!("ALTER SCHEMA {name} RENAME TO {renamed}"));
    // The previous release now repeats its own migrations, and lists only those.
    join(&url, 2);
    start_later(&url).unwrap();
    assert_eq!(catalogue(&renamed), expected);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn migration_that_is_killed_after_any_step_leaves_nothing() {
    let (name, url) = new_store();
    restore("format-1", &name);
    let before = catalogue(&name);
    let sql = "PERFORM pg_terminate_backend(pg_backend_pid()); PERFORM pg_sleep(60);";
    for done in 2..=LATER.len() {
        let steps = [&LATER[..done], &[Migration { name: "kill", sql }]].concat();
        let session = Frozen::after(&SERVER, "COMMIT");
        session.runs(&schema::migrate(&name, &steps));
        assert!(!session.runs("SELECT"), "the kill was not reached");
    }
    assert_eq!(catalogue(&name), before);
    assert_eq!(join(&url, 2).keys(None, 9), "a");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_is_built_beside_commits_and_completed_after_a_kill() {
    let (name, url) = new_store();
    let running = join(&url, 1);
    running.write(&[state("K", "a", "1")]);
    let commit = Frozen::after(
        &SERVER,
        &format!("LOCK {name}.zctor_states IN ROW EXCLUSIVE MODE"),
    );
    let killed = start_later(&url).unwrap();
    eventually(|| validity(&name) == "f");
    running.write(&[state("K", "b", "1")]);
    drop(killed);
    kill_waiting(&name);
    assert_eq!(validity(&name), "f");
    drop(commit);

    let _next = start_later(&url).unwrap();
    eventually(|| validity(&name) == "t");
    let (new, url) = new_store();
    start_later(&url).unwrap();
    assert_eq!(catalogue(&name), catalogue(&new));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn printed_sql_of_a_table_completes_an_invalid_index() {
    let (name, url) = new_store();
    let view = orders(&["status"]);
    join(&url, 1).start(&view);
    let index = format!("indrelid = '{name}.orders'::regclass AND NOT indisprimary");
    let is_valid = SERVER.sql(&format!(
        "UPDATE pg_index SET indisvalid = false WHERE {index}; {} SELECT indisvalid FROM pg_index WHERE {index}",
        ddl::sql(&name, [&*view], Indexed::All)
    ));
    assert_eq!(is_valid, "t");
}
