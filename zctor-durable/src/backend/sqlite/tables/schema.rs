//! Creates a user's table, and finds out what the file has under its name.

use rusqlite::{Connection, OptionalExtension, Result, TransactionBehavior};
use zctor::extend::guard::plain;

use super::cells::storage_class;
use super::marks;
use crate::backend::table::difference::{Additions, Existing, ExistingColumn, plan};
use crate::backend::table::layout::{Column, KEY, KeyColumn, Table};
use crate::backend::table::remedy::{Dialect, widen_key};
use crate::backend::table::rename::{self, Rename};
use crate::backend::table::sql::list;
use crate::backend::table::value::Type;
use crate::backend::table::writes::MarkChange;
use crate::base::ids::NodeId;

/// The inner error is the reason why the table cannot be used. The file is then unchanged.
pub(crate) fn prepare(
    connection: &mut Connection,
    table: &Table,
    node: NodeId,
) -> Result<Result<Vec<Rename>, String>> {
    let (file, name) = (
        connection.transaction_with_behavior(TransactionBehavior::Immediate)?,
        &table.name,
    );
    file.execute_batch(include_str!("catalogue.sql"))?;
    let is_new = !exists(&file, name)?;
    let mut known = layout(&file, name)?.filter(|_| !is_new);
    if known.is_none() && is_empty_copy(&file, name)? {
        known = Some(table.clone());
    }
    let mut renames = Vec::new();
    let additions = if is_new {
        let columns = list(&table.columns, |column| column.definition(storage_class));
        // In a table WITHOUT ROWID, a row of over 1,000 bytes takes an extra page.
        file.execute_batch(&format!(
            "CREATE TABLE \"{name}\" ({columns}, PRIMARY KEY (key, seq)) STRICT"
        ))?;
        let (columns, indexes) = (Vec::new(), (0..table.indexes.len()).collect());
        Additions { columns, indexes }
    } else {
        if table.columns[KEY].of == Type::Numeric {
            rebuild_with_wide_key(&file, name)?;
        }
        let existing = existing(&file, table, known.as_ref())?;
        renames = rename::of_this_start(table, &existing);
        match plan(table, &existing) {
            Ok(additions) => additions,
            Err(reason) => return Ok(Err(reason)),
        }
    };
    for column in table.columns_at(&additions.columns) {
        // On a strict table it has result columns, which `execute_batch` of an older rusqlite may refuse.
        let add = format!(
            "ALTER TABLE \"{name}\" ADD COLUMN {}",
            column.definition(storage_class)
        );
        file.prepare(&add)?.query([])?.next()?;
    }
    for index in additions.indexes.iter().map(|at| &table.indexes[*at]) {
        let columns = list(table.columns_at(index), Column::quoted);
        file.execute_batch(&format!(
            "CREATE INDEX \"{}\" ON \"{name}\" ({columns})",
            table.index_name(index)
        ))?;
    }
    if is_new && table.view.is_some() {
        marks::reset_gaps(&file, node, table)?;
    }
    if is_new || !additions.columns.is_empty() {
        file.execute("DELETE FROM zctor_view_marks WHERE name = ?", [name])?;
    }
    for view in table.stamp().iter().chain([table]) {
        marks::change(&file, node, view, &MarkChange::Carry)?;
    }
    // The types of the columns that only another version of the program has must not be forgotten.
    let mut all = table.clone();
    let others = known.into_iter().flat_map(|known| known.columns);
    all.columns
        .extend(others.filter(|other| table.columns.iter().all(|own| own.name != other.name)));
    let json = serde_json::to_string(&all).expect("a layout is plain data");
    file.execute(
        "REPLACE INTO zctor_tables VALUES (?, ?, ?, ?)",
        (name, &table.kind, table.view.is_some(), json),
    )?;
    file.commit()?;
    Ok(Ok(renames))
}

/// Returns what `prepare` would compare with the table, and changes nothing.
pub(crate) fn find(file: &Connection, table: &Table) -> Result<Option<Existing>> {
    if !exists(file, &table.name)? {
        return Ok(None);
    }
    let mut known = None;
    if exists(file, "zctor_tables")? {
        known = layout(file, &table.name)?;
    }
    if known.is_none() && is_empty_copy(file, &table.name)? {
        known = Some(table.clone());
    }
    existing(file, table, known.as_ref()).map(Some)
}

pub(crate) fn key_column(file: &Connection, name: &str) -> Result<KeyColumn> {
    if !exists(file, name)? {
        return Ok(KeyColumn::Missing);
    }
    // A copy of the schema has the table without its entry.
    let wide = "SELECT name FROM pragma_table_info(?) WHERE name = 'key' AND type = 'ANY'";
    let is_wide = |known: Table| {
        known
            .columns
            .get(KEY)
            .is_some_and(|key| key.of == Type::Numeric)
    };
    if !strings(file, wide, name)?.is_empty()
        || marks::has_catalogue(file)? && layout(file, name)?.is_some_and(is_wide)
    {
        return Ok(KeyColumn::Wide);
    }
    Ok(KeyColumn::Narrow(widen_key(name, &dialect(file, name)?)))
}

/// SQLite cannot change the type of a column. Renaming a table would break or redirect the users' SQL views,
/// so the rows are copied out and back.
fn rebuild_with_wide_key(file: &Connection, name: &str) -> Result<()> {
    const NARROW: &str = "(\"key\" INTEGER";
    const DEFINITIONS: &str = "
        SELECT sql FROM sqlite_schema WHERE tbl_name = ? COLLATE NOCASE AND sql IS NOT NULL ORDER BY type <> 'table'";
    let definitions = strings(file, DEFINITIONS, name)?;
    let Some((create, indexes)) = definitions
        .split_first()
        .filter(|(create, _)| create.contains(NARROW))
    else {
        return Ok(());
    };
    let create = create.replacen(NARROW, "(\"key\" ANY", 1);
    file.execute_batch(&format!(
        "CREATE TABLE zctor_former AS SELECT * FROM \"{name}\"; DROP TABLE \"{name}\"; {create};
         INSERT INTO \"{name}\" SELECT * FROM zctor_former; DROP TABLE zctor_former"
    ))?;
    indexes.iter().try_for_each(|sql| file.execute_batch(sql))
}

