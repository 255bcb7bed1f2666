//! Servers whose answers would be outdated or incomplete.

use std::thread;

use super::rig::{
    Frozen, SERVER, assert_says, eventually, grant, join, new_schema, new_store, refusal,
    url_of_new_role,
};
use crate::backend::delivery::ScanIndex;
use crate::backend::postgres::{Postgres, schema};
use crate::backend::roster::Registry;
use crate::backend::tests::rig::{Node, applicant, at, block_on, lane_read, scan, state, tell};
use crate::backend::{Backend, Failed, Found, Read, first_clock};
use crate::base::error::StoreError;
use crate::base::ids::{IdClock, MessageId};
use crate::base::time::WallTime;

/// Returns the error of each call that reads rows.
fn errors_of_reads(node: &Node<'_, Postgres>) -> Vec<Option<StoreError>> {
    let lane = tell("K", "a", "s", 1).lane;
    let backend = &node.backend;
    vec![
        block_on(backend.read(vec![Read::Actor(at("K", "a"))])).err(),
        block_on(backend.scan(scan(ScanIndex::Tells, 0))).err(),
        block_on(backend.scan(scan(ScanIndex::Retries, 0))).err(),
        block_on(backend.lanes(lane_read(&[&lane], 0, 9, 0))).err(),
        block_on(backend.backlog(at("K", "a"))).err(),
        block_on(backend.roster(true)).err(),
        block_on(backend.survey(WallTime(0), 9)).err(),
        block_on(backend.keys("K".into(), None, 9)).err(),
        block_on(backend.dead_letters(MessageId(0), 9)).err(),
        block_on(backend.exchange_links(node.session.node, vec![])).err(),
    ]
}

/// Returns the schema and a node with a state, whose role does not own the tables.
fn node_of_a_service() -> (String, Node<'static, Postgres>) {
    let name = new_schema();
    let url = url_of_new_role(&name);
    SERVER.sql(&schema::sql(&name));
    grant(&name);
    let node = join(&url, 1);
    node.write(&[state("K", "a", "1")]);
    (name, node)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn each_read_fails_on_a_server_that_lacks_the_last_commit() {
    let (schema, url) = new_store();
    let node = join(&url, 1);
    node.write(&[state("K", "a", "1")]);
    SERVER.sql(&format!(
        "UPDATE {schema}.zctor_nodes SET commit_number = 0"
    ));
    for error in errors_of_reads(&node) {
        assert_says(&error.unwrap(), &["lacks the last commit"]);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn row_security_on_any_table_fails_each_call() {
    let (schema, node) = node_of_a_service();
    let tables = format!("SELECT tablename FROM pg_tables WHERE schemaname = '{schema}'");
    // Only their own reads check the nodes' keys and the intake, so that commits do not pay for it. A hidden release
    // only makes an error less precise.
    for table in SERVER.sql(&tables).lines().filter(|it| {
        !matches!(
            *it,
            "zctor_node_keys" | "zctor_node_releases" | "zctor_intake"
        )
    }) {
        SERVER.sql(&format!(
            "ALTER TABLE {schema}.{table} ENABLE ROW LEVEL SECURITY"
        ));
        let Err(Failed::Unavailable(commit)) = block_on(node.send(1, 0, &[])) else {
            panic!("a commit has passed with {table}");
        };
        let fence = block_on(node.backend.fence(node.session.node)).err();
        let joined = block_on(node.backend.join(applicant(2))).err();
        for error in errors_of_reads(&node)
            .into_iter()
            .chain([Some(commit), fence, joined])
        {
            assert_says(
                &error.unwrap(),
                &["row-level security", table, "USING (true)"],
            );
        }
        SERVER.sql(&format!(
            "ALTER TABLE {schema}.{table} DISABLE ROW LEVEL SECURITY"
        ));
    }
    assert_eq!(node.keys(None, 9), "a");
    SERVER.sql(&format!(
        "ALTER TABLE {schema}.zctor_intake ENABLE ROW LEVEL SECURITY"
    ));
    let error = block_on(
        node.backend
            .intake()
            .unwrap()
            .page(crate::backend::intake::Choice::Oldest, false),
    )
    .err();
    assert_says(&error.unwrap(), &["row-level security", "zctor_intake"]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn row_security_is_accepted_only_while_its_policies_show_all_rows() {
    let (schema, node) = node_of_a_service();
    let states = format!("{schema}.zctor_states");
    SERVER.sql(&format!("ALTER TABLE {states} ENABLE ROW LEVEL SECURITY"));
    for (policy, is_accepted) in [
        ("some ON ? USING (key <> 'a')", false),
        ("others ON ? TO pg_monitor USING (true)", false),
        ("reads ON ? FOR SELECT USING (true)", false),
        (&format!("own ON ? TO {schema} USING (true)"), true),
        ("narrow ON ? AS RESTRICTIVE USING (key <> 'a')", false),
    ] {
        SERVER.sql(&format!("CREATE POLICY p_{}", policy.replace('?', &states)));
        let keys = block_on(node.backend.keys("K".into(), None, 9));
        assert_eq!(keys.ok(), is_accepted.then(|| vec!["a".into()]), "{policy}");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn row_security_that_is_turned_on_during_a_load_fails_it() {
    let (schema, node) = node_of_a_service();
    let enable = format!("ALTER TABLE {schema}.zctor_states ENABLE ROW LEVEL SECURITY");
    let migration = Frozen::after(&SERVER, &enable);
    let waiting = format!(
        "SELECT count(*) FROM pg_stat_activity WHERE usename = '{schema}' AND wait_event_type = 'Lock'"
    );
    let load = node.backend.read(vec![Read::Actor(at("K", "a"))]);
    thread::scope(|scope| {
        let load = scope.spawn(|| block_on(load));
        eventually(|| load.is_finished() || SERVER.sql(&waiting) == "1");
        assert!(migration.runs("COMMIT"));
        let found: Result<Vec<Result<Found, _>>, _> = load.join().unwrap();
        assert!(found.is_err(), "{found:?}");
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn start_names_row_security_on_the_table_of_the_store() {
    let (schema, _node) = node_of_a_service();
    SERVER.sql(&format!(
        "ALTER TABLE {schema}.zctor_store ENABLE ROW LEVEL SECURITY"
    ));
    let url = SERVER.url().replace("//postgres:", &format!("//{schema}:"));
    assert_says(
        &refusal(&format!("{url}?schema={schema}")),
        &["row-level security"],
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn join_takes_the_time_from_the_server() {
    let node = join(&new_store().1, 1);
    let before = node.roster().now.unwrap();
    // The applicant's own clock says 1970.
    let joined = node.wait(node.backend.join(applicant(2))).unwrap();
    let after = node.roster().now.unwrap();
    assert!((before..=after).contains(&joined.now));
    let clocks = first_clock(IdClock(0), before - 1)..=first_clock(IdClock(0), after + 1);
    assert!(clocks.contains(&joined.session.clock));
}
