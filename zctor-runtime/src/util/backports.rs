//! Functions that the standard library has only in later versions than our minimum Rust.

use std::fmt;
use std::time::Duration;

/// Tells the compiler that the calling branch is seldom taken, like `std::hint::cold_path`.
#[cold]
#[inline]
pub(crate) fn cold_path() {}

/// Like `Duration::from_nanos_u128`, but saturates.
pub(crate) fn duration_from_nanos(nanos: u128) -> Duration {
    const PER_SECOND: u128 = 1_000_000_000;
    u64::try_from(nanos / PER_SECOND).map_or(Duration::MAX, |seconds| {
        Duration::new(seconds, (nanos % PER_SECOND) as u32)
    })
}

/// Returns the last boundary of a character at or before `index`, like `str::floor_char_boundary`.
pub(crate) fn floor_char_boundary(text: &str, index: usize) -> usize {
    let boundary = (0..=index.min(text.len())).rfind(|at| text.is_char_boundary(*at));
    boundary.unwrap_or(0)
}

/// Displays the string of a closure, which runs only if the value is formatted, as in `fmt::from_fn`.
pub(crate) struct LazyText<F>(pub(crate) F);

impl<F: Fn() -> String> fmt::Display for LazyText<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nanos_beyond_64_bits_are_exact_and_then_saturate() {
        let long = Duration::new(u64::MAX, 7);
        assert_eq!(duration_from_nanos(long.as_nanos()), long);
        assert_eq!(duration_from_nanos(u128::MAX), Duration::MAX);
    }

    #[test]
    fn index_inside_a_character_moves_to_its_start() {
        let boundaries = [0, 1, 2, 3, 4, usize::MAX].map(|index| floor_char_boundary("a€", index));
        assert_eq!(boundaries, [0, 1, 1, 1, 4, 4]);
    }
}
