//! The SQL that creates or migrates a store, and the placeholders in its files.

use std::fmt::Write;
use std::time::Duration;

use super::migrations::MIGRATIONS;
use crate::backend::jobs::CLAIMED;
use crate::backend::migration::{Migration, values};

/// A statement that has met a lock is tried again this many times, with this pause, in which the running nodes continue.
pub(super) const ATTEMPTS: u32 = 5;
pub(super) const PAUSE: Duration = Duration::from_secs(2);

/// The wait for the nodes that are ahead in the creation.
pub(super) const TURN: Duration = Duration::from_secs(60);

/// The client's timeout. It is above [`TURN`], so that the server can name the lock as the cause.
pub(super) const CREATION: Duration = Duration::from_secs(75);

/// The settings of a function whose plans must use an index, whatever the statistics say.
const PLAN_SETTINGS: &str = "\
SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
SET plan_cache_mode = force_generic_plan";

/// The tables that the second migration checks for row-level security, without their prefix `zctor_`.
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

/// The condition that the store has created the relation `t` for a user's rows: it has a function of
/// `sql/user_writer.sql`.
pub(super) const IS_TABLE_OF_ROWS: &str = r#"EXISTS (
    SELECT FROM pg_proc p WHERE p.pronamespace = t.relnamespace AND starts_with(p.proname, 'zctor_write_')
        AND strpos(p.prosrc, format('."%s" IN ROW EXCLUSIVE MODE', t.relname)) > 0
)"#;

const OBJECTS: &str = "ARRAY(
    SELECT o.oid FROM (SELECT oid, relnamespace FROM pg_class UNION ALL SELECT oid, pronamespace FROM pg_proc) o
    JOIN pg_namespace n ON n.oid = o.relnamespace WHERE n.nspname = {schema_text}
)";

pub(super) struct Index {
    pub(super) name: String,
    pub(super) table: String,
    /// All that follows the table's name in `CREATE INDEX`.
    pub(super) keys: String,
}

impl Index {
    /// Returns the index of a migration that ends with a `CREATE INDEX CONCURRENTLY`.
    pub(super) fn of(migration: &Migration) -> Option<Index> {
        Some(Index::split_off(migration)?.1)
    }

    /// Also returns the SQL before that statement.
    fn split_off(migration: &Migration) -> Option<(&'static str, Index)> {
        let (before, rest) = migration.sql.rsplit_once("CREATE INDEX CONCURRENTLY ")?;
        let rest = Vec::from_iter(rest.trim().lines().map(str::trim)).join(" ");
        let (name, rest) = rest.split_once(" ON {schema}.")?;
        let (table, keys) = rest.strip_suffix(';')?.split_once(' ')?;
        let index = Index {
            name: name.to_owned(),
            table: table.to_owned(),
            keys: keys.to_owned(),
        };
        Some((before.trim_end(), index))
    }

    /// Returns the end of a `CREATE INDEX`.
    pub(super) fn definition(&self, schema: &str) -> String {
        let Index { name, table, keys } = self;
        format!("\"{name}\" ON {}.\"{table}\" {keys}", identifier(schema))
    }

    /// A build in a transaction blocks all commits, so this leaves an existing table to the nodes.
    fn step(&self, schema: &str) -> String {
        let definition = self.definition(schema);
        format!(
            "-- Unless the table is new, a node builds this index. If its role may not, run this afterwards:
-- CREATE INDEX CONCURRENTLY {definition};
IF to_regclass({})::oid <> ALL (earlier) THEN
    CREATE INDEX IF NOT EXISTS {definition};
END IF;\n",
            literal(&qualified(schema, &self.table)),
        )
    }
}

/// Returns the statement that creates a store in `schema`, or applies the migrations that it lacks.
pub(crate) fn sql(schema: &str) -> String {
    migrate(schema, MIGRATIONS)
}

pub(in crate::backend) fn migrate(schema: &str, migrations: &[Migration]) -> String {
    let mut steps = String::new();
    for (number, migration) in (1..).zip(migrations) {
        let sql = match Index::split_off(migration) {
            Some((before, index)) => format!("{before}\n{}", index.step(schema)),
            None => migration.sql.to_owned(),
        };
        let name = migration.name;
        let _ = writeln!(
            steps,
            "-- Migration {name}\nIF applied < {number} THEN\n\n{sql}\nEND IF;\n"
        );
    }
    let sql = include_str!("sql/migrate.sql")
        .replace("{migrations}", &steps)
        .replace("{latest}", &migrations.len().to_string())
        .replace("{values}", &values(migrations))
        .replace("{recorded}", &recorded())
        .replace("{store_text}", &literal(&qualified(schema, "zctor_store")))
        .replace("{rights}", include_str!("sql/rights.sql"))
        .replace("{callers}", &restricting_block("is_new"))
        .replace("{is_added}", "starts_with(c.relname, 'zctor_')");
    fill_in(&sql, schema)
}

/// Returns the query for the statements that keep the functions from other roles.
pub(super) fn restrictions(is_new: &str) -> String {
    include_str!("sql/callers.sql").replace("{is_new}", is_new)
}

