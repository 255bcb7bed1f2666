//! The exchange of versions during a rolling upgrade.
//!
//! A replica announces what it can decode to each member once after its start, and gets that member's
//! announcement in return. It stores them, since an upgrade restarts it while another may be down.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use zctor::extend::guard::lock;

use super::member::Member;
use crate::network::wire::{Request, Response};
use crate::runtime::sleep;
use crate::types::MemberId;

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
            if announced != stored
                && self
                    .store
                    .set_announcements(announced.clone())
                    .await
                    .is_ok()
            {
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
}
