//! Error messages about `key`, `idle` and `max_active`.

use crate::diag::Message;

/// The options of `#[actor]` for keyed actors.
pub(crate) const OPTIONS: &[&str] = &["key", "idle", "max_active"];

pub(crate) fn without_key(option: &str) -> Message {
    Message::new(format!("`{option}` has no effect without `key`")).help(format!(
        "add the type of the key, as in `key = String`, or remove `{option}`"
    ))
}

/// For `key` with `remote` or `replicated`.
pub(crate) fn on_other_nodes(option: &str) -> Message {
    Message::new(format!("`key` cannot be combined with `{option}`"))
        .help(format!("remove `key` or `{option}`"))
        .note("keyed actors live in one process")
}

pub(crate) fn supervisor(option: &str) -> Message {
    Message::new(format!("`{option}` is not an option of `#[supervisor]`"))
        .help("for an actor for each key, write `#[actor(key = String)]` on its enum")
        .note("keyed actors need no supervisor: the next message restarts one that has crashed")
}

pub(crate) fn borrowed_key(written: &str, owned: &str) -> Message {
    Message::new(format!("a key must be an owned type, not `{written}`"))
        .help(format!("use `{owned}` in its place"))
        .note("the actor keeps its key; `get` also accepts a reference to one")
}

pub(crate) fn float_key(float: &str) -> Message {
    Message::new(format!("`{float}` cannot be the key of an actor"))
        .help("use an integer, such as `i64` in a fixed unit")
        .note("a key must be `Eq` and `Hash`, and floats are neither")
}

pub(crate) fn zero_idle() -> Message {
    Message::new("`idle` cannot be zero")
        .help("write how long an actor stays without a message, as in `idle = \"2m\"`")
}

pub(crate) fn zero_max_active() -> Message {
    Message::new("`max_active` cannot be zero")
        .help("write how many keys may be active at the same time, as in `max_active = 10_000`")
}

pub(crate) fn not_a_max_active(value: &str) -> Message {
    Message::new(format!("`{value}` is not a number of actors"))
        .help("write `max_active = 10_000`, or a constant expression of the type `usize`")
}
