//! A histogram of durations, with 16 buckets for each power of two.
//!
//! It stores only the buckets between its least and its greatest value. The histogram crates have a
//! fixed size of 4 to 15 KB, and would be a dependency of programs without metrics as well.

use std::fmt;
use std::time::Duration;

use zctor_executor::coarse_clock::nanos;
use zctor_executor::load::worker_index;
use zctor_executor::util::lock::{SpinMutex, spin_lock};
use zctor_runtime::internals::duration_from_nanos;

/// The number of bits after the leading one that decide the bucket.
const PRECISION: u32 = 4;

fn bucket_of(time: u64) -> usize {
    let shift = time.max(1).ilog2().saturating_sub(PRECISION);
    ((u64::from(shift) << PRECISION) + (time >> shift)) as usize
}

/// Returns the least and the greatest time of a bucket.
fn bounds(bucket: usize) -> (u64, u64) {
    let shift = (bucket >> PRECISION).saturating_sub(1);
    let least = ((bucket - (shift << PRECISION)) as u64) << shift;
    (least, least + ((1 << shift) - 1))
}

fn middle(bucket: usize) -> u64 {
    let (least, greatest) = bounds(bucket);
    least.midpoint(greatest)
}

/// The distribution of measured times: total, mean, maximum and percentiles.
///
/// If it [is sampled](Times::is_sampled), all of these are estimates. All are zero if nothing was
/// measured. It displays as `mean 1.2µs, 99 % within 4.0µs, max 1.1ms (sampled)`.
#[derive(Clone, Default)]
pub struct Times {
    /// The bucket that `counts` begins with.
    first: usize,
    counts: Vec<u64>,
    count: u64,
    timed: u64,
    /// In nanoseconds. The waits in a long queue would exceed 64 bits within an hour.
    total: u128,
    min: u64,
    max: u64,
}

impl Times {
    /// Adds a time in nanoseconds, which stands for `weight` messages.
    pub(super) fn record(&mut self, time: u64, weight: u32) {
        self.include(time, time);
        self.add(bucket_of(time), weight.into());
        self.timed += 1;
        self.total += u128::from(time) * u128::from(weight);
    }

    fn include(&mut self, min: u64, max: u64) {
        self.min = match self.count {
            0 => min,
            _ => self.min.min(min),
        };
        self.max = self.max.max(max);
    }

    fn add(&mut self, bucket: usize, count: u64) {
        if count == 0 {
            return;
        }
        if self.counts.is_empty() {
            self.first = bucket;
        } else if bucket < self.first {
            let mut counts = vec![0; self.first - bucket];
            counts.extend_from_slice(&self.counts);
            (self.first, self.counts) = (bucket, counts);
        }
        let position = bucket - self.first;
        if position >= self.counts.len() {
            self.counts.resize(position + 1, 0);
        }
        self.counts[position] += count;
        self.count += count;
    }

    fn buckets(&self) -> impl Iterator<Item = (usize, u64)> {
        (self.first..).zip(self.counts.iter().copied())
    }

    /// Returns the number of messages that this distribution represents, including those that were
    /// not sampled.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the number of messages that were timed.
    #[must_use]
    pub fn timed(&self) -> u64 {
        self.timed
    }

    /// Returns true if only a sample of the messages was timed.
    #[must_use]
    pub fn is_sampled(&self) -> bool {
        self.timed < self.count
    }

    /// Returns the sum of the times.
    #[must_use]
    pub fn total(&self) -> Duration {
        duration_from_nanos(self.total)
    }

    /// Returns the mean of the times.
    #[must_use]
    pub fn mean(&self) -> Duration {
        let mean = self.total.checked_div(self.count.into()).unwrap_or(0);
        Duration::from_nanos(u64::try_from(mean).unwrap_or(u64::MAX))
    }

    /// Returns the longest time that was measured.
    #[must_use]
    pub fn max(&self) -> Duration {
        Duration::from_nanos(self.max)
    }

    /// Returns a percentile, with an error of 3 %. For example, `percentile(99.0)` is the time that
    /// 99 % of the messages did not exceed. For 100 or more it returns the maximum.
    #[must_use]
    pub fn percentile(&self, percent: f64) -> Duration {
        let rank = (self.count as f64 * percent / 100.0).ceil() as u64;
        let mut seen = 0;
        for (bucket, count) in self.buckets() {
            seen += count;
            if seen >= rank && rank < self.count {
                return Duration::from_nanos(middle(bucket).max(self.min).min(self.max));
            }
        }
        self.max()
    }

