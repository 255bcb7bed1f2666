//! Requests, log entries and responses as bytes: a version, and then postcard.
//!
//! Entries and outcomes are stored. So variants are only added at the end, and any other change
//! needs a new version beside this one.

use std::time::{Duration, SystemTime};

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

const VERSION: u8 = 1;

/// The tag at the start of the reason in [`Message::Undecodable`], and so in its
/// [`Outcome::Encoding`]. It tells a client that the command was not applied.
///
/// It is part of the format and must not change. Logs and snapshots store it, and a separate variant
/// would stop the replicas and clients that do not know that variant.
pub(crate) const UNDECODABLE: &str = "the leader cannot decode the command: ";

/// The largest encoded message.
pub(crate) const MAX_MESSAGE: usize = 1 << 20;

/// The largest encoded reply.
pub(crate) const MAX_REPLY: usize = 4 << 20;

/// The size after which a response takes no further outcome.
const RESPONSE_BYTES: usize = 1 << 20;

/// A session, known by the index and the seed of the entry that opened it. The seed tells it from
/// a session at the same index after a group was restored or founded again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct SessionId(pub(crate) u64, pub(crate) u64);

/// A client's request: an [`Operation`], or a list of queries.
#[derive(Serialize, Deserialize)]
pub(crate) struct Request<T> {
    /// The message limit of the client's node. [`fit`] expects this field first.
    pub(crate) limit: u64,
    /// The tag of the client's enum.
    pub(crate) protocol: String,
    pub(crate) body: T,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Operation {
    Open,
    Close(SessionId),
    Commands(Commands),
}

/// Commands with consecutive numbers. A session counts from 0.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Commands {
    pub(crate) session: SessionId,
    pub(crate) first: u64,
    /// The client needs no outcome below this number any more.
    pub(crate) received: u64,
    pub(crate) messages: Vec<Message>,
}

/// A message, or a placeholder that uses up its number.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    Encoded(Bytes),
    /// The client has given the message up.
    Withdrawn,
    /// The leader cannot decode the message, for this reason.
    Undecodable(String),
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Entry {
    /// The leader's time since the Unix epoch.
    pub(crate) nanos: u64,
    pub(crate) seed: u64,
    pub(crate) operation: Operation,
}

/// The result of one message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// There is no reply: it was a tell, or withdrawn.
    Done,
    /// The answer or the declared error.
    Reply(Bytes),
    /// The text of an error that is not declared.
    Rejected(String),
    /// The message cannot be decoded, or its reply cannot be encoded.
    Encoding(String),
    /// The outcome was dropped to save memory.
    Forgotten,
}

impl Outcome {
    /// Returns the memory that the outcome takes.
    pub(crate) fn size(&self) -> usize {
        size_of::<Outcome>()
            + match self {
                Outcome::Done | Outcome::Forgotten => 0,
                Outcome::Reply(bytes) => bytes.len(),
                Outcome::Rejected(text) | Outcome::Encoding(text) => text.len(),
            }
    }
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Response {
    Opened(SessionId),
    Closed,
    /// The outcomes of the first messages. The client asks again for the others.
    Outcomes(Vec<Outcome>),
    /// Earlier commands are missing, so this request has applied none.
    Gap,
    /// The session does not exist, so this request has applied nothing.
    Expired,
    /// The request is of another protocol or format, and was not proposed.
    Invalid(String),
    /// The replica has stopped.
    Halted,
}

impl Response {
    /// Takes as many outcomes as fit, and at least one.
    pub(crate) fn of(outcomes: impl Iterator<Item = Outcome>) -> Response {
        let (mut taken, mut size) = (Vec::new(), 0);
        for outcome in outcomes {
            size += outcome.size();
            taken.push(outcome);
            if size >= RESPONSE_BYTES {
                break;
            }
        }
        Response::Outcomes(taken)
    }
}

/// The most bytes that the network, the response and an outcome add to a reply.
const FRAMING: usize = 64;

/// Cuts the response to `request`, so that it is within the message limits of both nodes.
pub(crate) fn fit(response: Bytes, request: &[u8], own_limit: usize) -> Bytes {
    let theirs = postcard::from_bytes::<(u8, usize)>(request).map_or(own_limit, |(_, it)| it);
    let limit = theirs.min(own_limit).saturating_sub(FRAMING);
    if response.len() <= limit {
        return response;
    }
    let Ok(Response::Outcomes(mut outcomes)) = decode(&response) else {
        return response;
    };
    let mut size = 0;
    outcomes.retain(|outcome| {
        size += outcome.size();
        size <= limit
    });
    if outcomes.is_empty() {
        outcomes.push(Outcome::Encoding(format!(
            "the message was handled, but its reply does not fit into {limit} bytes; raise `message_limit` on both nodes"
        )));
    }
    encode(&Response::Outcomes(outcomes)).into()
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::serialize_with_flavor(value, vec![VERSION])
        .expect("postcard encodes all types of this format")
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match bytes {
        [VERSION, rest @ ..] => match postcard::take_from_bytes(rest) {
            Ok((value, [])) => Ok(value),
            _ => Err("it is malformed, or of a newer zctor-raft".to_owned()),
        },
        [other, ..] => Err(format!(
            "it has format {other}, and this zctor-raft reads format {VERSION}"
        )),
        [] => Err("it is empty".to_owned()),
    }
}

/// Returns the nanoseconds since the Unix epoch, within the years 1970 to 2554.
pub(super) fn to_nanos(time: SystemTime) -> u64 {
    let since = time
        .duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default();
    u64::try_from(since.as_nanos()).unwrap_or(u64::MAX)
}

pub(super) fn from_nanos(nanos: u64) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_nanos(nanos)
}
