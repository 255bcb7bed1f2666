//! Tells the dispatchers what a commit has stored.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::event::{NewMessages, NewTells};
use super::offers::Offer;
use crate::backend::Head;
use crate::backend::batch::Batch;
use crate::backend::jobs::change::{Action, JobChange, Verdict};
use crate::backend::records::{Message, RunningOn};
use crate::base::ids::Claim;
use crate::base::time::WallTime;
use crate::engine::shared::Engine;
use crate::engine::tenure::KindShards;
use crate::format::body::{NEVER, is_job_key};
use crate::format::json::shard_of;

/// Calls `notify` for each kind with new messages. Returns the tells to the shards of other nodes.
pub(super) fn announce(
    engine: &Engine,
    batch: &Batch,
    heads: &[Head],
    notify: impl Fn(&str, NewMessages),
) -> Vec<NewTells> {
    let applied = || {
        batch
            .jobs
            .iter()
            .filter(|it| it.verdict.get() == Some(&Verdict::Applied))
    };
    let claims = applied().filter(|it| matches!(it.action, Action::Begin(..)));
    let claimed = BTreeSet::from_iter(claims.map(|it| it.slot.1));
    let mut heads = heads
        .iter()
        .copied()
        .chain(applied().filter_map(|it| head_of_answer(it)))
        .peekable();
    let mut kinds = BTreeMap::<&Arc<str>, (KindShards, NewMessages)>::new();
    let now = engine.now();
    let mut elsewhere = Vec::new();
    let lower =
        |time: &mut Option<WallTime>, due: WallTime| *time = Some(time.unwrap_or(due).min(due));
    for message @ Message { lane, id, due, .. } in batch.new_messages() {
        if *due == NEVER {
            continue;
        }
        let first = || (engine.owned.of(&lane.to.kind), NewMessages::default());
        let (owned, stored) = kinds.entry(&lane.to.kind).or_insert_with(first);
        match (lane.is_timer, *due) {
            (true, due) if due <= now => stored.due_timers.push((lane.clone(), due)),
            (true, due) => lower(&mut stored.next_timer, due),
            (false, WallTime::IMMEDIATELY) => {
                let head = heads.next_if(|head| head.id == *id);
                match owned.tenure(shard_of(&lane.to.key)) {
                    _ if claimed.contains(id) => {}
                    // The dispatcher can rely on this copy of the tell only if the shard was claimed before this
                    // commit. It was, because the claim is an earlier commit of this node.
                    Some(tenure) => add_tell(&mut stored.tells, message, head, tenure.claim()),
                    None => add_tell(&mut elsewhere, message, head, Claim::default()),
                }
            }
            (false, _) => {}
        }
    }
    // A timer's row is among them, so that it is deleted if the timer is cancelled.
    for failure in batch.failures.values().flatten() {
        if let Some((_, stored)) = kinds.get_mut(&failure.lane.to.kind)
            && failure.running_on == RunningOn::Nowhere
        {
            lower(&mut stored.next_retry, failure.due);
        }
    }
    for (kind, (_, stored)) in kinds {
        notify(kind, stored);
    }
    elsewhere
}

/// A job has its own key, so its answer is alone in its lane.
fn head_of_answer(
    JobChange {
        slot: (lane, id),
        action,
        ..
    }: &JobChange,
) -> Option<Head> {
    match action {
        Action::Finish {
            answer: Some(answer),
            ..
        } if is_job_key(&lane.to.key, *id) => Some(Head::of_whole_lane(answer.id)),
        _ => None,
    }
}

/// The tells of a lane are next to one another in a batch.
fn add_tell(tells: &mut Vec<NewTells>, tell: &Message, head: Option<Head>, claim: Claim) {
    if tells.last().is_none_or(|last| last.lane != tell.lane) {
        tells.push(NewTells {
            lane: tell.lane.clone(),
            first: tell.id,
            offer: head.map(|head| Offer {
                claim,
                after: head.after,
                tells: Vec::new(),
            }),
        });
    }
    if let Some(new) = tells.last_mut() {
        // A dead letter that is retried comes after the others, with a lower ID.
        let is_in_order = new.first <= tell.id;
        new.first = tell.id.min(new.first);
        new.offer.take_if(|offer| !is_in_order || !offer.add(tell));
    }
}
