//! How the closure that makes a local state reaches the actor's thread.
//!
//! With threads, the closure must be `Send`. In a browser every actor runs on the caller's thread, so the closure may
//! own an `Rc` or an element of the page. [`Transfer`] makes it `Send` for the rest of the runtime.

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
pub use self::one_thread::*;
#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
pub use self::threads::*;

#[cfg(not(all(target_family = "wasm", target_os = "unknown")))]
mod threads {
    pub use std::marker::{Send as LocalSend, Sync as LocalSync};

    pub(crate) struct Transfer<T>(T);

    impl<T> Transfer<T> {
        pub(crate) fn new(value: T) -> Transfer<T> {
            Transfer(value)
        }

        pub(crate) fn with<R>(&self, work: impl FnOnce(&T) -> R) -> R {
            work(&self.0)
        }

        pub(crate) fn into_inner(self) -> T {
            self.0
        }
    }
}

#[cfg(all(target_family = "wasm", target_os = "unknown"))]
mod one_thread {
    use zctor_executor::util::thread_bound::ThreadBound;

    /// Any type. On other targets this is `Send`.
    pub trait LocalSend {}
    impl<T> LocalSend for T {}

    /// Any type. On other targets this is `Sync`.
    pub trait LocalSync {}
    impl<T> LocalSync for T {}

    const ONE_THREAD: &str = "a system in a browser must stay on the thread that has made it";

    pub(crate) struct Transfer<T>(ThreadBound<Option<T>>);

    impl<T: 'static> Transfer<T> {
        pub(crate) fn new(value: T) -> Transfer<T> {
            Transfer(ThreadBound::new(Some(value)))
        }

        pub(crate) fn with<R>(&self, work: impl FnOnce(&T) -> R) -> R {
            let result = self.0.get().and_then(|it| it.borrow().as_ref().map(work));
            result.expect(ONE_THREAD)
        }

        pub(crate) fn into_inner(self) -> T {
            self.0.get().and_then(|it| it.take()).expect(ONE_THREAD)
        }
    }
}
