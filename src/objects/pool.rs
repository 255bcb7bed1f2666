//! Object pools, and the objects that are taken out of them.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use crate::objects::stats::PoolStats;
use crate::objects::store::PoolStore;

/// An object pool: buffers and payloads return to it when they are dropped, instead of being freed
/// and allocated again.
///
/// For a pool of actors, see [`ActorPool`](crate::ActorPool).
///
/// [`take`](Pool::take) returns an idle object, or makes one if there is none, so it never waits.
/// The object is in a [`Pooled`], whose drop puts it back. A clone is cheap, and shares the pool.
/// Dropping the last clone drops the idle objects. Objects in use are then dropped when their
/// [`Pooled`] is.
///
/// ```
/// use zctor::Pool;
///
/// # fn main() -> zctor::Result<()> {
/// let buffers = Pool::builder(|| Vec::with_capacity(4096))
///     .capacity(64)
///     .reset(|buffer| buffer.clear())
///     .keep(|buffer| buffer.capacity() <= 64 * 1024)
///     .build()?;
///
/// let mut buffer = buffers.take();
/// buffer.extend_from_slice(b"hello");
/// drop(buffer);
///
/// let buffer = buffers.take();
/// assert!(buffer.is_empty() && buffer.capacity() >= 4096);
/// assert_eq!(buffers.stats().made(), 1);
/// # Ok(()) }
/// ```
///
/// # Objects that come back
///
/// The thread that drops the [`Pooled`] does all of this, in order:
///
/// 1. It [resets](crate::objects::PoolBuilder::reset) the object. Without a reset, the next user finds the
///    object as the previous user left it, possibly in the middle of a panic.
/// 2. It calls [`keep`](crate::objects::PoolBuilder::keep), which can refuse the object. This limits memory: a
///    buffer that grew in a burst would otherwise stay that large.
/// 3. It keeps the object, or drops it if the [capacity](crate::objects::PoolBuilder::capacity) is reached. The
///    object that came back last is taken first, since it is still in the processor's caches. Idle
///    objects stay until they are taken or the pool is dropped.
///
/// A panic in the reset, in `keep`, or in the drop of an object is reported by the panic hook, and then
/// caught. In the first two cases the object is dropped. The pool stays usable.
///
/// # When a pool is worth it
///
/// Taking an object and putting it back costs two locks and a reference count. A small allocation
/// costs less, so within a thread a pool does not help below a few kilobytes. A pool helps with:
///
/// - several large buffers at a time, because an allocator that returns their memory to the
///   operating system must get it back page by page. With one at a time there is no difference;
/// - buffers that grow while they are written, since a pooled one has grown already;
/// - buffers that another thread drops, like those in messages;
/// - all other objects that take long to make.
///
/// The example `pooled_buffers` measures these cases on your machine. With an allocator that keeps
/// freed memory, a pool saves less.
///
/// The capacity limits the idle objects, and not those in use. To limit the buffers on their way to
/// an actor, bound its mailbox: `#[actor(mailbox = 64)]`.
///
/// Objects are moved in and out of the pool, so put large ones into a `Box`.
#[doc(alias = "ObjectPool")]
#[doc(alias = "BufferPool")]
pub struct Pool<T>(Arc<CloseOnDrop<T>>);

/// The store as the clones of a pool share it. Objects that are taken share only the store, so that
/// the drop of the last clone closes the pool without waiting for them.
struct CloseOnDrop<T>(Arc<PoolStore<T>>);

impl<T> Drop for CloseOnDrop<T> {
    fn drop(&mut self) {
        self.0.close();
    }
}

impl<T> Pool<T> {
    pub(crate) fn open(store: PoolStore<T>) -> Pool<T> {
        Pool(Arc::new(CloseOnDrop(Arc::new(store))))
    }

    /// Takes the object that came back last, or makes one if none is idle.
    ///
    /// # Panics
    /// If it makes an object, and the pool's `make` panics. The pool stays usable.
    #[inline]
    #[must_use = "it goes back at once"]
    pub fn take(&self) -> Pooled<T> {
        let store = &self.0.0;
        Pooled {
            object: Some(store.take()),
            store: Arc::clone(store),
        }
    }

    /// Returns how many idle objects the pool keeps at most.
    #[must_use]
    pub fn capacity(&self) -> usize {
        self.0.0.capacity
    }

