//! A hash of the names of a handler and its parameters.
//!
//! `#[actor]` computes it from a variant, and `#[handlers]` from a function. If they are equal, the
//! compiler need not compare the names, which it would do byte by byte in its interpreter.

use std::hash::{DefaultHasher, Hash, Hasher};

/// The bits that depend on the parameters. All are set if any names will do. The runtime has the same
/// constant.
pub(crate) const ANY_NAMES: u64 = 0xffff_ffff;

/// Returns the hash of a method's name in the upper half, and that of its parameters in the lower.
pub(crate) fn fingerprint(method: &str, parameters: &[&str]) -> u64 {
    hash(&[method]) & !ANY_NAMES | hash(parameters) & ANY_NAMES
}

fn hash(names: &[&str]) -> u64 {
    let mut hasher = DefaultHasher::new();
    names.hash(&mut hasher);
    hasher.finish()
}
