//! The values and texts that are stored in an arena, and the types that can be.

use std::any::Any;
use std::ops::Range;

/// Stored values. All values of one type are in one row, and all text is in one string.
#[derive(Default)]
#[expect(missing_debug_implementations, reason = "users cannot name it")]
pub struct Columns {
    /// It may grow and be changed in place, but not become shorter.
    pub(crate) text: String,
    /// One row for each type. They are few, so a search through all of them is fast.
    rows: Vec<Box<dyn Row>>,
}

/// A `Vec<T>` of any type.
trait Row: Any + Send {
    fn clear(&mut self);
    /// Returns the size of the allocated memory.
    fn bytes(&self) -> usize;
}

impl<T: Send + 'static> Row for Vec<T> {
    fn clear(&mut self) {
        Vec::clear(self);
    }

    fn bytes(&self) -> usize {
        self.capacity().saturating_mul(size_of::<T>())
    }
}

impl Columns {
    pub(crate) fn row<T: Send + 'static>(&self) -> Option<&Vec<T>> {
        let mut rows = self.rows.iter().map(|row| &**row as &dyn Any);
        rows.find_map(|row| row.downcast_ref())
    }

    pub(crate) fn row_mut<T: Send + 'static>(&mut self) -> Option<&mut Vec<T>> {
        let mut rows = self.rows.iter_mut().map(|row| &mut **row as &mut dyn Any);
        rows.find_map(|row| row.downcast_mut())
    }

    /// Has `fill` append to the row of its type, and returns the range of the new values.
    pub(crate) fn append<T: Send + 'static>(
        &mut self,
        fill: impl FnOnce(&mut Vec<T>),
    ) -> Range<usize> {
        if self.row::<T>().is_none() {
            self.rows.push(Box::new(Vec::<T>::new()));
        }
        let Some(row) = self.row_mut() else {
            return 0..0;
        };
        let start = row.len();
        fill(row);
        start..row.len()
    }

    /// Drops all values, also if a drop panics, and keeps the memory.
    pub(crate) fn clear(&mut self) {
        self.text.clear();
        // Dropped at the end or by a panic: clears the rows that are left.
        let mut rows = scopeguard::guard(self.rows.iter_mut(), |rows| {
            rows.for_each(|row| row.clear());
        });
        rows.by_ref().for_each(|row| row.clear());
    }

    /// Returns the size of the allocated memory.
    pub(crate) fn bytes(&self) -> usize {
        let rows = self.rows.iter().map(|row| row.bytes());
        rows.fold(self.text.capacity(), usize::saturating_add)
    }
}

/// The types that an arena can store: any `T` that is `Send` and `'static`, slices of them, and `str`.
/// No other type implements it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be stored in an arena that travels",
    note = "what travels is `Send`, and borrows nothing"
)]
pub trait Storable {
    #[doc(hidden)]
    fn of(columns: &Columns, range: Range<usize>) -> Option<&Self>;

    #[doc(hidden)]
    fn of_mut(columns: &mut Columns, range: Range<usize>) -> Option<&mut Self>;
}

impl<T: Send + 'static> Storable for T {
    fn of(columns: &Columns, range: Range<usize>) -> Option<&T> {
        columns.row()?.get(range.start)
    }

    fn of_mut(columns: &mut Columns, range: Range<usize>) -> Option<&mut T> {
        columns.row_mut()?.get_mut(range.start)
    }
}

impl<T: Send + 'static> Storable for [T] {
    fn of(columns: &Columns, range: Range<usize>) -> Option<&[T]> {
        columns.row()?.get(range)
    }

    fn of_mut(columns: &mut Columns, range: Range<usize>) -> Option<&mut [T]> {
        columns.row_mut()?.get_mut(range)
    }
}

impl Storable for str {
    fn of(columns: &Columns, range: Range<usize>) -> Option<&str> {
        columns.text.get(range)
    }

    fn of_mut(columns: &mut Columns, range: Range<usize>) -> Option<&mut str> {
        columns.text.get_mut(range)
    }
}
