//! Helpers that the executors share with the runtime: locks that ignore poisoning, caught panics, an ordered map.

pub mod catch_panic;
pub mod cold_option;
pub mod lock;
pub mod ordered_map;
pub mod platform;
pub mod thread_bound;
