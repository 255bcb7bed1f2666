//! The messages between the nodes of a store. Nodes of different releases exchange them, so add
//! variants and optional fields only.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use zctor::actor;
use zctor::extend::RouteError;
use zctor_cluster::ClusterEvent;

use crate::engine::call::Miss;

#[actor(remote, evolvable)]
#[tag("zctor-durable")]
pub(super) enum Gateway {
    #[reply(Answer, deferred)]
    Call { request: Request },
    /// Tells to the receiver's shards of this kind were stored.
    Look { kind: String },
    /// The sender has changed the roster.
    Review,
    #[internal]
    Noticed(ClusterEvent),
}

/// Returns the name under which a process has its gateway in the cluster.
pub(super) fn gateway_name(process: i64) -> String {
    format!("zctor-durable/{process:x}")
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) kind: String,
    pub(super) key: String,
    /// With the epoch, the one tenure under which it may be handled, so it cannot be applied after its
    /// repetition on the next owner. On the same owner a repetition comes second, because it follows
    /// the end of a session, and a cluster handles no frame of a session that has ended.
    pub(super) node: i64,
    pub(super) epoch: i64,
    pub(super) id: Option<String>,
    pub(super) is_id_automatic: bool,
    /// The milliseconds since an attempt of unknown outcome was sent.
    pub(super) doubt: Option<u64>,
    pub(super) body: Bytes,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Answer {
    Reply(Bytes),
    Passing(String),
    Unavailable(String),
    Unknown(String),
    Rejected(String),
    BadMessage(String),
    BadReply(String),
}

impl From<Miss> for Answer {
    fn from(miss: Miss) -> Answer {
        match miss {
            Miss::Passing(reason) => Answer::Passing(reason),
            Miss::Final(RouteError::Unavailable(reason)) => Answer::Unavailable(reason),
            Miss::Final(RouteError::OutcomeUnknown(reason)) => Answer::Unknown(reason),
            Miss::Final(RouteError::Rejected(reason)) => Answer::Rejected(reason),
            Miss::Final(RouteError::MessageEncoding(reason)) => Answer::BadMessage(reason),
            Miss::Final(RouteError::Encoding(reason)) => Answer::BadReply(reason),
            Miss::Final(other) => Answer::Unknown(other.to_string()),
        }
    }
}

impl Answer {
    pub(super) fn into_result(self) -> Result<Bytes, Miss> {
        Err(Miss::Final(match self {
            Answer::Reply(reply) => return Ok(reply),
            Answer::Passing(reason) => return Err(Miss::Passing(reason)),
            Answer::Unavailable(reason) => RouteError::Unavailable(reason),
            Answer::Unknown(reason) => RouteError::OutcomeUnknown(reason),
            Answer::Rejected(reason) => RouteError::Rejected(reason),
            Answer::BadMessage(reason) => RouteError::MessageEncoding(reason),
            Answer::BadReply(reason) => RouteError::Encoding(reason),
        }))
    }
}
