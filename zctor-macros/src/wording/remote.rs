//! Error messages about `remote`, `evolvable`, `#[tag]` and `#[default]`.

use proc_macro2::Ident;

use crate::diag::Message;

/// The options of `#[actor]` for remote actors.
pub(crate) const OPTIONS: &[&str] = &["remote", "evolvable", "replicated"];

pub(crate) fn remote_with_value() -> Message {
    Message::new("`remote` takes no value")
        .help("write `remote`, or `remote, evolvable`")
        .help("where zctor-cluster is re-exported, write `remote(crate = path)`")
}

pub(crate) fn evolvable_with_value() -> Message {
    Message::new("`evolvable` takes no value").help("write `remote, evolvable`")
}

pub(crate) fn evolvable_alone() -> Message {
    Message::new("`evolvable` has no effect without `remote`").help("write `remote, evolvable`")
}

pub(crate) fn supervisor() -> Message {
    Message::new("a supervisor cannot be reached from other nodes")
        .help("write `#[actor(remote)]` on the children that other nodes use")
}

pub(crate) fn tag_is_no_string(paste: &str) -> Message {
    Message::new("a tag is a string").help(format!("write `#[tag(\"{paste}\")]`"))
}

pub(crate) fn tag_length(length: usize) -> Message {
    Message::new(format!(
        "a tag has 1 to 255 bytes, and this one has {length}"
    ))
    .help("choose another one with `#[tag(\"…\")]`")
}

pub(crate) fn same_tag(name: &str, other: &str, tag: &str) -> Message {
    Message::new(format!("`{name}` and `{other}` have the same tag {tag:?}"))
        .help("give one of them another `#[tag(\"…\")]`")
        .note("other nodes tell them apart by their tags, which are their names by default")
}

pub(crate) fn on_internal(attribute: &str, variant: &str) -> Message {
    Message::new(format!(
        "`#[{attribute}]` has no effect, since `{variant}` is `#[internal]`"
    ))
    .help(format!("remove `#[{attribute}]`"))
    .note("an internal message never leaves its node")
}

pub(crate) fn default_without_evolvable() -> Message {
    Message::new("`#[default]` has no effect without `evolvable`")
        .help("write `#[actor(remote, evolvable)]`")
        .note("otherwise all nodes have the same fields, so none is ever missing")
}

pub(crate) fn serde_attribute() -> Message {
    Message::new("`#[serde]` has no effect on the messages of an actor")
        .help(
            "keep an old name with `#[tag(\"name\")]`, and fill a missing field with `#[default]`",
        )
        .help(
            "for anything else, make the field a struct that derives `Serialize` and `Deserialize`",
        )
}

pub(crate) fn skipped(what: &str, skip: &Ident, is_stored: bool) -> Message {
    let fate = if is_stored {
        "stored"
    } else {
        "sent to other nodes"
    };
    Message::new(format!("{what} would be {fate} despite `#[serde({skip})]`"))
        .help("remove the attribute; to hide a field in your own output, derive on a separate type")
    .help("to keep a secret out, move it into a struct that skips it, in a separate deployment: that changes the message")
        .note("zctor encodes the fields of a message itself, and serde's attributes apply only to your derive")
}

pub(crate) fn reference() -> Message {
    Message::new("a reference cannot be sent to another node").help(
        "use an owned type, such as `String` or `Cow<'static, str>` in place of `&'static str`",
    )
}
