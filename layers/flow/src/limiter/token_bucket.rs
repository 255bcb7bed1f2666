//! A token bucket: the generic cell rate algorithm, as a virtual schedule (ATM Forum, Traffic
//! Management 4.0, 1996, section 4.4.2). It is pure: callers pass the time.
//!
//! No crate is used for it, since these few lines need none. `gcra` is as pure, but brings
//! `thiserror` and with that a second `syn`, a quarter of the time of a clean build. `governor` 0.10.4
//! brings thirteen crates, and does not compile without its standard clock.

use zctor_runtime::Rate;

/// A time since the start of a limiter, or a duration, in nanoseconds. `Rate::check` keeps the time in which a bucket
/// fills below 2⁶², and a limiter's clock stops at 2⁶³, so their sums fit.
pub(crate) type Nanos = u64;

/// The delay by which a timer or a woken task is still on time. Timers have steps of a millisecond.
pub(crate) const TOLERANCE: Nanos = 4_000_000;

#[derive(Debug)]
pub(crate) struct Bucket {
    level: Level,
    /// The level under the most generous settings so far, if they have changed. No change raises `level` above it.
    ceiling: Option<Box<Level>>,
    /// The latest time that was passed. A thread may pass a time that it read before another one passed a later time.
    now: Nanos,
    /// A sender has had to wait, and the bucket has not caught up with its schedule since.
    is_behind: bool,
}

#[derive(Debug, Clone, Copy)]
struct Level {
    /// The time between two permits.
    interval: Nanos,
    burst: u32,
    /// The time at which the bucket is full: the theoretical arrival time of the standard.
    full_at: Nanos,
}

impl Level {
    fn fill_time(&self) -> Nanos {
        self.interval * u64::from(self.burst)
    }

    /// Returns the time from which there is a permit.
    fn due(&self) -> Nanos {
        (self.full_at + self.interval).saturating_sub(self.fill_time())
    }

    /// Returns the time in which the permits that are left would accrue at `interval`.
    fn left(&self, interval: Nanos, now: Nanos) -> u128 {
        let left = (now + self.fill_time()).saturating_sub(self.full_at.max(now));
        u128::from(left) * u128::from(interval) / u128::from(self.interval)
    }

    /// Like [`left`](Level::left), for the permits that are used.
    fn used(&self, interval: Nanos, now: Nanos) -> u128 {
        u128::from(interval) * u128::from(self.burst) - self.left(interval, now)
    }

    /// Returns a level with other settings, in which as many permits are used, or all. At most `most` is left.
    fn resized(&self, interval: Nanos, burst: u32, most: u128, now: Nanos) -> Level {
        let size = u128::from(interval) * u128::from(burst);
        let left = size.saturating_sub(self.used(interval, now)).min(most);
        Level {
            interval,
            burst,
            full_at: now + (size - left) as Nanos,
        }
    }
}

impl Bucket {
    /// Makes a full bucket. The rate was checked.
    pub(crate) fn new(rate: Rate) -> Bucket {
        Bucket {
            level: Level {
                interval: rate.interval().as_nanos() as Nanos,
                burst: rate.burst,
                full_at: 0,
            },
            ceiling: None,
            now: 0,
            is_behind: false,
        }
    }

    pub(crate) fn burst(&self) -> u32 {
        self.level.burst
    }

    pub(crate) fn interval(&self) -> Nanos {
        self.level.interval
    }

    /// Returns the time from which there is a permit.
    pub(crate) fn due(&self) -> Nanos {
        self.level.due()
    }

    /// Returns true if there are at least `count` permits.
    pub(crate) fn has(&self, count: usize, now: Nanos) -> bool {
        let interval = self.level.interval;
        self.level.left(interval, now.max(self.now)) >= count as u128 * u128::from(interval)
    }

    /// Takes a permit, if there is one.
    #[inline]
    pub(crate) fn take(&mut self, now: Nanos) -> bool {
        self.now = self.now.max(now);
        let (level, now) = (&mut self.level, self.now);
        if level.due() > now {
            return false;
        }
        // The permits that overflow while a timer is late are not lost. A longer delay is a stall or a pause.
        let catches_up = self.is_behind && now <= level.full_at + TOLERANCE;
        level.full_at = level.interval
            + if catches_up {
                level.full_at
            } else {
                level.full_at.max(now)
            };
        self.is_behind &= level.full_at <= now;
        if let Some(ceiling) = &mut self.ceiling {
            ceiling.full_at = ceiling.full_at.max(now) + ceiling.interval;
        }
        true
    }

    /// Notes that a sender waits for a timer, because there is no permit.
    pub(crate) fn fall_behind(&mut self) {
        self.is_behind = true;
    }

    /// Undoes a `take` of a moment ago. Later than that, the bucket may have replaced the permit already.
    pub(crate) fn put_back(&mut self) {
        for level in [Some(&mut self.level), self.ceiling.as_deref_mut()]
            .into_iter()
            .flatten()
        {
            level.full_at = level.full_at.saturating_sub(level.interval);
        }
    }

