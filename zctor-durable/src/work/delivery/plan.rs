//! [`Plan`]: which of the messages that were read make up a key's turn, and in which order.

use std::sync::Arc;

use super::keys::{First, ListedLane};
use super::turn::{Disposition, UncountedFailure};
use crate::backend::delivery::{LanePage, Rest, Waiting};
use crate::base::ids::MessageId;
use crate::work::poison::crashes::{Assessment, assess};
use crate::work::poison::screening::Screening;

/// A lane of a turn.
pub(super) struct Part {
    pub(super) listed: ListedLane,
    /// The ID behind which it was read.
    pub(super) after: MessageId,
    /// The IDs of its messages in the turn.
    pub(super) ids: Vec<MessageId>,
    /// True if more messages may be due.
    pub(super) has_more: bool,
}

impl Part {
    /// Returns the ID of the last message that is gone, and whether the lane must be read again.
    pub(super) fn outcome(&self, dispositions: &[Disposition]) -> (Option<MessageId>, bool) {
        let gone = dispositions
            .iter()
            .take_while(|disposition| **disposition == Disposition::Gone)
            .count();
        let has_more = match dispositions.get(gone) {
            None => self.has_more,
            // A scan by time finds a waiting message when it is due, and an unreadable message needs another
            // version of the program. So neither is read again now.
            Some(Disposition::Waits | Disposition::Unreadable) => false,
            Some(_) => true,
        };
        (gone.checked_sub(1).map(|last| self.ids[last]), has_more)
    }
}

type Planned = (Waiting, Option<UncountedFailure>);

pub(super) struct Plan<'a> {
    pub(super) lanes: Vec<(Part, Vec<Planned>)>,
    pub(super) screening: Screening<'a>,
}

impl Plan<'_> {
    /// Adds the messages of a lane. `refusal` returns the error of a commit that is not counted yet.
    pub(super) fn add(
        &mut self,
        (mut listed, after): (ListedLane, MessageId),
        page: LanePage,
        refusal: impl Fn(MessageId) -> Option<Arc<str>>,
    ) {
        let mut has_more = page.rest == Rest::Unread;
        let mut deliveries = Vec::new();
        let read = page.messages.len();
        for mut waiting in page.messages {
            if listed.is_timer() && listed.first != First::Timer(waiting.message.due) {
                // It was set again, so other timers of the key may have to go first.
                listed.first = First::Timer(waiting.message.due);
                has_more = true;
                break;
            }
            let assessment = assess(&waiting, self.screening.tenure);
            let uncounted = match (refusal(waiting.message.id), assessment) {
                (Some(error), _) => Some(UncountedFailure::Refused(error)),
                (None, Assessment::Poison(crashes)) => Some(UncountedFailure::Poison(crashes)),
                (None, Assessment::Clear) => None,
                (None, Assessment::Inherited) => {
                    self.screening.record_inherited(&mut waiting);
                    None
                }
                (None, Assessment::Suspect(crashes)) => {
                    // A probe must be the first message of its turn, so that its handler really begins.
                    if !deliveries.is_empty()
                        || self.lanes.iter().any(|(_, others)| !others.is_empty())
                    {
                        has_more = true;
                    } else if self.screening.begin_probe(&mut waiting, crashes) {
                        deliveries.push((waiting, None));
                        has_more |= read > 1;
                    } else {
                        has_more = false;
                    }
                    break;
                }
            };
            deliveries.push((waiting, uncounted));
        }
        let ids = deliveries.iter().map(|(waiting, _)| waiting.message.id);
        let part = Part {
            listed,
            after,
            ids: ids.collect(),
            has_more,
        };
        self.lanes.push((part, deliveries));
    }

    /// Puts timers with the same time into the order in which they were set.
    pub(super) fn sort_timers(&mut self) {
        let first = self
            .lanes
            .iter()
            .position(|(_, deliveries)| !deliveries.is_empty());
        let probe = first.filter(|_| self.screening.probe.is_some());
        let lanes = &mut self.lanes[probe.map_or(0, |probe| probe + 1)..];
        for run in
            lanes.chunk_by_mut(|one, next| one.0.listed.is_timer() && next.0.listed.is_timer())
        {
            run.sort_by_key(|(_, deliveries)| {
                let first = deliveries.first();
                first.map(|(waiting, _)| (waiting.message.due, waiting.message.id))
            });
        }
    }
}
