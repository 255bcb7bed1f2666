//! [`Body`]: the bytes of a stored message. This is a stored format.
//!
//! Asks, jobs and answers are rows of the table of tells, so they share its order, retries and commits:
//!
//! 1. The asker's commit stores the *request*, which includes the continuation. It also sets a *marker*,
//!    a timer that is never due. So the marker is deleted with the key's other timers.
//! 2. The receiver's commit replaces the request with the *answer*: the continuation, with the outcome.
//! 3. The asker's commit deletes the answer and the marker. Without a marker, no handler is called.
//!
//! A tell or a timer is the encoded message alone. A request or an answer begins with a tag that is not
//! UTF-8, so no variant has it. Then follow a header and the continuation, each behind its length (`u32`,
//! little-endian), and the message.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use zctor_codec::{decode_value, encode_value};

use super::continuation;
use crate::base::ids::MessageId;
use crate::base::time::WallTime;

/// The name of a marker is this, and the ID of its request.
pub(crate) const MARKER: &str = "#ask-";

const TAG: &[u8] = b"\x0b\xffstored ask";

/// A marker's due time. A timer with the longest delay has the same one.
pub(crate) const NEVER: WallTime = WallTime(1 << 60);

/// Unknown fields are skipped, so a field that a reader must obey needs another tag.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Header {
    /// Set in a request that wants an answer.
    pub(crate) asker: Option<Asker>,
    /// No attempt of a request begins from this time on. The databases index its bytes, so `answers` must follow it:
    /// see `backend/jobs/deadline.rs`.
    pub(crate) deadline: Option<WallTime>,
    /// Set in an answer, to the ID of its request.
    pub(crate) answers: Option<MessageId>,
    /// The name by which the sender of a job can cancel it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) name: Option<String>,
    /// True in a job of which each attempt is recorded before it begins. A job without it may have begun even if it
    /// has no record.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_tracked: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Asker {
    pub(crate) kind: String,
    pub(crate) key: String,
    /// The number in the continuation's empty outcome.
    pub(crate) mark: u64,
}

#[derive(Default)]
pub(crate) struct Body<'a> {
    pub(crate) header: Header,
    pub(crate) continuation: &'a [u8],
    /// The message for the handler.
    pub(crate) message: &'a [u8],
}

impl<'a> Body<'a> {
    /// Damaged bytes are considered a message, which then cannot be decoded. A body that a list has cut
    /// keeps its header.
    pub(crate) fn parse(bytes: &'a [u8]) -> Body<'a> {
        let parts = || {
            let (header, rest) = split_part(bytes.strip_prefix(TAG)?)?;
            let (continuation, message) = split_part(rest).unwrap_or_default();
            Some(Body {
                header: decode_value(header).ok()?,
                continuation,
                message,
            })
        };
        parts().unwrap_or(Body {
            message: bytes,
            ..Body::default()
        })
    }

    /// Returns the bytes of a request or an answer.
    pub(crate) fn encode(&self) -> Arc<[u8]> {
        let (mut header, mut bytes) = (Vec::new(), TAG.to_vec());
        encode_value(&self.header, &mut header).expect("a header has only strings and numbers");
        for part in [&header, self.continuation] {
            // A message has at most 16 MiB.
            bytes.extend((part.len() as u32).to_le_bytes());
            bytes.extend_from_slice(part);
        }
        bytes.extend_from_slice(self.message);
        bytes.into()
    }

    /// Returns the bytes of a dead letter without a deadline or a request. A job keeps its name, so it can be
    /// cancelled after a retry.
    pub(crate) fn for_retry(&self) -> Arc<[u8]> {
        if self.header.name.is_none() {
            return self.message.into();
        }
        let mut body = Body {
            message: self.message,
            ..Body::default()
        };
        body.header.name.clone_from(&self.header.name);
        body.encode()
    }

    /// Returns the continuation of a request with its outcome, or None if it has none or is damaged.
    pub(crate) fn fill(&self, result: Result<&[u8], &str>) -> Option<Vec<u8>> {
        continuation::fill(self.continuation, self.header.asker.as_ref()?.mark, result)
    }

    /// Returns the bytes of the answer to the request with this ID.
    pub(crate) fn answer(request: MessageId, message: &[u8]) -> Arc<[u8]> {
        let header = Header {
            answers: Some(request),
            ..Header::default()
        };
        Body {
            header,
            continuation: &[],
            message,
        }
        .encode()
    }

    /// Returns the name or the tag of the message's variant.
    pub(crate) fn variant(&self) -> &'a str {
        zctor_codec::tag_of(self.message).unwrap_or("?")
    }
}

fn split_part(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(u32::from_le_bytes(*length).try_into().ok()?)
}

/// Returns the name of the marker of the request with this ID. A user's timer with such a name is stored
/// with a second `#`.
pub(crate) fn marker(request: MessageId) -> Arc<str> {
    format!("{MARKER}{}", request.0).into()
}

/// Returns the key under which a job is stored. Each job has its own, so jobs spread over the worker's
/// shards, and none waits for another. The keys sort by time, so a sweep finds the oldest jobs first.
pub(crate) fn job_key(now: WallTime, id: MessageId) -> Arc<str> {
    format!("{:013}-{:016x}", now.0, id.0).into()
}

/// Returns the time in the key of the job with this ID, or None for another key.
pub(crate) fn time_of_job(key: &str, id: MessageId) -> Option<WallTime> {
    let (time, _) = key.split_once('-').filter(|_| is_job_key(key, id))?;
    time.parse().ok().map(WallTime)
}

/// Returns true if this is the key of the job with this ID.
pub(crate) fn is_job_key(key: &str, id: MessageId) -> bool {
    key.split_once('-')
        .is_some_and(|(_, own)| own.len() == 16 && i64::from_str_radix(own, 16) == Ok(id.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(header: &Header) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode_value(header, &mut bytes).unwrap();
        bytes
    }

    #[test]
    fn job_without_its_deadline_keeps_its_name() {
        let mut job = Body::parse(b"job");
        job.header.deadline = Some(WallTime(7));
        job.header.name = Some("a".to_owned());
        let bytes = job.for_retry();
        let letter = Body::parse(&bytes);
        assert!(letter.header.deadline.is_none());
        assert_eq!(letter.header.name, job.header.name);
        assert_eq!(letter.message, b"job");
    }

    #[test]
    fn known_headers_keep_their_bytes() {
        let plain = b"\x83\xa5asker\xc0\xa8deadline\xc0\xa7answers\xc0";
        assert_eq!(bytes(&Header::default()), plain);
        assert!(!decode_value::<Header>(plain).unwrap().is_tracked);
        let named = Header {
            deadline: Some(WallTime(7)),
            name: Some("a".to_owned()),
            is_tracked: true,
            ..Header::default()
        };
        assert_eq!(
            bytes(&named),
            b"\x85\xa5asker\xc0\xa8deadline\x07\xa7answers\xc0\xa4name\xa1a\xaais_tracked\xc3"
        );
    }
}
