//! [`Recorder`]: stores this node's version of each state, and the highest version of each shard.
//!
//! A node records its version before it hosts a kind, and before it claims a shard. `balance.rs` goes by those
//! records. They only steer the shards: a node that gets a newer state all the same refuses to load it.

use std::sync::Arc;

use zctor::extend::guard::lock;

use super::directory::Directory;
use super::node::Node;
use crate::backend::roster::{Change, Registry, Shards, VersionRecord};
use crate::base::ids::NodeId;

/// A kind has no records until some node has another version than this default.
const FIRST_VERSION: u32 = 1;

/// After so many failed rounds the claims go ahead, because a shard needs an owner more than a record.
const MAX_DELAYS: u32 = 5;

#[derive(Default)]
pub(super) struct Recorder {
    failed_rounds: u32,
    /// True if a record may be stored that no commit has made the other nodes read.
    is_unannounced: bool,
}

impl Recorder {
    /// Stores the records that these changes need, and returns the changes to commit.
    pub(super) async fn prepare(
        &mut self,
        node: &Node,
        registry: &dyn Registry,
        directory: &Directory,
        mut changes: Vec<Change>,
    ) -> Vec<Change> {
        let me = node.term().node;
        let versions = lock(&node.versions).clone();
        let mut has_failed = false;
        for (kind, version) in versions {
            let Some(record) = missing_record(me, kind, version, directory, &changes) else {
                continue;
            };
            self.is_unannounced = true;
            if let Err(error) = registry.record_version(record).await {
                if self.failed_rounds == MAX_DELAYS {
                    node.engine.warn(format_args!(
                        "this node cannot record the versions of its states, so an older node may get keys \
                         that it cannot read: {error}"
                    ));
                }
                has_failed = true;
                break;
            }
        }
        self.failed_rounds = if has_failed {
            self.failed_rounds.saturating_add(1)
        } else {
            0
        };
        if (1..=MAX_DELAYS).contains(&self.failed_rounds) {
            changes.retain(|change| !matches!(change, Change::Claim { .. } | Change::Host(_)));
        }
        changes.extend(self.is_unannounced.then_some(Change::Recorded));
        changes
    }

    pub(super) fn committed(&mut self) {
        self.is_unannounced = false;
    }
}

fn missing_record(
    node: NodeId,
    kind: Arc<str>,
    version: u32,
    directory: &Directory,
    changes: &[Change],
) -> Option<VersionRecord> {
    let known = directory.versions.as_ref()?.get(&kind);
    if known.is_none() && version == FIRST_VERSION {
        return None;
    }
    let claimed = changes.iter().filter_map(|change| match change {
        Change::Claim {
            kind: of, shard, ..
        } if *of == kind => Some(*shard),
        _ => None,
    });
    let owned = (0..=u8::MAX).filter(|shard| directory.holder(&kind, *shard).node == node);
    let is_lower = |shard: &u8| known.and_then(|known| known.shards.get(shard)) < Some(&version);
    let shards = Shards::from_iter(claimed.chain(owned).filter(is_lower));
    let is_listed = known.is_some_and(|known| known.hosts.contains_key(&node));
    (!is_listed || !shards.is_empty()).then_some(VersionRecord {
        node,
        kind,
        version,
        shards,
    })
}
