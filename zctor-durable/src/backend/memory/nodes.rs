//! The fence rows and the shards of the database in memory.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use crate::backend::chores::Loss;
use crate::backend::records::Address;
use crate::backend::roster::{
    Applicant, Change, Contact, Joined, KindVersions, MAX_NODES, Member, Roster, SHARDS, ShardRow,
    Timeline, Unreached, VersionRecord,
};
use crate::backend::{Fence, FenceMove, Session, first_clock};
use crate::base::error::StoreError;
use crate::base::ids::{CommitNumber, Epoch, IdClock, NodeId, ProcessId};
use crate::base::time::{Millis, WallTime};
use crate::format::json::shard_of;

#[derive(Clone)]
struct NodeRow {
    member: Member,
    slot: u16,
    is_revoked: bool,
    revoked_at: Option<WallTime>,
    /// The commit number that a joining node has seen, and the time at which one first saw it.
    sighting: (CommitNumber, WallTime),
    unreached: Vec<ProcessId>,
}

#[derive(Clone, Default)]
pub(super) struct Nodes {
    /// The ID of a shared store, after its first join.
    store_id: Option<String>,
    pub(super) timeline: i64,
    rows: BTreeMap<NodeId, NodeRow>,
    shards: BTreeMap<Arc<str>, Vec<ShardRow>>,
    versions: BTreeMap<Arc<str>, KindVersions>,
}

impl Nodes {
    /// Revokes all fences, and adds one, as the one process of a file does.
    pub(super) fn take_over(&mut self, now: WallTime) -> Session {
        let follows_crash = self.live().next().is_some();
        self.rows.values_mut().for_each(|row| row.is_revoked = true);
        Session {
            follows_crash,
            ..self.add(
                NodeId(self.rows.len() as i64 + 1),
                0,
                Contact::default(),
                now,
            )
        }
    }

    pub(super) fn join(&mut self, applicant: Applicant) -> Result<Option<Joined>, StoreError> {
        let Applicant {
            node, contact, now, ..
        } = applicant;
        let store_id = self
            .store_id
            .get_or_insert_with(|| format!("memory{:x}", node.0));
        if applicant.store_id.is_some_and(|known| known != *store_id) {
            let other = "the simulated database has another store than at the start of this node";
            return Err(StoreError::configuration(other));
        }
        if applicant
            .timeline
            .is_some_and(|Timeline { number, mark, .. }| {
                self.timeline < number && self.fence(mark.node).number < mark.number
            })
        {
            return Err(StoreError::unavailable(
                "the simulated database is a former primary",
            ));
        }
        let holders = self.shards.values().flatten();
        let owners: HashSet<_> = holders.map(|holder| holder.node).collect();
        let patience = Millis::try_from(applicant.patience.as_millis()).unwrap_or(Millis::MAX);
        for (id, row) in &mut self.rows {
            if row.sighting.0 != row.member.number {
                row.sighting = (row.member.number, now);
            } else if now - row.sighting.1 >= patience && !owners.contains(id) {
                row.is_revoked = true;
            }
            row.is_revoked |= row.member.contact.process == contact.process;
        }
        self.date_revocations(now);
        let taken: HashSet<_> = self.live().map(|row| row.slot).collect();
        let free = (0..MAX_NODES as u16).find(|slot| !taken.contains(slot));
        Ok(free.map(|slot| Joined {
            session: self.add(node, slot, contact, now),
            place: String::new(),
            now,
        }))
    }

    pub(super) fn exchange_links(&mut self, node: NodeId, unreached: Vec<ProcessId>) -> Unreached {
        if let Some(row) = self.rows.get_mut(&node) {
            row.unreached = unreached;
        }
        let list = |row: &NodeRow| (row.member.node, row.unreached.clone());
        self.live().map(list).collect()
    }

    pub(super) fn record_version(&mut self, record: VersionRecord) {
        let versions = self.versions.entry(record.kind).or_default();
        versions.hosts.insert(record.node, record.version);
        for shard in record.shards.iter() {
            let highest = versions.shards.entry(shard).or_default();
            *highest = record.version.max(*highest);
        }
    }

    fn add(&mut self, node: NodeId, slot: u16, contact: Contact, now: WallTime) -> Session {
        let clock = first_clock(self.clock(), now);
        let member = Member {
            node,
            contact,
            number: CommitNumber::ZERO,
            moved_at: CommitNumber::ZERO,
            clock,
            kinds: Vec::new(),
        };
        let is_revoked = false;
        self.rows.insert(
            node,
            NodeRow {
                member,
                slot,
                is_revoked,
                revoked_at: None,
                sighting: (CommitNumber::ZERO, now),
                unreached: Vec::new(),
            },
        );
        Session {
            node,
            slot,
            clock,
            store_id: self.store_id.as_deref().unwrap_or("memory").to_owned(),
            follows_crash: false,
        }
    }

    fn live(&self) -> impl Iterator<Item = &NodeRow> {
        self.rows.values().filter(|row| !row.is_revoked)
    }

    fn clock(&self) -> IdClock {
        let clocks = self.rows.values().map(|row| row.member.clock);
        clocks.max().unwrap_or_default()
    }

    pub(super) fn fence(&self, node: NodeId) -> Fence {
        self.rows.get(&node).map_or(Fence::MISSING, |row| Fence {
            number: row.member.number,
            is_revoked: row.is_revoked,
        })
    }

