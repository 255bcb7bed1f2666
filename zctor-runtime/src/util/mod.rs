//! Helpers that do not know about actors: locks that ignore poisoning, caught panics, an ordered map,
//! queues of wakers. All other folders may use them, and they use no other folder.

pub(crate) mod catch_panic;
pub(crate) mod cold_option;
pub(crate) mod holds;
pub(crate) mod in_full;
pub(crate) mod line_limit;
pub(crate) mod lock;
pub(crate) mod nanos;
pub(crate) mod ordered_map;
pub(crate) mod platform;
pub(crate) mod ready;
pub(crate) mod shrink;
pub(crate) mod thread_bound;
pub(crate) mod wait_queue;
