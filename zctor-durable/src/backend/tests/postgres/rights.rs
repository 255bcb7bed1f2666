//! The roles that may use new tables, and call the store's functions.

use super::migrations::restore;
use super::rig::{SERVER, grant, join, new_store, url_of_new_role};
use crate::backend::postgres::schema;
use crate::backend::postgres::tables::ddl::{self, Indexed};
use crate::backend::tests::orders::{filling, order, orders};
use crate::backend::tests::rig::state;

/// A schema, whose service has a role of the same name. In SQL, `@` stands for that name.
struct Site {
    name: String,
    admin: String,
    service: String,
}

impl Site {
    fn new(roles: &[&str]) -> Site {
        let (name, admin) = new_store();
        let service = url_of_new_role(&name);
        for role in roles {
            SERVER.sql(&format!("CREATE ROLE {name}_{role}"));
        }
        Site {
            name,
            admin,
            service,
        }
    }

    fn released(roles: &[&str]) -> Site {
        let site = Site::new(roles);
        restore("db44560", &site.name);
        site.sql("GRANT USAGE ON SCHEMA @ TO PUBLIC");
        site
    }

    fn sql(&self, sql: &str) -> String {
        SERVER.sql(&sql.replace('@', &self.name))
    }

    fn roles(&self, condition: &str) -> String {
        let roles = self.sql(&format!(
            "SELECT string_agg(rolname, ' ' ORDER BY rolname) FROM pg_roles r WHERE rolname ~ '^@(_|$)' AND {condition}"
        ));
        roles.replace(&self.name, "@")
    }

    fn holders(&self, privilege: &str, table: &str) -> String {
        self.roles(&format!(
            "has_any_column_privilege(r.oid, '@.{table}', '{privilege}')"
        ))
    }

