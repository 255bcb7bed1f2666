//! [`Saturation`]: reports a worker whose jobs keep waiting for a free slot.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use zctor::extend::guard::{lock, plain};

use crate::engine::shared::Engine;
use crate::time::{Millis, Uptime};

/// A burst is what a queue of jobs is for, so one that moves is reported only after so many milliseconds.
pub(crate) const LONG_QUEUE: Millis = 60_000;

/// The workers whose jobs wait for a free slot.
#[derive(Default)]
pub(crate) struct Saturated(Mutex<HashMap<Arc<str>, Uptime>>);

impl Saturated {
    /// Returns the time since which some job of a worker has always been waiting.
    pub(crate) fn since(&self, kind: &str) -> Option<Uptime> {
        lock(&self.0).get(kind).copied()
    }
}

#[derive(Default)]
pub(super) struct Saturation {
    /// The time since which some job has always been waiting.
    since: Option<Uptime>,
    is_reported: bool,
}

impl Saturation {
    /// Returns the uptime at which it must be called again.
    pub(super) fn observe(
        &mut self,
        engine: &Engine,
        saturated: &Saturated,
        kind: &Arc<str>,
        has_waiting_jobs: bool,
    ) -> Option<Uptime> {
        if !has_waiting_jobs {
            if std::mem::take(self).since.is_some() {
                lock(&saturated.0).remove(kind);
            }
            return None;
        }
        let now = engine.uptime();
        let since = *self.since.get_or_insert_with(|| {
            lock(&saturated.0).insert(Arc::clone(kind), now);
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
