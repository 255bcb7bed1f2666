//! A sort that is compiled once. Each use of the standard library's sorts adds about 10 KB to a program.

/// Sorts by ascending rank. Items of the same rank keep their order.
pub(crate) fn sort_by_rank<T>(items: &mut Vec<T>, rank: impl Fn(&T) -> u128) {
    let mut order = Vec::from_iter(items.iter().map(rank).zip(0..));
    if order.is_sorted() {
        return;
    }
    sort(&mut order);
    let mut unsorted = Vec::from_iter(items.drain(..).map(Some));
    items.extend(order.iter().filter_map(|(_, at)| unsorted[*at].take()));
}

#[inline(never)]
fn sort(order: &mut [(u128, usize)]) {
    order.sort_unstable();
}

#[cfg(test)]
mod tests {
    use super::sort_by_rank;

    #[test]
    fn agrees_with_the_stable_sort() {
        for seed in 0..200 {
            let mut random = fastrand::Rng::with_seed(seed);
            let mut items = Vec::from_iter((0..seed).map(|at| (random.u128(..9), at)));
            let mut expected = items.clone();
            expected.sort_by_key(|(rank, _)| *rank);
            sort_by_rank(&mut items, |(rank, _)| *rank);
            assert_eq!(items, expected, "seed {seed}");
        }
    }
}
