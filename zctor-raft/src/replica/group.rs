//! The group to which a replica belongs.
//!
//! The first voters exchange the random ids of their storage, and each derives the same group from
//! them. A node whose disk was wiped has another id, so it neither votes a second time nor founds a
//! second group while it is connected to a member. A voter that has seen the group stays a *witness* of it for
//! as long as it runs, and makes the other voters witnesses. So a rolling restart of wiped nodes founds no group.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering::Relaxed;

use futures_util::future::join_all;

use super::ReplicaError;
use super::member::{Member, Topic};
use super::status::index_of;
use crate::network::wire::{Group, Identity, Request, Response, encode};
use crate::runtime::sleep;
use crate::storage::Store;
use crate::types::MemberId;

const FORMAT: u8 = 1;

type Identities = BTreeMap<String, Identity>;
pub(super) type Founders = BTreeMap<MemberId, String>;

pub(super) fn stored(store: &Store) -> Result<Option<Group>, ReplicaError> {
    match store.group().map(|bytes| postcard::from_bytes(&bytes)) {
        None => Ok(None),
        Some(Ok((FORMAT, group))) => Ok(Some(group)),
        Some(_) => Err(ReplicaError::Config(
            "the storage was written by a later release: upgrade zctor-raft".to_owned(),
        )),
    }
}

/// Returns a node that has the group which `own` would found, that group, and the call that adds `node` to it.
fn existing<'a>(
    node: &str,
    own: &Identity,
    others: &'a Identities,
) -> Option<(&'a str, &'a Group, String)> {
    others.iter().find_map(|(name, other)| {
        let group = other.group.as_ref()?;
        let mut nodes = group.founders.values().chain([name]);
        let remedy = if other.members.values().any(|it| it == node) {
            format!("replace({node:?}, {node:?})")
        } else if nodes.any(|it| own.first_voters.contains(it)) {
            format!("add_learner({node:?})")
        } else {
            return None;
        };
        Some((name.as_str(), group, remedy))
    })
}

/// Returns the founders of an earlier group that `own` must not replace, as one of `others` has or has seen it.
/// A voter that restores another backup is meant to replace the group.
fn witnessed(node: &str, own: &Identity, others: &Identities) -> Option<Founders> {
    let replaces = |backup| own.backup.is_some() && own.backup != backup;
    if let Some((_, group, _)) = existing(node, own, others) {
        let is_earlier = !group.founders.contains_key(&own.member) && !replaces(group.backup);
        return is_earlier.then(|| group.founders.clone());
    }
    let mut voters = others
        .iter()
        .filter(|(name, _)| own.first_voters.contains(*name));
    let (_, witness) = voters
        .find(|(_, it)| it.group.is_none() && !it.members.is_empty() && !replaces(it.backup))?;
    Some(witness.members.clone())
}

