//! The events of dropped messages, made from their counts. A reader of the events of drops would make each drop, and
//! each replacement by `#[latest]`, take the lock of the event log.

use std::collections::BTreeMap;

use zctor::observe::SystemMetrics;

use super::actors::{Changes, Tick};
use super::keys::UnlistedKeys;
use crate::model::actor::{Actor, find};
use crate::model::event::{Event, Kind};
use crate::model::text::counted;

/// The most actors of a frame that get an event for their losses.
const EVENTS: usize = 10;

#[derive(Default)]
pub(super) struct Losses {
    /// The losses of each protocol that are accounted for.
    known: BTreeMap<&'static str, u64>,
}

impl Losses {
    /// Returns the events of new losses. The metrics must be older than the snapshot, so that they
    /// have no loss of a living actor that `changes` lacks.
    pub(super) fn read(
        &mut self,
        metrics: &SystemMetrics,
        actors: &[Actor],
        unlisted: &UnlistedKeys,
        changes: &Changes,
        tick: Tick,
    ) -> Vec<Event> {
        let mut events = Vec::new();
        for &(id, protocol, lost) in &changes.losses {
            *self.known.entry(protocol).or_default() += lost;
            if events.len() < EVENTS {
                let actor = find(actors, id).map(Actor::reference);
                let text = format!("dropped {}", counted(lost, "message"));
                events.push(Event::new(tick.now, Kind::Dropped, actor, text));
            }
        }
        for protocol in &metrics.protocols {
            let known = self.known.entry(protocol.name).or_default();
            let lost = protocol.dropped.saturating_sub(*known);
            *known += lost;
            if lost > 0 && tick.n > 1 {
                let who = match unlisted.contains_key(protocol.name) {
                    true => "keys",
                    false => "actors that ended",
                };
                let text = format!(
                    "{} {who} dropped {}",
                    protocol.name,
                    counted(lost, "message")
                );
                events.push(Event::new(tick.now, Kind::Dropped, None, text));
            }
        }
        events
    }
}
