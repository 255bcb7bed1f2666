//! The messages between the nodes of a store. Nodes of different releases exchange them, so add
//! variants and optional fields only.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use zctor::actor;
use zctor::extend::RouteError;
use zctor_cluster::ClusterEvent;

use super::copies::Rank;
use super::directory::Directory;
use crate::backend::records::Address;
use crate::backend::roster::{Contact, Member, ShardRow};
use crate::backend::seen::Watermark;
use crate::base::error::ErrorKind;
use crate::base::ids::{Claim, CommitNumber, Epoch, IdClock, MessageId, NodeId, ProcessId};
use crate::engine::call::route::Miss;
use crate::format::json::fnv;
use crate::ops::admin::repair::order::{Repair, Repaired};
use crate::watch::protocol::{Exchange, Updates};

#[actor(remote, evolvable)]
#[tag("zctor-durable")]
pub(super) enum Gateway {
    #[reply(Answer, deferred)]
    Call { request: Request },
    /// Tells to the receiver's shards of this kind were stored. Without a notice, the receiver sweeps.
    Look {
        kind: String,
        notice: Option<Notice>,
    },
    /// The sender has changed the roster.
    Review,
    /// None while the receiver does not serve.
    #[reply(Option<Standing>)]
    Standing { asker: NodeId },
    #[reply(Listing)]
    Directory,
    /// None if the receiver does not have the session.
    #[reply(Option<Updates>, deferred)]
    Watch { session: u64, exchange: Exchange },
    /// Runs only under this claim of the key's shard.
    #[reply(Result<Repaired, String>, deferred)]
    Repair {
        kind: String,
        key: String,
        claim: Claim,
        repair: Repair,
    },
    #[internal]
    Noticed(ClusterEvent),
}

/// Returns the name under which a process has its gateway in the cluster.
pub(super) fn gateway_name(process: ProcessId) -> String {
    format!("zctor-durable/{:x}", process.0)
}

/// Returns a second name of a node's gateway, which needs no row of that node to be found.
pub(super) fn witness_name(store_id: &str, node: &str) -> String {
    // A hash, because a node's name can be as long as the longest name of an actor.
    let hash = fnv(store_id.bytes().chain([0]).chain(node.bytes()));
    format!("zctor-durable/witness/{hash:x}")
}

/// The lanes that have new tells: see `notices.rs`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Notice {
    /// The sender's fence row.
    pub(super) node: NodeId,
    pub(super) serial: u64,
    /// All of the sender's tells to the receiver up to this clock have been announced.
    pub(super) clock: IdClock,
    /// The `claims` of the directory in which the sender has looked up the receivers of its notices.
    pub(super) claims: i64,
    /// The key, the sender, and the ID of the first new tell.
    pub(super) lanes: Vec<(String, String, MessageId)>,
    /// The tells of some of the lanes, in the same order.
    pub(super) offers: Vec<OfferedLane>,
}

/// See `delivery/offers.rs`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct OfferedLane {
    /// The receiver's fence row, and the epoch of the shard.
    pub(super) claim: Claim,
    pub(super) after: MessageId,
    /// The ID and the body of each tell.
    pub(super) tells: Vec<(MessageId, Bytes)>,
}

/// The last commit of a node that was answered.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Standing {
    pub(super) process: ProcessId,
    pub(super) node: NodeId,
    pub(super) number: CommitNumber,
    /// True if its roster has the fence of the node that asks.
    pub(super) lists_asker: bool,
    pub(super) rank: Rank,
    pub(super) place: String,
}

/// The answer of the node with this name.
pub(super) struct Report {
    pub(super) name: String,
    pub(super) gateway: GatewayHandle,
    pub(super) standing: Standing,
}

impl Standing {
    pub(super) fn mark(&self) -> Watermark {
        let (node, number) = (self.node, self.number);
        Watermark { node, number }
    }
}

/// The part of a [`Directory`] that routes calls.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Listing {
    members: Vec<ListedMember>,
    /// For each kind, the node and the epoch of each shard.
    shards: Vec<(String, Vec<Claim>)>,
}

#[derive(Debug, Serialize, Deserialize)]
struct ListedMember {
    node: NodeId,
    process: ProcessId,
    name: String,
    address: String,
    host: String,
    kinds: Vec<String>,
}

impl From<&Directory> for Listing {
    fn from(directory: &Directory) -> Listing {
        let members = directory.members.iter().map(|member| ListedMember {
            node: member.node,
            process: member.contact.process,
            name: member.contact.name.clone(),
            address: member.contact.address.clone(),
            host: member.contact.host.clone(),
            kinds: member.kinds.iter().map(|kind| kind.to_string()).collect(),
        });
        let shards = directory.shards.iter().map(|(kind, holders)| {
            let holders = holders.iter().map(|holder| (holder.node, holder.epoch));
            (kind.to_string(), holders.collect())
        });
        Listing {
            members: members.collect(),
            shards: shards.collect(),
        }
    }
}