/// Returns the group of a first voter, or the reason why it has to wait.
fn derive(node: &str, own: &Identity, others: &Identities) -> Result<Group, String> {
    let groups = || others.values().filter_map(|it| it.group.as_ref());
    if let Some(group) = groups().find(|it| it.founders.contains_key(&own.member)) {
        return Ok(group.clone());
    }
    if let Some((name, _, remedy)) = existing(node, own, others) {
        return Err(format!(
            "the storage is empty, and {name:?} has a group already: call `{remedy}` on a member, or, if \
             a majority is lost for good, `backup_unconfirmed` and restore"
        ));
    }
    if !own.members.is_empty() {
        return Err("the storage is empty, but this group has existed, so no new one is founded: check that the \
                    directory is on a persistent volume. Start a member that has the data, or restore a backup. For \
                    an empty group, stop all replicas together".to_owned());
    }
    let mut founders = BTreeMap::from([(own.member, node.to_owned())]);
    for voter in own.first_voters.iter().filter(|it| *it != node) {
        let Some(other) = others.get(voter) else {
            return Err(format!(
                "the first start needs all voters, and waits for {voter:?}"
            ));
        };
        if other.first_voters.is_empty() && other.group.is_none() && !other.members.is_empty() {
            return Err(format!(
                "{voter:?} has seen an earlier group: restart it with the same backup as this node"
            ));
        }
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
        if other.initial != own.initial {
            return Err(format!(
                "{voter:?} has another initial state: give all first voters the same"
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
fn check_not_foreign(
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
        let mut identity = Identity {
            member: self.store.id(),
            group: self.group.get().cloned(),
            first_voters: self.config.first_voters(),
            backup: self.backup,
            initial: self.initial.get().copied(),
            members: members
                .nodes()
                .map(|(id, node)| (*id, node.clone()))
                .collect(),
            members_index: index_of(*members.log_id()),
        };
        if let Some(founders) = self.witnessed.get().filter(|_| identity.group.is_none()) {
            // The others recognize a witness by its members, together with an empty list of first voters.
            identity.first_voters.clear();
            identity.members.clone_from(founders);
        }
        identity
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

    /// Returns the identities of the connected nodes that are not in `asked`.
    async fn identify_rest(&self, asked: &BTreeSet<String>) -> Identities {
        let nodes = self.peers.nodes().into_iter();
        self.identify(nodes.filter(|it| !asked.contains(it)).collect())
            .await
    }

    /// Returns true if this replica could have a majority even with foreign data.
    pub(super) fn may_lead_foreign_group(&self) -> bool {
        let voters = self.status().voters;
        voters.len() == 1
            || self
                .config
                .first_voters()
                .iter()
                .any(|it| !voters.contains(it))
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
        let mut own = self.identity();
        loop {
            if let Some(group) = self.group.get() {
                self.warn(Topic::Group, None);
                return Ok(group);
            }
            if own.first_voters.is_empty() {
                let limit = self.config.election_timeout * 2;
                if self
                    .system()
                    .timeout(limit, self.adopted.notified())
                    .await
                    .is_err()
                {
                    let text = "this node was not added: call `add_learner` or `replace`";
                    self.warn(Topic::Group, Some(format!("{text} on a member")));
                }
                continue;
            }
            let mut others = self.identify(own.first_voters.clone()).await;
            // The group may have grown beyond its first voters.
            if !own.members.is_empty() || derive(self.node(), &own, &others).is_ok() {
                others.extend(self.identify_rest(&own.first_voters).await);
            }
            if let Some(founders) = witnessed(self.node(), &own, &others) {
                own.members
                    .clone_from(self.witnessed.get_or_init(|| founders));
            }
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

    /// Asks the other voters whether this replica has foreign data, or was removed.
    pub(super) async fn check_group(&self) -> Result<(), ReplicaError> {
        let Some(group) = self.group.get() else {
            return Ok(());
        };
        let voters: BTreeSet<String> = self.status().voters.into_iter().collect();
        let first_voters = self.config.first_voters();
        let asked = &voters | &first_voters;
        let mut others = self.identify(asked.clone()).await;
        // A sole first voter with a wiped disk founds a second group while it is cut off.
        if voters.iter().eq([self.node()]) {
            others.extend(self.identify_rest(&asked).await);
            for other in others.values() {
                let mut members: BTreeSet<String> = other.members.values().cloned().collect();
                if members.remove(self.node()) {
                    check_not_foreign(group.id, &members, &others)?;
                }
            }
        }
        check_not_foreign(group.id, &voters, &others)?;
        let mut same_group = others
            .values()
            .filter(|it| it.group.as_ref() == Some(group))
            .peekable();
        // The voters in foreign data may have names that this cluster does not know.
        if same_group.peek().is_none() {
            check_not_foreign(group.id, &first_voters, &others)?;
        }
        if let Some(latest) = same_group.max_by_key(|it| it.members_index)
            // Before the first commit a member knows no committed members.
            && !latest.members.is_empty()
            && latest.members_index >= index_of(*self.metrics().membership_config.log_id())
        {
            self.is_removed
                .store(!latest.members.contains_key(&self.store.id()), Relaxed);
        }
        Ok(())
    }
}
