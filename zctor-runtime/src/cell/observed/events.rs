//! Records the events of an actor.

use crate::cell::core::Core;
use crate::deadlock::cycle::WaitCycle;
use crate::exit::ExitReason;
use crate::lifecycle::event::{EventKind, Source};
use crate::lifecycle::event_kinds::EventKinds;
use crate::system::log_entry::LogEntry;

impl Core {
    /// Records an event of this actor, if one of its `sets` is read. There is none after the end.
    #[inline]
    pub fn record(&self, sets: EventKinds, kind: impl FnOnce() -> EventKind) {
        if self.system.events.wants(sets) && !self.stage.is_end_recorded() {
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
        // The actors get an error, so stderr has a line only if one of them crashes with it.
        let (entry, actor) = (LogEntry::warn("deadlock").only_traced(), self.label());
        self.system
            .report(entry.actor(&actor), format_args!("deadlock: {cycle}"));
        self.record(EventKinds::DEADLOCKS, || EventKind::Deadlock {
            cycle: cycle.clone(),
        });
    }

    /// Records the end, once.
    pub(crate) fn record_end(&self, reason: &ExitReason) {
        let first = self.stage.set_end_recorded();
        let sets = EventKinds::STOPS | EventKinds::of_reason(reason);
        if first && self.system.events.wants(sets) {
            self.add_event(sets, EventKind::Stopped(reason.clone()));
        }
    }
}
