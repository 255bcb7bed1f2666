//! The SQL that creates the users' tables, or adds what they lack.

use std::fmt::Write;

use super::obstacles::{REPACK_REMEDY, is_repacking};
use super::partitions::{has_index, is_partitioned};
use crate::backend::postgres::schema::{Index, exists, fill_in, has, is_valid, literal, qualified};
use crate::backend::table::gap::Gap;
use crate::backend::table::layout::{Column, KEY, Table};
use crate::backend::table::sql::list;
use crate::backend::table::value::Type;
use crate::format::json::fnv;

/// The OID of the table in a template.
const OID: &str = "to_regclass({table_text})";

/// The tables whose missing indexes the SQL builds, which blocks their writes meanwhile.
#[derive(Clone, Copy)]
pub(crate) enum Indexed {
    New,
    All,
}

/// Returns the name of the function that writes this layout. A corrected body keeps the name, so that running
/// nodes get the correction, and a role that may create nothing still starts.
pub(super) fn function(table: &Table) -> String {
    let columns = table
        .columns
        .iter()
        .flat_map(|column| [&*column.name, column.of.name()]);
    let parts = [&*table.name, table.view.map_or("", |_| "view")]
        .into_iter()
        .chain(columns);
    format!(
        "zctor_write_1_{:016x}",
        fnv(parts.flat_map(|part| part.bytes().chain([0])))
    )
}

/// The condition that the function `p` has its first stored form, which deletes nothing in partitions, and does
/// not make vacuum yield.
pub(super) const MISSES_PARTITIONS: &str = "strpos(p.prosrc, 'pg_relation_filenode(') = 0";

/// The condition that the function `p` deletes nothing in inheriting tables.
pub(super) const MISSES_HEIRS: &str = "strpos(p.prosrc, 'relhassubclass') = 0";

/// Returns the condition that the function `p` for this layout of the table `oid` meets `test`.
pub(super) fn has_writer(table: &Table, oid: &str, test: &str) -> String {
    format!(
        "EXISTS (
    SELECT FROM pg_proc p JOIN pg_class c ON c.relnamespace = p.pronamespace
    WHERE c.oid = {oid} AND p.proname = '{}' AND {test}
)",
        function(table)
    )
}

pub(super) fn may_correct_writer(table: &Table, oid: &str) -> String {
    let test = format!(
        "({MISSES_PARTITIONS} OR {MISSES_HEIRS})
        AND pg_has_role(p.proowner, 'USAGE') AND has_schema_privilege(p.pronamespace, 'CREATE')"
    );
    has_writer(table, oid, &test)
}

pub(super) fn index(table: &Table, index: &[usize]) -> Index {
    let columns = list(table.columns_at(index), |column| {
        column.quoted() + column.nulls(false)
    });
    Index {
        name: table.index_name(index),
        table: table.name.clone(),
        keys: format!("({columns})"),
    }
}

pub(crate) fn sql<'a>(
    schema: &str,
    tables: impl IntoIterator<Item = &'a Table>,
    indexed: Indexed,
) -> String {
    let catalogue = include_str!("../sql/catalogue.sql")
        .replace("{has_catalogue}", &exists(schema, "zctor_tables"));
    let tables = String::from_iter(
        tables
            .into_iter()
            .map(|table| table_sql(schema, table, indexed)),
    );
    let rights =
        include_str!("../sql/rights.sql").replace("{is_added}", "c.relname = ANY (created)");
    let sql = format!(
        "-- The tables of rows in a zctor-durable store, which must exist already. This is one statement. It
-- only adds what is missing, with the rights of the store's tables, and nodes can keep running meanwhile.
-- But a new index blocks the writes to its table, unless you first follow the comment above that index.

DO $tables$
DECLARE
    created name[] := ARRAY[]::name[];
    altered name[] := ARRAY[]::name[];
    earlier oid[];
    patience text := current_setting('lock_timeout');
BEGIN

-- Nodes that start together take turns.
PERFORM pg_advisory_xact_lock(525654585202);
-- A statement that waits for a table keeps all others out of it.
PERFORM set_config('lock_timeout', '2s', true);
earlier := {{objects}};

{{callers}}\n{catalogue}\n{tables}\n{rights}
-- Last, because running nodes cannot change these rows until the commit.
DELETE FROM {{schema}}.zctor_view_marks WHERE name = ANY (created || altered);
PERFORM set_config('lock_timeout', patience, true);
END
$tables$;\n"
    );
    fill_in(&sql, schema)
}

fn table_sql(schema: &str, table: &Table, indexed: Indexed) -> String {
    let create = include_str!("../sql/user_table.sql")
        .replace("{additions}", &additions(schema, table, indexed))
        .replace("{gaps}", &reset_gaps(table));
    let template = include_str!("../sql/user_writer.sql");
    let writer = |key| fill_in_table(template, schema, &table.with_key(key));
    let key = table.columns[KEY].of;
    let writers = match key {
        // A client does not know that the key is wide, and deletes the rows of small keys with the narrow function.
        Type::Numeric => writer(Type::Bigint) + &writer(key),
        // An administrator runs this SQL for a role without rights, and it is made without a look at the table.
        Type::Bigint => format!(
            "{}IF {} THEN\n{}END IF;\n",
            writer(key),
            has_wide_key(schema, &table.name),
            writer(Type::Numeric)
        ),
        _ => writer(key),
    };
    // A host has already chosen the key's type, by a look at the database.
    let is_wide = table.has_u64_key && table.host.is_none();
    let created = table.with_key(if is_wide { Type::Numeric } else { key });
    fill_in_table(&create, schema, &created) + &writers
}

