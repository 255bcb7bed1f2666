//! The name of a declared error that has no `Display`.

use std::any::type_name;
use std::fmt::Debug;

/// Returns the name of the variant or struct with which the `Debug` of `error` begins, or else the name of its type.
pub(super) fn name_of<E: Debug>(error: &E) -> String {
    name_of_any(Some(error), type_name::<E>())
}

/// Like [`name_of`], for an error that may have no `Debug`.
pub fn name_of_any(error: Option<&dyn Debug>, type_name: &str) -> String {
    let debug = error.map(|error| format!("{error:?}"));
    (debug.as_deref().and_then(leading_name))
        .unwrap_or_else(|| short(type_name))
        .to_owned()
}

/// A `Debug` that is not derived may begin with a field, so only a word in camel case is considered a name.
fn leading_name(debug: &str) -> Option<&str> {
    let end = debug.find(|letter: char| !letter.is_alphabetic());
    let (name, rest) = debug.split_at(end.unwrap_or(debug.len()));
    let is_camel_case = name.starts_with(char::is_uppercase) && name.contains(char::is_lowercase);
    let is_whole = rest.is_empty() || rest.starts_with('(') || rest.starts_with(" {");
    (is_camel_case && is_whole).then_some(name)
}

/// Returns the name of a type without its path and its arguments. A tuple or an array keeps them.
fn short(name: &str) -> &str {
    match name.split('<').next() {
        Some(path) if path.starts_with(char::is_alphabetic) => {
            path.rsplit("::").next().unwrap_or(path)
        }
        _ => name,
    }
}
