//! Functions that the standard library has only in later versions than our minimum Rust.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Removes and returns the entries in `range`. `BTreeMap::extract_if` needs Rust 1.91.
pub(crate) fn take_range<K: Clone + Ord, V>(
    map: &mut BTreeMap<K, V>,
    range: RangeInclusive<K>,
) -> Vec<(K, V)> {
    let keys = Vec::from_iter(map.range(range).map(|(key, _)| key.clone()));
    keys.iter()
        .filter_map(|key| map.remove_entry(key))
        .collect()
}
