//! Tells causes from symptoms where one of them is a problem of a durable store.
//!
//! An actor that waits for its database looks like one that is stuck in a handler, and only the store
//! knows the difference. But the store sees only that calls are slow if a handler is the cause.

use super::merge::Candidate;
use crate::model::health::{Check, Severity};

const WRITES: Check = Check::Added("store_writes");
const TABLES: Check = Check::Added("store_tables");
const SHARDS: Check = Check::Added("store_shards");
const CALLS: Check = Check::Added("store_calls");
const BACKLOG: Check = Check::Added("store_backlog");
const TIMERS: Check = Check::Added("store_timers");
const WATCHES: Check = Check::Added("store_watches");
const KEYED_LIMIT: Check = Check::Added("keyed_limit");
const HISTORY: Check = Check::Added("store_history");
const NODES: Check = Check::Added("nodes");

/// The seconds by which two checks may differ in noticing one trouble.
const TOGETHER: f64 = 10.0;

/// A stall that began so many seconds apart from a fault has another cause. This is longer, because the problem
/// of a fault begins anew when its text changes.
const UNRELATED: f64 = 60.0;

/// Returns true for the checks that find faults of the database or of the nodes.
pub(super) fn is_fault(check: Check) -> bool {
    matches!(check, WRITES | TABLES | SHARDS)
}

/// Returns whether `cause` explains `symptom`, or `None` if the general rules decide.
pub(super) fn explains(cause: &Candidate, symptom: &Candidate) -> Option<bool> {
    use Check::{Blocked, Circle, Executor, Failures, FullMailbox, OldMail};

    let ties = &symptom.ties;
    let is_explained = |kind| cause.ties.explains.contains(kind);
    let is_waiter = ties.awaits.iter().any(is_explained);
    let is_own = symptom
        .key
        .protocol
        .iter()
        .chain(&ties.explains)
        .any(is_explained);
    let lag = symptom.problem.since - cause.problem.since;
    let (follows, is_simultaneous) = (lag >= -TOGETHER, lag.abs() <= TOGETHER);
    Some(match (cause.key.check, symptom.key.check) {
        // A handler of another enum may wait for the table in a way that no check sees, such as HTTP.
        (TABLES, Blocked | FullMailbox | OldMail | CALLS)
            if follows && lag <= UNRELATED && cause.problem.severity == Severity::Critical =>
        {
            true
        }
        (fault, Blocked | FullMailbox | OldMail | CALLS | KEYED_LIMIT) if is_fault(fault) => {
            lag >= -UNRELATED && (is_own || is_waiter)
        }
        // A problem that is only held gives way to its successor, unless that one is milder.
        (WRITES, WRITES) | (BACKLOG, BACKLOG) => {
            let rank = |it: &Candidate| (it.problem.severity, it.seen_at);
            cause.seen_at != symptom.seen_at && rank(cause) > rank(symptom)
        }
        (HISTORY, WRITES) | (NODES, Blocked) => is_simultaneous && symptom.seen_at < cause.seen_at,
        // Work of any enum may wait for the one that fails.
        (fault, BACKLOG) if is_fault(fault) => {
            follows && cause.problem.severity == Severity::Critical
        }
        (WRITES | TABLES | SHARDS | CALLS, TIMERS | WATCHES) | (WRITES, SHARDS) => {
            follows && !cause.ties.explains.is_empty()
        }
        // A lost node or lost commits are reported for long, but the shards have owners again in seconds.
        (NODES | HISTORY, SHARDS | CALLS | TIMERS | WATCHES) | (SHARDS, SHARDS) => is_simultaneous,
        (Executor, CALLS) => true,
        (Blocked | Circle | FullMailbox | OldMail, CALLS) => {
            let mut stalled = cause.key.protocol.iter().chain(&cause.ties.delays);
            stalled.any(|kind| ties.explains.contains(kind))
        }
        (CALLS, FullMailbox | OldMail) => is_waiter && !is_own,
        // The router fails a call as unavailable just before its timeout.
        (CALLS, Failures)
            if !ties.is_timeout
                && !ties.is_unreachable
                && !ties.depends_on.iter().any(is_explained) =>
        {
            false
        }
        _ => return None,
    })
}
