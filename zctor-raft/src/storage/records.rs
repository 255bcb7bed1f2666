//! The stored types, and their encoding.
//!
//! postcard encodes fields and variants by position. A change to a type here needs a new
//! `FORMAT`, and code that still reads the old one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use bytes::Bytes;
use openraft::EntryPayload;
use openraft::type_config::alias::CommittedLeaderIdOf;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::error::{Result, StorageError};
use crate::types::{
    Entry, LogId, Membership, Payload, SnapshotMeta, StoredMembership, Types, Vote,
};

/// The newest version of the format, which directories have.
pub(super) const FORMAT: u32 = 2;
/// The most bytes that a header can have.
pub(super) const MAX_HEADER: usize = 1 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LogIdRecord {
    pub(crate) term: u64,
    pub(crate) index: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VoteRecord {
    term: u64,
    member: u64,
    elected: bool,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct EntryRecord {
    pub(crate) id: LogIdRecord,
    content: Content,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
enum Content {
    Blank,
    Payload(Bytes),
    Members(Members),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Members {
    /// One set, or two during a change.
    voters: Vec<BTreeSet<u64>>,
    nodes: BTreeMap<u64, String>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct SnapshotMetaRecord {
    pub(crate) last: Option<LogIdRecord>,
    members_since: Option<LogIdRecord>,
    members: Members,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct SnapshotFileRecord {
    pub(super) number: u64,
    pub(super) len: u64,
    pub(super) checksum: u32,
}

/// The record that each commit writes beside its entries.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct State {
    pub(super) member: u64,
    /// The number of commits, to the journal or the database.
    pub(super) commit: u64,
    pub(super) group: Option<Bytes>,
    pub(super) vote: Option<VoteRecord>,
    pub(super) purged: Option<LogIdRecord>,
    pub(super) committed: Option<LogIdRecord>,
    /// The last entry, or `purged` if the log is empty.
    pub(super) last: Option<LogIdRecord>,
    pub(super) snapshot: Option<(SnapshotMetaRecord, SnapshotFileRecord)>,
}

/// A change of the log, as the journal stores it.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Change {
    Append(EntryRecord),
    RemoveFrom(u64),
}

impl Change {
    /// Returns the size of the entry that the change adds.
    pub(super) fn size(&self) -> u64 {
        match self {
            Self::Append(entry) => entry.size(),
            Self::RemoveFrom(_) => 0,
        }
    }
}

/// Returns the index that follows an entry.
pub(super) fn after(id: Option<LogIdRecord>) -> u64 {
    id.map_or(0, |id| id.index.saturating_add(1))
}

impl EntryRecord {
    /// Returns an upper bound of the encoded size.
    pub(super) fn size(&self) -> u64 {
        let content = match &self.content {
            Content::Blank => 0,
            Content::Payload(bytes) => bytes.len(),
            Content::Members(members) => members.nodes.values().map(|name| name.len() + 40).sum(),
        };
        content as u64 + 32
    }

    /// Copies the payload, whose buffer may be twice as large.
    pub(super) fn shrink_to_fit(&mut self) {
        if let Content::Payload(bytes) = &mut self.content {
            *bytes = Bytes::copy_from_slice(bytes);
        }
    }
}

/// Encodes a record, and appends its checksum.
pub(super) fn seal(record: &impl Serialize) -> Vec<u8> {
    let mut bytes = postcard::to_vec(record).expect("postcard encodes all stored types");
    bytes.extend(crc32fast::hash(&bytes).to_le_bytes());
    bytes
}

/// Decodes the record at the start of `bytes`, and returns the rest too. `None` if it is damaged.
pub(super) fn unseal<T: DeserializeOwned>(bytes: &[u8]) -> Option<(T, &[u8])> {
    let (record, rest) = postcard::take_from_bytes(bytes).ok()?;
    let checksum = crc32fast::hash(&bytes[..bytes.len() - rest.len()]);
    Some((record, rest.strip_prefix(&checksum.to_le_bytes())?))
}

/// Encodes the start of a file: a line with its kind, the format, and a record.
pub(super) fn header(kind: &str, format: u32, record: &impl Serialize) -> Vec<u8> {
    [format!("{kind}\n").into(), seal(&format), seal(record)].concat()
}

/// Decodes a `header`, and returns its format and its length too.
pub(super) fn parse_header<T: DeserializeOwned>(
    kind: &str,
    bytes: &[u8],
    path: &Path,
) -> Result<(T, u32, usize)> {
    let damaged = || StorageError::corrupt(path, "its header is damaged");
    let rest = bytes
        .strip_prefix(format!("{kind}\n").as_bytes())
        .ok_or_else(|| StorageError::corrupt(path, format!("it is not a {kind}")))?;
    let (found, rest) = unseal(rest).ok_or_else(damaged)?;
    if found > FORMAT {
        return Err(StorageError::NewerFormat {
            path: path.into(),
            found,
            supported: FORMAT,
        });
    }
    let (record, rest) = unseal(rest).ok_or_else(damaged)?;
    Ok((record, found, bytes.len() - rest.len()))
}

impl From<LogId> for LogIdRecord {
    fn from(id: LogId) -> Self {
        Self {
            term: id.leader_id.term,
            index: id.index,
        }
    }
}

impl From<LogIdRecord> for LogId {
    fn from(id: LogIdRecord) -> Self {
        Self::new(CommittedLeaderIdOf::<Types>::new(id.term), id.index)
    }
}

impl From<Vote> for VoteRecord {
    fn from(vote: Vote) -> Self {
        Self {
            term: vote.leader_id.term,
            member: vote.leader_id.voted_for,
            elected: vote.committed,
        }
    }
}

impl From<VoteRecord> for Vote {
    fn from(vote: VoteRecord) -> Self {
        match vote.elected {
            true => Self::new_committed(vote.term, vote.member),
            false => Self::new(vote.term, vote.member),
        }
    }
}

impl Members {
    fn of(membership: &Membership) -> Self {
        Self {
            voters: membership.get_joint_config().clone(),
            nodes: membership
                .nodes()
                .map(|(id, name)| (*id, name.clone()))
                .collect(),
        }
    }

    fn membership(self) -> Membership {
        // `new` refuses an empty set of voters, which has no names to keep.
        Membership::new(self.voters.clone(), self.nodes.clone())
            .unwrap_or_else(|_| Membership::new_with_defaults(self.voters, self.nodes.into_keys()))
    }
}

impl From<Entry> for EntryRecord {
    fn from(entry: Entry) -> Self {
        let content = match entry.payload {
            EntryPayload::Blank => Content::Blank,
            EntryPayload::Normal(payload) => Content::Payload(payload.0),
            EntryPayload::Membership(membership) => Content::Members(Members::of(&membership)),
        };
        Self {
            id: entry.log_id.into(),
            content,
        }
    }
}

impl From<EntryRecord> for Entry {
    fn from(entry: EntryRecord) -> Self {
        let payload = match entry.content {
            Content::Blank => EntryPayload::Blank,
            Content::Payload(bytes) => EntryPayload::Normal(Payload(bytes)),
            Content::Members(members) => EntryPayload::Membership(members.membership()),
        };
        Self {
            log_id: entry.id.into(),
            payload,
        }
    }
}

impl From<SnapshotMeta> for SnapshotMetaRecord {
    fn from(meta: SnapshotMeta) -> Self {
        Self {
            last: meta.last_log_id.map(Into::into),
            members_since: meta.last_membership.log_id().map(Into::into),
            members: Members::of(meta.last_membership.membership()),
        }
    }
}

impl From<SnapshotMetaRecord> for SnapshotMeta {
    fn from(meta: SnapshotMetaRecord) -> Self {
        let since = meta.members_since.map(Into::into);
        Self {
            last_log_id: meta.last.map(Into::into),
            last_membership: StoredMembership::new(since, meta.members.membership()),
        }
    }
}
