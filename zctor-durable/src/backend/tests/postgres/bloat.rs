//! The rebuilding of bloated indexes. Each test has its own server, because a rebuild waits for all transactions.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, thread};

use super::altered::{partition, remedy};
use super::rig::{Frozen, connect, eventually, join};
use super::support::{Bouncer, Server, patience, url_as};
use crate::backend::Backend;
use crate::backend::postgres::bloat::Pace;
use crate::backend::tests::rig::{block_on, receipt};

const PATIENT: Pace = Pace {
    interval: Duration::from_millis(100),
    rebuild_timeout: Duration::from_secs(3600),
    drop_timeout: Duration::from_secs(1),
};

const IMPATIENT: Pace = Pace {
    rebuild_timeout: Duration::ZERO,
    ..PATIENT
};

/// Leaves one receipt of a hundred, so that each page of the primary key stays in use.
const SPARSE_RECEIPTS: &str = "
    INSERT INTO zctor.zctor_receipts SELECT 'K', lpad(n::text, 8, '0'), 'r', 0, 999, ''
    FROM generate_series(1, 100000) n ORDER BY n % 100 <> 0, n;
    DELETE FROM zctor.zctor_receipts WHERE key NOT LIKE '%00';
    VACUUM zctor.zctor_receipts";

const SPARSE_TIMERS: &str = "
    INSERT INTO zctor.zctor_messages SELECT 'K', true, lpad(n::text, 8, '0'), 't', 0, 0, n, n, NULL, 0, ''
    FROM generate_series(1, 100000) n ORDER BY n % 100 <> 0, n;
    DELETE FROM zctor.zctor_messages WHERE key NOT LIKE '%00';
    VACUUM zctor.zctor_messages";

const SNAPSHOT: &str = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1";
const INVALID: &str = "SELECT indexrelid::regclass FROM pg_index WHERE NOT indisvalid";
const WAITING: &str = "SELECT count(*) FROM pg_stat_activity WHERE query LIKE '/* zctor: bloat%' AND wait_event_type = 'Lock'";

/// The role `service` owns the store, and `login` assumes that role.
fn bloated_store() -> (Server, String) {
    let server = Server::start_with(&[("autovacuum", "off")]);
    server.sql(&format!(
        "SET password_encryption = 'scram-sha-256';
        CREATE ROLE service; GRANT CREATE ON DATABASE postgres TO service;
        CREATE ROLE login LOGIN PASSWORD '{}' IN ROLE service; ALTER ROLE login SET role = service",
        server.password()
    ));
    let url = url_as("login", &[server.port()]);
    connect(&url).unwrap();
    server.sql(SPARSE_RECEIPTS);
    assert!(!is_compact(&server, "zctor_receipts"));
    (server, url)
}

fn is_compact(server: &Server, table: &str) -> bool {
    server.sql(&format!("SELECT pg_indexes_size('zctor.{table}') < 300000")) == "t"
        && server.sql(INVALID).is_empty()
}

fn has_cancelled(server: &Server) -> bool {
    server.log().contains("canceling statement due to user")
}

const URL: &str = "ZCTOR_TEST_URL_OF_CHECKER";

