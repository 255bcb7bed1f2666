//! Stands in for `std`. A crate that depends on it under that name runs unchanged under the checker: before each
//! atomic operation, lock and reading of the clock, another thread may run.
//!
//! `sync`, `thread` and `time` have only what is listed here. If the runtime begins to use more of them, it fails to
//! compile until this crate has that too, so no synchronization goes unchecked by accident.

#![forbid(unsafe_code)]

pub use std::*;

mod atomic;
mod condvar;
mod locals;
mod locks;
mod mpsc;
mod once;
pub mod thread;
pub mod time;

pub mod sync {
    /// The real mutex, which takes no step, for the notes of a scenario. Do not hold it during a step.
    pub use std::sync::Mutex as Unchecked;
    pub use std::sync::{Arc, LazyLock, LockResult, Once, PoisonError, TryLockError, Weak};

    pub use crate::condvar::{Condvar, WaitTimeoutResult};
    pub use crate::locks::{Mutex, MutexGuard, RwLock, RwLockReadGuard, RwLockWriteGuard};
    pub use crate::once::OnceLock;

    pub mod atomic {
        pub use crate::atomic::*;
    }

    pub mod mpsc {
        pub use crate::mpsc::*;
    }
}

pub mod fs {
    pub use std::fs::*;

    /// Hides `/proc/thread-self`, because the processor time of the one real thread says nothing.
    pub fn read_link(_: &str) -> std::io::Result<std::path::PathBuf> {
        Err(std::io::ErrorKind::NotFound.into())
    }
}

pub mod hash {
    pub use std::hash::*;

    /// The source of the runtime's random numbers, which must follow the seed.
    #[derive(Clone, Debug)]
    pub struct RandomState(u64);

    impl RandomState {
        #[expect(
            clippy::new_without_default,
            reason = "the runtime does not use `Default`"
        )]
        pub fn new() -> RandomState {
            RandomState(checker::choose(u64::MAX))
        }
    }

    impl BuildHasher for RandomState {
        type Hasher = DefaultHasher;

        fn build_hasher(&self) -> DefaultHasher {
            let mut hasher = DefaultHasher::new();
            hasher.write_u64(self.0);
            hasher
        }
    }
}

pub mod hint {
    pub use std::hint::*;

    pub use crate::thread::yield_now as spin_loop;
}

pub mod prelude {
    pub use std::prelude::*;

    pub mod rust_2024 {
        pub use std::prelude::rust_2024::*;

        pub use crate::checked_thread_local as thread_local;
    }
}

pub use crate::checked_thread_local as thread_local;
