//! Tells, asks, replies, recipients and topics: what is sent arrives once and in order, or the sender learns why not.

#[path = "../support/executors.rs"]
mod executors;
#[path = "../support/subtasks.rs"]
mod subtasks;
#[path = "../support/mod.rs"]
mod support;

mod asks;
mod asks_of_ending_actors;
mod by_protocol;
mod conservation;
mod cycles_with_timeouts;
mod deadlocks;
mod deadlocks_in_subtasks;
mod deferred_replies;
mod departed_callers;
mod dispatch;
mod error_causes;
mod error_messages;
mod failed_asks;
mod handles;
mod maybe_handled;
mod one_at_a_time;
mod or_drop;
mod order;
mod order_of_forwarding;
mod passed_errors;
mod pipes;
mod recipients;
mod reply_at_shutdown;
mod resumed_errors;
mod single_messages;
mod start_error_causes;
mod stats;
mod timeouts_in_turn;
mod topic_reports;
mod topics;
mod wakeups;
