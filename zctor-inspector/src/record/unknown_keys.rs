//! Decides whether the errors of a keyed factory are ordinary, because callers name keys that do not
//! exist, and the program has declared that with `expect_failures`.

use std::collections::BTreeMap;

use zctor::observe::{ProtocolMetrics, SystemMetrics};
use zctor::stopping::{Crash, Place};
use zctor_health::{Report, Severity};

use super::actors::Tick;
use super::incidents::cause;
use crate::model::health::Check;
use crate::model::limits::ERRORS;
use crate::model::recurrence::Recurrence;
use crate::settings::Declarations;

/// The protocols that have a declared message.
#[derive(Default)]
pub(super) struct UnknownKeys(BTreeMap<&'static str, Factory>);

#[derive(Default)]
struct Factory {
    is_excused: bool,
    has_failed: bool,
    /// The handled messages, and the dropped ones that are not declared. A failed start drops its
    /// messages.
    handled: Counter,
    undeclared: Counter,
    /// The errors since the last handled message that do not name their keys.
    general_errors: Recurrence,
}

#[derive(Default)]
struct Counter {
    value: u64,
    rose_at: Option<f64>,
}

impl Counter {
    fn note(&mut self, value: u64, tick: Tick) -> bool {
        let has_risen = value > std::mem::replace(&mut self.value, value);
        if has_risen {
            self.rose_at = Some(tick.now);
        }
        has_risen
    }
}

impl Factory {
    fn read(&mut self, protocol: &ProtocolMetrics, declared: &Declarations, tick: Tick) {
        let (mut handled, mut undeclared) = (0, 0);
        for message in &protocol.messages {
            handled += super::counts::handled(message);
            if !declared
                .expected_failures
                .contains(&(protocol.name, message.name))
            {
                undeclared += message.dropped.saturating_sub(message.overflowed);
            }
        }
        self.undeclared.note(undeclared, tick);
        if self.handled.note(handled, tick) {
            self.general_errors = Recurrence::default();
        }
    }

    /// Returns true if errors have kept coming for a whole window in which no key was served. That is
    /// a database that is down, or a crawler that is the only caller.
    fn serves_no_key(&self, tick: Tick) -> bool {
        let errors = &self.general_errors;
        let period = errors.first().zip(errors.last());
        errors.total() >= ERRORS.failures
            && period.is_some_and(|(first, last)| last - first >= tick.clock.window)
    }
}

impl UnknownKeys {
    /// Judges each factory for this frame, and removes the ordinary failures from the report.
    pub(super) fn read(
        &mut self,
        report: &mut Report,
        metrics: Option<&SystemMetrics>,
        declared: &Declarations,
        tick: Tick,
    ) {
        for (name, _) in &declared.expected_failures {
            self.0.entry(name).or_default();
        }
        for (name, factory) in &mut self.0 {
            let mut protocols = metrics.iter().flat_map(|metrics| &metrics.protocols);
            match protocols.find(|protocol| protocol.name == *name) {
                Some(protocol) => factory.read(protocol, declared, tick),
                // Without metrics it is unknown whether any key is served.
                None => factory.general_errors = Recurrence::default(),
            }
            let dropped_at = factory.undeclared.rose_at;
            factory.is_excused = !report.broken_factories.contains(name)
                && dropped_at.is_none_or(|at| tick.now - at > tick.clock.window);
            if factory.is_excused && !factory.serves_no_key(tick) {
                excuse_in(report, name);
            }
        }
    }

    /// Returns true if a crash is an ordinary error of a factory.
    pub(super) fn excuse(&mut self, crash: &Crash, tick: Tick) -> bool {
        let actor = crash.actor();
        let (Some(factory), Some(key)) = (self.0.get_mut(actor.protocol()), actor.key()) else {
            return false;
        };
        if crash.is_panic() || crash.place() != Place::State {
            return false;
        }
        // With a wrong password no key ever starts, whatever the errors say.
        let is_general =
            factory.handled.value == 0 || !cause(crash).contains(key.trim_matches('"'));
        factory.general_errors.note(tick.clock, is_general.into());
        factory.has_failed = true;
        factory.is_excused
    }

    /// Returns true if the messages that a protocol drops now are those for unknown keys.
    pub(super) fn explain_losses(&self, protocol: &str) -> bool {
        let factory = self.0.get(protocol);
        factory.is_some_and(|factory| factory.has_failed && factory.is_excused)
    }
}

fn excuse_in(report: &mut Report, protocol: &'static str) {
    report.problems.retain(|(check, problem)| {
        Check::Added(check.id) != Check::KEYED_STARTS || problem.protocols != [protocol]
    });
    let mut problems = report.problems.iter();
    if problems.any(|(_, problem)| problem.protocols == [protocol]) {
        return;
    }
    for row in &mut report.rows {
        if row.panel.title == "Keyed actors" && row.cells.first().is_some_and(|it| it == protocol) {
            row.severity = Severity::Ok;
        }
    }
}
