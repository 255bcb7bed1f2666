//! Error messages of `#[part]` and `on_error`.

use crate::diag::Message;

pub(crate) const EFFECTS: &[&str] = &["crash", "resume"];

pub(crate) fn unknown_effect(value: &str) -> Message {
    Message::new(format!("`{value}` is not a value of `on_error`"))
        .help("write `resume` to report an undeclared error and continue, or `crash`, which is the default")
        .note("a supervisor decides whether a crashed actor is restarted")
}

/// `kind` is `durable` or `replicated`.
pub(crate) fn cannot_resume(kind: &str) -> Message {
    Message::new(format!("a {kind} actor has no `on_error`"))
        .help("remove it: an undeclared error does not crash such an actor, and the caller gets `AskError::Rejected`")
}

pub(crate) fn part_has_taken_name(name: &str) -> Message {
    Message::new(format!(
        "a part cannot be named `{name}`, which is the enum or an item generated from it"
    ))
    .help("choose another name: a part is a new trait")
    .help("a variant without `#[part]` has its handler in the main `impl`")
}

pub(crate) fn inspect_in_part(part: &str) -> Message {
    Message::new(format!("`inspect` has no effect on the part `{part}`"))
        .help("move it to the `#[handlers]` of the main `impl`, which also has the hooks")
}
