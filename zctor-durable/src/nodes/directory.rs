//! [`Directory`]: the owner of each shard, as a node has last read it. It may be out of date, so the
//! owner checks each call against the shards that it really has.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::backend::roster::{KindVersions, Member, SHARDS, ShardRow};
use crate::base::ids::{Epoch, NodeId};

#[derive(Default)]
pub(super) struct Directory {
    /// In the order of `node`.
    pub(super) members: Vec<Member>,
    pub(super) shards: Arc<BTreeMap<Arc<str>, Vec<ShardRow>>>,
    /// None if another node has sent this directory.
    pub(super) versions: Option<Arc<BTreeMap<Arc<str>, KindVersions>>>,
    /// The number of all claims so far. Two nodes that have the same number go by the same owners.
    pub(super) claims: i64,
}

impl Directory {
    pub(super) fn new(
        members: Vec<Member>,
        shards: Arc<BTreeMap<Arc<str>, Vec<ShardRow>>>,
    ) -> Directory {
        let epochs = shards.values().flatten().map(|row| row.epoch.0);
        let claims = epochs.fold(0, i64::wrapping_add);
        Directory {
            members,
            shards,
            versions: None,
            claims,
        }
    }

    pub(super) fn member(&self, node: NodeId) -> Option<&Member> {
        let place = self.members.binary_search_by_key(&node, |it| it.node);
        self.members.get(place.ok()?)
    }

    pub(super) fn holder(&self, kind: &str, shard: u8) -> ShardRow {
        let holders = self.shards.get(kind);
        let holder = holders.and_then(|holders| holders.get(usize::from(shard)));
        holder.copied().unwrap_or_default()
    }

    /// Returns the live owner of a shard, and the epoch of its claim.
    pub(super) fn owner(&self, kind: &str, shard: u8) -> Option<(&Member, Epoch)> {
        let holder = self.holder(kind, shard);
        Some((self.member(holder.node)?, holder.epoch))
    }

    pub(super) fn owners(&self, kind: &str) -> [Option<NodeId>; SHARDS] {
        std::array::from_fn(|shard| Some(self.owner(kind, shard as u8)?.0.node))
    }

    /// Returns the members that take shards of a kind.
    pub(super) fn hosts(&self, kind: &str) -> impl Iterator<Item = &Member> {
        let hosts = move |member: &&Member| member.kinds.iter().any(|it| **it == *kind);
        self.members.iter().filter(hosts)
    }

    /// Returns true if both have the same members, with the same kinds, shards and versions.
    pub(super) fn has_same_roles(&self, other: &Directory) -> bool {
        fn role(member: &Member) -> (NodeId, &[Arc<str>]) {
            (member.node, &member.kinds)
        }
        self.shards == other.shards
            && self.versions == other.versions
            && self
                .members
                .iter()
                .map(role)
                .eq(other.members.iter().map(role))
    }

    pub(super) fn has_shards(&self, node: NodeId) -> bool {
        self.shards.values().flatten().any(|it| it.node == node)
    }

    /// Returns true if no shard can have moved between this directory and one with these members.
    pub(super) fn is_current(&self, members: &[Member]) -> bool {
        let mark = |member: &Member| (member.node, member.moved_at);
        self.members.iter().map(mark).eq(members.iter().map(mark))
    }
}