/// Returns the statement that gives each shard of a new view a gap. Even a store without states needs that, because
/// nodes without the view may be running.
fn reset_gaps(table: &Table) -> String {
    if table.view.is_none() {
        return String::new();
    }
    let gaps = Gap::Unfilled.of(table);
    format!(
        "
    INSERT INTO {{schema}}.zctor_view_marks SELECT '{}', shard, 0, '{}', false FROM generate_series(0, 255) shard
    ON CONFLICT (name, shard) DO UPDATE SET signature = excluded.signature;",
        gaps.name,
        gaps.signature()
    )
}

/// Returns the condition that a table exists, and that its key is wide.
pub(crate) fn has_wide_key(schema: &str, name: &str) -> String {
    format!(
        "EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass({}) AND attname = 'key' AND atttypid = 'numeric'::regtype)",
        literal(&qualified(schema, name))
    )
}

fn fill_in_table(template: &str, schema: &str, table: &Table) -> String {
    let (name, columns, function) = (&table.name, &table.columns, function(table));
    template
        .replace("{may_correct}", &may_correct_writer(table, OID))
        .replace("{has_table}", &exists(schema, name))
        .replace("{table_text}", &literal(&qualified(schema, name)))
        .replace("{table}", &format!("{{schema}}.\"{name}\""))
        .replace(
            "{definitions}",
            &list(columns, |column| column.definition(Type::name)),
        )
        .replace("{name}", name)
        .replace("{kind}", &literal(&table.kind))
        .replace("{is_view}", &table.view.is_some().to_string())
        .replace("{has_function}", &has(schema, &function))
        .replace("{function}", &function)
        .replace("{key_type}", columns[KEY].of.name())
        .replace(
            "{arrays}",
            &list(columns, |column| format!("{}[]", column.of.name())),
        )
        .replace("{columns}", &list(columns, Column::quoted))
        .replace(
            "{unnested}",
            &list(4..4 + columns.len(), |number| format!("unnest(${number})")),
        )
        .replace("{on_conflict}", &table.on_conflict("IS DISTINCT FROM"))
}

/// Returns a comment with the statements that build an index without blocking writes.
fn concurrent_build(schema: &str, table: &Table, columns: &[usize]) -> String {
    let index = index(table, columns);
    let mut statements = String::new();
    for column in table
        .columns_at(columns)
        .filter(|column| column.is_nullable)
    {
        let _ = writeln!(
            statements,
            "--   BEGIN; SET LOCAL lock_timeout = '500ms'; ALTER TABLE {{table}} ADD COLUMN IF NOT EXISTS {}; COMMIT;",
            column.definition(Type::name)
        );
    }
    format!(
        "-- Commands wait while this builds the index. If a large table lacks it, first run this outside the migration:
{statements}--   CREATE INDEX CONCURRENTLY {};
-- If the table is partitioned, build it on each partition instead: CREATE INDEX CONCURRENTLY ON <partition> {};
-- A failed build leaves an invalid index. Remove that with DROP INDEX CONCURRENTLY, and build it again.",
        index.definition(schema),
        index.keys
    )
}

/// `IF NOT EXISTS` in these statements would lock the table even if nothing is missing.
fn additions(schema: &str, table: &Table, indexed: Indexed) -> String {
    let mut sql = String::new();
    for column in table.columns.iter().filter(|column| column.is_nullable) {
        let (name, definition) = (&column.name, column.definition(Type::name));
        let _ = writeln!(
            sql,
            "IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass({{table_text}}) AND attname = '{name}') THEN
    PERFORM {{schema}}.zctor_lock_table_1({{table_text}});
    ALTER TABLE {{table}} ADD COLUMN {definition};
    altered := altered || '{{name}}'::name;
END IF;"
        );
    }
    for columns in &table.indexes {
        let index = index(table, columns);
        let Index { name, keys, .. } = &index;
        let create = format!("CREATE INDEX {}", index.definition(schema));
        let _ = match indexed {
            Indexed::New => writeln!(
                sql,
                "IF '{{name}}' = ANY (created) THEN\n    {create};\nEND IF;"
            ),
            Indexed::All => writeln!(
                sql,
                "{advice}
IF NOT (CASE WHEN {is_partitioned} THEN {} ELSE {} END) THEN
    IF {} THEN
        RAISE 'pg_repack would corrupt a new index of the table `{{name}}`; {REPACK_REMEDY}';
    ELSIF {is_partitioned} THEN
        CREATE INDEX ON {{table}} {keys};
    ELSIF NOT {} THEN
        {create};
    ELSE
        REINDEX INDEX {{schema}}.\"{name}\";
    END IF;
END IF;",
                has_index(OID, keys),
                is_valid(schema, name),
                is_repacking(OID),
                exists(schema, name),
                is_partitioned = is_partitioned(OID),
                advice = concurrent_build(schema, table, columns),
            ),
        };
    }
    sql
}
