//! Replaces a value in an encoded message, without knowing the message's type.

use crate::digest::skip_item;
use crate::message::{split_named, split_tag};

/// Returns a message of a durable actor with `new` in place of each value `old`, at any depth. Both are
/// the output of [`encode_value`](crate::encode_value). The contents of strings and bytes are never
/// replaced. Returns None if `message` is not such a message, or if a field would have 4 GiB.
#[must_use]
pub fn replace_value(message: &[u8], old: &[u8], new: &[u8]) -> Option<Vec<u8>> {
    let (_, mut fields) = split_tag(message)?;
    let mut out = Vec::with_capacity(message.len() + new.len());
    out.extend_from_slice(&message[..message.len() - fields.len()]);
    while !fields.is_empty() {
        let (name, mut value, rest) = split_named(fields)?;
        // The name, and the four bytes of the old length.
        out.extend_from_slice(&fields[..1 + name.len() + 4]);
        let start = out.len();
        while !value.is_empty() {
            if let Some(behind) = value.strip_prefix(old) {
                out.extend_from_slice(new);
                value = behind;
            } else {
                let item = value;
                skip_item(&mut value)?;
                out.extend_from_slice(&item[..item.len() - value.len()]);
            }
        }
        let length = u32::try_from(out.len() - start).ok()?;
        out[start - 4..start].copy_from_slice(&length.to_le_bytes());
        fields = rest;
    }
    Some(out)
}
