//! Counts and times of messages, for systems with [`Metrics`].
//!
//! A *meter* is the set of counters of a system, a protocol or an actor. Histograms belong to the
//! variants of a protocol, so an actor that ends leaves nothing behind. Begin with `actor.rs`, which
//! implements the runtime's `Meter`.
//!
//! **Sampling.** A reading of the clock costs more than a tell. So a message is timed
//!
//! - with weight 1 if that is decided before it begins: among the first 64 of its variant, or the
//!   64 after a slow one; in a watched actor; and while the
//!   [coarse clock](zctor_executor::coarse_clock) is stopped, as it is in an idle system, in exact
//!   mode and in virtual time;
//! - with weight 1 if it turns out to be slow;
//! - else one in 64, with weight 64. At a high rate waits are sampled less often: see `sent.rs`.
//!
//! With these weights sums and percentiles are unbiased, although slow messages are preferred.

pub(crate) mod actor;
pub(crate) mod clock;
pub(crate) mod failures;
mod handled;
pub(crate) mod protocol;
pub(crate) mod sent;
pub(crate) mod stamps;
pub(crate) mod system;
pub(crate) mod times;
pub(crate) mod watched;

/// One message in so many is timed.
const SAMPLE: u32 = 64;

/// How a system measures its messages: see
/// [`SystemBuilder::metrics`](zctor_runtime::SystemBuilder::metrics).
///
/// [`System::metrics`](crate::Observe::metrics) has an example.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Metrics {
    /// Nothing is measured but the [`Stats`](zctor_runtime::Stats) of each actor.
    Off,
    /// Every message is counted. One in 64 is timed, and so are the first 64 of each variant and
    /// handlers that take longer than a millisecond.
    #[default]
    Sampled,
    /// Every message is counted and timed. That costs two clock reads for the handler, and one for
    /// the sender: several times as much as the tell itself.
    Exact,
}

/// Spreads numbers evenly over `0..64`. A remainder would do that too, but give one of two actors
/// that take turns only odd results.
#[inline]
fn spread(number: u64) -> u32 {
    const GOLDEN_RATIO: u64 = 0x9e37_79b9_7f4a_7c15;
    (number.wrapping_mul(GOLDEN_RATIO) >> (u64::BITS - SAMPLE.ilog2())) as u32
}

/// Returns the one sample among the 64 numbers that have the same quotient as `number`.
#[inline]
fn sample_near(number: u64) -> u64 {
    let block = number / u64::from(SAMPLE);
    block * u64::from(SAMPLE) + u64::from(spread(block))
}

/// Returns true for one number in 64.
#[inline]
fn is_sample(number: u64) -> bool {
    sample_near(number) == number
}

/// Returns the first sample after `number`.
fn next_sample(number: u64) -> u64 {
    match sample_near(number) {
        sample if sample > number => sample,
        _ => sample_near(number + u64::from(SAMPLE)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_sample_skips_no_sample() {
        for number in 0..1000 {
            let next = (number + 1..).find(|later| is_sample(*later));
            assert_eq!(Some(next_sample(number)), next);
        }
    }

    #[test]
    fn actors_that_take_turns_are_sampled_alike() {
        for actors in [1, 2, 3, 64, 100] {
            for actor in 0..actors {
                let turns = (0..6_400).map(|turn| turn * actors + actor);
                let samples = turns.filter(|&number| is_sample(number)).count();
                assert!((85..=115).contains(&samples), "{samples} of {actors}");
            }
        }
    }
}
