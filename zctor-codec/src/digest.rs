//! Facts about an encoded message that need no decoding.

use crate::message::split_tag;

/// Returns the tag of an encoded message's variant, or `None` if `message` is not a message.
#[must_use]
pub fn tag_of(message: &[u8]) -> Option<&str> {
    str::from_utf8(split_tag(message)?.0).ok()
}

/// Returns a hash of an encoded message.
#[must_use]
pub fn digest(message: &[u8]) -> u64 {
    message.iter().fold(0, |hash, byte| {
        hash.wrapping_mul(31).wrapping_add((*byte).into())
    })
}
