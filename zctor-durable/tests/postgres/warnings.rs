//! The warnings of a start.

use zctor_durable::Store;

use crate::postgres::Server;
use crate::rig::{connects, has};
use crate::support::child_process;

/// Returns a function that starts a node on a URL, and returns the lines of its log that have `words`.
/// A test calls this first, because its child process ends here.
pub fn logged(words: &str) -> impl FnMut(&str) -> Vec<String> {
    let mut child = child_process(|| {
        let system = zctor::System::new().unwrap();
        let builder = Store::builder(std::env::var("URL").unwrap()).on_private_network();
        builder.node_host("127.0.0.1").open(&system).wait().unwrap();
        system.shutdown().wait().unwrap();
    });
    move |url| {
        let output = zctor_rig::output_of(child.env("URL", url));
        let log = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.success() && !log.contains("secret"), "{log}");
        let lines = log.lines().filter(|line| line.contains(words));
        lines.map(str::to_owned).collect()
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn trigger_that_can_skip_rows_is_named_until_its_remedy() {
    let mut warnings = logged("trigger");
    let server = Server::start();
    connects(&server.url());
    server.sql(
        r#"SET search_path = zctor; ALTER TABLE zctor_states RENAME TO former;
        CREATE TABLE zctor_states (LIKE former INCLUDING ALL) PARTITION BY LIST (kind); DROP TABLE former;
        CREATE TABLE rest PARTITION OF zctor_states DEFAULT;
        CREATE FUNCTION no_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
        CREATE TRIGGER "Skip it" BEFORE UPDATE ON zctor_states FOR EACH ROW EXECUTE FUNCTION no_row();
        CREATE TRIGGER audit AFTER UPDATE ON zctor_states FOR EACH ROW EXECUTE FUNCTION no_row();
        CREATE TRIGGER once BEFORE UPDATE ON zctor_states EXECUTE FUNCTION no_row();
        CREATE TRIGGER disabled BEFORE UPDATE ON zctor_receipts FOR EACH ROW EXECUTE FUNCTION no_row();
        ALTER TABLE zctor_receipts DISABLE TRIGGER disabled;
        CREATE TRIGGER suppress BEFORE UPDATE ON zctor_receipts
            FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()"#,
    );
    let [warning] = warnings(&server.url()).try_into().unwrap();
    has(&warning, &["zctor_states` has the BEFORE trigger"]);
    let (_, remedy) = warning.split_once("run `").unwrap();
    server.sql(remedy.split_once('`').unwrap().0);
    assert_eq!(warnings(&server.url()), [""; 0]);
}
