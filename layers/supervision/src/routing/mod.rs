//! Messages to one of many actors, or to all: pools and topics.
//!
//! A pool is a supervisor (`pool/supervisor.rs`) whose handle chooses a worker for each message
//! (`pool/routing.rs`, `pool/selection.rs`). A topic delivers values to its subscribers. Begin with
//! `pool` or `topic`.

pub(crate) mod pool;
pub(crate) mod publish_report;
pub(crate) mod topic;
pub(crate) mod topic_subscribers;