/// Runs a node in another process, because its log is stderr. Returns its first warning about its indexes.
fn warning_of(url: &str, meanwhile: impl FnOnce()) -> String {
    let mut child = Command::new(env::current_exe().unwrap());
    child.args(["--ignored", "check_that_cannot_succeed_is_reported"]);
    let child = child.env(URL, url).stdout(Stdio::null());
    let mut child = child.stderr(Stdio::piped()).spawn().unwrap();
    meanwhile();
    let mut log = BufReader::new(child.stderr.take().unwrap()).lines();
    let found = log.find(|line| line.as_ref().is_ok_and(|line| line.contains("index")));
    child.kill().unwrap();
    child.wait().unwrap();
    found.expect("a warning").unwrap()
}

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn sparse_indexes_are_rebuilt_through_a_pooler() {
    let (server, _) = bloated_store();
    server.sql(SPARSE_TIMERS);
    assert!(!is_compact(&server, "zctor_messages"));
    let bouncer = Bouncer::start(&server);
    let node = join(&bouncer.url(), 1);
    node.backend.limit_bloat(PATIENT);
    eventually(|| is_compact(&server, "zctor_receipts") && is_compact(&server, "zctor_messages"));
    assert!(node.has_receipt("00000100", "r"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn blocked_rebuild_is_cancelled_and_its_leftover_dropped() {
    let reader = "SELECT FROM zctor.zctor_receipts LIMIT 1";
    for (transaction, suffix) in [(SNAPSHOT, "ccnew"), (reader, "ccold")] {
        let (server, url) = bloated_store();
        let open = Frozen::after(&server, transaction);
        let first = connect(&url).unwrap();
        first.limit_bloat(PATIENT);
        eventually(|| server.sql(WAITING) == "1" && server.sql(INVALID).ends_with(suffix));
        drop(first);

        // A node starts and commits during the rebuild, and then cancels the orphan.
        let node = join(&url, 1);
        node.write(&[receipt("new", "r", 999)]);
        assert!(!has_cancelled(&server));
        node.backend.limit_bloat(IMPATIENT);
        eventually(|| has_cancelled(&server));
        drop((node, open));

        let node = join(&url, 2);
        node.backend.limit_bloat(PATIENT);
        eventually(|| is_compact(&server, "zctor_receipts"));
        assert!(node.has_receipt("new", "r"));
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn rebuild_yields_to_a_lock_that_commits_would_wait_for_and_then_pauses() {
    let (server, url) = bloated_store();
    let _open = Frozen::after(&server, SNAPSHOT);
    let postgres = connect(&url).unwrap();
    postgres.limit_bloat(PATIENT);
    eventually(|| server.sql(WAITING) == "1");
    // The watchdog replaces its connection.
    let watchdog =
        "FROM pg_stat_activity WHERE usename = 'login' AND query LIKE '%pg_cancel_backend%'";
    eventually(|| {
        !server
            .sql(&format!("SELECT pg_terminate_backend(pid) {watchdog}"))
            .is_empty()
    });
    server.sql("SET lock_timeout = '2min'; BEGIN; LOCK zctor.zctor_receipts; COMMIT");
    assert!(has_cancelled(&server));
    // The snapshot would block another rebuild, which would leave an invalid index again.
    eventually(|| server.sql(INVALID).is_empty());
    assert_eq!(server.sql(WAITING), "0");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn closing_cancels_the_rebuild() {
    let (server, url) = bloated_store();
    let _open = Frozen::after(&server, SNAPSHOT);
    let postgres = connect(&url).unwrap();
    postgres.limit_bloat(PATIENT);
    eventually(|| server.sql(WAITING) == "1");
    block_on(postgres.close()).unwrap();
    eventually(|| has_cancelled(&server));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn check_that_cannot_succeed_is_reported() {
    if let Ok(url) = env::var(URL) {
        let postgres = connect(&url).unwrap();
        postgres.limit_bloat(PATIENT);
        return thread::sleep(patience());
    }
    let (server, url) = bloated_store();
    server.sql("REVOKE EXECUTE ON FUNCTION pg_table_size FROM PUBLIC");
    let warning = warning_of(&url, || {});
    assert!(warning.contains("look for bloated indexes"), "{warning}");
    assert!(warning.contains("pg_table_size"), "{warning}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lost_session_and_blocked_drop_are_reported() {
    let (server, url) = bloated_store();
    let open = Frozen::after(&server, "SELECT FROM zctor.zctor_receipts LIMIT 1");
    let lost = warning_of(&url, || {
        eventually(|| server.sql(WAITING) == "1");
        server.sql(&WAITING.replace("count(*)", "pg_terminate_backend(pid)"));
    });
    assert!(lost.contains("bloated") && lost.contains("57P01"), "{lost}");

    let blocked = warning_of(&url, || {});
    assert!(blocked.contains("left over"), "{blocked}");
    drop(open);
    server.sql(remedy(&blocked));
    assert_eq!(server.sql(INVALID), "");
    // The lost session had already swapped this index, and the leftover has held back the table's other one.
    let compact = "SELECT indexrelid::regclass FROM pg_index
        WHERE indrelid = 'zctor.zctor_receipts'::regclass AND pg_relation_size(indexrelid) < 150000";
    assert_eq!(server.sql(compact), "zctor.zctor_receipts_pkey");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn partition_and_table_of_another_role_are_left_to_their_owner() {
    let partitioned = partition("zctor", "zctor_receipts", "key", "old");
    let partitioned = format!("SET ROLE service; {partitioned} RESET ROLE; {SPARSE_RECEIPTS}");
    let foreign = "ALTER TABLE zctor.zctor_receipts OWNER TO postgres; GRANT ALL ON zctor.zctor_receipts TO service";
    for change in [&partitioned, foreign] {
        let (server, url) = bloated_store();
        server.sql(change);
        server.sql(SPARSE_TIMERS);
        let size = "SELECT sum(pg_indexes_size(oid)) FROM pg_class WHERE relname IN ('rest', 'zctor_receipts')";
        let before = server.sql(size);
        let postgres = connect(&url).unwrap();
        postgres.limit_bloat(PATIENT);
        // The largest index goes first, and that is the receipts'.
        eventually(|| is_compact(&server, "zctor_messages"));
        assert_eq!(server.sql(size), before);
        assert!(!server.log().contains("REINDEX"), "an attempt was refused");
    }
}
