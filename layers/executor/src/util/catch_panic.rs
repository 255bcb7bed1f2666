//! Calls of foreign code whose panics must have no consequence: wakers, and drops of messages and
//! states.
//!
//! async-task aborts the process if the drop of a task's future panics, and Rust does if a second panic
//! happens while a first one unwinds. So values of users that a task or a queue may drop last are in a
//! [`Contained`], an actor's state is in [`contain`], and collections are dropped with [`drop_each`].

use std::ops::{Deref, DerefMut};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use pin_project_lite::pin_project;
use scopeguard::ScopeGuard;

/// Calls `action`, and returns None if it panics. The panic hook has reported the panic.
#[inline]
pub fn catch<T>(action: impl FnOnce() -> T) -> Option<T> {
    let (mut action, mut value) = (Some(action), None);
    contained(&mut || {
        if let Some(action) = action.take() {
            value = Some(action());
        }
    });
    value
}

/// Not generic, since `catch_unwind` compiles to much code.
fn contained(action: &mut dyn FnMut()) {
    if let Err(payload) = catch_unwind(AssertUnwindSafe(action)) {
        // The drop of the payload may panic as well. Its own payload is leaked.
        if let Err(another) = catch_unwind(AssertUnwindSafe(|| drop(payload))) {
            std::mem::forget(another);
        }
    }
}

/// Drops a value, and catches a panic.
#[cold]
pub fn dispose<T>(value: T) {
    let mut value = Some(value);
    contained(&mut || drop(value.take()));
}

/// Drops values one by one, so that all are dropped if some drops panic. (Two panics in the drop of a
/// whole collection abort the process.)
pub fn drop_each<T>(values: impl IntoIterator<Item = T>) {
    let mut values = values.into_iter();
    // After a panic it continues behind that value.
    while catch(|| values.by_ref().for_each(drop)).is_none() {}
}

pin_project! {
    /// A value whose drop may panic without consequence.
    #[derive(Debug)]
    pub struct Contained<T> {
        #[pin]
        value: Option<T>,
    }

    impl<T> PinnedDrop for Contained<T> {
        fn drop(this: Pin<&mut Self>) {
            let mut value = this.project().value;
            if value.is_some() {
                catch(|| value.set(None));
            }
        }
    }
}

const TAKEN: &str = "the value is taken only by `into_inner`";

impl<T> Contained<T> {
    pub fn new(value: T) -> Contained<T> {
        Contained { value: Some(value) }
    }

    /// Returns the value, whose drop is no longer contained.
    pub fn into_inner(mut self) -> T {
        self.value.take().expect(TAKEN)
    }

    pub fn as_pin_mut(self: Pin<&mut Self>) -> Pin<&mut T> {
        self.project().value.as_pin_mut().expect(TAKEN)
    }
}

impl<T> Deref for Contained<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.value.as_ref().expect(TAKEN)
    }
}

impl<T> DerefMut for Contained<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.value.as_mut().expect(TAKEN)
    }
}

impl<F: Future> Future for Contained<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        self.as_pin_mut().poll(cx)
    }
}

/// Like [`Contained`], but no larger than the value: for the state of an actor, which is dropped while
/// the panic of a handler unwinds.
pub fn contain<T>(value: T) -> ScopeGuard<T, impl FnOnce(T)> {
    scopeguard::guard(value, dispose)
}

/// Wakes a waker, and catches a panic.
pub fn wake(waker: Waker) {
    // Cheaper than `catch`, and each reply comes here.
    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| waker.wake())) {
        dispose(panic);
    }
}

/// Wakes all wakers, and catches each panic.
pub fn wake_all(wakers: Vec<Waker>) {
    for waker in wakers {
        wake(waker);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    struct PanicsOnDrop;

    impl Drop for PanicsOnDrop {
        fn drop(&mut self) {
            panic!("in a drop");
        }
    }

    #[test]
    fn panic_in_the_drop_of_a_payload_is_caught() {
        assert_eq!(catch(|| std::panic::panic_any(PanicsOnDrop)), None::<()>);
        assert_eq!(catch(|| 1), Some(1));
    }

    #[test]
    fn all_values_are_dropped_if_some_drops_panic() {
        drop_each([PanicsOnDrop, PanicsOnDrop, PanicsOnDrop]);
        drop((Contained::new(PanicsOnDrop), contain(PanicsOnDrop)));
    }

    #[test]
    fn payload_is_dropped() {
        let held = Arc::new(());
        let payload = Arc::clone(&held);
        assert_eq!(catch(|| std::panic::panic_any(payload)), None::<()>);
        assert_eq!(Arc::strong_count(&held), 1);
    }
}
