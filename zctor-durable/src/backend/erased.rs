//! The results of calls without their types.
//!
//! A back end runs some twenty kinds of calls in the same way. With one type of result, its task and its
//! channel are compiled once.

use std::any::Any;

pub(super) struct Erased(Box<dyn Any + Send>);

impl Erased {
    pub(super) fn new<T: Send + 'static>(value: T) -> Erased {
        Erased(Box::new(value))
    }

    pub(super) fn restore<T: 'static>(self) -> T {
        *self.0.downcast().expect("the same function has erased it")
    }
}
