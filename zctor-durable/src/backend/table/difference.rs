//! Decides what a table in a database lacks, or why it cannot be used. No step drops data.

use zctor::extend::guard::plain;

use super::layout::{Column, KEY, SEQ, Table};

/// A table as a database has it.
pub(crate) struct Existing {
    /// The enum that the store's catalogue names for it, and true if it is a view. None if the store has not
    /// created it.
    pub(crate) owner: Option<(String, bool)>,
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
#[derive(Debug, Default, PartialEq, Eq)]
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

fn compare(table: &Table, existing: &Existing) -> Result<Additions, String> {
    const RENAME: &str = "choose another name in `#[row(table = …)]`";
    match &existing.owner {
        None => {
            return Err(format!(
                "the name is taken by something that the store has not created; {RENAME}"
            ));
        }
        Some((kind, _)) if *kind != table.kind => {
            return Err(format!(
                "it belongs to `{}`, and two enums cannot share a table; {RENAME}",
                plain(kind)
            ));
        }
        Some((_, is_view)) if *is_view != table.view.is_some() => {
            let contents = if *is_view {
                "the rows of a view"
            } else {
                "appended rows"
            };
            return Err(format!("it has {contents}; {RENAME}"));
        }
        Some(_) => {}
    }
    if existing.primary_key != table.names(&[KEY, SEQ]) {
        return Err("its primary key is not (key, seq); restore that key".to_owned());
    }
    if let Some(obstacle) = existing.obstacles.first() {
        return Err(format!(
            "it has {obstacle}, which could fail a commit that all keys share; drop that"
        ));
    }
    let mut additions = Additions::default();
    for (at, column) in table.columns.iter().enumerate() {
        let (name, wanted) = (&column.name, column.of.name());
        let difference = match existing.columns.iter().find(|found| found.name == *name) {
            None if column.is_nullable => {
                additions.columns.push(at);
                continue;
            }
            None => format!(
                "it lacks the column `{name}`, for which its rows have no value; make the field an `Option`"
            ),
            Some(found) if found.of != wanted => {
                format!(
                    "its column `{name}` is `{}`, and the program needs `{wanted}`; keep the former Rust type, alter the column in PostgreSQL",
                    plain(&found.of)
                )
            }
            Some(found) if column.is_nullable && !found.is_nullable => {
                format!(
                    "its column `{name}` is NOT NULL, and the field is an `Option`; drop that constraint"
                )
            }
            // A nullable column serves a required field, so that a rollback starts.
            Some(_) => continue,
        };
        let refill = table
            .view
            .map_or("", |_| ", drop the table to have it filled again");
        return Err(format!("{difference}{refill}, or {RENAME}"));
    }
    let is_unknown =
        |found: &ExistingColumn| table.columns.iter().all(|column| column.name != found.name);
    if let Some(found) = existing
        .columns
        .iter()
        .find(|found| !found.is_nullable && is_unknown(found))
    {
        let name = plain(&found.name);
        return Err(format!(
            "its column `{name}` is NOT NULL, and the type has no such field; keep the field, drop that constraint, or {RENAME}"
        ));
    }
    let is_missing = |at: &usize| !existing.indexes.contains(&table.names(&table.indexes[*at]));
    additions
        .indexes
        .extend((0..table.indexes.len()).filter(is_missing));
    Ok(additions)
}
