//! The tasks that only read: one for states and receipts, and one for surveys, which take longer.

use std::future::poll_fn;
use std::sync::Arc;

use super::shared::Engine;

/// Reads all that was requested meanwhile in one call.
pub(super) async fn read(engine: Arc<Engine>) {
    loop {
        let requests = poll_fn(|cx| engine.reads.poll_all(cx)).await;
        let (reads, callers): (Vec<_>, Vec<_>) = requests.into_iter().unzip();
        let found = engine.backend.read(reads).await;
        let found = found
            .unwrap_or_else(|error| Vec::from_iter(callers.iter().map(|_| Err(error.clone()))));
        for (caller, found) in callers.into_iter().zip(found) {
            let _ = caller.send(found);
        }
    }
}

pub(super) async fn survey(engine: Arc<Engine>) {
    loop {
        poll_fn(|cx| engine.surveys.poll_all(cx)).await;
        let begun = engine.system.now();
        let survey = engine.backend.survey(engine.now(), engine.lowest_backlog());
        // After an error, the next sender that is refused asks again.
        if let Ok(survey) = survey.await {
            engine.findings.update(survey);
        }
        // A survey reads every waiting tell, so surveys get at most a fifth of the time.
        let took = engine.system.now().saturating_duration_since(begun);
        if !took.is_zero() {
            engine.system.sleep(4 * took).await;
        }
    }
}
