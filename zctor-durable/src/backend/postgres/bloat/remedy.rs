//! Decides what an index needs, from its size, its table's size, and this node's earlier attempts.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

/// Less wasted space is not worth a rebuild.
const SLACK: i64 = 256 << 10;
/// Less wasted space is not worth an operator's time.
const SLACK_FOR_ADVICE: i64 = 64 << 20;
/// The time without another warning or rebuild after a warning. A failure may have cost most of a build.
const PAUSE: Duration = Duration::from_secs(6 * 60 * 60);

/// An index of a table on which no other maintenance is running.
pub(super) struct Index {
    /// Qualified, and quoted for SQL.
    pub(super) name: String,
    /// An interrupted rebuild has left it behind.
    pub(super) is_leftover: bool,
    /// The node may rebuild or drop it.
    pub(super) is_managed: bool,
    pub(super) bytes: i64,
    pub(super) table_bytes: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remedy {
    Drop,
    Rebuild,
    /// Asks the operator for a rebuild.
    Advise,
}

impl Remedy {
    pub(super) fn sql(self, Index { name, .. }: &Index) -> String {
        match self {
            Remedy::Drop => format!("DROP INDEX CONCURRENTLY IF EXISTS {name}"),
            Remedy::Rebuild | Remedy::Advise => format!("REINDEX INDEX CONCURRENTLY {name}"),
        }
    }
}

#[derive(Default)]
pub(super) struct Planner {
    /// The size of each index at the first check after this node has rebuilt it.
    ///
    /// The index of a busy queue can need more space than its table. Without this, each check would rebuild it.
    working_sizes: HashMap<String, Option<i64>>,
    /// The time until which an index, by its name, gets no further warning or rebuild. Without this pause, each
    /// check would repeat a failed rebuild and its warning. The key `None` is for warnings that concern no index.
    pauses: HashMap<Option<String>, Instant>,
}

impl Planner {
    /// Returns the first index that needs a remedy and is not paused. The leftover of an interrupted rebuild is
    /// dropped even during its pause, because further rebuilds could otherwise add more leftovers.
    pub(super) fn choose(&mut self, found: Vec<Index>, now: Instant) -> Option<(Remedy, Index)> {
        self.pauses.retain(|_, end| now < *end);
        // Each index must pass through `remedy`, which notes its working size.
        let due = found.into_iter();
        let due = Vec::from_iter(due.filter_map(|index| Some((self.remedy(&index)?, index))));
        due.into_iter().find(|(_, index)| {
            index.is_leftover || !self.pauses.contains_key(&Some(index.name.clone()))
        })
    }

    /// Returns true and begins a pause for this index, unless its last pause is still running.
    pub(super) fn may_warn(&mut self, index: Option<String>, now: Instant) -> bool {
        let end = self.pauses.entry(index).or_insert(now);
        let is_over = *end <= now;
        if is_over {
            *end = now + PAUSE;
        }
        is_over
    }

    pub(super) fn note_remedy(&mut self, index: Index) {
        if !index.is_leftover {
            self.working_sizes.insert(index.name, None);
        }
    }

    fn remedy(&mut self, index: &Index) -> Option<Remedy> {
        if index.is_leftover {
            return index.is_managed.then_some(Remedy::Drop);
        }
        let working = self.working_sizes.get_mut(&index.name);
        let working = working.map_or(0, |size| *size.get_or_insert(index.bytes));
        // An entry is smaller than its row, so a compact index stays below this even with long keys.
        let excess = index.bytes - index.table_bytes.max(working) * 3 / 2;
        if index.is_managed {
            (excess > SLACK).then_some(Remedy::Rebuild)
        } else {
            (excess > SLACK_FOR_ADVICE).then_some(Remedy::Advise)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn index(mebibytes: i64, of_table: i64) -> Index {
        Index {
            name: "i".into(),
            is_leftover: false,
            is_managed: true,
            bytes: mebibytes << 20,
            table_bytes: of_table << 20,
        }
    }

    #[test]
    fn index_is_rebuilt_beyond_one_and_a_half_times_its_table() {
        let remedies = [150, 151].map(|size| Planner::default().remedy(&index(size, 100)));
        assert_eq!(remedies, [None, Some(Remedy::Rebuild)]);
    }

    #[test]
    fn index_that_regains_its_size_immediately_is_left_until_it_grows() {
        let mut planner = Planner::default();
        planner.note_remedy(index(10, 1));
        let remedies = [10, 15, 16].map(|size| planner.remedy(&index(size, 1)));
        assert_eq!(remedies, [None, None, Some(Remedy::Rebuild)]);
    }

    #[test]
    fn unmanaged_index_gets_only_advice_and_only_if_it_is_large() {
        let remedy = |size, is_leftover| {
            Planner::default().remedy(&Index {
                is_managed: false,
                is_leftover,
                ..index(size, 0)
            })
        };
        let remedies = [remedy(64, false), remedy(65, false), remedy(65, true)];
        assert_eq!(remedies, [None, Some(Remedy::Advise), None]);
    }

    #[test]
    fn warning_pauses_only_its_own_index_and_never_a_drop() {
        let named = |name: &str, is_leftover| Index {
            name: name.into(),
            is_leftover,
            ..index(10, 1)
        };
        let (mut planner, now) = (Planner::default(), Instant::now());
        let warned = ["a", "a", "a_ccnew"].map(|name| planner.may_warn(Some(name.into()), now));
        assert_eq!(warned, [true, false, true]);
        let mut chosen = |first, now| {
            let (_, index) = planner.choose(vec![first, named("b", false)], now).unwrap();
            index.name
        };
        assert_eq!(chosen(named("a", false), now), "b");
        assert_eq!(chosen(named("a_ccnew", true), now), "a_ccnew");
        assert_eq!(chosen(named("a", false), now + PAUSE), "a");
    }
}
