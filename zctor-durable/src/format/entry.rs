//! [`Entry`]: a job or a tell from outside of a handler, and its bytes in `zctor_intake`. This is a stored format.
//!
//! The bytes are a header in JSON, a newline, the encoded message, and the FNV-1a of all that (`u64`, little-endian).
//! The checksum tells damaged bytes, which become a dead letter, from a message of a newer program, which waits.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::json::{MAX_KEY_BYTES, fnv};
use super::limits::check_name;
use crate::base::time::{Millis, WallTime};

/// Unknown fields are skipped, so a field that a reader must obey needs another table. An index of the table needs
/// `kind`, `key` and `id` first, in this order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) kind: String,
    /// The receiver of a tell, or None for a job.
    pub(crate) key: Option<String>,
    pub(crate) id: Option<String>,
    /// For how long the ID is remembered, from the start time on.
    pub(crate) keep: Millis,
    /// The start time of a job.
    pub(crate) at: Option<WallTime>,
    #[serde(skip)]
    pub(crate) message: Arc<[u8]>,
}

impl Entry {
    /// Returns the bytes of an empty tell, by which the table finds the rows of that key.
    pub(crate) fn sample(kind: &str, key: &str) -> Vec<u8> {
        let entry = Entry {
            kind: kind.to_owned(),
            key: Some(key.to_owned()),
            id: None,
            keep: 0,
            at: None,
            message: Arc::default(),
        };
        entry.encode()
    }

    /// Fails if a table could not hold the entry.
    pub(crate) fn check(&self) -> Result<(), String> {
        check_name("the name of its enum", &self.kind)?;
        if let Some(id) = &self.id {
            check_name("its ID", id)?;
        }
        let is_unfit = |key: &String| key.len() > MAX_KEY_BYTES || key.contains('\0');
        let error = if self.id.as_deref() == Some("") {
            "its ID is empty"
        } else if self.key.as_ref().is_some_and(is_unfit) {
            "its key is too long, or has a NUL character"
        } else if self.key.is_some() && self.at.is_some() {
            "a tell cannot have a start time"
        } else if zctor_codec::tag_of(&self.message).is_none() {
            // The body of a stored ask has no such tag, so an entry cannot pose as an outcome.
            "its message names no variant"
        } else {
            return Ok(());
        };
        Err(error.to_owned())
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = serde_json::to_vec(self).expect("a header has only strings and numbers");
        bytes.push(b'\n');
        bytes.extend_from_slice(&self.message);
        bytes.extend(fnv(bytes.iter().copied()).to_le_bytes());
        bytes
    }

    pub(crate) fn decode(bytes: &[u8]) -> Result<Entry, String> {
        let (bytes, _) = bytes
            .split_last_chunk()
            .filter(|(bytes, sum)| fnv(bytes.iter().copied()).to_le_bytes() == **sum)
            .ok_or("its checksum is wrong; bind the bytes of `to_sql` unchanged, as a `bytea`")?;
        let end = bytes.iter().position(|byte| *byte == b'\n');
        let (header, rest) = bytes.split_at(end.ok_or("it has no header")?);
        let entry = Entry {
            message: rest[1..].into(),
            ..serde_json::from_slice(header)
                .map_err(|error| format!("its header is invalid: {error}"))?
        };
        entry.check().map(|()| entry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::MessageId;
    use crate::format::body::Body;

    fn entry() -> Entry {
        Entry {
            kind: "Mail".to_owned(),
            key: None,
            id: Some("a\nb".to_owned()),
            keep: 5,
            at: Some(WallTime(7)),
            message: b"\x04Send\n"[..].into(),
        }
    }

    #[test]
    fn stored_bytes_stay_readable() {
        let stored = b"{\"kind\":\"Mail\",\"key\":null,\"id\":\"a\\nb\",\"keep\":5,\"at\":7}\n\x04Send\n\x14\x84\x58\x62\x3d\xef\x62\xbb";
        assert_eq!(entry().encode(), stored);
        assert_eq!(Entry::decode(stored), Ok(entry()));
    }

    #[test]
    fn cut_or_changed_bytes_are_refused() {
        for at in 0..entry().encode().len() {
            let mut bytes = entry().encode();
            assert!(Entry::decode(&bytes[..at]).is_err());
            bytes[at] ^= 1;
            assert!(Entry::decode(&bytes).is_err());
        }
    }

    #[test]
    fn outcome_or_timer_of_a_key_is_refused() {
        let (message, key) = (
            Body::answer(MessageId(1), b"\x04Send"),
            Some("k".to_owned()),
        );
        for forged in [Entry { message, ..entry() }, Entry { key, ..entry() }] {
            assert!(Entry::decode(&forged.encode()).is_err());
        }
    }
}
