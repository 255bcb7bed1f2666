//! The SQL that creates a store, and the checks of a database before a node uses it.

use std::fmt::Write;
use std::time::Duration;

use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::{Fault, ISOLATION_REMEDY, POLICY_REMEDY};
use super::statement::Statement;

/// No released node starts on another format.
const FORMAT: i32 = 1;

/// The first version with `gen_random_uuid`, as in `server_version_num`.
const OLDEST_SERVER: i32 = 130_000;

/// The wait for the nodes that are ahead in the creation.
pub(super) const CREATION: Duration = Duration::from_secs(60);

/// The settings of a function whose plans must use an index, whatever the statistics say.
pub(super) const PLAN_SETTINGS: &str = "\
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan";

/// The tables whose rows a node must see completely, without their prefix `zctor_`.
const TABLES: [&str; 11] = [
    "store",
    "nodes",
    "shards",
    "states",
    "messages",
    "receipts",
    "dead_letters",
    "sightings",
    "links",
    "failures",
    "losses",
];

/// A function of the first release, and one of the latest addition. Released nodes must keep running
/// on the schema, so a change adds tables and functions, and alters none.
const FIRST_FUNCTION: &str = "zctor_commit_1";
const LATEST_FUNCTION: &str = "zctor_letters_1";

/// Returns the statement that creates a store in `schema`, or adds what the store there lacks.
pub(crate) fn sql(schema: &str) -> String {
    let first_functions = [
        include_str!("sql/nodes.sql"),
        include_str!("sql/commit.sql"),
        include_str!("sql/reads.sql"),
    ];
    let additions = [
        include_str!("sql/members.sql"),
        include_str!("sql/checks.sql"),
        include_str!("sql/delivery.sql"),
        include_str!("sql/calls.sql"),
        include_str!("sql/support.sql"),
        include_str!("sql/rights.sql"),
    ];
    // The server reads such a name only with plain quotes.
    let quoted = schema.replace('"', "\"\"");
    let tables = TABLES.map(|table| literal(&format!("\"{quoted}\".zctor_{table}")));
    // A constant of the type regclass is looked up once, with the plan.
    let secured =
        (tables.each_ref()).map(|table| format!("row_security_active({table}::regclass)"));
    let sql = include_str!("sql/create.sql")
        .replace("{first_tables}", include_str!("sql/tables.sql"))
        .replace("{first_functions}", &first_functions.join("\n"))
        .replace("{additions}", &additions.join("\n"))
        .replace("{has_first_functions}", &has(schema, FIRST_FUNCTION))
        .replace("{has_additions}", &has(schema, LATEST_FUNCTION))
        .replace("{tables}", &format!("ARRAY[{}]", tables.join(", ")))
        .replace("{has_row_security}", &secured.join("\n        OR "))
        .replace(
            "{added_tables}",
            "'{zctor_sightings, zctor_links, zctor_failures, zctor_losses}'",
        );
    fill_in(&sql, schema)
}

/// Replaces the placeholders that all files in `sql/` have.
pub(super) fn fill_in(sql: &str, schema: &str) -> String {
    // The lock timeout is below the client's, so that the server has no queue of abandoned statements.
    sql.replace(
        "{settings}",
        &format!("{PLAN_SETTINGS} SET lock_timeout = '3s'"),
    )
    .replace("{schema_text}", &literal(schema))
    .replace("{schema}", &identifier(schema))
}

/// Returns the condition that the schema has this function, and that it uses the schema's own tables.
pub(super) fn has(schema: &str, function: &str) -> String {
    let (name, prefix) = (literal(schema), literal(&identifier(schema)));
    format!(
        "EXISTS (
    SELECT FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
    WHERE n.nspname = {name} AND p.proname = '{function}' AND strpos(p.prosrc, {prefix} || '.zctor_') > 0
)"
    )
}

/// Quotes a name. With escapes for all but letters and digits, it cannot end a comment or the body
/// of a function either.
pub(super) fn identifier(name: &str) -> String {
    match escape(name, "\\+", 6) {
        escaped if escaped == name => format!("\"{name}\""),
        escaped => format!("U&\"{escaped}\""),
    }
}

pub(super) fn literal(text: &str) -> String {
    match escape(text, "\\U", 8) {
        escaped if escaped == text => format!("'{text}'"),
        escaped => format!("E'{escaped}'"),
    }
}

fn escape(text: &str, prefix: &str, digits: usize) -> String {
    let mut escaped = String::new();
    for letter in text.chars() {
        if letter.is_ascii_alphanumeric() || matches!(letter, '_' | '-') {
            escaped.push(letter);
        } else {
            let _ = write!(escaped, "{prefix}{:0digits$X}", u32::from(letter));
        }
    }
    escaped
}

