//! Finds the new position of each element of a list, from its values before and after a command. It is pure.
//!
//! An element has no identity, so a changed element looks like one that was removed beside one that was added. An
//! element with an unchanged value is considered the same one, unless a twin or an edit could have taken its place.

use std::collections::HashMap;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fate {
    At(usize),
    Removed,
    Unclear,
}

/// The positions of one value in the old list and in the new one.
#[derive(Default)]
struct Twins {
    old: Vec<usize>,
    new: Vec<usize>,
}

/// Returns the fate of each old element. `keep_the_same` tells if two old elements have equal unknown fields.
pub(super) fn fates(
    old: &[u64],
    new: &[u64],
    keep_the_same: &dyn Fn(usize, usize) -> bool,
) -> Vec<Fate> {
    let mut values = HashMap::<u64, Twins>::new();
    for (at, value) in old.iter().enumerate() {
        values.entry(*value).or_default().old.push(at);
    }
    for (at, value) in new.iter().enumerate() {
        values.entry(*value).or_default().new.push(at);
    }
    let has_lost = values.values().any(|it| it.old.len() > it.new.len());
    let has_gained = values.values().any(|it| it.old.len() < it.new.len());
    let sources = match has_lost {
        true => only_positions(new, old),
        false => only_positions(old, new),
    };
    let mut fates = vec![Fate::Unclear; old.len()];
    for Twins { old, new } in values.values() {
        let in_order = || Vec::from_iter(old.iter().copied().zip(new.iter().copied()));
        let are_alike = || old.iter().all(|at| keep_the_same(old[0], *at));
        let pairs = if old == new {
            Some(in_order())
        } else if has_lost && has_gained {
            // Elements may have been edited, so an equal value in another position proves nothing. For example,
            // after `count += 1` on each element, one has the former value of another.
            None
        } else if new.is_empty() || new.len() <= old.len() && are_alike() {
            Some(in_order())
        } else if has_lost {
            new.iter()
                .map(|at| Some((sources.as_ref()?[*at]?, *at)))
                .collect()
        } else {
            old.iter()
                .map(|at| Some((*at, sources.as_ref()?[*at]?)))
                .collect()
        };
        if let Some(pairs) = pairs {
            old.iter().for_each(|at| fates[*at] = Fate::Removed);
            pairs
                .into_iter()
                .for_each(|(from, to)| fates[from] = Fate::At(to));
        }
    }
    fates
}

/// Returns for each element of `short` its position in `long`, where it can have only one. None if `long` does not
/// have these elements in this order.
fn only_positions(short: &[u64], long: &[u64]) -> Option<Vec<Option<usize>>> {
    let (mut forward, mut backward) = (0..long.len(), (0..long.len()).rev());
    let earliest = short
        .iter()
        .map(|value| forward.find(|at| long[*at] == *value));
    let mut positions = Vec::from_iter(earliest.collect::<Option<Vec<_>>>()?.into_iter().map(Some));
    for (value, position) in short.iter().zip(&mut positions).rev() {
        let latest = backward.find(|at| long[*at] == *value);
        position.take_if(|earliest| Some(*earliest) != latest);
    }
    Some(positions)
}

#[cfg(test)]
mod tests {
    use super::Fate::{At, Removed, Unclear};
    use super::*;

    fn of(old: &[u64], new: &[u64]) -> Vec<Fate> {
        fates(old, new, &|first, second| first == second)
    }

    #[test]
    fn distinct_elements_are_followed_through_pushes_removals_and_sorts() {
        assert_eq!(of(&[1, 2], &[7, 1, 2, 8]), [At(1), At(2)]);
        assert_eq!(of(&[1, 2, 3], &[3, 1]), [At(1), Removed, At(0)]);
        assert_eq!(of(&[1, 2], &[]), [Removed, Removed]);
    }

    #[test]
    fn edit_leaves_only_the_elements_that_have_not_moved() {
        assert_eq!(of(&[1, 2, 3], &[1, 9, 3]), [At(0), Unclear, At(2)]);
        assert_eq!(of(&[1, 2], &[2, 3]), [Unclear, Unclear]);
        assert_eq!(of(&[1, 1], &[1, 2]), [Unclear, Unclear]);
    }

    #[test]
    fn twins_are_followed_only_where_their_neighbours_decide() {
        assert_eq!(of(&[1, 1], &[1]), [Unclear, Unclear]);
        assert_eq!(of(&[1], &[1, 1]), [Unclear]);
        assert_eq!(of(&[1, 2, 1], &[2, 1]), [Removed, At(0), At(1)]);
        assert_eq!(of(&[1, 2], &[1, 2, 1]), [At(0), At(1)]);
        assert_eq!(of(&[1, 1], &[5, 1, 1]), [At(1), At(2)]);
        assert_eq!(fates(&[1, 1], &[1], &|_, _| true), [At(0), Removed]);
    }
}