/// Returns PL/pgSQL. Under the condition `is_new`, it restricts only the functions that run text.
fn restricting_block(is_new: &str) -> String {
    format!(
        "DECLARE\n    statement text;\nBEGIN\nFOR statement IN\n{}LOOP\n    EXECUTE statement;\nEND LOOP;\nEND;\n",
        restrictions(is_new)
    )
}

/// Limits how long `sql` waits for the advisory lock that all stores of a database share.
pub(in crate::backend) fn in_turn(sql: &str, wait: Duration) -> String {
    // To the server, zero means no timeout.
    let milliseconds = wait.as_millis().max(1).to_string();
    include_str!("sql/turn.sql").replace("{milliseconds}", &milliseconds) + sql
}

/// Returns the statement that gives an empty store its one row. It fails if the row is missing and the
/// store might have data.
pub(super) fn identify(schema: &str) -> String {
    fill_in(include_str!("sql/identify.sql"), schema)
}

/// Replaces the placeholders that any file in `sql/` and `migrations/` may have.
pub(in crate::backend) fn fill_in(sql: &str, schema: &str) -> String {
    // A cast to `regclass` accepts only plain quotes, and not the escapes that `identifier` writes.
    let quoted = schema.replace('"', "\"\"");
    let name = |table: &str| literal(&format!("\"{quoted}\".zctor_{table}"));
    let tables = TABLES.map(name);
    // A constant of the type regclass is looked up once, with the plan.
    let secured =
        (tables.each_ref()).map(|table| format!("row_security_active({table}::regclass)"));
    let is_own = "pg_has_role(c.relowner, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE')";
    // The lock timeout is below the client's, so that the server has no queue of abandoned statements.
    let settings = format!("{PLAN_SETTINGS} SET lock_timeout = '3s'");
    // A commit waits only briefly for a user's row, because all enums share it.
    let table_settings = format!("{PLAN_SETTINGS} SET lock_timeout = '50ms' SET row_security = on");
    sql.replace("{callers}", &restricting_block("false"))
        .replace("{users}", concat!("\n", include_str!("sql/users.sql")))
        .replace("{has_store}", &exists(schema, "zctor_store"))
        .replace("{has_list}", &exists(schema, "zctor_migrations"))
        .replace("{may_migrate}", &holds(schema, "zctor_nodes", is_own))
        .replace("{claimed}", &CLAIMED.0.to_string())
        .replace("{messages}", &name("messages"))
        .replace("{objects}", OBJECTS)
        .replace("{is_table_of_rows}", IS_TABLE_OF_ROWS)
        .replace("{tables}", &format!("ARRAY[{}]", tables.join(", ")))
        .replace("{has_row_security}", &secured.join("\n        OR "))
        .replace("{intake}", &name("intake"))
        .replace("{node_keys}", &name("node_keys"))
        .replace("{node_versions}", &name("node_versions"))
        .replace("{shard_versions}", &name("shard_versions"))
        .replace("{settings}", &settings)
        .replace("{table_settings}", &table_settings)
        .replace("{schema_text}", &literal(schema))
        .replace("{schema}", &identifier(schema))
}

/// Returns the name of a table or an index as `to_regclass` reads it, which is only with plain quotes.
pub(super) fn qualified(schema: &str, name: &str) -> String {
    format!("\"{}\".\"{name}\"", schema.replace('"', "\"\""))
}

/// Returns the condition that the schema has a table or an index.
pub(super) fn exists(schema: &str, name: &str) -> String {
    holds(schema, name, "true")
}

pub(super) fn is_valid(schema: &str, index: &str) -> String {
    holds(
        schema,
        index,
        "(SELECT indisvalid FROM pg_index WHERE indexrelid = c.oid)",
    )
}

/// Returns the condition that the schema `n` has this relation `c`, and that `test` is true. Unlike
/// `to_regclass`, it has no cache that could miss what another node has just created.
fn holds(schema: &str, name: &str, test: &str) -> String {
    format!(
        "true IN (
    SELECT {test} FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE n.nspname = {} AND c.relname = '{name}'
)",
        literal(schema)
    )
}

/// Returns the condition that the schema has this function, and that it uses the schema's own tables.
pub(super) fn has(schema: &str, function: &str) -> String {
    let tables = format!("{} || '.zctor_'", literal(&identifier(schema)));
    function_contains(&literal(schema), function, &tables)
}

/// Returns the query for the latest migration, or for 0 if all must be repeated. That is so if they were applied under
/// another name of the schema, because their functions use the tables of that name. It is also so if the SQL of a release
/// without the list has replaced the functions, which `zctor_join_1` shows by the lack of its refusal.
pub(super) fn recorded() -> String {
    let refuses = function_contains("{schema_text}", "zctor_join_1", "'ZC008'");
    format!(
        "SELECT coalesce((
        SELECT max(number) FROM {{schema}}.zctor_migrations WHERE applied_in = {{schema_text}}
        HAVING max(number) < 13 OR {refuses}
    ), 0)"
    )
}

/// Returns the condition that the body of a function contains `text`. Both `schema` and `text` are SQL.
fn function_contains(schema: &str, function: &str, text: &str) -> String {
    format!(
        "EXISTS (
    SELECT FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
    WHERE n.nspname = {schema} AND p.proname = '{function}' AND strpos(p.prosrc, {text}) > 0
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