/// A setting of the server, and the event in which it loses commits.
type Risk = (&'static str, &'static str);

/// Checks the database, and creates the store or what it lacks. Returns the settings that can lose
/// commits.
pub(super) async fn prepare(connection: &Connection, schema: &str) -> Result<Vec<Risk>, Fault> {
    let mut select = Statement::new(format!(
        "SELECT current_setting('server_version_num')::integer, current_setting('server_encoding'),
            current_setting('transaction_isolation'),
            EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                WHERE n.nspname = $1 AND c.relname = 'zctor_store'),
            current_setting('fsync'), current_setting('synchronous_commit'),
            current_setting('synchronous_standby_names') <> '', {} AND {}",
        has(schema, FIRST_FUNCTION),
        has(schema, LATEST_FUNCTION),
    ));
    select.bind(schema);
    let found = connection.query_one(&select).await?;
    check_server(found.try_get(0)?, found.try_get(1)?, found.try_get(2)?)?;
    let (exists, is_complete): (bool, bool) = (found.try_get(3)?, found.try_get(7)?);
    if !exists {
        connection.run_script(&sql(schema), CREATION).await?;
    }
    let format = format!("SELECT format FROM {}.zctor_store", identifier(schema));
    let Some(format) = connection.query(&Statement::new(format)).await?.pop() else {
        return Err(Fault::Unfit(format!(
            "its table `zctor_store` shows no row; if row-level security hides it, {POLICY_REMEDY}, \
             and otherwise restore a backup with its data"
        )));
    };
    check_format(format.try_get(0)?)?;
    if exists && !is_complete {
        complete(connection, schema).await?;
    }
    let mut risks = Vec::new();
    if found.try_get::<_, &str>(4)? == "off" {
        risks.push(("`fsync` is off", "a crash of the server"));
    }
    match (found.try_get(5)?, found.try_get(6)?) {
        ("off", _) => risks.push(("`synchronous_commit` is off", "a crash of the server")),
        ("local", true) => risks.push((
            "`synchronous_commit` is `local`",
            "a fail-over to its synchronous standby",
        )),
        _ => {}
    }
    Ok(risks)
}

/// Fails unless the schema has a store with all of today's functions.
pub(super) async fn require_current(connection: &Connection, schema: &str) -> Result<(), Fault> {
    let select = format!(
        "SELECT {}, {}",
        has(schema, FIRST_FUNCTION),
        has(schema, LATEST_FUNCTION)
    );
    let found = connection.query_one(&Statement::new(select)).await?;
    let name = plain(schema);
    match (found.try_get(0)?, found.try_get(1)?) {
        (false, _) => Err(Fault::Unfit(format!(
            "the schema `{name}` has no store; check the URL's database and `schema`"
        ))),
        (true, false) => Err(Fault::Unfit(format!(
            "its schema is from an earlier release; start a node of this release, or run the SQL that \
             `zctor-durable schema {name}` prints, which disturbs no running node"
        ))),
        (true, true) => Ok(()),
    }
}

async fn complete(connection: &Connection, schema: &str) -> Result<(), Fault> {
    match connection.run_script(&sql(schema), CREATION).await {
        Err(fault) if fault.is_missing_right() => Err(Fault::Unfit(format!(
            "its schema is from an earlier release, or was renamed or copied, and this role may not add \
             the tables and functions that it needs; have an administrator run the SQL that \
             `zctor-durable schema {}` prints, which includes the grants, and disturbs no running node",
            plain(schema)
        ))),
        result => result,
    }
}

pub(super) fn check_format(format: i32) -> Result<(), Fault> {
    match format {
        FORMAT => Ok(()),
        other => Err(Fault::Unfit(format!(
            "it has format {other}, and this version of zctor-durable knows only format {FORMAT}; \
             run the newer version that has written it"
        ))),
    }
}

fn check_server(version: i32, encoding: &str, isolation: &str) -> Result<(), Fault> {
    Err(Fault::Unfit(if version < OLDEST_SERVER {
        let (version, oldest) = (version / 10_000, OLDEST_SERVER / 10_000);
        format!("the server is PostgreSQL {version}; use version {oldest} or later")
    } else if encoding != "UTF8" {
        format!(
            "the database has the encoding {}; create one with `ENCODING 'UTF8'`",
            plain(encoding)
        )
    } else if matches!(isolation, "repeatable read" | "serializable") {
        format!("the isolation level is {isolation}; {ISOLATION_REMEDY}")
    } else {
        return Ok(());
    }))
}
