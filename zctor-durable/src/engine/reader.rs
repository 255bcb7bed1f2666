//! The tasks that only read: one for states and receipts, and one for surveys, which take longer.

use std::future::poll_fn;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::guard::lock;

use super::health::meters::Activity;
use super::shared::Engine;
use crate::backend::Survey;
use crate::error::StoreError;

/// The time in which a program is expected to start all its durable enums.
pub(super) const GRACE: Duration = Duration::from_secs(30);

const RETRY: Duration = Duration::from_secs(3);

/// Reads all that was requested meanwhile in one call.
pub(super) async fn read(engine: Arc<Engine>) {
    loop {
        let requests = poll_fn(|cx| engine.reads.poll_all(cx)).await;
        if requests.is_empty() {
            return;
        }
        let (mut reads, mut callers) = (Vec::new(), Vec::with_capacity(requests.len()));
        for (own, caller) in requests {
            callers.push((own.len(), caller));
            reads.extend(own);
        }
        let count = reads.len();
        let failed = |error: StoreError| Vec::from_iter((0..count).map(|_| Err(error.clone())));
        let found = engine
            .timed(Activity::Load, engine.backend.read(reads))
            .await;
        if engine.meters.loaded(found.as_ref().err(), engine.uptime())
            && let Err(error) = &found
        {
            engine.warn(format_args!("{error}"));
        }
        let mut found = found.unwrap_or_else(failed).into_iter();
        for (count, caller) in callers {
            let _ = caller.send(found.by_ref().take(count).collect());
        }
    }
}

/// Requests a survey, so that an enum that was renamed is reported even without an inspector.
pub(super) async fn survey_after_grace(engine: Arc<Engine>) {
    engine.system.sleep(GRACE).await;
    engine.request_survey();
}

pub(super) async fn survey(engine: Arc<Engine>) {
    let mut last_took = RETRY;
    while !poll_fn(|cx| engine.surveys.poll_all(cx)).await.is_empty() {
        let begun = engine.system.now();
        let now = engine.now();
        let survey = engine.backend.survey(now, engine.lowest_backlog());
        let survey = engine.timed(Activity::Survey, survey).await;
        engine
            .meters
            .surveyed(survey.as_ref().err(), engine.uptime());
        let has_failed = survey.is_err();
        if let Ok(survey) = survey {
            if begun.saturating_duration_since(engine.opened) >= GRACE {
                report_unclaimed(&engine, &survey);
            }
            engine.findings.update(survey, now);
        }
        let took = engine.system.now().saturating_duration_since(begun);
        let pause = pause_after_survey(took, has_failed, &mut last_took);
        if !pause.is_zero() {
            engine.system.sleep(pause).await;
        }
    }
}

/// A survey reads every waiting tell, so surveys get at most a fifth of the time. One that has waited
/// through an outage must not keep the health out of date afterwards, so the pause depends on the faster
/// of the last two that succeeded.
fn pause_after_survey(took: Duration, has_failed: bool, last_took: &mut Duration) -> Duration {
    if has_failed {
        RETRY.min(4 * took)
    } else {
        4 * took.min(std::mem::replace(last_took, took))
    }
}

/// Has a kind reported if a message was stored for it, and no enum claims it.
pub(super) fn note_receiver(engine: &Engine, kind: &str) {
    if !engine.is_claimed(kind)
        && engine.system.now().saturating_duration_since(engine.opened) >= GRACE
        && !lock(&engine.findings.unclaimed).contains(kind)
    {
        engine.request_survey();
    }
}

fn report_unclaimed(engine: &Engine, survey: &Survey) {
    for name in survey.kinds.iter().map(|kind| &kind.kind) {
        if !engine.is_claimed(name) && lock(&engine.findings.unclaimed).insert(Arc::clone(name)) {
            engine.warn(format_args!(
                "no enum claims the stored kind {name:?}, so its tells and timers wait; start its \
                 actors or its worker, or give a renamed enum `#[tag({name:?})]`"
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn surveys_that_wait_for_a_lock_do_not_delay_the_first_one_after_it() {
        let mut last_took = Duration::from_millis(5);
        let mut pause = |took, has_failed| {
            pause_after_survey(Duration::from_millis(took), has_failed, &mut last_took).as_millis()
        };
        assert_eq!(pause(3_000, true), 3_000);
        assert_eq!(pause(2_900, false), 20);
        // Now the store is large.
        assert_eq!(pause(2_900, false), 11_600);
    }
}
