//! A *review* reads all claims of a worker. It frees the jobs of dead nodes, and stops attempts that were cancelled
//! on another node.

use std::sync::Arc;

use super::suspects::{after_crash, released};
use super::worker::JobQueue;
use crate::backend::jobs::change::{Action, Condition, JobChange, Verdict, Version};
use crate::backend::jobs::search::ClaimRow;
use crate::backend::records::{RunningOn, Write};
use crate::engine::tenure::Term;
use crate::engine::transaction::Chain;

/// Returns false if the review must be repeated.
pub(super) async fn review(queue: Arc<JobQueue>, term: Arc<Term>) -> bool {
    let engine = &queue.engine;
    // A job that ends during the read is no forgotten claim.
    let was_taken = Vec::from_iter(queue.state().taken.keys().copied());
    let claims = engine.backend.claims(Arc::clone(&queue.kind)).await;
    engine.note_scan(claims.as_ref().err());
    let Ok(claims) = claims else {
        return false;
    };
    let now = engine.now();
    let mut changes = Vec::new();
    for ClaimRow {
        id,
        record,
        is_held,
        attempts,
    } in claims
    {
        let state = &mut *queue.state();
        let is_own = matches!(record.running_on, RunningOn::Begun(node) | RunningOn::Parked(node) if node == term.node);
        let next = match state.taken.get_mut(&id) {
            Some(taken) if is_own => {
                // A purge erases the sender, and lets the attempt finish.
                if attempts.is_none() && !record.lane.name.is_empty() {
                    taken.stop();
                }
                continue;
            }
            _ if is_own && was_taken.binary_search(&id).is_ok() => continue,
            _ if is_own && is_held => released(&record, now),
            _ if is_held => continue,
            _ => after_crash(&record, now),
        };
        let seen = attempts.map_or(Version::GONE, |attempts| Version {
            attempts,
            record: Some((record.due, record.running_on)),
        });
        let slot = (record.lane, id);
        changes.push(JobChange::new(
            slot,
            Condition::Unchanged(seen),
            Action::Record(Some(next)),
        ));
    }
    if changes.is_empty() {
        return true;
    }
    let writes = changes.iter().cloned().map(Write::Job).collect();
    if engine
        .commit(Some(&Chain::of(&term)), writes)
        .await
        .is_err()
    {
        return false;
    }
    queue.state().expect_retry(now);
    let is_decided =
        |it: &Arc<JobChange>| matches!(it.verdict.get(), Some(Verdict::Applied | Verdict::Stale));
    changes.iter().all(is_decided)
}