impl From<Listing> for Directory {
    fn from(listing: Listing) -> Directory {
        let members = listing.members.into_iter().map(|member| Member {
            node: member.node,
            contact: Contact {
                process: member.process,
                name: member.name,
                address: member.address,
                host: member.host,
            },
            kinds: member.kinds.into_iter().map(Arc::from).collect(),
            // A listing lacks these three numbers. Their placeholders match no real row, so no decision rests on
            // them, and the shard manager reads the shards again.
            number: CommitNumber::MISSING,
            moved_at: CommitNumber::MISSING,
            clock: IdClock(-1),
        });
        let shards = listing.shards.into_iter().map(|(kind, holders)| {
            let holders = holders
                .into_iter()
                .map(|(node, epoch)| ShardRow { node, epoch });
            (kind.into(), holders.collect())
        });
        Directory::new(members.collect(), Arc::new(shards.collect()))
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) kind: String,
    pub(super) key: String,
    /// With the epoch, the one tenure under which it may be handled, so it cannot be applied after its
    /// repetition on the next owner. On the same owner a repetition comes second, because it follows
    /// the end of a session, and a cluster handles no frame of a session that has ended.
    pub(super) node: NodeId,
    pub(super) epoch: Epoch,
    pub(super) id: Option<String>,
    pub(super) is_id_automatic: bool,
    /// The milliseconds since an attempt of unknown outcome was sent.
    pub(super) doubt: Option<u64>,
    pub(super) body: Bytes,
    /// Always true. It asks for `RejectedAs` and `UnavailableAs`, which a receiver need not send without it.
    pub(super) knows_codes: bool,
    /// True if no caller gets the reply, so that the owner must keep a refusal.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_tell: bool,
}

impl Request {
    /// A first attempt without an ID.
    pub(super) fn new(to: &Address, (node, epoch): Claim, body: Bytes) -> Request {
        Request {
            kind: to.kind.to_string(),
            key: to.key.to_string(),
            node,
            epoch,
            id: None,
            is_id_automatic: false,
            doubt: None,
            body,
            knows_codes: true,
            is_tell: false,
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Answer {
    Reply(Bytes),
    Passing(String),
    Unknown(String),
    BadMessage(String),
    BadReply(String),
    /// These two have the code of an `ErrorKind`.
    RejectedAs(u8, String),
    UnavailableAs(u8, String),
}

impl Answer {
    pub(super) fn of(miss: Miss) -> Answer {
        match miss {
            Miss::Retryable(reason) => Answer::Passing(reason),
            Miss::Unknown(reason) => Answer::Unknown(reason),
            Miss::Final(error, kind) => match error {
                RouteError::Rejected(reason) => Answer::RejectedAs(kind.code(), reason),
                RouteError::Unavailable(reason) => Answer::UnavailableAs(kind.code(), reason),
                RouteError::MessageEncoding(reason) => Answer::BadMessage(reason),
                RouteError::Encoding(reason) => Answer::BadReply(reason),
                other => Answer::Unknown(other.to_string()),
            },
        }
    }

    pub(super) fn into_result(self) -> Result<Bytes, Miss> {
        let coded = |error, code| match ErrorKind::from_code(code) {
            Some(kind) => Miss::Final(error, kind),
            None => Miss::of(error),
        };
        Err(match self {
            Answer::Reply(reply) => return Ok(reply),
            Answer::Passing(reason) => Miss::Retryable(reason),
            Answer::Unknown(reason) => Miss::Unknown(reason),
            Answer::BadMessage(reason) => Miss::of(RouteError::MessageEncoding(reason)),
            Answer::BadReply(reason) => Miss::of(RouteError::Encoding(reason)),
            Answer::RejectedAs(code, reason) => coded(RouteError::Rejected(reason), code),
            Answer::UnavailableAs(code, reason) => coded(RouteError::Unavailable(reason), code),
        })
    }
}

#[cfg(test)]
mod tests {
    use zctor_codec::{decode_value, encode_value};

    use super::*;

    fn bytes(value: &impl Serialize) -> Vec<u8> {
        let mut bytes = Vec::new();
        encode_value(value, &mut bytes).unwrap();
        bytes
    }

    #[test]
    fn request_keeps_its_bytes() {
        let known =
            b"\x89\xa4kind\xa1K\xa3key\xa1k\xa4node\x07\xa5epoch\x02\xa2id\xc0\xafis_id_automatic\xc2\
            \xa5doubt\xc0\xa4body\xc4\x01m\xabknows_codes\xc3";
        let claim = (NodeId(7), Epoch(2));
        let request = Request::new(&Address::new("K", "k"), claim, "m".into());
        assert_eq!(bytes(&request), known);
        assert_eq!(bytes(&decode_value::<Request>(known).unwrap()), known);
    }

    #[test]
    fn answers_keep_their_bytes_and_their_kinds() {
        let why = || "x".to_owned();
        let cases: [(Result<Bytes, Miss>, &[u8]); 7] = [
            (Ok("x".into()), b"\x81\xa5Reply\xc4\x01x"),
            (Err(Miss::Retryable(why())), b"\x81\xa7Passing\xa1x"),
            (Err(Miss::Unknown(why())), b"\x81\xa7Unknown\xa1x"),
            (
                Err(Miss::of(RouteError::MessageEncoding(why()))),
                b"\x81\xaaBadMessage\xa1x",
            ),
            (
                Err(Miss::of(RouteError::Encoding(why()))),
                b"\x81\xa8BadReply\xa1x",
            ),
            (
                Err(Miss::Final(
                    RouteError::Rejected(why()),
                    ErrorKind::ReusedId,
                )),
                b"\x81\xaaRejectedAs\x92\x03\xa1x",
            ),
            (
                Err(Miss::Final(
                    RouteError::Unavailable(why()),
                    ErrorKind::Unreadable,
                )),
                b"\x81\xadUnavailableAs\x92\x07\xa1x",
            ),
        ];
        let encode =
            |result: Result<Bytes, Miss>| bytes(&result.map_or_else(Answer::of, Answer::Reply));
        for (result, known) in cases {
            assert_eq!(encode(result), known);
            let received = decode_value::<Answer>(known).unwrap().into_result();
            assert_eq!(encode(received), known);
        }
    }
}
