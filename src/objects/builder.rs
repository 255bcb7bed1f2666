//! The builder of object pools.

use std::fmt;
use std::sync::Mutex;

use zctor_executor::util::catch_panic::Contained;

use crate::objects::pool::Pool;
use crate::objects::store::{Keep, Make, PoolStore, Reset};

const CAPACITY: usize = 64;

impl<T> Pool<T> {
    /// Makes a pool that keeps up to `capacity` idle objects, without a reset.
    /// [`builder`](Pool::builder) has more settings.
    ///
    /// ```
    /// use zctor::{Pool, PoolError};
    ///
    /// let pool = Pool::new(4, || Box::new([0_u8; 4096])).unwrap();
    /// assert_eq!(pool.take().len(), 4096);
    /// assert_eq!(Pool::new(0, String::new).unwrap_err(), PoolError::NoCapacity);
    /// ```
    ///
    /// # Errors
    /// If `capacity` is zero.
    pub fn new(
        capacity: usize,
        make: impl Fn() -> T + Send + Sync + 'static,
    ) -> Result<Pool<T>, PoolError> {
        Pool::builder(make).capacity(capacity).build()
    }

    /// Returns a builder with more settings. [`take`](Pool::take) calls `make` if no object is idle.
    pub fn builder(make: impl Fn() -> T + Send + Sync + 'static) -> PoolBuilder<T> {
        // Its last owner may be a message and so a task, where a panic of its drop would abort the
        // process.
        let make = Contained::new(make);
        PoolBuilder {
            capacity: CAPACITY,
            make: Box::new(move || (*make)()),
            reset: None,
            keep: None,
        }
    }
}

/// The builder of an object [`Pool`], which reuses buffers. A setting replaces an earlier one of
/// the same name.
///
/// For a pool of actors, see [`ActorPoolBuilder`](crate::pools_and_topics::ActorPoolBuilder).
///
/// ```
/// use zctor::Pool;
///
/// # fn main() -> zctor::Result<()> {
/// let lines = Pool::builder(String::new)
///     .capacity(2)
///     .reset(|line| line.clear())
///     .keep(|line| line.capacity() < 100)
///     .build()?;
/// lines.take().push_str("short");
/// lines.take().push_str(&"long".repeat(100));
/// assert_eq!(lines.stats().idle(), 0); // that one has grown too much
/// # Ok(()) }
/// ```
#[doc(alias = "ObjectPoolBuilder")]
#[must_use = "it does nothing until `.build()`"]
pub struct PoolBuilder<T> {
    capacity: usize,
    make: Make<T>,
    reset: Option<Reset<T>>,
    keep: Option<Keep<T>>,
}

impl<T> PoolBuilder<T> {
    /// Sets how many idle objects are kept at most. Further objects are dropped when they come back.
    /// The default is 64. No memory is reserved for them, and the number of objects in use is not
    /// limited.
    pub fn capacity(mut self, capacity: usize) -> Self {
        self.capacity = capacity;
        self
    }

    /// Sets a function that resets each object that comes back: `|buffer| buffer.clear()`. It runs in
    /// the drop of the [`Pooled`](crate::Pooled), so it should be short. By default objects are not
    /// changed.
    ///
    /// If it panics, the object is dropped.
    pub fn reset(mut self, reset: impl Fn(&mut T) + Send + Sync + 'static) -> Self {
        let reset = Contained::new(reset);
        self.reset = Some(Box::new(move |object| (*reset)(object)));
        self
    }

    /// Sets a function that decides if an object is kept, after the reset:
    /// `|buffer| buffer.capacity() <= 64 * 1024`. If it returns false, the object is dropped. By
    /// default all objects are kept.
    ///
    /// If it panics, the object is dropped.
    pub fn keep(mut self, keep: impl Fn(&T) -> bool + Send + Sync + 'static) -> Self {
        let keep = Contained::new(keep);
        self.keep = Some(Box::new(move |object| (*keep)(object)));
        self
    }

    /// Makes the pool. It is empty at first: objects are made when they are taken.
    ///
    /// # Errors
    /// If the capacity is zero.
    pub fn build(self) -> Result<Pool<T>, PoolError> {
        if self.capacity == 0 {
            return Err(PoolError::NoCapacity);
        }
        Ok(Pool::open(PoolStore {
            capacity: self.capacity,
            make: self.make,
            reset: self.reset,
            keep: self.keep,
            state: Mutex::default(),
        }))
    }
}

impl<T> fmt::Debug for PoolBuilder<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PoolBuilder")
            .field("capacity", &self.capacity)
            .field("reset", &self.reset.is_some())
            .field("keep", &self.keep.is_some())
            .finish()
    }
}

/// The error of an object [`Pool`] with invalid settings. Pools of actors do not use this type.
///
/// ```
/// use zctor::{Pool, PoolError};
///
/// let error = Pool::builder(String::new).capacity(0).build().unwrap_err();
/// assert_eq!(error, PoolError::NoCapacity);
/// assert_eq!(error.to_string(), "a pool needs a capacity of at least 1");
/// ```
#[doc(alias = "ObjectPoolError")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum PoolError {
    /// The capacity is zero.
    NoCapacity,
}

impl fmt::Display for PoolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PoolError::NoCapacity => f.write_str("a pool needs a capacity of at least 1"),
        }
    }
}

impl std::error::Error for PoolError {}
