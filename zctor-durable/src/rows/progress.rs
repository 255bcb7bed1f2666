//! [`Progress`]: the shards for which a view is filled, from its marks and its stamps.

use std::sync::Arc;

use crate::backend::Backend;
use crate::backend::roster::Shards;
use crate::backend::table::layout::{KEY, Table};
use crate::backend::table::value::Type;
use crate::base::error::StoreError;

pub(crate) struct Progress {
    /// The shards with a current mark, and without a stamp of another version.
    pub(crate) filled: Shards,
    /// The shards with a current stamp. A mark without one is of an unknown version.
    pub(super) stamped: Shards,
}

impl Progress {
    pub(crate) async fn read(
        backend: &dyn Backend,
        view: &Arc<Table>,
    ) -> Result<Progress, StoreError> {
        // One commit changes a stamp and voids its mark, so the other order could see the old mark with the new stamp.
        let mut stamps = backend.stamps(Arc::clone(view)).await?;
        let marked = backend.filled_shards(Arc::clone(view)).await?;
        let expected = if let Some(own) = view.stamp() {
            Some(own.signature())
        } else {
            // A client does not know the version, so it requires only that the owners agree.
            stamps.retain(|stamp| stamp.is_current);
            stamps.first().map(|stamp| stamp.signature.clone())
        };
        let others = stamps
            .iter()
            .filter(|stamp| Some(&stamp.signature) != expected.as_ref());
        let others = Shards::from_iter(others.map(|stamp| stamp.shard));
        let current = stamps.iter().filter(|stamp| stamp.is_current);
        Ok(Progress {
            filled: marked
                .iter()
                .filter(|shard| !others.contains(*shard))
                .collect(),
            stamped: current.map(|stamp| stamp.shard).collect(),
        })
    }
}

/// Returns true if a filled shard needs no pass for its stamp, because no earlier owner can have had a lower
/// version or a narrower key.
pub(super) fn trusts_marks(view: &Table) -> bool {
    view.columns[KEY].of != Type::Numeric
        && view
            .host
            .as_ref()
            .is_none_or(|host| host.state_version <= 1)
}
