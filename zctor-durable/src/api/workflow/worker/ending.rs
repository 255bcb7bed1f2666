//! The outcome and the report of a job that gives up, after an attempt or while it waits.

use std::sync::Arc;

use zctor::extend::guard::plain;
use zctor::extend::{LogEntry, Services};

use crate::actor::attempts::{FailedAttempt, Remains, StoredAttempt};
use crate::actor::shared::KindState;
use crate::backend::jobs::change::Action;
use crate::backend::lookup::Listed;
use crate::engine::tenure::Tenure;
use crate::work::jobs::expiry::Overdue;

/// Returns the write by which a job gives up after so many further attempts.
pub(super) fn conclude(
    job: &Listed,
    tenure: &Tenure,
    stored: &StoredAttempt<'_>,
    attempts: u32,
    error: String,
) -> (Action, FailedAttempt) {
    if !stored.body.header.is_tracked {
        tenure.doubt_up_to(job.message.id);
    }
    let (remains, failure) = stored.conclude(attempts, error);
    (finish(stored, Some(remains)), failure)
}

/// Returns the write that replaces a job with its remains.
pub(super) fn finish(stored: &StoredAttempt<'_>, remains: Option<Remains>) -> Action {
    let (answer, dead) = match remains {
        Some(Remains::Answer(body)) => (stored.to_asker(body), None),
        Some(Remains::Letter(letter)) => (None, Some(Box::new(letter))),
        None => (None, None),
    };
    Action::Finish { answer, dead }
}

/// Notes a result for the health report, and logs a failure. `variant` is None if it is not known.
pub(super) fn report(
    kind: &KindState,
    stored: &StoredAttempt<'_>,
    variant: Option<&'static str>,
    failure: Option<&FailedAttempt>,
) {
    if let Some(variant) = variant {
        stored.record(variant, failure);
    }
    if let Some(failure) = failure {
        kind.engine.traces.failed();
        let variant = plain(variant.unwrap_or_else(|| stored.body.variant()));
        let (name, verb) = (kind.traffic.protocol, failure.verb);
        let text = format_args!("worker {name} {verb} the job `{variant}`, which {failure}");
        kind.engine.system.report(LogEntry::error("durable"), text);
    }
}

/// The name and the tag of each variant.
type Tags = &'static [(&'static str, &'static str)];

/// Returns the function that gives up a job which has waited beyond its deadline.
pub(super) fn of_overdue(kind: Arc<KindState>, tags: Tags) -> Box<dyn Fn(Overdue) + Send + Sync> {
    Box::new(move |overdue| {
        kind.engine
            .system
            .spawn(expire(Arc::clone(&kind), tags, overdue));
    })
}

/// The job is not decoded, because without a claim nothing would count the crashes of its decoder.
async fn expire(kind: Arc<KindState>, tags: Tags, overdue: Overdue) {
    let (job, tenure) = (overdue.job.clone(), Arc::clone(&overdue.tenure));
    let stored = StoredAttempt::of_job(&job, &tenure, &kind.parts);
    let variant = tags.iter().find(|(_, tag)| *tag == stored.body.variant());
    let work = async {
        let (action, failure) = conclude(&job, &tenure, &stored, 0, stored.expiry());
        if overdue.commit(action).await {
            report(
                &kind,
                &stored,
                variant.map(|(name, _)| *name),
                Some(&failure),
            );
        }
    };
    let traces = &kind.engine.traces;
    traces
        .job(kind.traffic.protocol, stored.body.message, work)
        .await;
}
