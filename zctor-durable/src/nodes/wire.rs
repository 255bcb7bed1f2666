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
    /// Tells to the receiver's shards of this kind were stored. Earlier releases neither send nor read
    /// the notice, and sweep instead.
    Look {
        kind: String,
        notice: Option<Notice>,
    },
    /// The sender has changed the roster.
    Review,
    /// None while the receiver does not serve. Nodes that know this variant have a `witness_name`.
    #[reply(Option<Standing>)]
    Standing { asker: NodeId },
    #[reply(Listing)]
    Directory,
    /// None if the receiver does not have the session. Earlier releases do not know this variant.
    #[reply(Option<Updates>, deferred)]
    Watch { session: u64, exchange: Exchange },
    /// Runs only under this claim of the key's shard. Earlier releases do not know this variant.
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
    /// True if the sender can decode the answers that have the code of an `ErrorKind`.
    #[serde(default)]
    pub(super) knows_codes: bool,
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
        }
    }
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
    /// Like `Rejected` and `Unavailable`, with the code of an `ErrorKind`.
    RejectedAs(u8, String),
    UnavailableAs(u8, String),
}

impl Answer {
    /// Returns the most precise answer that the sender of the request can decode.
    pub(super) fn of(miss: Miss, knows_codes: bool) -> Answer {
        match miss {
            Miss::Final(RouteError::Rejected(reason), kind) if knows_codes => {
                Answer::RejectedAs(kind.code(), reason)
            }
            Miss::Final(RouteError::Unavailable(reason), kind) if knows_codes => {
                Answer::UnavailableAs(kind.code(), reason)
            }
            Miss::Retryable(reason) => Answer::Passing(reason),
            Miss::Final(RouteError::Unavailable(reason), _) => Answer::Unavailable(reason),
            Miss::Unknown(reason) => Answer::Unknown(reason),
            Miss::Final(RouteError::Rejected(reason), _) => Answer::Rejected(reason),
            Miss::Final(RouteError::MessageEncoding(reason), _) => Answer::BadMessage(reason),
            Miss::Final(RouteError::Encoding(reason), _) => Answer::BadReply(reason),
            Miss::Final(other, _) => Answer::Unknown(other.to_string()),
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
            Answer::Unavailable(reason) => Miss::of(RouteError::Unavailable(reason)),
            Answer::Rejected(reason) if is_reused_id(&reason) => {
                Miss::Final(RouteError::Rejected(reason), ErrorKind::ReusedId)
            }
            Answer::Rejected(reason) => Miss::of(RouteError::Rejected(reason)),
            Answer::BadMessage(reason) => Miss::of(RouteError::MessageEncoding(reason)),
            Answer::BadReply(reason) => Miss::of(RouteError::Encoding(reason)),
            Answer::RejectedAs(code, reason) => coded(RouteError::Rejected(reason), code),
            Answer::UnavailableAs(code, reason) => coded(RouteError::Unavailable(reason), code),
        })
    }
}

/// Recognizes the answer of releases up to 0.1.3, which send no codes. Their text cannot change any more.
fn is_reused_id(reason: &str) -> bool {
    reason.starts_with("the ID \"") && reason.contains("\" was used for another message; ")
}
