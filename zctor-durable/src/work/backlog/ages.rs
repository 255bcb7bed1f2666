//! [`Ages`]: for how long the oldest stored message of each kind has waited.
//!
//! The ID of a tell has the time at which it was sent. But a dead letter that is retried keeps its ID, and a
//! stored ID can be a plain count. So the time is corrected by what earlier surveys have seen.

use std::collections::HashMap;
use std::sync::Arc;

use crate::backend::Survey;
use crate::base::ids::MessageId;
use crate::base::time::{Millis, WallTime};

#[derive(Clone, Default)]
pub(crate) struct Ages {
    pub(crate) surveyed_at: Option<WallTime>,
    kinds: HashMap<Arc<str>, Oldest>,
}

#[derive(Clone, Copy)]
struct Oldest {
    id: MessageId,
    sent: WallTime,
    /// The time since which each survey has found some message.
    busy_since: WallTime,
}

impl Ages {
    pub(crate) fn update(&mut self, survey: &Survey, now: WallTime) {
        let kinds = survey.kinds.iter().filter_map(|kind| {
            let (id, known) = (kind.oldest?, self.kinds.get(&kind.kind));
            let earliest = known
                .filter(|known| known.id <= id)
                .map(|known| known.sent)
                .or(self.surveyed_at);
            let sent = match known {
                Some(known) if known.id == id => known.sent,
                _ => id.sent_at().max(earliest.unwrap_or(WallTime::MIN)).min(now),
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
    pub(crate) fn of(&self, kind: &str) -> Option<(Millis, Millis)> {
        let (oldest, at) = (self.kinds.get(kind)?, self.surveyed_at?);
        Some(((at - oldest.sent).max(0), at - oldest.busy_since))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backend::KindSurvey;
    use crate::base::ids::IdClock;

    #[test]
    fn flowing_tells_stay_young_and_a_backlog_ages() {
        const START: WallTime = WallTime(1_800_000_000_000);
        for (step, age) in [(1_000_000, 0), (0, 20_000), (1, 20_000)] {
            let mut ages = Ages::default();
            for second in 0..=20 {
                let oldest = Some(IdClock(IdClock::at(START).0 + second * step).highest_id());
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
