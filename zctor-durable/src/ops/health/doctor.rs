//! The task that asks the server why statements fail or wait, and logs each new answer. While all is well, it
//! sends nothing.

use std::sync::Arc;
use std::time::Duration;

use crate::backend::diagnosis::{Cause, Diagnosis};
use crate::base::time::{Millis, Uptime};
use crate::engine::shared::Engine;
use crate::ops::parts::Parts;

const TICK: Duration = Duration::from_secs(1);

/// The milliseconds after which a statement's wait is looked into. A wait for a row ends after 3 s, and only
/// until then does the server show who has the lock.
const WAIT: Millis = 1_000;

/// The look may have to wait behind two statements that each wait for a lock.
const SILENCE: Duration = Duration::from_secs(7);

/// A cause is kept for so many milliseconds after it was last seen, because a look may fall between two attempts.
const MEMORY: Millis = 4_000;

pub(super) async fn run(parts: Arc<Parts>) {
    let engine = &parts.engine;
    let Some(database) = engine.backend.diagnosis() else {
        return;
    };
    let mut known = None;
    let mut seen_at = Uptime::START;
    let mut logged = None;
    let mut locked_row = None;
    while !engine.is_closed() && !engine.system.has_ended() {
        engine.system.sleep(TICK).await;
        let counts = engine.meters.counts();
        let now = engine.uptime();
        let is_troubled = counts.is_failing(now)
            || counts.is_slow(now)
            || counts.sluggish(now).is_some()
            || counts.blindness(now).is_some();
        if !is_troubled && counts.wait(now) < WAIT {
            (known, logged) = (None, None);
        } else {
            let found = match look(engine, database).await {
                // A server that has committed meanwhile is slow, and not silent.
                Some(Cause::Silence) if engine.meters.counts().commits > counts.commits => {
                    known.clone().filter(|cause| *cause != Cause::Silence)
                }
                found => found,
            };
            let is_weak = matches!(
                found,
                None | Some(Cause::Snapshot { .. } | Cause::Altered(_))
            );
            if !is_weak || found == known || engine.uptime() - seen_at >= MEMORY {
                (known, seen_at) = (found, engine.uptime());
            }
        }
        engine.meters.set_cause(known.clone());
        if let Some(cause) = &known
            && is_troubled
            && known != logged
            && !matches!(cause, Cause::Unknown(_))
        {
            engine.warn(format_args!(
                "the store on {} is delayed: {cause}",
                engine.backend.name()
            ));
            logged = known.clone();
        }
        let before = std::mem::replace(&mut locked_row, database.locked_row());
        if let (None, Some(lock)) = (before, &locked_row) {
            engine.warn(format_args!(
                "the commands of keys with locked rows wait: {lock}"
            ));
        }
        record_loss(&parts, database).await;
    }
}

async fn look(engine: &Engine, database: &dyn Diagnosis) -> Option<Cause> {
    match engine.system.timeout(SILENCE, database.cause()).await {
        Ok(found) => found.unwrap_or_else(|error| Some(Cause::Unknown(error.to_string()))),
        Err(_) => Some(Cause::Silence),
    }
}

/// Moves the knowledge of lost commits to the database, where it outlives this process.
async fn record_loss(parts: &Parts, database: &dyn Diagnosis) {
    let engine = &parts.engine;
    if let Some(at) = engine.meters.loss()
        && let Ok(Ok(())) = engine
            .system
            .timeout(SILENCE, database.record_loss(Some(at)))
            .await
    {
        parts.surveyor.note_loss(at);
        engine.meters.set_loss(None);
    }
}
