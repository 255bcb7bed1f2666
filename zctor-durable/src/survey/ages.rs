//! [`Ages`]: for how long the oldest stored message of each kind has waited.
//!
//! The ID of a tell has the time at which it was sent. But a dead letter that is retried keeps its ID, and an
//! earlier release counts from its start. So the time is corrected by what earlier surveys have seen.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::backend::Survey;
use crate::engine::ids::Ids;

/// Times are the store's.
#[derive(Clone, Default)]
pub(crate) struct Ages {
    pub(crate) surveyed_at: Option<i64>,
    /// True while a node of an earlier release may be sending. Only a message that stays the oldest ages then.
    pub(crate) doubts_ids: bool,
    kinds: BTreeMap<Arc<str>, Oldest>,
}

#[derive(Clone, Copy)]
struct Oldest {
    id: i64,
    sent: i64,
    /// The time since which each survey has found some message.
    busy_since: i64,
}

impl Ages {
    pub(crate) fn update(&mut self, survey: &Survey, now: i64) {
        let kinds = survey.kinds.iter().filter_map(|kind| {
            let (id, known) = (kind.oldest?, self.kinds.get(&kind.kind));
            let earliest = known
                .filter(|known| known.id <= id && !self.doubts_ids)
                .map(|known| known.sent)
                .or(self.surveyed_at);
            let sent = match known {
                Some(known) if known.id == id => known.sent,
                _ => Ids::time_of(id).max(earliest.unwrap_or(i64::MIN)).min(now),
            };
            let busy_since = known.map_or(now, |known| known.busy_since);
            Some((
                Arc::clone(&kind.kind),
                Oldest {
                    id,
                    sent,
                    busy_since,
                },
            ))
        });
        (self.kinds, self.surveyed_at) = (kinds.collect(), Some(now));
    }

    /// Returns the age in milliseconds at the last survey, and for how long this node has seen messages wait.
    pub(crate) fn of(&self, kind: &str) -> Option<(i64, i64)> {
        let (oldest, at) = (self.kinds.get(kind)?, self.surveyed_at?);
        Some(((at - oldest.sent).max(0), at - oldest.busy_since))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backend::{KindSurvey, clock_at};

    #[test]
    fn flowing_tells_of_an_earlier_release_stay_young_and_a_backlog_ages() {
        const START: i64 = 1_800_000_000_000;
        for (doubts_ids, step, age) in [(true, 1, 1_000), (true, 0, 20_000), (false, 1, 20_000)] {
            let mut ages = Ages {
                doubts_ids,
                ..Ages::default()
            };
            for second in 0..=20 {
                let oldest = Some(Ids::highest(clock_at(START) + second * step));
                let kinds = vec![KindSurvey {
                    kind: "K".into(),
                    tells: 1,
                    late_timers: 0,
                    oldest,
                    oldest_error: None,
                }];
                ages.update(
                    &Survey {
                        kinds,
                        ..Survey::default()
                    },
                    START + second * 1_000,
                );
            }
            assert_eq!(ages.of("K"), Some((age, 20_000)));
        }
    }
}
