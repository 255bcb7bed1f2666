//! The state of options of messages: batches, `#[latest]`, breakers, rate limits and deferred replies.

pub(crate) mod batches;
pub(crate) mod deliver_latest;
pub(crate) mod guards;
pub(crate) mod open_reply;
pub(crate) mod traffic;
