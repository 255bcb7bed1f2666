//! Records the events of an actor.

use std::sync::atomic::Ordering::AcqRel;

use crate::cell::core::Core;
use crate::cell::flags::END_RECORDED;
use crate::deadlock::cycle::WaitCycle;
use crate::exit::ExitReason;
use crate::lifecycle::event::{EventKind, Source};
use crate::lifecycle::event_kinds::EventKinds;

impl Core {
    /// Records an event of this actor, if one of its `sets` is read. There is none after the end.
    #[inline]
    pub(crate) fn record(&self, sets: EventKinds, kind: impl FnOnce() -> EventKind) {
        if self.system.events.wants(sets) && !self.has_signal(END_RECORDED) {
            self.add_event(sets, kind());
        }
    }

    fn add_event(&self, sets: EventKinds, kind: EventKind) {
        let source = Source {
            actor: self.label(),
            incarnation: self.incarnation(),
        };
        self.system.events.record(sets, Some(source), kind);
    }

    pub(crate) fn record_deadlock(&self, cycle: &WaitCycle) {
        self.record(EventKinds::DEADLOCKS, || EventKind::Deadlock {
            cycle: cycle.clone(),
        });
    }

    /// Records the end, once.
    pub(crate) fn record_end(&self, reason: &ExitReason) {
        let first = self.signals.fetch_or(END_RECORDED, AcqRel) & END_RECORDED == 0;
        let sets = EventKinds::STOPS | EventKinds::of_reason(reason);
        if first && self.system.events.wants(sets) {
            self.add_event(sets, EventKind::Stopped(reason.clone()));
        }
    }
}
