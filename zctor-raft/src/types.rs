//! The types with which openraft is compiled, once, over bytes.

use std::fmt;

use bytes::Bytes;
use openraft::type_config::alias;

/// The random id of a member's storage. A node with a new disk is another member.
pub(crate) type MemberId = u64;

/// The content of a log entry, in the format of `machine/`.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Payload(pub(crate) Bytes);

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

openraft::declare_raft_types!(
    /// The configuration of openraft: standard Raft, with one leader for each term.
    /// `Node` is the name of a member's node.
    pub(crate) Types:
        D = Payload,
        R = Bytes,
        NodeId = MemberId,
        Node = String,
        LeaderId = openraft::impls::leader_id_std::LeaderId<u64, MemberId>,
        AsyncRuntime = crate::runtime::Runtime,
);

pub(crate) type Entry = alias::EntryOf<Types>;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Membership = openraft::Membership<MemberId, String>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(crate) type StoredMembership = alias::StoredMembershipOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;