    /// Returns the roles that may call any function whose name matches.
    fn callers(&self, pattern: &str) -> String {
        self.roles(&format!(
            "EXISTS (SELECT FROM pg_proc p WHERE pronamespace = '@'::regnamespace AND proname ~ '{pattern}'
                AND has_function_privilege(r.oid, p.oid, 'EXECUTE'))"
        ))
    }

    fn add_table(&self) {
        self.sql(&schema::sql(&self.name));
        self.sql(&ddl::sql(&self.name, [&*orders(&[])], Indexed::All));
    }

    fn serve(&self) {
        let (node, view) = (join(&self.service, 9), orders(&[]));
        node.start(&view);
        node.write(&[state("K", "1", "1"), order(&view, 1, &[])]);
        node.write(&filling(&view, &[0]));
        node.filled(&view);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_table_is_closed_to_roles_with_a_part_of_the_store() {
    let site = Site::released(&[
        "monitor", "report", "columns", "default", "reader", "member", "both",
    ]);
    grant(&site.name);
    site.sql(
        "GRANT SELECT ON @.zctor_nodes TO @_monitor, @_columns; GRANT INSERT ON @.zctor_nodes TO PUBLIC;
         GRANT SELECT ON @.zctor_states TO @_report; GRANT SELECT (kind) ON @.zctor_states TO @_columns;
         GRANT SELECT ON ALL TABLES IN SCHEMA @ TO @_reader;
         GRANT @_reader TO @_member; GRANT @_monitor, @_report TO @_both;
         ALTER DEFAULT PRIVILEGES IN SCHEMA @ GRANT ALL ON TABLES TO @_default, PUBLIC",
    );
    site.add_table();
    site.serve();
    site.sql("REVOKE @_reader FROM @_member");
    for table in [
        "orders",
        "zctor_tables",
        "zctor_views",
        "zctor_migrations",
        "zctor_intake",
        "zctor_node_keys",
        "zctor_node_releases",
        "zctor_node_versions",
    ] {
        assert_eq!(
            site.holders("SELECT", table),
            "@ @_both @_reader",
            "{table}"
        );
        assert_eq!(site.holders("INSERT", table), "@", "{table}");
    }
    assert_eq!(site.callers(""), "@ @_reader");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn role_that_row_security_keeps_out_gets_no_row_and_no_function() {
    let site = Site::released(&["guest"]);
    site.sql(
        "GRANT ALL ON ALL TABLES IN SCHEMA @ TO @, @_guest; GRANT ALL ON ALL FUNCTIONS IN SCHEMA @ TO @_guest;
         ALTER DEFAULT PRIVILEGES IN SCHEMA @ GRANT ALL ON FUNCTIONS TO @_guest;
         ALTER TABLE @.zctor_states ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
         CREATE POLICY service ON @.zctor_states TO @ USING (true) WITH CHECK (version < 9);
         CREATE POLICY few ON @.zctor_states USING (kind = 'Open')",
    );
    site.add_table();
    site.serve();
    let count =
        "SELECT count(*) FROM (SELECT FROM @.orders UNION ALL SELECT FROM @.zctor_tables) r";
    assert_eq!(site.sql(&format!("SET ROLE @; {count}")), "2");
    assert_eq!(site.sql(&format!("SET ROLE @_guest; {count}")), "0");
    assert_eq!(site.holders("SELECT", "zctor_views"), "@");
    assert_eq!(site.callers(""), "@");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn service_that_relied_on_public_keeps_the_functions() {
    let site = Site::released(&["group", "guest"]);
    site.sql("GRANT ALL ON ALL TABLES IN SCHEMA @ TO @_group; GRANT @_group TO @");
    site.sql(&schema::sql(&site.name));
    join(&site.service, 2).write(&[state("K", "b", "1")]);
    assert_eq!(site.callers(""), "@ @_group");
    assert_eq!(site.callers("select_1"), "@ @_group");

    site.sql("CREATE FUNCTION @.zctor_write_1_old() RETURNS boolean LANGUAGE sql AS 'SELECT true'");
    site.add_table();
    assert_eq!(site.callers("old"), "@ @_group");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_store_of_a_node_is_open_only_to_granted_roles() {
    let site = Site::new(&["guest"]);
    join(&site.admin, 1);
    assert_eq!(site.callers(""), "");
    grant(&site.name);
    site.add_table();
    site.serve();
    assert_eq!(site.callers(""), "@");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn new_store_keeps_the_default_privileges_of_its_service() {
    let site = Site::new(&["calls", "guest", "tables"]);
    site.sql(
        "CREATE SCHEMA @; GRANT USAGE ON SCHEMA @ TO @; GRANT @_calls, @_tables TO @;
         ALTER DEFAULT PRIVILEGES IN SCHEMA @ GRANT ALL ON TABLES TO @_tables;
         ALTER DEFAULT PRIVILEGES IN SCHEMA @ GRANT ALL ON FUNCTIONS TO @_calls, @_guest",
    );
    site.add_table();
    site.serve();
    assert_eq!(site.callers(""), "@ @_calls @_tables");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn printed_sql_restricts_text_first_and_all_functions_after_the_grants() {
    let site = Site::new(&["guest"]);
    site.sql(&schema::sql(&site.name));
    assert_eq!(site.callers("select|policies"), "");
    site.sql("GRANT USAGE ON SCHEMA @ TO @; GRANT ALL ON ALL TABLES IN SCHEMA @ TO @");
    join(&site.service, 1).write(&[state("K", "a", "1")]);
    site.sql(&schema::sql(&site.name));
    for pattern in ["", "select", "policies"] {
        assert_eq!(site.callers(pattern), "@");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn documented_query_revokes_what_an_earlier_release_has_copied() {
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../SECURITY.md");
    let page = std::fs::read_to_string(page).unwrap();
    let query = page.split("```").find_map(|part| part.strip_prefix("sql"));
    let query = query.unwrap().replace("zctor.", "@.");
    let site = Site::released(&["monitor", "guest"]);
    grant(&site.name);
    assert_eq!(site.sql(&query), "");
    site.add_table();
    site.sql(
        "CREATE TABLE @.own (id bigint); GRANT ALL ON ALL TABLES IN SCHEMA @ TO @_guest;
         GRANT SELECT ON @.zctor_nodes, @.orders, @.zctor_failures, @.own TO @_monitor, PUBLIC",
    );
    site.sql(&site.sql(&query));
    assert_eq!(site.holders("SELECT", "orders"), "@ @_guest");
    site.sql(
        "ALTER TABLE @.zctor_states ENABLE ROW LEVEL SECURITY; CREATE POLICY service ON @.zctor_states TO @ USING (true)",
    );
    site.sql(&site.sql(&query));
    assert_eq!(site.sql(&query), "");
    for (closed, open) in [("orders", "own"), ("zctor_failures", "zctor_nodes")] {
        assert_eq!(site.holders("SELECT, INSERT", closed), "@");
        assert_eq!(site.holders("SELECT", open), "@ @_guest @_monitor");
    }
    site.serve();
}
