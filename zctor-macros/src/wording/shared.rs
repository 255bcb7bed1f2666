//! Error messages that several attributes share.

use crate::diag::Message;

pub(crate) fn given_twice(name: &str) -> Message {
    Message::new(format!("`{name}` is given twice")).help("remove one of the two")
}

pub(crate) fn in_cfg_attr(name: &str) -> Message {
    Message::new(format!("`#[{name}]` does not work inside of `cfg_attr`"))
        .help("declare the variant once for each case, each with its own `#[cfg(…)]`")
        .note("the compiler hands `cfg_attr` to an attribute macro unexpanded, so its condition cannot be known")
}

pub(crate) fn missing_comma(before: &str, next: &str) -> Message {
    Message::new(format!("expected `,` before `{next}`")).help(format!(
        "options are separated by commas: write `{before}, {next} = …`"
    ))
}

pub(crate) fn no_dependency(option: &str, package: &str) -> Message {
    let reexported = (option != "key")
        .then(|| format!("where it is re-exported, write `{option}(crate = path)`"));
    Message::new(format!("`{option}` needs the crate `{package}`"))
        .help(format!("run `cargo add {package}`"))
        .maybe_help(reexported)
}
