//! The SQL that creates a store, and the checks of a database before a node uses it.

use std::fmt::Write;
use std::time::Duration;

use zctor::extend::guard::plain;

use super::connection::Connection;
use super::errors::{Fault, ISOLATION_REMEDY};
use super::statement::Statement;

/// The functions have it in their names, so that a later format can keep them for running nodes.
const FORMAT: i32 = 1;

/// The first version with `gen_random_uuid`, as in `server_version_num`.
const OLDEST_SERVER: i32 = 130_000;

/// The wait for the nodes that are ahead in the creation.
const CREATION: Duration = Duration::from_secs(60);

/// The settings of a function whose plans must use an index, whatever the statistics say. The lock
/// timeout is below the client's, so that the server has no queue of abandoned statements.
const SETTINGS: &str = "\
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan SET lock_timeout = '3s'";

/// Returns the statement that creates a store in `schema`, unless it has one.
pub(crate) fn sql(schema: &str) -> String {
    let objects = [
        include_str!("sql/tables.sql"),
        include_str!("sql/nodes.sql"),
        include_str!("sql/commit.sql"),
        include_str!("sql/reads.sql"),
    ];
    include_str!("sql/create.sql")
        .replace("{objects}", &objects.join("\n"))
        .replace("{settings}", SETTINGS)
        .replace("{schema_text}", &literal(schema))
        .replace("{schema}", &identifier(schema))
}

/// Quotes a name. With escapes for all but letters and digits, it cannot end a comment or the body
/// of a function either.
pub(super) fn identifier(name: &str) -> String {
    match escape(name, "\\+", 6) {
        escaped if escaped == name => format!("\"{name}\""),
        escaped => format!("U&\"{escaped}\""),
    }
}

fn literal(text: &str) -> String {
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

/// Checks the database, and creates the store if there is none. Returns the settings that can
/// lose commits.
pub(super) async fn prepare(connection: &Connection, schema: &str) -> Result<Vec<Risk>, Fault> {
    let mut select = Statement::new(
        "SELECT current_setting('server_version_num')::integer, current_setting('server_encoding'),
            current_setting('transaction_isolation'),
            EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                WHERE n.nspname = $1 AND c.relname = 'zctor_store'),
            current_setting('fsync'), current_setting('synchronous_commit'),
            current_setting('synchronous_standby_names') <> ''",
    );
    select.bind(schema);
    let found = connection.query_one(&select).await?;
    check_server(found.try_get(0)?, found.try_get(1)?, found.try_get(2)?)?;
    if !found.try_get::<_, bool>(3)? {
        connection.run_script(&sql(schema), CREATION).await?;
    }
    let format = format!("SELECT format FROM {}.zctor_store", identifier(schema));
    let format = connection.query_one(&Statement::new(format)).await?;
    check_format(format.try_get(0)?)?;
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
