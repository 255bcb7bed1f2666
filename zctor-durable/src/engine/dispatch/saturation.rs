//! [`Saturation`]: reports a worker whose jobs keep waiting for a free slot.

use std::sync::Arc;

use zctor::extend::guard::{lock, plain};

use crate::engine::health::traffic::LONG_QUEUE;
use crate::engine::shared::Engine;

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
            if std::mem::take(self).since.is_some() {
                lock(&engine.findings.saturated).remove(kind);
            }
            return None;
        }
        let now = engine.uptime();
        let since = *self.since.get_or_insert_with(|| {
            lock(&engine.findings.saturated).insert(Arc::clone(kind), now);
            now
        });
        if !self.is_reported && now - since >= LONG_QUEUE {
            self.is_reported = true;
            engine.warn(format_args!(
                "jobs of the worker {} have been waiting for a free slot for a minute; none is lost, but \
                 if that continues, raise its `concurrency` or start it on more nodes",
                plain(kind)
            ));
        }
        (!self.is_reported).then_some(since + LONG_QUEUE)
    }
}