/// Returns true for an empty table of our form. A copy of the schema has it without its entry.
fn is_empty_copy(file: &Connection, name: &str) -> Result<bool> {
    let sql = strings(file, "SELECT sql FROM sqlite_schema WHERE name = ?", name)?;
    let is_ours = |sql: &String| {
        sql.trim_end_matches(", WITHOUT ROWID")
            .ends_with("PRIMARY KEY (key, seq)) STRICT")
    };
    let rows = format!("SELECT 1 FROM \"{name}\"");
    Ok(sql.iter().any(is_ours) && !file.prepare(&rows)?.exists([])?)
}

fn exists(file: &Connection, name: &str) -> Result<bool> {
    file.prepare("SELECT 1 FROM sqlite_schema WHERE name = ? COLLATE NOCASE")?
        .exists([name])
}

fn strings(file: &Connection, query: &str, name: &str) -> Result<Vec<String>> {
    file.prepare(query)?
        .query_map([name], |row| row.get(0))?
        .collect()
}

fn layout(file: &Connection, name: &str) -> Result<Option<Table>> {
    let json = file.query_row(
        "SELECT layout FROM zctor_tables WHERE name = ?",
        [name],
        |row| row.get::<_, String>(0),
    );
    Ok(json
        .optional()?
        .and_then(|json| serde_json::from_str(&json).ok()))
}

/// Returns the columns that a table has now. Each gets the first of the `known` types that fits it.
fn columns(file: &Connection, name: &str, known: &[Column]) -> Result<Vec<Column>> {
    let mut select =
        file.prepare("SELECT lower(name), upper(type), \"notnull\" FROM pragma_table_info(?)")?;
    let columns = select.query_map([name], |row| {
        let (name, class, is_required): (String, String, bool) = row.try_into()?;
        let known = known
            .iter()
            .filter(|column| column.name == name)
            .map(|column| column.of);
        let of = known
            .chain([Type::Bigint, Type::Double, Type::Bytea])
            .find(|of| storage_class(*of).starts_with(&class));
        Ok(Column {
            of: of.unwrap_or(Type::Text),
            name,
            is_nullable: !is_required,
        })
    })?;
    columns.collect()
}

fn dialect(file: &Connection, name: &str) -> Result<Dialect> {
    const CLASSES: &str = "SELECT lower(name), type FROM pragma_table_info(?)";
    const INDEXED: &str = "
        SELECT i.name, lower(c.name) FROM pragma_index_list(?) i, pragma_index_info(i.name) c WHERE c.name IS NOT NULL";
    let pairs = |query: &str| -> Result<Vec<(String, String)>> {
        file.prepare(query)?
            .query_map([name], |row| row.try_into())?
            .collect()
    };
    Ok(Dialect::Sqlite {
        classes: pairs(CLASSES)?.into_iter().collect(),
        indexed: pairs(INDEXED)?,
    })
}

fn existing(file: &Connection, table: &Table, known: Option<&Table>) -> Result<Existing> {
    const OBSTACLES: &str = "
        SELECT 'the trigger `' || name || '`' FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = ?1 COLLATE NOCASE
        UNION ALL SELECT 'the unique index `' || name || '`' FROM pragma_index_list(?1) WHERE \"unique\" AND origin <> 'pk'
        UNION ALL SELECT 'a foreign key of `' || s.name || '`' FROM sqlite_schema s, pragma_foreign_key_list(s.name) k
            WHERE s.type = 'table' AND ?1 IN (s.name, lower(k.\"table\"))";
    let (name, types) = (
        &table.name,
        [
            known.map_or(&[][..], |known| &known.columns),
            &table.columns,
        ]
        .concat(),
    );
    Ok(Existing {
        dialect: dialect(file, name)?,
        owner: known.map(|known| (known.kind.clone(), known.view.is_some())),
        columns: columns(file, name, &types)?
            .iter()
            .map(ExistingColumn::from)
            .collect(),
        primary_key: strings(
            file,
            "SELECT name FROM pragma_table_info(?) WHERE pk > 0 ORDER BY pk",
            name,
        )?,
        indexes: table.indexes_among(&strings(
            file,
            "SELECT name FROM pragma_index_list(?)",
            name,
        )?),
        obstacles: strings(file, OBSTACLES, name)?.iter().map(plain).collect(),
    })
}

/// Returns each of the users' tables with all columns that it has now, or the name of one that is damaged.
#[cfg(feature = "postgres")]
pub(crate) fn all(file: &Connection) -> Result<Vec<Result<Table, String>>> {
    if strings(
        file,
        "SELECT name FROM sqlite_schema WHERE name = ?",
        "zctor_tables",
    )?
    .is_empty()
    {
        return Ok(Vec::new());
    }
    let mut tables = Vec::new();
    for name in strings(
        file,
        "SELECT name FROM zctor_tables JOIN sqlite_schema USING (name) WHERE type = ?",
        "table",
    )? {
        let known = layout(file, &name)?.filter(|known| known.name == name);
        let found = columns(
            file,
            &name,
            known.as_ref().map_or(&[], |known| &known.columns),
        )?;
        tables.push(
            known
                .and_then(|known| known.with_columns(found))
                .ok_or(name),
        );
    }
    Ok(tables)
}