    /// Returns the counts of the pool's objects.
    #[must_use]
    pub fn stats(&self) -> PoolStats {
        self.0.0.stats()
    }
}

impl<T> Clone for Pool<T> {
    fn clone(&self) -> Self {
        Pool(Arc::clone(&self.0))
    }
}

impl<T> fmt::Debug for Pool<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool")
            .field("capacity", &self.capacity())
            .field("stats", &self.stats())
            .finish()
    }
}

/// An object of a [`Pool`](crate::Pool). Dropping it puts the object back, on any thread and even
/// during a panic.
///
/// It dereferences to the object, and can be sent wherever a `T` can, for instance in a message. It
/// does not keep the pool alive: when all clones of the `Pool` are dropped, it drops its object.
///
/// ```
/// use zctor::prelude::*;
/// use zctor::{Pool, Pooled};
///
/// #[actor]
/// enum Printer { Print(Pooled<String>), #[reply(usize)] Letters }
/// #[derive(Default)]
/// struct PrinterState(usize);
/// #[handlers]
/// impl PrinterActor for PrinterState {
///     // The page goes back to the pool at the end of the handler.
///     fn print(&mut self, page: Pooled<String>) { self.0 += page.len() }
///     fn letters(&self) -> usize { self.0 }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let printer = Printer::spawn(&system, PrinterState::default());
/// let pages = Pool::builder(String::new).reset(String::clear).build()?;
/// for text in ["one", "two", "three"] {
///     let mut page = pages.take();
///     page.push_str(text);
///     printer.print(page)?;
///     printer.letters().wait()?;
/// }
/// assert_eq!(printer.letters().wait()?, 11);
/// assert_eq!(pages.stats().made(), 1);
/// # system.shutdown().wait() }
/// ```
pub struct Pooled<T> {
    /// Taken only by the drop or by `detach`.
    object: Option<T>,
    store: Arc<PoolStore<T>>,
}

const TAKEN: &str = "the object is taken only at the end";

impl<T> Pooled<T> {
    /// Removes the object from its pool: it is neither reset nor put back.
    ///
    /// This is a function and not a method, so that it does not hide a method of the object.
    ///
    /// ```
    /// use zctor::{Pool, Pooled};
    ///
    /// # fn main() -> zctor::Result<()> {
    /// let pool = Pool::new(4, Vec::<u8>::new)?;
    /// let mut buffer = pool.take();
    /// buffer.push(7);
    /// let kept: Vec<u8> = Pooled::detach(buffer);
    /// assert_eq!(kept, [7]);
    /// assert_eq!(pool.stats().idle(), 0);
    /// # Ok(()) }
    /// ```
    #[must_use = "to drop the object is all that is left to do"]
    pub fn detach(mut this: Pooled<T>) -> T {
        this.store.count_detached();
        this.object.take().expect(TAKEN)
    }
}

impl<T> Deref for Pooled<T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        self.object.as_ref().expect(TAKEN)
    }
}

impl<T> DerefMut for Pooled<T> {
    #[inline]
    fn deref_mut(&mut self) -> &mut T {
        self.object.as_mut().expect(TAKEN)
    }
}

/// Forwards to the object, for example as a slice of bytes.
///
/// ```
/// use zctor::Pool;
///
/// # fn main() -> Result<(), zctor::PoolError> {
/// fn sum(bytes: impl AsRef<[u8]>) -> u32 {
///     bytes.as_ref().iter().map(|byte| u32::from(*byte)).sum()
/// }
/// let pool = Pool::new(4, Vec::<u8>::new)?;
/// let mut buffer = pool.take();
/// buffer.extend([1, 2, 3]);
/// assert_eq!(sum(buffer), 6);
/// # Ok(()) }
/// ```
impl<T: AsRef<U>, U: ?Sized> AsRef<U> for Pooled<T> {
    fn as_ref(&self) -> &U {
        (**self).as_ref()
    }
}

impl<T> Drop for Pooled<T> {
    #[inline]
    fn drop(&mut self) {
        if let Some(object) = self.object.take() {
            self.store.put_back(object);
        }
    }
}

/// Shows the object itself.
impl<T: fmt::Debug> fmt::Debug for Pooled<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}
