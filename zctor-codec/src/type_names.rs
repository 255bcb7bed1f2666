//! Records the names of the types in a message, which its bytes do not have.
//!
//! A variant of an untagged enum is decoded as the first one that fits. zctor-durable notices that by
//! comparing the names before and after decoding. The record is a thread-local, because generated
//! code has no parameter for it.

use std::cell::RefCell;

type Names = Vec<&'static str>;

thread_local! {
    static RECORD: RefCell<Option<Names>> = const { RefCell::new(None) };
}

/// Calls `encode`, and returns the name of each struct and enum that it has written in the evolvable
/// format.
#[doc(hidden)]
pub fn record_type_names<R>(encode: impl FnOnce() -> R) -> (R, Names) {
    /// Puts the outer record back, even after a panic.
    struct Outer(Option<Names>);

    impl Drop for Outer {
        fn drop(&mut self) {
            let _ = RECORD.try_with(|record| record.replace(self.0.take()));
        }
    }

    let replace = |names| RECORD.try_with(|record| record.replace(names)).ok()?;
    let _outer = Outer(replace(Some(Vec::new())));
    (encode(), replace(None).unwrap_or_default())
}

#[inline]
pub(crate) fn note(name: &'static str) {
    // The destructor of another thread-local may send a message after this one is gone.
    let _ = RECORD.try_with(|record| record.borrow_mut().as_mut().map(|names| names.push(name)));
}
