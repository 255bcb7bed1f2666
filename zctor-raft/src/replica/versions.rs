//! [`Versions`]: what the other members can decode, and the commands that this allows. No I/O.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use zctor::extend::guard::plain;
use zctor_codec::Vocabulary;

use super::status::{is_majority, names};
use crate::network::wire::encode;
use crate::storage::Announcements;
use crate::types::{MemberId, StoredMembership};

pub(super) struct Versions {
    own: Arc<Vocabulary>,
    pub(super) encoded: Bytes,
    pub(super) announced: Announcements,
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

    /// Returns the test of a leader for a command that it can decode itself: could a majority?
    pub(super) fn majority_can_decode<F: FnOnce() -> Arc<StoredMembership>>(
        &self,
        members: F,
    ) -> impl Fn(&[u8]) -> Result<(), String> + use<F> {
        let (own, older) = (Arc::clone(&self.own), Arc::clone(&self.older));
        let members = (!older.is_empty()).then(members);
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
