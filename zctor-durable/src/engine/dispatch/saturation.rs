//! [`Saturation`]: reports a worker whose jobs keep waiting for a free slot.

use std::sync::Arc;

use zctor::extend::guard::plain;

use crate::engine::shared::Engine;

/// A burst is what a queue of jobs is for, so only one that lasts so many milliseconds is reported.
const LONG: i64 = 60_000;

#[derive(Default)]
pub(super) struct Saturation {
    /// The engine's uptime since which some job has always been waiting.
    since: Option<i64>,
    is_reported: bool,
}

impl Saturation {
    /// Returns the uptime at which it must be called again.
    pub(super) fn observe(
        &mut self,
        engine: &Engine,
        kind: &Arc<str>,
        has_waiting_jobs: bool,
    ) -> Option<i64> {
        if !has_waiting_jobs {
            if std::mem::take(self).is_reported {
                engine.findings.workers.set_saturated(kind, None);
            }
            return None;
        }
        let now = engine.uptime();
        let since = *self.since.get_or_insert(now);
        if !self.is_reported && now - since >= LONG {
            self.is_reported = true;
            engine.findings.workers.set_saturated(kind, Some(since));
            engine.warn(format_args!(
                "jobs of the worker {} have been waiting for a free slot for a minute; none is lost, but \
                 if that continues, raise its `concurrency` or start it on more nodes",
                plain(kind)
            ));
        }
        (!self.is_reported).then_some(since + LONG)
    }
}
