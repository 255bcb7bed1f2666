//! Decides what a table in a database lacks, or why it cannot be used. No step drops data.

use zctor::extend::guard::plain;

use super::layout::{Column, KEY, SEQ, Table};
use super::remedy::{Dialect, Remedies};

/// A table as a database has it.
pub(crate) struct Existing {
    /// The enum that the store's catalogue names for it, and true if it is a view. None if the store has not
    /// created it.
    pub(crate) owner: Option<(String, bool)>,
    pub(crate) dialect: Dialect,
    /// In the order in which they were added.
    pub(crate) columns: Vec<ExistingColumn>,
    pub(crate) primary_key: Vec<String>,
    /// The columns of each index that can serve a read.
    pub(crate) indexes: Vec<Vec<String>>,
    /// Each thing that could refuse or change a write, such as "the trigger `audit`".
    pub(crate) obstacles: Vec<String>,
}

pub(crate) struct ExistingColumn {
    pub(crate) name: String,
    /// As `Type::name` has it, if it is one of those types.
    pub(crate) of: String,
    pub(crate) is_nullable: bool,
}

impl From<&Column> for ExistingColumn {
    fn from(column: &Column) -> ExistingColumn {
        ExistingColumn {
            name: column.name.clone(),
            of: column.of.name().to_owned(),
            is_nullable: column.is_nullable,
        }
    }
}

/// The positions of the columns and of the indexes that are to be added.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Additions {
    pub(crate) columns: Vec<usize>,
    pub(crate) indexes: Vec<usize>,
}

/// # Errors
/// The difference, with its remedy.
pub(crate) fn plan(table: &Table, existing: &Existing) -> Result<Additions, String> {
    let Table { name, kind, .. } = table;
    compare(table, existing).map_err(|reason| {
        format!("`{kind}` cannot use the table `{name}`, which is left as it is: {reason}")
    })
}

/// Returns the advice to use another table, with its cost.
fn another_table(table: &Table) -> String {
    let cost = if table.view.is_some() {
        "That table is filled from the states, and cannot be read until then. A rollback works"
    } else {
        "That table begins empty: the existing rows stay behind, and a rollback does not see the new ones"
    };
    format!("choose another name in `#[row(table = …)]`. {cost}")
}

fn check_owner(table: &Table, existing: &Existing) -> Result<(), String> {
    let reason = match &existing.owner {
        None => "the name is taken by something that the store has not created;".to_owned(),
        Some((kind, _)) if *kind != table.kind => {
            let kind = plain(kind);
            return Err(format!(
                "it belongs to `{kind}`, and two enums cannot share a table. If the enum was renamed, give it \
                 `#[tag({kind:?})]`, which keeps its states, messages and rows, and allows a rollback. Only if it \
                 is a separate enum, whose states all begin empty, choose another name in `#[row(table = …)]`"
            ));
        }
        Some((_, is_view)) if *is_view != table.view.is_some() => {
            let contents = if *is_view {
                "the rows of a view"
            } else {
                "appended rows"
            };
            format!("it has {contents}; keep that use of the type, or")
        }
        Some(_) => return Ok(()),
    };
    Err(format!("{reason} {}", another_table(table)))
}

/// Returns the positions of the columns to add.
fn compare_columns(table: &Table, existing: &Existing) -> Result<Vec<usize>, String> {
    let remedies = Remedies {
        table: &table.name,
        dialect: &existing.dialect,
    };
    // A view can be computed again, so it needs no SQL. Appended rows exist only in their table.
    let refuse = |difference: String, for_history: String| {
        let remedy = table.view.map_or(for_history, |_| another_table(table));
        Err(format!("{difference}, or {remedy}"))
    };
    let unknown = || {
        existing
            .columns
            .iter()
            .filter(|found| !found.is_nullable && !table.has_column(&found.name))
    };
    let mut missing = Vec::new();
    for (at, column) in table.columns.iter().enumerate() {
        let name = &column.name;
        let wanted = column.of.name();
        match existing.columns.iter().find(|found| found.name == *name) {
            None if column.is_nullable => missing.push(at),
            None => {
                let difference = format!(
                    "it lacks the column `{name}`, for which its rows have no value; make the field an `Option` \
                     if it is new"
                );
                let remedy = match Vec::from_iter(unknown().filter(|found| found.of == wanted))[..]
                {
                    [former] if table.view.is_some() => {
                        return Err(format!(
                            "{difference}. If it was `{}`, keep that name for the Rust field, because columns ignore \
                         `#[serde(rename)]`. Or {}",
                            plain(&former.name),
                            another_table(table)
                        ));
                    }
                    [former] => format!(
                        "if it was `{}`, keep that name or {}",
                        plain(&former.name),
                        remedies.rename(&former.name, column)
                    ),
                    _ => "keep its former name if it was renamed".to_owned(),
                };
                return refuse(difference, remedy);
            }
            Some(found) if found.of != wanted => {
                let difference = format!(
                    "its column `{name}` is `{}`, and the program needs `{wanted}`; keep the former Rust type",
                    plain(&found.of)
                );
                return match remedies.widen(column, &found.of) {
                    Some(remedy) => refuse(difference, remedy),
                    None if at == KEY => Err(format!(
                        "{difference} of the key, because another type may not find the stored states"
                    )),
                    None => refuse(
                        difference,
                        "add an `Option` field of the new type beside the former field. \
                         The earlier rows read `None` for it, and a rollback works"
                            .to_owned(),
                    ),
                };
            }
            Some(found) if column.is_nullable && !found.is_nullable => {
                let difference = format!(
                    "its column `{name}` is NOT NULL, and the field is an `Option`; keep the former Rust type"
                );
                return refuse(difference, remedies.allow_null(name));
            }
            // A nullable column serves a required field, so that a rollback starts.
            Some(_) => {}
        }
    }
    if let Some(found) = unknown().next() {
        let name = plain(&found.name);
        let difference = format!(
            "its column `{name}` is NOT NULL, and the type has no such field; keep the field"
        );
        return refuse(difference, remedies.allow_null(&found.name));
    }
    Ok(missing)
}

fn compare(table: &Table, existing: &Existing) -> Result<Additions, String> {
    check_owner(table, existing)?;
    if existing.primary_key != table.names(&[KEY, SEQ]) {
        return Err("its primary key is not (key, seq); restore that key".to_owned());
    }
    if let Some(obstacle) = existing.obstacles.first() {
        return Err(format!(
            "it has {obstacle}, which could fail a commit that all keys share; drop that"
        ));
    }
    let is_missing = |at: &usize| !existing.indexes.contains(&table.names(&table.indexes[*at]));
    Ok(Additions {
        columns: compare_columns(table, existing)?,
        indexes: (0..table.indexes.len()).filter(is_missing).collect(),
    })
}
