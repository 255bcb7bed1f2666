//! The counts of an object pool.

use std::fmt;

/// The metrics of an object pool, not of a pool of actors: see [`Pool::stats`](crate::Pool::stats).
///
/// All counts are read at the same moment, even while other threads use the pool, so these
/// equations always hold:
///
/// - `taken = held + returned + dropped + detached`,
/// - `made = held + idle + dropped + detached`.
///
/// ```
/// # fn main() -> zctor::Result<()> {
/// let pool = zctor::Pool::new(8, String::new)?;
/// let first = pool.take();
/// drop(first);
/// let second = pool.take(); // the same object
/// let _third = pool.take();
/// drop(second);
///
/// let stats = pool.stats();
/// assert_eq!((stats.taken(), stats.made(), stats.returned()), (3, 2, 2));
/// assert_eq!(stats.to_string(), "1 idle, 1 held, 3 taken, 2 made");
/// # Ok(()) }
/// ```
#[doc(alias = "ObjectPoolMetrics")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PoolStats {
    pub(crate) idle: u64,
    pub(crate) taken: u64,
    pub(crate) made: u64,
    pub(crate) returned: u64,
    pub(crate) dropped: u64,
    pub(crate) detached: u64,
}

impl PoolStats {
    /// Returns the number of idle objects in the pool.
    #[must_use]
    pub fn idle(&self) -> u64 {
        self.idle
    }

    /// Returns the number of objects in use. (An object whose [`Pooled`](crate::Pooled) was
    /// forgotten with [`std::mem::forget`] is counted forever.)
    #[must_use]
    pub fn held(&self) -> u64 {
        self.taken - self.returned - self.dropped - self.detached
    }

    /// Returns how often an object was taken.
    #[must_use]
    pub fn taken(&self) -> u64 {
        self.taken
    }

    /// Returns how many objects were created because none was idle.
    #[must_use]
    pub fn made(&self) -> u64 {
        self.made
    }

    /// Returns how often an object came back and was kept.
    #[must_use]
    pub fn returned(&self) -> u64 {
        self.returned
    }

    /// Returns how many objects came back and were dropped: the pool was full or closed, `keep` refused
    /// them, or their reset panicked.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.dropped
    }

    /// Returns how many objects were removed with [`Pooled::detach`](crate::Pooled::detach).
    #[must_use]
    pub fn detached(&self) -> u64 {
        self.detached
    }
}

/// Shows `3 idle, 1 held, 120 taken, 4 made`, and the other counts if they are not zero.
impl fmt::Display for PoolStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} idle, {} held", self.idle, self.held())?;
        write!(f, ", {} taken, {} made", self.taken, self.made)?;
        for (count, what) in [(self.dropped, "dropped"), (self.detached, "detached")] {
            if count > 0 {
                write!(f, ", {count} {what}")?;
            }
        }
        Ok(())
    }
}
