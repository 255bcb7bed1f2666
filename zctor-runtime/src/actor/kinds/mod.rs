//! The parts of durable and replicated actors.

pub(crate) mod durable;
pub(crate) mod effects;
pub(crate) mod replicated;
pub(crate) mod shared_call;
