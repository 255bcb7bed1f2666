//! The parts of local, durable and replicated actors.

pub(crate) mod durable;
pub(crate) mod effects;
pub(crate) mod local_source;
pub(crate) mod local_state;
pub(crate) mod local_transfer;
pub(crate) mod replicated;
pub(crate) mod shared_call;
