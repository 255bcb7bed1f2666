//! Helpers that do not know about actors, with those of the executor's crate. All other folders may use them, and they
//! use no other folder.

pub(crate) mod holds;
pub(crate) mod in_full;
pub(crate) mod line_limit;
pub(crate) mod nanos;
pub(crate) mod ready;
pub mod shrink;
pub(crate) mod sort;
pub(crate) mod wait_queue;

pub(crate) use zctor_executor::util::{
    catch_panic, cold_option, lock, ordered_map, platform, thread_bound,
};
