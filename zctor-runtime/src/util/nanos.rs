//! Durations from sums and products of nanoseconds.

use std::time::Duration;

/// Like `Duration::from_nanos_u128`, but saturates.
pub fn duration_from_nanos(nanos: u128) -> Duration {
    Duration::from_nanos_u128(nanos.min(Duration::MAX.as_nanos()))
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
}
