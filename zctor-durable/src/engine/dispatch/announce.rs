//! Tells the dispatchers what a commit has stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::event::{Event, Stored};
use crate::backend::batch::Batch;
use crate::backend::rows::{Lane, Message};
use crate::engine::shared::{Engine, Posted};
use crate::engine::tenure::KindShards;
use crate::json::shard_of;

pub(crate) fn announce(engine: &Engine, batch: &Batch) {
    let mut kinds = BTreeMap::<&Arc<str>, (KindShards, Stored)>::new();
    let (now, mut elsewhere) = (engine.now(), Vec::new());
    let lower = |time: &mut Option<i64>, due: i64| *time = Some(time.unwrap_or(due).min(due));
    for Message { lane, id, due, .. } in batch.new_messages() {
        let first = || (engine.owned.of(&lane.to.kind), Stored::default());
        let (owned, stored) = kinds.entry(&lane.to.kind).or_insert_with(first);
        match (lane.is_timer, *due) {
            (true, due) if due <= now => stored.due_timers.push((lane.clone(), due)),
            (true, due) => lower(&mut stored.next_timer, due),
            (false, 0) if owned.tenure(shard_of(&lane.to.key)).is_some() => {
                add_tell(&mut stored.tells, lane, *id);
            }
            (false, 0) => add_tell(&mut elsewhere, lane, *id),
            (false, _) => {}
        }
    }
    // A timer's row is among them, so that it is deleted if the timer is cancelled.
    for failure in batch.failures.values().flatten() {
        if let Some((_, stored)) = kinds.get_mut(&failure.lane.to.kind)
            && failure.running_on == 0
        {
            lower(&mut stored.next_retry, failure.due);
        }
    }
    for (kind, (_, stored)) in kinds {
        engine.dispatchers.notify(kind, Event::Stored(stored));
    }
    if engine.owned.sole.is_none() {
        let posted = Posted {
            tells: elsewhere,
            clock: engine.ids.clock(),
        };
        drop(engine.posted.push(posted, 0));
    }
}

/// The tells of a lane are next to one another in a batch.
fn add_tell(tells: &mut Vec<(Lane, i64)>, lane: &Lane, id: i64) {
    match tells.last_mut() {
        Some((last, first)) if last == lane => *first = id.min(*first),
        _ => tells.push((lane.clone(), id)),
    }
}
