//! Tells the repetition of an entry from another entry with the same ID, by the rules for calls.
//!
//! The receipt of an entry has the ID of its message as its digest, and a *fingerprint* as its reply. This is a stored
//! format: that ID again and the digest of the message (both big-endian), and the summary of `packed/repeats.rs`.

use std::sync::Arc;

use crate::backend::intake::Once;
use crate::backend::records::Receipt;
use crate::backend::{Found, Read};
use crate::base::error::{ErrorKind, StoreError};
use crate::base::ids::MessageId;
use crate::engine::shared::Engine;
use crate::format::packed::repeats;

/// No call's ID has a NUL, so a key never takes the receipt of an entry for the reply to a call.
pub(super) const PREFIX: char = '\0';

pub(super) fn fingerprint(id: MessageId, message: &[u8]) -> Arc<[u8]> {
    let digest = zctor_codec::digest(message);
    let mut bytes = [id.0.to_be_bytes(), digest.to_be_bytes()].concat();
    repeats::summarize(message, digest, &mut bytes);
    bytes.into()
}

/// Returns the stored receipt with each of these IDs, even if it has expired.
pub(super) async fn receipts(
    engine: &Engine,
    ids: Vec<&Once>,
) -> Result<Vec<Option<Receipt>>, StoreError> {
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let read = |once: &Once| Read::Receipt(once.of.clone(), Arc::clone(&once.id));
    let found = engine.read(Vec::from_iter(ids.into_iter().map(read))).await;
    let receipt = |found| match found {
        Found::Receipt(receipt) => receipt,
        _ => unreachable!("a read finds what it asks for"),
    };
    found.into_iter().map(|it| it.map(receipt)).collect()
}

/// Fails unless `message` repeats the entry that has left the receipt `first`.
pub(super) fn check_repetition(
    first: &Receipt,
    once: &Once,
    message: &[u8],
) -> Result<(), StoreError> {
    // A receipt without a fingerprint matches anything. Release 0.1.7 writes none, and leaves the old one in an
    // expired receipt that it replaces, so a fingerprint is valid only with the ID of its own message.
    let fingerprint = first.reply.strip_prefix(&first.digest.to_be_bytes());
    let Some((digest, summary)) = fingerprint.and_then(<[u8]>::split_first_chunk) else {
        return Ok(());
    };
    if repeats::reply_to(message, u64::from_be_bytes(*digest), summary).is_some() {
        return Ok(());
    }
    let id = once.id.trim_start_matches(PREFIX);
    Err(StoreError::of_kind(
        ErrorKind::ReusedId,
        format_args!("the ID {id:?} was used for another message; give each job or tell its own"),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fingerprint_keeps_its_bytes() {
        let message = b"\x04Send";
        let digest = zctor_codec::digest(message).to_be_bytes();
        let known = [b"\0\0\0\0\0\0\0\x07", &digest[..], b"\xc1"].concat();
        assert_eq!(*fingerprint(MessageId(7), message), known);
    }
}
