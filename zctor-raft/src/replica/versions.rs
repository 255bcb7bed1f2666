//! The versions of the user's enum on the other members, and the commands that they allow.
//!
//! A replica announces its [`Vocabulary`] to each member once after its start, and gets that member's
//! in return. It stores the announcements, since an upgrade restarts it while another may be down.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;
use zctor_cluster::__private::{Vocabulary, lock, plain};

use super::member::Member;
use super::status::{is_majority, names};
use crate::network::wire::{Request, Response, encode};
use crate::runtime::sleep;
use crate::storage::Announcements;
use crate::types::{MemberId, StoredMembership};

pub(super) struct Versions {
    own: Arc<Vocabulary>,
    encoded: Bytes,
    announced: Announcements,
    /// The members that lack a part of `own`.
    older: Arc<BTreeMap<MemberId, Arc<Vocabulary>>>,
}

impl Versions {
    pub(super) fn new(own: Vocabulary, stored: Announcements) -> Versions {
        let mut versions = Versions {
            encoded: encode(&own),
            own: Arc::new(own),
            announced: Announcements::new(),
            older: Arc::default(),
        };
        for (member, announcement) in stored {
            versions.record(member, announcement);
        }
        versions
    }

    /// Notes an announcement, and returns this replica's. One that only a later release can read
    /// blocks nothing.
    pub(super) fn record(&mut self, member: MemberId, announcement: Bytes) -> Bytes {
        let older = Arc::make_mut(&mut self.older);
        match postcard::from_bytes::<Vocabulary>(&announcement) {
            Ok(theirs) if !theirs.covers(&self.own) => older.insert(member, Arc::new(theirs)),
            _ => older.remove(&member),
        };
        self.announced.insert(member, announcement);
        self.encoded.clone()
    }

    /// Returns true if a member is known to have all of this replica's variants and fields.
    pub(super) fn is_upgraded(&self, member: MemberId) -> bool {
        self.announced.contains_key(&member) && !self.older.contains_key(&member)
    }
}

impl Member {
    /// Exchanges announcements with each member that has not answered yet, and stores them.
    pub(super) async fn exchange_versions(self: Arc<Self>, group: u64) {
        let own = self.store.id();
        let mut told = BTreeSet::from([own]);
        let mut stored = lock(&self.versions).announced.clone();
        loop {
            let members = self.metrics().membership_config;
            let untold = members.nodes().filter(|(id, _)| !told.contains(id));
            let answers = untold.map(|(id, node)| self.announce(group, *id, node));
            told.extend(join_all(answers).await.into_iter().flatten());
            let mut announced = lock(&self.versions).announced.clone();
            announced.retain(|id, _| members.get_node(id).is_some());
            if announced != stored && self.store.set_announcements(&announced).await.is_ok() {
                stored = announced;
            }
            sleep(self.config.election_timeout).await;
        }
    }

    /// Returns the member if it has answered.
    async fn announce(&self, group: u64, to: MemberId, node: &str) -> Option<MemberId> {
        let request = Request::Announce {
            group,
            from: self.store.id(),
            to,
            vocabulary: lock(&self.versions).encoded.clone(),
        };
        let answer = self.peers.request(node, &request);
        let answer = self.system().timeout(self.config.election_timeout, answer);
        let Ok(Ok(Response::Vocabulary(theirs))) = answer.await else {
            return None;
        };
        lock(&self.versions).record(to, theirs);
        Some(to)
    }

    /// Returns the test of a leader for a command that it can decode itself: could a majority?
    pub(super) fn majority_can_decode(&self) -> impl Fn(&[u8]) -> Result<(), String> + use<> {
        let versions = lock(&self.versions);
        let (own, older) = (Arc::clone(&versions.own), Arc::clone(&versions.older));
        drop(versions);
        let members = (!older.is_empty()).then(|| self.metrics().membership_config);
        let members = members.filter(|it| !is_majority(it, |id| !older.contains_key(&id)));
        move |command| match &members {
            Some(members) => check(command, &own, &older, members),
            None => Ok(()),
        }
    }
}

fn check(
    command: &[u8],
    own: &Vocabulary,
    older: &BTreeMap<MemberId, Arc<Vocabulary>>,
    members: &StoredMembership,
) -> Result<(), String> {
    let refusal = |id| Some((id, older.get(&id)?.check(command).err()?));
    let refusals: BTreeMap<_, _> = members.voter_ids().filter_map(refusal).collect();
    let Some(cause) = refusals.values().next() else {
        return Ok(());
    };
    // A type with a `Deserialize` of its own may accept more than it describes.
    if is_majority(members, |id| !refusals.contains_key(&id)) || own.check(command).is_err() {
        return Ok(());
    }
    Err(format!(
        "not with the version that runs on {} ({}), so no majority could apply it; upgrade them first",
        names(members, refusals.keys().copied()),
        plain(cause),
    ))
}
