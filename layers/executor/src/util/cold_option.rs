//! An `Option` that is almost always `None` when it is dropped.

use std::mem::ManuallyDrop;
use std::ops::{Deref, DerefMut};
use std::sync::OnceLock;

/// An `Option` whose drop is one comparison, with the drop of its value in a cold function. The drop
/// of a future with plain `Option`s saves registers for all of their values, also if none is there.
///
/// It also keeps programs small, because the compiler copies its own code for a drop into each unit that needs it.
#[derive(Debug)]
pub struct ColdOption<T>(ManuallyDrop<Option<T>>);

impl<T> ColdOption<T> {
    pub const NONE: ColdOption<T> = ColdOption::new(None);

    pub const fn new(value: Option<T>) -> ColdOption<T> {
        ColdOption(ManuallyDrop::new(value))
    }

    /// Drops the value, if there is one.
    #[inline(always)]
    pub fn clear(&mut self) {
        if self.is_some() {
            self.drop_value();
        }
    }

    #[cold]
    #[inline(never)]
    fn drop_value(&mut self) {
        **self = None;
    }
}

impl<T> Default for ColdOption<T> {
    fn default() -> ColdOption<T> {
        ColdOption::NONE
    }
}

impl<T> Deref for ColdOption<T> {
    type Target = Option<T>;

    #[inline(always)]
    fn deref(&self) -> &Option<T> {
        &self.0
    }
}

impl<T> DerefMut for ColdOption<T> {
    #[inline(always)]
    fn deref_mut(&mut self) -> &mut Option<T> {
        &mut self.0
    }
}

impl<T> Drop for ColdOption<T> {
    #[inline(always)]
    fn drop(&mut self) {
        self.clear();
    }
}

/// A `OnceLock` whose drop is compiled once, like that of a [`ColdOption`].
pub struct ColdOnce<T>(ManuallyDrop<OnceLock<T>>);

impl<T> ColdOnce<T> {
    #[expect(clippy::new_without_default, reason = "no caller needs it")]
    pub const fn new() -> ColdOnce<T> {
        ColdOnce(const { ManuallyDrop::new(OnceLock::new()) })
    }
}

impl<T> Deref for ColdOnce<T> {
    type Target = OnceLock<T>;

    #[inline(always)]
    fn deref(&self) -> &OnceLock<T> {
        &self.0
    }
}

impl<T> Drop for ColdOnce<T> {
    #[inline(never)]
    fn drop(&mut self) {
        *self.0 = OnceLock::new();
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use super::*;

    #[test]
    fn value_is_dropped_once_by_clear_or_by_drop() {
        let value = Rc::new(());
        let mut option = ColdOption::new(Some(Rc::clone(&value)));
        option.clear();
        assert!(option.is_none() && Rc::strong_count(&value) == 1);
        *option = Some(Rc::clone(&value));
        drop(option);
        assert_eq!(Rc::strong_count(&value), 1);
    }
}
