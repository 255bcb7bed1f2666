//! The group to which a replica belongs.
//!
//! The first voters exchange the random ids of their storage, and each derives the same group from
//! them. A node whose disk was wiped has another id, so it neither votes a second time nor founds a
//! second group while another first voter has its data.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::join_all;
use openraft::EntryPayload;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt};
use openraft::vote::leader_id_std::CommittedLeaderId;

use super::ReplicaError;
use super::member::{Member, Topic};
use super::status::index_of;
use crate::network::wire::{Group, Identity, Request, Response, encode};
use crate::runtime::sleep;
use crate::storage::{Store, StoredSnapshot};
use crate::types::{Entry, LogId, Membership, SnapshotMeta, StoredMembership};

const FORMAT: u8 = 1;
/// The indexes that a restored group skips. Sessions are named by indexes, and the old group has
/// used more of them after its backup.
const RESTORE_GAP: u64 = 1 << 40;

pub(super) type Backup = (SnapshotMeta, StoredSnapshot);
type Identities = BTreeMap<String, Identity>;

pub(super) fn stored(store: &Store) -> Result<Option<Group>, ReplicaError> {
    match store.group().map(|bytes| postcard::from_bytes(&bytes)) {
        None => Ok(None),
        Some(Ok((FORMAT, group))) => Ok(Some(group)),
        Some(_) => Err(ReplicaError::Config(
            "the storage was written by a later release: upgrade zctor-raft".to_owned(),
        )),
    }
}

/// Returns the group of a first voter, or the reason why it has to wait.
fn derive(node: &str, own: &Identity, others: &Identities) -> Result<Group, String> {
    let groups = || others.values().filter_map(|it| it.group.as_ref());
    if let Some(group) = groups().find(|it| it.founders.contains_key(&own.member)) {
        return Ok(group.clone());
    }
    if let Some((other, _)) = others.iter().find(|(_, it)| it.group.is_some()) {
        return Err(format!(
            "the storage is empty, and {other:?} has a group already: call \
             `replace({node:?}, {node:?})` on a member"
        ));
    }
    let mut founders = BTreeMap::from([(own.member, node.to_owned())]);
    for voter in own.first_voters.iter().filter(|it| *it != node) {
        let Some(other) = others.get(voter) else {
            return Err(format!(
                "the first start needs all voters, and waits for {voter:?}"
            ));
        };
        if other.first_voters != own.first_voters {
            return Err(format!(
                "the first voters are {:?} here and {:?} on {voter:?}: give all the same list",
                own.first_voters, other.first_voters
            ));
        }
        if other.backup != own.backup {
            return Err(format!(
                "{voter:?} does not restore the same backup as this node"
            ));
        }
        founders.insert(other.member, voter.clone());
    }
    let id = founders.keys().fold(0, |all, id| all ^ id);
    Ok(Group {
        id,
        founders,
        backup: own.backup,
    })
}

/// Fails if a majority of `voters` agree on another group.
fn check_majority(
    stored: u64,
    voters: &BTreeSet<String>,
    others: &Identities,
) -> Result<(), ReplicaError> {
    let mut groups = BTreeMap::<u64, Vec<String>>::new();
    for (node, other) in others.iter().filter(|(node, _)| voters.contains(*node)) {
        if let Some(group) = other.group.as_ref().filter(|it| it.id != stored) {
            groups.entry(group.id).or_default().push(node.clone());
        }
    }
    match groups
        .into_iter()
        .find(|(_, it)| it.len() > voters.len() / 2)
    {
        Some((found, nodes)) => Err(ReplicaError::ForeignData {
            stored,
            found,
            nodes,
        }),
        None => Ok(()),
    }
}

impl Member {
    pub(super) fn identity(&self) -> Identity {
        let members = self.metrics().committed_membership_config;
        Identity {
            member: self.store.id(),
            group: self.group.get().cloned(),
            first_voters: self.config.first_voters(),
            backup: self.backup,
            members: members.nodes().map(|(id, _)| *id).collect(),
            members_index: index_of(*members.log_id()),
        }
    }

