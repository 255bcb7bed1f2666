//! [`Progress`]: the shards for which a view is filled, from its marks and its stamps, and its [`Gaps`].

use std::sync::Arc;

use crate::backend::Backend;
use crate::backend::roster::Shards;
use crate::backend::table::gap::Gap;
use crate::backend::table::layout::{KEY, Table};
use crate::backend::table::stamp::STAMP_OF;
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
        let stamped = Arc::new(view.made_up(STAMP_OF, 0));
        // One commit changes a stamp and voids its mark, so the other order could see the old mark with the new stamp.
        let mut stamps = backend.stamps(stamped).await?;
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

/// The shards with each kind of [`Gap`]. An owner that runs zctor 0.1.7 fills a shard without closing its gap.
pub(super) struct Gaps {
    pub(super) large_keys: Shards,
    pub(super) all: Shards,
}

impl Gaps {
    pub(super) async fn read(backend: &dyn Backend, view: &Table) -> Result<Gaps, StoreError> {
        let marks = backend.stamps(Arc::new(Gap::Closed.of(view))).await?;
        let with = |gaps: &[Gap]| {
            let signatures = Vec::from_iter(gaps.iter().map(|gap| gap.of(view).signature()));
            let marks = marks.iter();
            let found = marks.filter(|mark| signatures.contains(&mark.signature));
            found.map(|mark| mark.shard).collect()
        };
        Ok(Gaps {
            large_keys: with(&[Gap::LargeKeys]),
            all: with(&[Gap::LargeKeys, Gap::Unfilled]),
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
