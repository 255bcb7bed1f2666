//! Stands in for `core` in the dependencies that are `no_std`.

#![forbid(unsafe_code)]

pub use core::*;

pub use checked_std::hint;

pub mod sync {
    pub use checked_std::sync::atomic;
}
