//! The place of a value in a state, for errors.

use std::fmt::Display;
use std::hash::{DefaultHasher, Hash, Hasher};

use zctor::extend::guard::plain;

use crate::format::redact;

#[derive(Debug)]
pub(super) enum PathStep {
    /// A field, a variant or the key of a map.
    Name(String),
    Index(usize),
}

/// Returns `reason` after a path such as `orders[2].price`. The caller escapes `reason`.
pub(super) fn at(path: &[PathStep], reason: impl Display) -> String {
    if path.is_empty() {
        return reason.to_string();
    }
    let path = String::from_iter(path.iter().enumerate().map(|(index, step)| match step {
        PathStep::Name(name) if index == 0 => redact::name(name).to_owned(),
        PathStep::Name(name) => format!(".{}", redact::name(name)),
        PathStep::Index(index) => format!("[{index}]"),
    }));
    format!("field `{}`: {reason}", plain(&path))
}

/// Returns the names of a path. Indexes do not identify a value, since a set changes its order.
fn names(path: &[PathStep]) -> impl Iterator<Item = &str> {
    path.iter().filter_map(|step| match step {
        PathStep::Name(name) => Some(&**name),
        PathStep::Index(_) => None,
    })
}

/// Returns a hash of the names of a path, which is valid in this process only.
pub(super) fn place(path: &[PathStep]) -> u64 {
    let mut hasher = DefaultHasher::new();
    names(path).for_each(|name| name.hash(&mut hasher));
    hasher.finish()
}
