//! Turns a worker's timers into jobs when they are due. The owner of a timer's shard does that.
//!
//! A job with a start time waits as such a timer. The enum may also have had keys and timers in an earlier version.

use std::sync::Arc;

use crate::backend::delivery::{LaneRange, LaneRead, Position, Scan, ScanIndex, Waiting};
use crate::backend::lookup::WHOLE_BODY;
use crate::backend::records::{Address, Lane, Message, Write};
use crate::base::error::StoreError;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, WallTime, to_duration};
use crate::engine::queue::{Queue, yield_now};
use crate::engine::shared::Engine;
use crate::engine::transaction::Chain;
use crate::format::body::{NEVER, is_job_key, job_key};
use crate::format::json::shard_of;
use crate::work::intake::rows::JOB_SENDER;

/// The pause after a failure. On a shared store it is also the longest time between two looks, because other nodes
/// store timers without a notice.
const PAUSE: Millis = 1_000;

/// `stored` gets the times of the timers that this node stores. The task ends when that queue is closed.
pub(super) async fn convert(engine: Arc<Engine>, kind: Arc<str>, stored: Arc<Queue<WallTime>>) {
    let mut next = Some(WallTime::IMMEDIATELY);
    while !engine.is_stopping() && !stored.is_closed() {
        let times = match next.map(|due| due.saturating_since(engine.now())) {
            None => stored.take_all().await,
            // On a shared store, a longer wait means that the clock has gone back.
            Some(left @ 1..) if left <= PAUSE || !engine.is_shared() => {
                let left = to_duration(left).min(engine.backend.longest_sleep());
                let times = engine.system.timeout(left, stored.take_all()).await;
                times.unwrap_or_default()
            }
            Some(_) => {
                let found = convert_due(&engine, &kind).await;
                next = found.unwrap_or_else(|_| Some(engine.now() + PAUSE));
                yield_now().await;
                Vec::from_iter(engine.is_shared().then(|| engine.now() + PAUSE))
            }
        };
        next = next.into_iter().chain(times).min();
    }
}

/// Returns the time of the next look, or None if no timer is in sight.
async fn convert_due(engine: &Engine, kind: &Arc<str>) -> Result<Option<WallTime>, StoreError> {
    let (owned, now) = (engine.owned.of(kind), engine.now());
    let scan = Scan {
        kind: Arc::clone(kind),
        shards: owned.usable_shards(),
        index: ScanIndex::Timers,
        from: Position::start(),
        now,
        horizon: if engine.is_shared() {
            now + PAUSE
        } else {
            NEVER - 1
        },
        limit: 512,
    };
    let page = engine.backend.scan(scan).await?;
    if page.entries.is_empty() {
        return Ok(page.next_due);
    }
    // The pins precede the read, so no other node can convert a timer between the read and its commit.
    let pinned = page.entries.into_iter().filter_map(|entry| {
        let tenure = owned.tenure(shard_of(&entry.lane.to.key))?;
        let (lane, after, limit) = (entry.lane, MessageId::MIN, 1);
        Some(((tenure, tenure.pin()?), LaneRange { lane, after, limit }))
    });
    let (pins, lanes): (Vec<_>, _) = pinned.unzip();
    let (kind, max_body) = (Arc::clone(kind), WHOLE_BODY);
    let pages = engine
        .backend
        .lanes(LaneRead {
            kind,
            lanes,
            now,
            max_body,
        })
        .await?;
    let commits = pins
        .into_iter()
        .zip(pages)
        .filter_map(|((tenure, _pin), mut page)| {
            let writes = into_job(engine, page.messages.pop()?, now);
            Some(engine.commit(Some(&Chain::of(&tenure.term)), writes))
        });
    let mut has_progress = false;
    for commit in Vec::from_iter(commits) {
        has_progress |= commit.await.is_ok();
    }
    Ok(Some(if has_progress {
        now
    } else {
        engine.now() + PAUSE
    }))
}

fn into_job(engine: &Engine, waiting: Waiting, now: WallTime) -> Vec<Write> {
    let timer = waiting.message;
    let Lane { to, name, .. } = &timer.lane;
    // A job keeps its ID, which so stays the same if a restore brings the timer back.
    let (sender, id) = match **name == *JOB_SENDER && is_job_key(&to.key, timer.id) {
        true => (Arc::clone(name), timer.id),
        false => (to.as_sender(), engine.tell_id()),
    };
    let to = Address::new(Arc::clone(&to.kind), job_key(now, id));
    let job = Message::new(Lane::of_tells(to, sender), id, Arc::clone(&timer.body));
    let next_tick = timer.period.map(|period| Message {
        id: engine.ids.next(),
        due: now.saturating_add(period.max(PAUSE)),
        ..timer.clone()
    });
    let mut writes = vec![
        Write::Message(timer.message_key(), next_tick),
        Write::Message(job.message_key(), Some(job)),
    ];
    writes.extend(waiting.failure.map(|_| Write::Failure(timer.id, None)));
    writes
}
