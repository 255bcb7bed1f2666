//! Error messages about `appends(…)` and `#[view]`.

use crate::diag::Message;

pub(crate) fn malformed_appends() -> Message {
    Message::new("`appends` takes the types of rows").help(
        "write `appends(Step)` or `appends(Step, Sale)`, with types that have `#[derive(Row)]`",
    )
}

pub(crate) fn malformed_view() -> Message {
    Message::new("the only option of `#[view]` is `version`, a number from 1")
        .help("write `#[view]`, and `#[view(version = 2)]` after you change its handler")
}

pub(crate) fn view_with_type(reply: &str) -> Message {
    Message::new("the row of a view is named in `#[reply]`, and not in `#[view]`")
        .help(format!("write `#[view] #[reply({reply})]`"))
}

pub(crate) fn not_durable(what: &str) -> Message {
    Message::new(format!("`{what}` needs a durable actor"))
        .help("remove it, or write `#[actor(durable, key = String)]`")
        .note("rows are committed with the state of a key")
}

pub(crate) fn in_worker(what: &str) -> Message {
    Message::new(format!("a worker cannot have `{what}`"))
        .help("reply with the data, and let the actor that started the job write the rows")
        .note("rows are committed with the state of a key")
}

pub(crate) fn view_with_fields(variant: &str) -> Message {
    Message::new(format!("the view `{variant}` cannot have fields"))
        .help("remove them and select rows by an index, or replace `#[view]` with `#[query]`")
        .note("a view is computed from the state alone, after each change")
}

pub(crate) fn view_without_rows(variant: &str) -> Message {
    Message::new(format!("the view `{variant}` must reply with an `Option` or a `Vec` of rows"))
        .help("write `#[reply(Option<R>)]` or `#[reply(Vec<R>)]` without an alias, where `R` has `#[derive(Row)]`")
}

pub(crate) fn view_with_error(variant: &str) -> Message {
    Message::new(format!("the view `{variant}` cannot have an error"))
        .help("remove `error`, and return `None` or an empty `Vec` for a state without rows")
}

pub(crate) fn declared_twice(row: &str) -> Message {
    Message::new(format!("the table of `{row}` is declared twice"))
        .help("remove one declaration, or give it a separate row type")
        .note("a table has either appended rows or the rows of one view")
}

pub(crate) fn view_handler(method: &str) -> Message {
    Message::new(format!(
        "the view `{method}` must take only `&self`, and cannot be async"
    ))
    .help(format!(
        "write `fn {method}(&self)`, and keep all that it needs in the state"
    ))
    .note("a view is also computed from stored states, without an actor")
}