    /// Changes the rate. The permits that were used stay used, as far as the new bucket has as many.
    ///
    /// A larger bucket thus has more permits immediately. Without the ceiling, lowering and raising the burst would
    /// gain permits each time.
    pub(crate) fn set_rate(&mut self, rate: Rate, now: Nanos) {
        self.now = self.now.max(now);
        let (interval, now) = (rate.interval().as_nanos() as Nanos, self.now);
        // A ceiling matters only while it remembers permits that a smaller bucket has forgotten.
        let remembers_more = |it: &Level| it.used(interval, now) > self.level.used(interval, now);
        let old = self
            .ceiling
            .as_deref()
            .copied()
            .filter(remembers_more)
            .unwrap_or(self.level);
        let ceiling = old.resized(
            old.interval.min(interval),
            old.burst.max(rate.burst),
            u128::MAX,
            now,
        );
        self.level = self
            .level
            .resized(interval, rate.burst, ceiling.left(interval, now), now);
        self.ceiling = Some(Box::new(ceiling));
    }

    /// Returns the time until the bucket is full.
    pub(crate) fn refills_in(&self, now: Nanos) -> Nanos {
        self.level.full_at.saturating_sub(now)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const MS: Nanos = 1_000_000;
    const SECOND: Duration = Duration::from_secs(1);
    const HOUR: Duration = Duration::from_secs(3600);

    fn take_all(bucket: &mut Bucket, now: Nanos) -> u64 {
        (0..).take_while(|_| bucket.take(now)).count() as u64
    }

    #[test]
    fn burst_is_followed_by_one_permit_each_interval() {
        let mut bucket = Bucket::new(Rate::new(100, SECOND));
        assert_eq!(take_all(&mut bucket, 5 * MS), 100);
        assert_eq!(bucket.due(), 15 * MS);
        assert_eq!(take_all(&mut bucket, 12 * MS), 0);
        assert_eq!(take_all(&mut bucket, 15 * MS), 1);
        assert!(bucket.take(9_000 * MS));
        assert_eq!(take_all(&mut bucket, 0), 99, "time does not go back");
    }

    #[test]
    fn burst_of_one_is_even() {
        let mut bucket = Bucket::new(Rate::new(10, SECOND).burst(1));
        let passed = Vec::from_iter((0..500).filter(|at| bucket.take(at * MS)));
        assert_eq!(passed, [0, 100, 200, 300, 400]);
    }

    #[test]
    fn late_timer_loses_no_permit_but_a_stall_does() {
        let passed_after = |delay: Nanos, has_waited: bool| {
            let mut bucket = Bucket::new(Rate::new(10_000, SECOND).burst(1));
            assert_eq!(take_all(&mut bucket, 0), 1);
            if has_waited {
                bucket.fall_behind();
            }
            take_all(&mut bucket, delay)
        };
        assert_eq!(passed_after(MS, true), 10);
        assert_eq!(passed_after(MS, false), 1);
        assert_eq!(passed_after(5 * MS, true), 1);
    }

    #[test]
    fn raised_rate_admits_its_additional_burst_and_lowered_one_blocks_for_one_interval() {
        let mut bucket = Bucket::new(Rate::new(1, HOUR));
        assert_eq!(take_all(&mut bucket, 0), 1);
        bucket.set_rate(Rate::new(1_000, HOUR), 0);
        assert_eq!(take_all(&mut bucket, 0), 999);
        bucket.set_rate(Rate::new(10, HOUR), 0);
        assert_eq!(bucket.due(), 360_000 * MS);
        bucket.set_rate(Rate::new(1_000, HOUR), 0);
        assert_eq!(take_all(&mut bucket, 0), 0);
    }

    #[test]
    fn extreme_rates_do_not_overflow() {
        let slowest = Rate::new(1, Duration::from_nanos(u64::MAX / 4));
        let fastest = Rate::new(10_000_000, SECOND).burst(u32::MAX);
        for now in [0, 1 << 63] {
            let mut bucket = Bucket::new(slowest);
            assert!(bucket.take(now));
            for rate in [fastest, slowest, fastest, slowest] {
                assert_eq!(rate.check(), Ok(()));
                bucket.set_rate(rate, now);
                bucket.take(now);
            }
            assert!(!bucket.take(now));
        }
    }

    /// In any span of time there are at most the largest burst, and the permits of the highest rate.
    #[test]
    fn random_calls_and_reloads_never_exceed_the_most_generous_rate() {
        for seed in 0..200 {
            let mut random = fastrand::Rng::with_seed(seed);
            let (count, burst) = (random.u32(1..50), random.u32(1..50));
            let generous = Rate::new(count, SECOND).burst(burst);
            let (mut bucket, mut now, mut passed) = (Bucket::new(generous), 0, Vec::new());
            for _ in 0..3_000 {
                now += random.u64(..3) * random.u64(..20) * MS;
                if seed % 2 == 0 && random.u8(..20) == 0 {
                    let lower =
                        Rate::new(random.u32(1..=count), SECOND).burst(random.u32(1..=burst));
                    bucket.set_rate(if random.bool() { lower } else { generous }, now);
                }
                if bucket.take(now) {
                    passed.push(now);
                }
            }
            let interval = generous.interval().as_nanos() as Nanos;
            for (first, from) in passed.iter().enumerate() {
                for (later, to) in passed[first..].iter().enumerate().take(120) {
                    let most = u64::from(burst) + (to - from) / interval;
                    assert!((later as u64) < most, "seed {seed}");
                }
            }
        }
    }
}
