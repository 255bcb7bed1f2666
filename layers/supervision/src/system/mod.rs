//! The state of this layer for a whole system, which is in its extensions.

#[cfg(all(feature = "signals", not(target_family = "wasm")))]
pub(crate) mod first_tasks;
pub(crate) mod roots;
pub(crate) mod topic_names;