    /// Returns the identities of those other nodes that answer in time.
    pub(super) async fn identify(&self, mut nodes: BTreeSet<String>) -> Identities {
        nodes.remove(self.node());
        let answers = nodes.into_iter().map(|node| async move {
            let response = self.peers.request(&node, &Request::Identify);
            match self
                .system()
                .timeout(self.config.election_timeout, response)
                .await
            {
                Ok(Ok(Response::Identity(identity))) => Some((node, identity)),
                _ => None,
            }
        });
        join_all(answers).await.into_iter().flatten().collect()
    }

    /// Stores the group, unless the replica has one.
    pub(super) async fn adopt(&self, group: Group) -> Result<(), ReplicaError> {
        let store = || async {
            let bytes = encode(&(FORMAT, &group)).into();
            self.store.set_group(bytes).await.map(|()| group)
        };
        self.group.get_or_try_init(store).await?;
        self.adopted.notify_one();
        Ok(())
    }

    /// Waits until the replica has founded a group, or a leader has enlisted it.
    pub(super) async fn find_group(&self) -> Result<&Group, ReplicaError> {
        let warn_at = self.system().now() + self.config.election_timeout * 2;
        let own = self.identity();
        loop {
            if let Some(group) = self.group.get() {
                self.warn(Topic::Group, None);
                return Ok(group);
            }
            if own.first_voters.is_empty() {
                self.adopted.notified().await;
                continue;
            }
            let others = self.identify(own.first_voters.clone()).await;
            match derive(self.node(), &own, &others) {
                Ok(group) => self.adopt(group).await?,
                Err(reason) => {
                    self.warn(
                        Topic::Group,
                        (self.system().now() >= warn_at).then_some(reason),
                    );
                    sleep(self.config.heartbeat).await;
                }
            }
        }
    }

    /// Gives a first voter the beginning of its log, which is the same on all: the membership, or
    /// the backup. Unlike `Raft::initialize`, this does not make all of them candidates at once.
    pub(super) async fn seed(
        &self,
        group: &Group,
        backup: Option<Backup>,
    ) -> Result<(), ReplicaError> {
        let mut store = self.store.clone();
        let log = store.get_log_state().await.map_err(|it| self.cause(it))?;
        let is_empty = log.last_log_id.is_none() && store.snapshot().is_none();
        let is_due = is_empty && group.founders.contains_key(&store.id());
        if (is_due || self.backup.is_some()) && self.backup != group.backup {
            return Err(ReplicaError::Config(
                "`restore` differs from the first start of this group: a backup needs empty \
                 storage on all voters"
                    .to_owned(),
            ));
        }
        if !is_due {
            return Ok(());
        }
        let voters = vec![group.founders.keys().copied().collect()];
        let members =
            Membership::new(voters, group.founders.clone()).map_err(|it| self.cause(it))?;
        let at = |index| LogId::new(CommittedLeaderId::new(0), index);
        let Some((old, data)) = backup else {
            let first = Entry {
                log_id: at(0),
                payload: EntryPayload::Membership(members),
            };
            return store
                .blocking_append([first])
                .await
                .map_err(|it| self.cause(it));
        };
        let last_log_id = Some(at(index_of(old.last_log_id).saturating_add(RESTORE_GAP)));
        let meta = SnapshotMeta {
            last_log_id,
            last_membership: StoredMembership::new(last_log_id, members),
        };
        Ok(store.set_snapshot(&meta, &data).await?)
    }

    /// Asks the other voters whether this replica has foreign data, or was removed.
    pub(super) async fn check_group(&self) -> Result<(), ReplicaError> {
        let Some(group) = self.group.get() else {
            return Ok(());
        };
        let voters: BTreeSet<String> = self.status().voters.into_iter().collect();
        let first_voters = self.config.first_voters();
        let others = self.identify(&voters | &first_voters).await;
        check_majority(group.id, &voters, &others)?;
        let mut fellows = others
            .values()
            .filter(|it| it.group.as_ref() == Some(group))
            .peekable();
        // The voters in foreign data may have names that this cluster does not know.
        if fellows.peek().is_none() {
            check_majority(group.id, &first_voters, &others)?;
        }
        if let Some(latest) = fellows.max_by_key(|it| it.members_index)
            // Before the first commit a member knows no committed members.
            && !latest.members.is_empty()
            && latest.members_index >= index_of(*self.metrics().membership_config.log_id())
        {
            self.is_removed
                .store(!latest.members.contains(&self.store.id()), Relaxed);
        }
        Ok(())
    }
}
