//! Requests and responses, in postcard.
//!
//! Nodes of different releases exchange them: add variants at the end, and change none. A replica
//! answers a request that it cannot read with [`Response::Refused`].

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use zctor::actor;

use crate::storage::records::{EntryRecord, LogIdRecord, SnapshotMetaRecord, VoteRecord};
use crate::types::MemberId;

/// The actor through which a replica is reached. It takes bytes, so its fingerprint never changes.
#[actor(remote)]
pub(crate) enum RaftEndpoint {
    #[reply(Bytes, deferred)]
    Request(Bytes),
}

pub(crate) fn encode(value: &impl Serialize) -> Bytes {
    let bytes = postcard::serialize_with_flavor(value, Vec::with_capacity(128));
    bytes.expect("all lengths are known").into()
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    /// `group`: the only one that may answer, once the client knows it.
    Client {
        group: Option<u64>,
        call: Call,
    },
    Raft {
        group: u64,
        member: MemberId,
        rpc: Rpc,
    },
    Identify,
    /// Makes a replica without a group belong to this one, and asks for its identity.
    Enlist(Group),
    /// `is_repeated`: an earlier attempt may have taken effect.
    Change {
        group: u64,
        change: Change,
        is_repeated: bool,
    },
    /// Asks the leader for an index that covers all acknowledged commands.
    ReadIndex {
        group: u64,
    },
    /// Asks a voter whether it could win an election.
    CanLead {
        group: u64,
    },
    /// Asks a voter whether it could store a vote.
    TestDisk {
        group: u64,
        member: MemberId,
    },
    /// Tells a member what the sender can decode, and asks what that member can.
    Announce {
        group: u64,
        from: MemberId,
        to: MemberId,
        vocabulary: Bytes,
    },
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Response {
    /// The replica is not the addressee, or cannot serve the request now.
    Refused,
    Done,
    Client {
        group: u64,
        result: Result<Bytes, CallError>,
    },
    Conflict,
    /// The replica's vote: a higher one than that of an append, or its vote after a snapshot.
    Vote(VoteRecord),
    Ballot {
        vote: VoteRecord,
        is_granted: bool,
        last: Option<LogIdRecord>,
    },
    Identity(Identity),
    Unchanged(Unchanged),
    Index(u64),
    /// The answer to `CanLead` and `TestDisk`.
    Fit(bool),
    Vocabulary(Bytes),
}

/// A request of a client, in the format of `machine/`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Call {
    Propose(Bytes),
    Query(Bytes),
    StaleQuery(Bytes),
    /// A proposal or query for a leader that the client does not reach. A follower passes it on.
    Relay {
        leader: String,
        is_query: bool,
        request: Bytes,
    },
}

impl Call {
    /// Returns a proposal or query as one that a follower passes on to `leader`.
    pub(crate) fn relayed_to(self, leader: &str) -> Call {
        let (is_query, request) = match self {
            Call::Propose(request) => (false, request),
            Call::Query(request) => (true, request),
            other => return other,
        };
        Call::Relay {
            leader: leader.to_owned(),
            is_query,
            request,
        }
    }

    /// Returns the call itself, and the leader to which it is to be passed on.
    pub(crate) fn unwrapped(self) -> (Call, Option<String>) {
        match self {
            Call::Relay {
                leader,
                is_query,
                request,
            } => {
                let call = if is_query { Call::Query } else { Call::Propose };
                (call(request), Some(leader))
            }
            other => (other, None),
        }
    }
}

/// The failure of a [`Call`]. Only after `Unknown` can it be in the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum CallError {
    /// With the node of the leader, if that is known.
    NotLeader(Option<String>),
    NotSent,
    DiskFull,
    /// With the answer of the state machine's gate.
    Refused(Bytes),
    Unknown,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Rpc {
    Append(Append),
    /// An append without entries, whose answer confirms only the leader and waits for no disk.
    Heartbeat(Append),
    Vote {
        vote: VoteRecord,
        last: Option<LogIdRecord>,
        is_pre_vote: bool,
        is_transfer: bool,
    },
    Transfer {
        from: VoteRecord,
        to: MemberId,
        last: Option<LogIdRecord>,
    },
    SnapshotPart {
        vote: VoteRecord,
        transfer: u64,
        offset: u64,
        bytes: Bytes,
    },
    SnapshotEnd {
        vote: VoteRecord,
        transfer: u64,
        meta: SnapshotMetaRecord,
        checksum: u32,
    },
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Append {
    pub(crate) vote: VoteRecord,
    pub(crate) previous: Option<LogIdRecord>,
    pub(crate) committed: Option<LogIdRecord>,
    pub(crate) entries: Vec<EntryRecord>,
}

/// The origin of a group, which each member also stores in this form.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Group {
    pub(crate) id: u64,
    pub(crate) founders: BTreeMap<MemberId, String>,
    /// The checksum of the data and last index of the backup from which the group began.
    pub(crate) backup: Option<u32>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) member: MemberId,
    pub(crate) group: Option<Group>,
    /// The first voters and the backup of the replica's configuration.
    pub(crate) first_voters: BTreeSet<String>,
    pub(crate) backup: Option<u32>,
    /// The digest of the initial state, on a first voter that has started without a group.
    pub(crate) initial: Option<u64>,
    /// The committed members, and the index of their entry. Without a group, they are the founders of an earlier
    /// group that this voter has seen.
    pub(crate) members: BTreeMap<MemberId, String>,
    pub(crate) members_index: u64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Change {
    AddLearner(String),
    Promote(String),
    Remove(String),
    Replace { old: String, new: String },
    TransferLeadership(String),
}

/// The reason why a [`Change`] is not complete.
#[derive(Serialize, Deserialize)]
pub(crate) enum Unchanged {
    /// Another attempt can succeed.
    NotYet(String),
    NotMember(String),
    Invalid(String),
}
