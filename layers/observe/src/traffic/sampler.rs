//! Chooses the messages that are counted in the tables of flows.
//!
//! Each thread counts its sends by *edge*: the two protocols and the variant. The first sends of an
//! edge in a period are all chosen, so a rare edge is exact beside a busy one. After them, one send
//! of each block stands for the block. Its position changes from block to block, since a fixed stride
//! would always meet the same worker of a round robin.

use std::cell::Cell;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

/// The number of sends that are all chosen.
const EXACT: u64 = 256;
/// The number of sends up to which blocks are small.
const BUSY: u64 = 16_384;
const SMALL_BLOCK: u64 = 64;
const LARGE_BLOCK: u64 = 512;

const ENTRIES: usize = 128;
/// The number of entries that an edge may use. If all are taken, it shares the first one.
const PROBES: usize = 4;

#[derive(Clone, Copy)]
struct Entry {
    period: u64,
    edge: u64,
    sent: u64,
}

thread_local! {
    static COUNTS: [Cell<Entry>; ENTRIES] =
        const { [const { Cell::new(Entry { period: 0, edge: 0, sent: 0 }) }; ENTRIES] };
}

/// Returns a number above zero that no other period has, in any system: a thread may send to the
/// actors of several.
pub(crate) fn new_period() -> u64 {
    static PERIODS: AtomicU64 = AtomicU64::new(1);
    PERIODS.fetch_add(1, Relaxed)
}

/// The decision about one send.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Sample {
    /// The number of sends that it stands for.
    pub(crate) weight: u64,
    pub(crate) is_estimate: bool,
}

/// Counts a send of the variant `kind` between two protocols, given by their addresses. Returns
/// None if the tables need not learn of it.
#[inline]
pub(crate) fn sample(period: u64, from: usize, to: usize, kind: usize) -> Option<Sample> {
    let edge = (from as u64).rotate_left(24) ^ to as u64 ^ (kind as u64).rotate_left(48);
    COUNTS.with(|entries| {
        let first = mix(edge) as usize;
        let mut probed = (0..PROBES).map(|probe| &entries[first.wrapping_add(probe) % ENTRIES]);
        let cell = probed.find(|entry| entry.get().period != period || entry.get().edge == edge);
        let cell = cell.unwrap_or(&entries[first % ENTRIES]);
        let mut entry = cell.get();
        if entry.period != period {
            (entry.period, entry.edge, entry.sent) = (period, edge, 0);
        }
        let before = entry.sent;
        entry.sent += 1;
        cell.set(entry);
        decide(before)
    })
}

/// Decides about the send that has `before` others before it.
#[inline]
fn decide(before: u64) -> Option<Sample> {
    let block = match before {
        ..EXACT => 1,
        EXACT..BUSY => SMALL_BLOCK,
        BUSY.. => LARGE_BLOCK,
    };
    let mask = block - 1;
    let chosen = before & mask == mix(before | mask) & mask;
    // The tables also learn of the first send that may be skipped, to call their counts sampled.
    (chosen || before == EXACT).then_some(Sample {
        weight: if chosen { block } else { 0 },
        is_estimate: before >= EXACT,
    })
}

/// Returns a multiplicative hash of 32 bits.
#[inline]
pub(crate) fn mix(value: u64) -> u64 {
    const GOLDEN_RATIO: u64 = 0x9E37_79B9_7F4A_7C15;
    let value = value.wrapping_mul(GOLDEN_RATIO);
    (value ^ (value >> 32)).wrapping_mul(GOLDEN_RATIO) >> 32
}

#[cfg(test)]
mod tests {
    use super::*;

    fn weight(before: u64) -> u64 {
        decide(before).map_or(0, |sample| sample.weight)
    }

    #[test]
    fn sum_of_weights_is_within_one_block_of_the_sends() {
        let mut sum = 0;
        for sent in 1..100_000 {
            sum += weight(sent - 1);
            let block = match sent {
                ..=EXACT => 1,
                _ if sent <= BUSY => SMALL_BLOCK,
                _ => LARGE_BLOCK,
            };
            assert!(sum.abs_diff(sent) < block, "{sum} for {sent}");
        }
    }

    #[test]
    fn round_robin_gives_each_worker_its_share() {
        for workers in 2..=8 {
            let mut sums = vec![0; workers];
            for before in 0..workers * 200_000 {
                sums[before % workers] += weight(before as u64);
            }
            let is_fair = |sum: &u64| sum.abs_diff(200_000) < 40_000;
            assert!(sums.iter().all(is_fair), "{sums:?}");
        }
    }
}
