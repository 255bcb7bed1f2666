//! The handles of stored data in an arena, and the error of a wrong one.

use std::error::Error;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::Range;

/// The handle of stored data in an [`Arena`](crate::arena::Arena).
///
/// [`put`](crate::arena::Store::put) returns it, and
/// [`get`](crate::arena::Store::get) takes it. A `Stored<str>` is a string, a `Stored<[T]>`
/// a slice, and any other a value.
///
/// A handle is not a reference, but a position and the ID of its arena. So it can be copied, sent
/// and kept for any `T`. An arena refuses the handles of other arenas, and handles from before its
/// last reset.
pub struct Stored<T: ?Sized> {
    key: Key,
    start: usize,
    end: usize,
    what: PhantomData<fn() -> T>,
}

/// Identifies an arena between two resets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Key {
    pub(crate) arena: u64,
    pub(crate) round: u64,
}

impl<T: ?Sized> Stored<T> {
    pub(crate) fn new(key: Key, range: Range<usize>) -> Stored<T> {
        Stored {
            key,
            start: range.start,
            end: range.end,
            what: PhantomData,
        }
    }

    /// Returns the position, if the arena with this key has stored the data.
    pub(crate) fn range(self, key: Key) -> Result<Range<usize>, ArenaError> {
        if self.key == key {
            Ok(self.start..self.end)
        } else if self.key.arena == key.arena {
            Err(ArenaError::Reset)
        } else {
            Err(ArenaError::Foreign)
        }
    }

    fn position(&self) -> (Key, usize, usize) {
        (self.key, self.start, self.end)
    }
}

impl<T: ?Sized> Clone for Stored<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T: ?Sized> Copy for Stored<T> {}

/// Handles are equal if they name the same position in the same arena.
impl<T: ?Sized> PartialEq for Stored<T> {
    fn eq(&self, other: &Self) -> bool {
        self.position() == other.position()
    }
}

impl<T: ?Sized> Eq for Stored<T> {}

impl<T: ?Sized> Hash for Stored<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.position().hash(state);
    }
}

/// Does not show the numbers of the arena and its reset, which differ from run to run.
impl<T: ?Sized> fmt::Debug for Stored<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Stored({}..{})", self.start, self.end)
    }
}

/// The error of an [`Arena`](crate::arena::Arena) that does not have the data of a [`Stored`].
///
/// ```
/// use zctor::arena::{Arena, ArenaError};
///
/// let (mut one, mut other) = (Arena::new(), Arena::new());
/// let name = one.put_str("Ada");
/// other.put_str("Eve");
/// assert_eq!(one.get(name), Ok("Ada"));
/// assert_eq!(other.get(name), Err(ArenaError::Foreign));
/// one.reset();
/// one.put_str("Bob");
/// assert_eq!(one.get(name), Err(ArenaError::Reset));
/// assert_eq!(ArenaError::Reset.to_string(), "it was stored before the arena was reset");
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ArenaError {
    /// The data is in another arena.
    Foreign,
    /// The arena was reset after the data was stored.
    Reset,
}

impl fmt::Display for ArenaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ArenaError::Foreign => "it was stored in another arena",
            ArenaError::Reset => "it was stored before the arena was reset",
        })
    }
}

impl Error for ArenaError {}