    /// Returns the number of messages that took `limit` at most. Messages that took up to 6 %
    /// longer may be among them.
    #[must_use]
    pub fn count_within(&self, limit: Duration) -> u64 {
        let buckets = (bucket_of(nanos(limit)) + 1).saturating_sub(self.first);
        self.counts.iter().take(buckets).sum()
    }

    /// Returns the times that were added after an `earlier` reading of the same metric. Their
    /// maximum may be 6 % too high.
    #[must_use]
    pub fn since(&self, earlier: &Times) -> Times {
        let mut window = Times::default();
        for (bucket, count) in self.buckets() {
            let before = earlier.counts.get(bucket.wrapping_sub(earlier.first));
            let count = count.saturating_sub(before.copied().unwrap_or(0));
            if count > 0 {
                let (least, greatest) = bounds(bucket);
                window.include(least.max(self.min), greatest.min(self.max));
                window.add(bucket, count);
            }
        }
        window.timed = self.timed.saturating_sub(earlier.timed);
        window.total = self.total.saturating_sub(earlier.total);
        window
    }

    /// Adds the times of `other`.
    pub fn merge(&mut self, other: &Times) {
        if other.count == 0 {
            return;
        }
        self.include(other.min, other.max);
        for (bucket, count) in other.buckets() {
            self.add(bucket, count);
        }
        self.timed += other.timed;
        self.total += other.total;
    }
}

impl fmt::Display for Times {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.count == 0 {
            return f.write_str("not measured");
        }
        let (mean, most, max) = (self.mean(), self.percentile(99.0), self.max());
        write!(f, "mean {mean:.1?}, 99 % within {most:.1?}, max {max:.1?}")?;
        f.write_str(if self.is_sampled() { " (sampled)" } else { "" })
    }
}

impl fmt::Debug for Times {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Times({} of {}: {self})", self.timed, self.count)
    }
}

/// [`Times`] in shards, so that workers seldom contend for a lock.
pub(super) struct SharedTimes(Vec<SpinMutex<Times>>);

impl SharedTimes {
    pub(super) fn new(workers: usize) -> SharedTimes {
        let mut shards = Vec::new();
        shards.resize_with(workers.clamp(1, 8).next_power_of_two(), SpinMutex::default);
        SharedTimes(shards)
    }

    pub(super) fn record(&self, time: u64, weight: u32) {
        spin_lock(&self.0[worker_index() & (self.0.len() - 1)]).record(time, weight);
    }

    pub(super) fn read(&self) -> Times {
        let mut all = Times::default();
        for shard in &self.0 {
            all.merge(&spin_lock(shard));
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_cover_all_times_without_gaps() {
        let mut next = 0;
        for bucket in 0..=bucket_of(u64::MAX) {
            let (least, greatest) = bounds(bucket);
            assert_eq!(least, next);
            assert_eq!((bucket_of(least), bucket_of(greatest)), (bucket, bucket));
            next = greatest.wrapping_add(1);
        }
        assert_eq!(next, 0);
    }

    #[test]
    fn percentiles_of_a_window_are_near_those_of_the_sorted_times() {
        for seed in 0..100 {
            let mut random = fastrand::Rng::with_seed(seed);
            let mut time = || random.u64(..) >> random.u32(0..64);
            let mut times = Times::default();
            (0..seed).for_each(|_| times.record(time(), 64));
            let earlier = times.clone();
            let mut all: Vec<u64> = (0..200).map(|_| time()).collect();
            all.iter().for_each(|&time| times.record(time, 1));
            all.sort_unstable();
            let window = times.since(&earlier);
            assert_eq!((window.count(), window.is_sampled()), (200, false));
            for percent in [1, 50, 90, 99] {
                let (right, got) = (all[2 * percent - 1], window.percentile(percent as f64));
                assert!(nanos(got).abs_diff(right) <= right / 32, "seed {seed}");
                assert!(window.count_within(Duration::from_nanos(right)) >= 2 * percent as u64);
            }
        }
    }

    #[test]
    fn one_slow_message_among_samples_moves_only_the_maximum() {
        let mut times = Times::default();
        (0..10).for_each(|_| times.record(10, 64));
        times.record(5_000_000, 1);
        let text = "mean 7.8µs, 99 % within 10.0ns, max 5.0ms (sampled)";
        assert_eq!(times.to_string(), text);
    }
}
