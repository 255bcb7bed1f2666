//! Error messages about `#[derive(Row)]`.

use proc_macro2::Ident;

use super::near::{list, nearest};
use crate::diag::Message;

pub(crate) fn not_a_struct() -> Message {
    Message::new("a row must be a struct with named fields")
        .help("write a struct with a field for each column; a field may be an enum or a tuple")
}

pub(crate) fn generic() -> Message {
    Message::new("a row cannot be generic")
        .help("write a struct with owned fields for each table")
        .note("each column of a table has one type")
}

pub(crate) fn without_table(row: &str, table: &str) -> Message {
    Message::new(format!("`{row}` needs the name of its table"))
        .help(format!("add `#[row(table = \"{table}\")]`"))
}

pub(crate) fn not_an_option(name: &str) -> Message {
    let message = match name {
        "unique" | "unique_index" | "primary_key" => {
            Message::new("a table cannot have a unique index")
                .help("to keep a value unique, ask an actor that has the value as its key")
        }
        "" | "table" | "crate" => Message::new("expected an option of `#[row(…)]`"),
        _ => Message::new(format!("unknown option `{name}` of `#[row]`")).maybe_help(
            nearest(name, &["table", "index", "crate"])
                .map(|near| format!("did you mean `{near}`?")),
        ),
    };
    message.help("the options are `table = \"name\"`, `index = [field, …]` and `crate = path`")
}

pub(crate) fn on_field(field: &str) -> Message {
    Message::new("a field has no `#[row]` options")
        .help(format!(
            "for an index, add `index = [{field}]` to the `#[row(…)]` of the struct"
        ))
        .note("each field is a column with the same name")
}

pub(crate) fn unquoted_table(name: &str) -> Message {
    Message::new("the name of a table is a string").help(format!("write `table = \"{name}\"`"))
}

pub(crate) fn invalid_name(of: &str, name: &str) -> Message {
    Message::new(format!(
        "`{}` cannot be the name of a {of}",
        name.escape_debug()
    ))
    .help("use lowercase ASCII letters, digits and `_`")
}

pub(crate) fn long_name(of: &str, most: usize) -> Message {
    Message::new(format!("the name of this {of} is longer than {most} bytes"))
        .help("choose a shorter name")
        .note("a longer one would be cut by PostgreSQL")
}

pub(crate) fn reserved_prefix(prefix: &str) -> Message {
    Message::new(format!("the name of a table cannot begin with `{prefix}`"))
        .help("remove the prefix")
        .note("such names belong to the store or to its database")
}

pub(crate) fn own_column(name: &str) -> Message {
    Message::new(format!("each table already has the column `{name}`"))
        .help("remove or rename the field")
        .note("`key` is the key of the actor, and `seq` orders the rows of one key")
}

pub(crate) fn system_column(name: &str) -> Message {
    Message::new(format!("`{name}` is a system column of PostgreSQL")).help("rename the field")
}

pub(crate) fn too_many_fields(of: &str, most: usize) -> Message {
    Message::new(format!("{of} cannot have more than {most} fields"))
        .help("leave out some fields, or divide them between two")
}

pub(crate) fn malformed_index() -> Message {
    Message::new("`index` takes a list of the names of fields")
        .help(
            "write `index = [customer, placed]`, and one more `index = […]` for each further index",
        )
        .note("an index can be read in both directions")
}

pub(crate) fn index_twice(constant: &str) -> Message {
    Message::new(format!("two indexes have the name `{constant}`"))
        .help("remove one of the two, or rename a field")
}

pub(crate) fn missing_field(name: &str, fields: &[&str]) -> Message {
    let message = Message::new(format!("the row has no field `{name}`"));
    if matches!(name, "key" | "seq") {
        return message.help("remove it; each index ends with `key` and `seq`, and the rows of one key need no index");
    }
    message
        .maybe_help(nearest(name, fields).map(|near| format!("did you mean `{near}`?")))
        .maybe_help((!fields.is_empty()).then(|| format!("an index can have {}", list(fields))))
}

pub(crate) fn skipped(column: &str, skip: &Ident) -> Message {
    Message::new(format!(
        "`{column}` would be stored despite `#[serde({skip})]`"
    ))
    .help("remove the attribute; to hide a field in your own output, derive on a separate type")
    .help("to keep a secret out of the table, remove the field from this struct")
    .note("each field is a column, and serde's attributes apply only to your derive")
}
