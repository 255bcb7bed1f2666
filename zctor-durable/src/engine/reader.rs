//! The task that reads states and receipts, all that were requested meanwhile in one call.

use std::future::poll_fn;
use std::sync::Arc;

use super::shared::{Engine, Request};

pub(super) async fn run(engine: Arc<Engine>) {
    loop {
        let (mut reads, mut callers, mut wants_survey) = (Vec::new(), Vec::new(), false);
        for request in poll_fn(|cx| engine.requests.poll_all(cx)).await {
            match request {
                Request::Survey => wants_survey = true,
                Request::Read(read, caller) => {
                    reads.push(read);
                    callers.push(caller);
                }
            }
        }
        if !reads.is_empty() {
            let found = engine.backend.read(reads).await;
            let found = found
                .unwrap_or_else(|error| Vec::from_iter(callers.iter().map(|_| Err(error.clone()))));
            for (caller, found) in callers.into_iter().zip(found) {
                let _ = caller.send(found);
            }
        }
        if wants_survey {
            let survey = engine.backend.survey(engine.now(), engine.lowest_backlog());
            // After an error, the next sender that is refused asks again.
            if let Ok(survey) = survey.await {
                engine.findings.update(survey);
            }
        }
    }
}