    /// A process that has returned has a later row, which replaces the earlier one once it has the kind or has ended.
    fn lost_hosts(&self, kind: &Arc<str>) -> impl Iterator<Item = &NodeRow> {
        self.rows.values().filter(move |row| {
            let replaces = |later: &NodeRow| {
                later.member.contact.process == row.member.contact.process
                    && later.member.clock > row.member.clock
                    && (later.is_revoked || later.member.kinds.contains(kind))
            };
            row.is_revoked && row.member.kinds.contains(kind) && !self.rows.values().any(replaces)
        })
    }

    pub(super) fn last_lost_host(&self, kind: &Arc<str>) -> Option<IdClock> {
        self.lost_hosts(kind).map(|row| row.member.clock).max()
    }

    pub(super) fn last_loss(&self, kind: &Arc<str>, now: WallTime) -> Option<Loss> {
        let losses = self.lost_hosts(kind).map(|row| Loss {
            name: row.member.contact.name.clone(),
            age: now - row.revoked_at.unwrap_or(now),
        });
        losses.min_by_key(|loss| loss.age)
    }

    pub(super) fn date_revocations(&mut self, now: WallTime) {
        for row in self.rows.values_mut().filter(|row| row.is_revoked) {
            row.revoked_at.get_or_insert(now);
        }
    }

    /// Moves a fence. Returns false if it is not where `step` begins.
    pub(super) fn raise(&mut self, step: FenceMove) -> bool {
        let fence = self.fence(step.node);
        match self.rows.get_mut(&step.node) {
            Some(row) if step.begins_at(fence) => {
                (row.member.number, row.member.clock) = (step.to, step.clock.max(row.member.clock));
                true
            }
            _ => false,
        }
    }

    pub(super) fn beat(&mut self, step: FenceMove) -> bool {
        let fence = self.fence(step.node);
        let has_room = step.begins_at(fence) && fence.number < step.from.raised_by(step.slack);
        if has_room {
            self.own(step).member.number = fence.number.raised_by(1);
        }
        has_room
    }

    /// Applies a change of the commit `step`.
    pub(super) fn change(&mut self, step: FenceMove, change: &Change) {
        match change {
            Change::Beat => {}
            Change::Host(kinds) => self.own(step).member.kinds.clone_from(kinds),
            Change::Claim { kind, shard, epoch } => {
                let holder = *self.holder(kind, *shard);
                if holder.epoch == *epoch && self.fence(holder.node).is_revoked {
                    *self.holder(kind, *shard) = ShardRow {
                        node: step.node,
                        epoch: epoch.next(),
                    };
                }
                self.own(step).member.moved_at = step.to;
            }
            Change::Release { kind, shard } => {
                let holder = self.holder(kind, *shard);
                if holder.node == step.node {
                    holder.node = NodeId::NONE;
                }
                self.own(step).member.moved_at = step.to;
            }
            Change::Recorded => self.own(step).member.moved_at = step.to,
            Change::Revoke { node, number } => {
                if let Some(row) = self.rows.get_mut(node) {
                    row.is_revoked |= row.member.number == *number;
                }
            }
            Change::Leave => self.own(step).is_revoked = true,
        }
    }

    fn own(&mut self, step: FenceMove) -> &mut NodeRow {
        self.rows.get_mut(&step.node).expect("its fence was raised")
    }

    pub(super) fn shard_of(&self, address: &Address) -> ShardRow {
        let rows = self.shards.get(&address.kind);
        rows.map_or_else(ShardRow::default, |rows| {
            rows[usize::from(shard_of(&address.key))]
        })
    }

    pub(super) fn erase_shards(&mut self, kind: &str) -> usize {
        if let Some(versions) = self.versions.get_mut(kind) {
            versions.shards.clear();
        }
        self.shards.remove(kind).map_or(0, |rows| rows.len())
    }

    pub(super) fn is_shared(&self) -> bool {
        self.store_id.is_some()
    }

    /// Returns each shard of a kind. The one process of a store has them all, with its ID as their epoch.
    pub(super) fn shards_of(&self, kind: &str) -> impl Iterator<Item = (u8, ShardRow)> {
        let rows = self.shards.get(kind);
        let sole = NodeId(self.rows.len() as i64);
        let node = if self.is_shared() { NodeId::NONE } else { sole };
        let unlisted = ShardRow {
            node,
            epoch: Epoch::of_sole(node),
        };
        (0..=u8::MAX).map(move |shard| {
            (
                shard,
                rows.map_or(unlisted, |rows| rows[usize::from(shard)]),
            )
        })
    }

    fn holder(&mut self, kind: &Arc<str>, shard: u8) -> &mut ShardRow {
        let holders = self.shards.entry(Arc::clone(kind));
        &mut holders.or_insert_with(|| vec![ShardRow::default(); SHARDS])[usize::from(shard)]
    }

    pub(super) fn roster(&self, with_shards: bool) -> Roster {
        Roster {
            members: self.live().map(|row| row.member.clone()).collect(),
            shards: if with_shards {
                self.shards.clone()
            } else {
                BTreeMap::new()
            },
            versions: if with_shards {
                self.versions.clone()
            } else {
                BTreeMap::new()
            },
            clock: self.clock(),
            now: None,
            timeline: Some(self.timeline),
            system: None,
        }
    }
}
