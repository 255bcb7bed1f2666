//! Troubles whose cause the store looks up among the sessions of the server.

use std::process::{Child, Stdio};

use zctor_rig::{Replication, wait_for};

use super::shop::Shop;
use super::verdicts::{until_named, until_well};

/// Another program's open transaction.
struct Session<'a> {
    shop: &'a Shop,
    psql: Child,
    /// The session as a problem names it.
    name: String,
}

impl Session<'_> {
    fn begin<'a>(shop: &'a Shop, statement: &str) -> Session<'a> {
        let mut psql = shop.server.folder().command("psql");
        psql.arg("-X")
            .arg(shop.server.url() + "?application_name=migration");
        for command in [
            "BEGIN ISOLATION LEVEL REPEATABLE READ",
            statement,
            "SELECT pg_sleep(3600)",
        ] {
            psql.args(["-c", command]);
        }
        let psql = psql
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut session = Session {
            shop,
            psql,
            name: String::new(),
        };
        let pid = wait_for("the transaction is open", || {
            let pid = shop
                .server
                .sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
            pid.parse::<u32>().map_err(|_| pid)
        });
        session.name = format!("session {pid} (migration");
        session
    }
}

impl Drop for Session<'_> {
    fn drop(&mut self) {
        self.shop.end_sessions("application_name = 'migration'");
        let _ = self.psql.wait();
    }
}

fn lock_is_named(table: &str, nodes: usize) {
    let shop = Shop::open(nodes);
    let session = Session::begin(&shop, &format!("LOCK zctor.{table}"));
    until_named(&shop.nodes, &["lock", &format!("`{table}`"), &session.name]);
    drop(session);
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lock_on_receipts_is_named_with_its_holder() {
    // Only a call from another node needs a receipt.
    lock_is_named("zctor_receipts", 2);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lock_on_states_is_named_with_its_holder() {
    lock_is_named("zctor_states", 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lock_on_rows_is_named_with_its_holder() {
    lock_is_named("orders", 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn lost_standby_is_named() {
    let shop = Shop::open(2);
    let standby = shop.server.replica(Replication::Synchronous);
    standby.crash();
    until_named(&shop.nodes, &["store_writes", "synchronous standby"]);
    standby.restart();
    until_well(&shop.nodes, "again");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn old_snapshot_that_slows_calls_is_named() {
    let shop = Shop::open(1);
    let session = Session::begin(&shop, "SELECT 1");
    // The node warns at ten times its best commit time, which depends on the machine, or else at 0.5 s.
    // Only some commits insert a message, so the delay is well above the lower of the two.
    let delay = (20.0 * shop.nodes[0].commit_time().as_secs_f64()).clamp(0.2, 0.8);
    // This stands for the dead rows and the transactions of an hour, which would take much processor time.
    shop.server.sql(&format!(
        "CREATE FUNCTION crawl() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep({delay}); RETURN NULL; END';
         CREATE TRIGGER crawl AFTER INSERT ON zctor.zctor_messages EXECUTE FUNCTION crawl();
         DO 'BEGIN FOR i IN 1..1000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END'"));
    until_named(
        &shop.nodes,
        &["store_writes", "old snapshot", &session.name],
    );
    drop(session);
    shop.server.sql("DROP FUNCTION crawl CASCADE");
    until_well(&shop.nodes, "again");
}
