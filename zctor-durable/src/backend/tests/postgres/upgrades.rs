//! Schemas that lack what this release needs: those of earlier releases, and renamed ones.

use super::migrations::restore;
use super::rig::{
    Frozen, SERVER, assert_says, grant, join, new_schema, new_store, refusal, url_of_new_role,
};
use crate::backend::postgres::schema;
use crate::backend::roster::Registry;
use crate::backend::tests::rig::state;
use crate::base::ids::ProcessId;

#[test]
#[ignore = "needs PostgreSQL"]
fn role_without_the_right_to_upgrade_starts_after_the_printed_sql_alone() {
    let name = new_schema();
    let url = url_of_new_role(&name);
    restore("format-1", &name);
    SERVER.sql(&format!(
        "REVOKE ALL ON ALL FUNCTIONS IN SCHEMA {name} FROM PUBLIC"
    ));
    grant(&name);
    assert_says(&refusal(&url), &[&format!("`zctor-durable schema {name}`")]);

    // This administrator's new functions are private.
    let private = "ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC;";
    let public = "ALTER DEFAULT PRIVILEGES GRANT ALL ON FUNCTIONS TO PUBLIC;";
    SERVER.sql(&format!(
        "BEGIN; {private} {} {public} COMMIT",
        schema::sql(&name)
    ));
    let node = join(&url, 2);
    node.write(&[state("K", "b", "1")]);
    node.wait(
        node.backend
            .exchange_links(node.session.node, vec![ProcessId(1)]),
    );
    assert_eq!(node.keys(None, 9), "a,b");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn upgrade_by_an_administrator_leaves_everything_with_the_owner() {
    let name = new_schema();
    url_of_new_role(&name);
    restore("format-1", &name);
    SERVER.sql(&format!(
        "ALTER TABLE {name}.zctor_nodes OWNER TO {name}; ALTER FUNCTION {name}.zctor_commit_1 OWNER TO {name}"
    ));
    SERVER.sql(&schema::sql(&name));
    let owners = format!(
        "SELECT relowner::regrole FROM pg_class WHERE oid = '{name}.zctor_links'::regclass
         UNION SELECT proowner::regrole FROM pg_proc WHERE oid = '{name}.zctor_join_2'::regproc"
    );
    assert_eq!(SERVER.sql(&owners), name);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn upgrade_waits_for_no_running_transaction_and_changes_only_the_corrected_functions() {
    let (name, url) = new_store();
    restore("format-1", &name);
    let sources = format!(
        "SELECT proname, pg_get_function_arguments(oid), pg_get_function_result(oid), proconfig,
             CASE WHEN proname NOT IN ('zctor_begin_write_1', 'zctor_commit_1', 'zctor_join_1')
                 THEN md5(prosrc) END FROM pg_proc
         WHERE pronamespace = '{name}'::regnamespace AND proname <> 'zctor_survey_1' ORDER BY 1"
    );
    let before = SERVER.sql(&sources);
    let tables = [
        "nodes",
        "shards",
        "states",
        "messages",
        "receipts",
        "dead_letters",
    ];
    let tables = tables
        .map(|table| format!("{name}.zctor_{table}"))
        .join(", ");
    let _commit = Frozen::after(&SERVER, &format!("LOCK {tables} IN ROW EXCLUSIVE MODE"));
    assert_eq!(join(&url, 2).keys(None, 9), "a");
    let after = SERVER.sql(&sources);
    assert!(before.lines().all(|line| after.contains(line)), "{after}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn renamed_schema_uses_its_own_tables() {
    let ((old, old_url), (new, new_url)) = (new_store(), new_store());
    join(&old_url, 1).write(&[state("K", "renamed", "1")]);
    SERVER.sql(&format!("ALTER SCHEMA {old} RENAME TO {new}"));
    let (other, renamed) = (join(&old_url, 2), join(&new_url, 3));
    renamed.write(&[state("K", "written", "1")]);
    assert_eq!(renamed.keys(None, 9), "renamed,written");
    assert_eq!(other.keys(None, 9), "");
}
