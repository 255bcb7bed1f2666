//! Decides what an index needs, from its size and its table's.

use std::collections::HashMap;

/// Less wasted space is not worth a rebuild.
const SLACK: i64 = 256 << 10;
/// Less wasted space is not worth an operator's time.
const SLACK_FOR_ADVICE: i64 = 64 << 20;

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

/// The size of each index at the first check after this node has rebuilt it.
///
/// The index of a busy queue can need more space than its table. Without this, each check would rebuild it.
#[derive(Default)]
pub(super) struct WorkingSizes(HashMap<String, Option<i64>>);

impl WorkingSizes {
    pub(super) fn remedy(&mut self, index: &Index) -> Option<Remedy> {
        if index.is_leftover {
            return index.is_managed.then_some(Remedy::Drop);
        }
        let working = self.0.get_mut(&index.name);
        let working = working.map_or(0, |size| *size.get_or_insert(index.bytes));
        // An entry is smaller than its row, so a compact index stays below this even with long keys.
        let excess = index.bytes - index.table_bytes.max(working) * 3 / 2;
        if index.is_managed {
            (excess > SLACK).then_some(Remedy::Rebuild)
        } else {
            (excess > SLACK_FOR_ADVICE).then_some(Remedy::Advise)
        }
    }

    pub(super) fn note_rebuild(&mut self, index: Index) {
        self.0.insert(index.name, None);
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
        let remedies = [150, 151].map(|size| WorkingSizes::default().remedy(&index(size, 100)));
        assert_eq!(remedies, [None, Some(Remedy::Rebuild)]);
    }

    #[test]
    fn index_that_regains_its_size_immediately_is_left_until_it_grows() {
        let mut sizes = WorkingSizes::default();
        sizes.note_rebuild(index(10, 1));
        let remedies = [10, 15, 16].map(|size| sizes.remedy(&index(size, 1)));
        assert_eq!(remedies, [None, None, Some(Remedy::Rebuild)]);
    }

    #[test]
    fn unmanaged_index_gets_only_advice_and_only_if_it_is_large() {
        let remedy = |size, is_leftover| {
            WorkingSizes::default().remedy(&Index {
                is_managed: false,
                is_leftover,
                ..index(size, 0)
            })
        };
        let remedies = [remedy(64, false), remedy(65, false), remedy(65, true)];
        assert_eq!(remedies, [None, Some(Remedy::Advise), None]);
    }
}
