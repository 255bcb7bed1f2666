//! The arena of a request.

use std::fmt;
use std::ops::{Deref, DerefMut};

use bumpalo::Bump;

use crate::arena::of_message::LIMIT;
use crate::arena::store::Store;

/// Memory for the duration of a request. You send it from actor to actor as a field of each
/// message, and of the reply.
///
/// It has two parts. Data for the next actor is *stored* ([`put`](Store::put),
/// [`put_str`](Store::put_str), [`put_all`](Store::put_all)), and its handle, a
/// [`Stored`](crate::arena::Stored), is sent with the arena. Data for a single handler is
/// allocated in the [`bump`](Arena::bump), and borrows from it: the compiler refuses to send the arena
/// while that data is in use.
///
/// An arena has one owner at a time. After a [`reset`](Arena::reset) its memory serves the next
/// request. A `Pool` can do that reset, on whichever thread drops the arena.
///
/// ```
/// use zctor::arena::{Arena, Stored};
/// use zctor::bumpalo::collections::Vec;
/// use zctor::prelude::*;
/// use zctor::{Pool, Pooled};
///
/// type Request = Pooled<Arena>;
///
/// /// Takes a line apart.
/// #[actor] enum Parser { #[reply((), deferred)] Line(Request, Stored<str>) }
/// struct ParserState { sum: SumHandle }
/// #[handlers] impl ParserActor for ParserState {
///     fn line(&mut self, mut arena: Request, line: Stored<str>, reply: Reply<()>) -> Result<(), Failure> {
///         let (bump, store) = arena.split();
///         // For the time of this handler:
///         let words = Vec::from_iter_in(store.get(line)?.split(' '), bump).into_bump_slice();
///         // For the next actor:
///         let numbers = words.iter().filter_map(|word| word.parse::<i64>().ok());
///         let numbers = Vec::from_iter_in(numbers, bump).into_bump_slice();
///         let numbers = store.put_all(numbers.iter().copied());
///         self.sum.add(arena, numbers)?;
///         reply.send(());
///         Ok(())
///     }
/// }
///
/// #[actor] enum Sum { Add(Request, Stored<[i64]>), #[reply(i64)] Get }
/// struct SumState(i64);
/// #[handlers] impl SumActor for SumState {
///     fn add(&mut self, arena: Request, numbers: Stored<[i64]>) -> Result<(), Failure> {
///         self.0 += arena.get(numbers)?.iter().sum::<i64>();
///         Ok(()) // and the arena goes back to the pool
///     }
///     fn get(&self) -> i64 { self.0 }
/// }
///
/// # fn main() -> zctor::Result<()> {
/// let system = System::new()?;
/// let sum = Sum::spawn(&system, SumState(0));
/// let parser = Parser::spawn(&system, ParserState { sum: sum.clone() });
/// let arenas = Pool::builder(Arena::new).reset(Arena::reset).build()?;
/// for line in ["1 and 2", "3 or 4"] {
///     let mut arena = arenas.take();
///     let line = arena.put_str(line);
///     parser.line(arena, line).wait()?;
///     sum.get().wait()?;
/// }
/// assert_eq!(sum.get().wait()?, 10);
/// assert_eq!(arenas.stats().made(), 1);
/// # system.shutdown().wait() }
/// ```
pub struct Arena(Box<Parts>);

/// The parts of an arena are boxed, since messages are moved.
struct Parts {
    bump: Bump,
    store: Store,
    limit: usize,
}

impl Arena {
    /// Makes an empty arena, which allocates memory when it is used.
    #[must_use]
    pub fn new() -> Arena {
        Arena::with_limit(LIMIT)
    }

    /// Makes an arena with another limit for the memory that it keeps when it is [reset](Arena::reset).
    /// The default is 64 KiB.
    #[must_use]
    pub fn with_limit(bytes: usize) -> Arena {
        Arena(Box::new(Parts {
            bump: Bump::new(),
            store: Store::new(),
            limit: bytes,
        }))
    }

    /// Returns the part for data that is not sent.
    ///
    /// ```
    /// let arena = zctor::arena::Arena::new();
    /// let text = arena.bump().alloc_str("tea");
    /// text.make_ascii_uppercase();
    /// assert_eq!(text, "TEA");
    /// ```
    #[must_use]
    pub fn bump(&self) -> &Bump {
        &self.0.bump
    }

    /// Returns both parts, to store data that was made in the bump allocator.
    ///
    /// A collection borrows the arena until it is dropped at the end of its scope. Slices and
    /// strings ([`into_bump_slice`](bumpalo::collections::Vec::into_bump_slice),
    /// [`into_bump_str`](bumpalo::collections::String::into_bump_str)) borrow it only until their
    /// last use, and then the arena can be sent.
    ///
    /// ```
    /// use zctor::arena::Arena;
    /// use zctor::bumpalo;
    ///
    /// let mut arena = Arena::new();
    /// let name = arena.put_str("Ada");
    /// let (bump, store) = arena.split();
    /// let greeting = bumpalo::format!(in bump, "hello, {}", store.get(name).unwrap());
    /// let greeting = store.put_str(greeting.into_bump_str());
    /// assert_eq!(arena.get(greeting), Ok("hello, Ada"));
    /// ```
    #[must_use]
    pub fn split(&mut self) -> (&Bump, &mut Store) {
        (&self.0.bump, &mut self.0.store)
    }

    /// Returns the size of the allocated memory, used or not.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.0
            .bump
            .allocated_bytes()
            .saturating_add(self.0.store.bytes())
    }

    /// Empties the arena for the next request: it drops the stored data, whose handles are then
    /// invalid. The memory is kept, unless it is more than the [limit](Arena::with_limit): then it is
    /// freed.
    ///
    /// # Panics
    /// If the drop of a stored value panics. The other values are dropped, and the handles are invalid
    /// in that case as well.
    ///
    /// ```
    /// use zctor::arena::Arena;
    ///
    /// let mut arena = Arena::with_limit(10_000);
    /// arena.put_str("a short text");
    /// let bytes = arena.bytes();
    /// arena.reset();
    /// assert_eq!(arena.bytes(), bytes);
    /// arena.put_str(&"a long text".repeat(1000));
    /// arena.reset();
    /// assert_eq!(arena.bytes(), 0);
    /// ```
    pub fn reset(&mut self) {
        self.0.bump.set_allocation_limit(None);
        self.0.bump.reset();
        self.0.store.clear();
        if self.bytes() > self.0.limit {
            self.0.bump = Bump::new();
            self.0.store.shrink();
        }
    }
}

impl Default for Arena {
    fn default() -> Self {
        Arena::new()
    }
}

impl Deref for Arena {
    type Target = Store;

    fn deref(&self) -> &Store {
        &self.0.store
    }
}

impl DerefMut for Arena {
    fn deref_mut(&mut self) -> &mut Store {
        &mut self.0.store
    }
}

impl fmt::Debug for Arena {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Arena")
            .field("bytes", &self.bytes())
            .finish_non_exhaustive()
    }
}
