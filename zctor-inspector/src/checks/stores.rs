//! Tells causes from symptoms where one of them is a problem of a durable store.
//!
//! An actor that waits for its database looks like one that is stuck in a handler, and only the store
//! knows the difference. But the store sees only that calls are slow if a handler is the cause.

use super::merge::Candidate;
use crate::model::health::Check;

const WRITES: Check = Check::Added("store_writes");
const TABLES: Check = Check::Added("store_tables");
const SHARDS: Check = Check::Added("store_shards");
const CALLS: Check = Check::Added("store_calls");
const KEYED_LIMIT: Check = Check::Added("keyed_limit");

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
    Some(match (cause.key.check, symptom.key.check) {
        (fault, Blocked | FullMailbox | OldMail | CALLS | KEYED_LIMIT) if is_fault(fault) => {
            is_own || is_waiter
        }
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
