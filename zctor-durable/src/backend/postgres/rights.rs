//! Finds the rights that a node's role lacks, as the `GRANT`s that an administrator must run.

use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::Fault;
use super::statement::Statement;

/// The names of tables, each with its privileges.
type Rights = &'static [(&'static str, &'static [&'static str])];

const ALL: &[&str] = &["SELECT", "INSERT", "UPDATE", "DELETE"];

pub(super) const TO_START: Rights = &[
    ("zctor_migrations", &["SELECT"]),
    ("zctor_node_releases", &["SELECT", "INSERT", "DELETE"]),
];

pub(super) const TO_HAVE_A_KEY: Rights = &[("zctor_node_keys", ALL)];

/// A node that only calls others does not need these.
pub(super) const TO_RUN_KEYS: Rights = &[
    ("zctor_states", &["SELECT", "INSERT", "UPDATE"]),
    ("zctor_shards", &["SELECT", "INSERT", "UPDATE"]),
    ("zctor_receipts", ALL),
    ("zctor_messages", ALL),
    ("zctor_failures", ALL),
    ("zctor_dead_letters", ALL),
];

/// Fails if the role lacks one of the rights.
pub(super) async fn require(
    connection: &Connection,
    schema: &str,
    rights: Rights,
) -> Result<(), Fault> {
    match missing_grants(connection, schema, rights).await? {
        Some(grants) => Err(Fault::Unfit(format!(
            "this role lacks rights that a node needs; have an administrator run `{grants}`, and start again"
        ))),
        None => Ok(()),
    }
}

/// Returns the `GRANT`s that the role lacks on the tables that exist, if there are any. `schema` is not quoted.
pub(super) async fn missing_grants(
    connection: &Connection,
    schema: &str,
    rights: Rights,
) -> Result<Option<String>, Fault> {
    let pairs = rights
        .iter()
        .flat_map(|(table, privileges)| privileges.iter().map(move |it| (*table, *it)));
    let (tables, privileges): (Vec<_>, Vec<_>) = pairs.unzip();
    let mut select = Statement::new(
        "SELECT format('GRANT %s ON %I.%I TO %I', string_agg(r.privilege, ', ' ORDER BY r.place), n.nspname, c.relname, current_user)
        FROM unnest($2, $3) WITH ORDINALITY r(name, privilege, place)
        JOIN pg_class c ON c.relname = r.name::name JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE n.nspname = $1 AND NOT CASE r.privilege WHEN 'DELETE' THEN has_table_privilege(c.oid, r.privilege)
            ELSE has_any_column_privilege(c.oid, r.privilege) END
        GROUP BY n.nspname, c.relname ORDER BY c.relname",
    );
    select.bind(schema);
    select.bind_array(Some(tables)).bind_array(Some(privileges));
    let mut grants = Vec::new();
    for row in connection.query(&select).await? {
        grants.push(plain(row.try_get::<_, &str>(0)?));
    }
    Ok((!grants.is_empty()).then(|| grants.join("; ")))
}
