//! The part of the membership that decides between two members with one name.
//!
//! Both can be admitted, by different seeds or on two sides of a partition. Each then is refused by the nodes that
//! have the other, which needs an answer of that other. A member that is refused for long leaves in two cases:
//!
//! - It has no connection left, so the other one has taken its place.
//! - It has the higher instance. A node that is connected to one and hears of the other passes that on.

use std::time::Duration;

use super::{Membership, Phase};
use crate::session::event::Action;
use crate::session::frame::Contact;
use crate::session::{Command, LaneId};

/// The number of failure timeouts for which a conflict must last. An old pod may still be shutting down.
const PATIENCE: u32 = 3;

/// The signs of another member with this node's name.
#[derive(Default)]
pub(super) struct Namesake {
    /// The times of the first and the last refusal in a row.
    refused: Option<(Duration, Duration)>,
    /// The last time at which a peer has listed a namesake with a lower instance.
    outranked: Option<Duration>,
    /// True if this node has left for its namesake.
    pub(super) is_replaced: bool,
}

impl Membership {
    /// Looks for namesakes in the list of a peer.
    pub(super) fn compare_names(&mut self, now: Duration, contacts: &[Contact]) {
        for contact in contacts {
            if contact.name == self.local.node.name() {
                let wins = contact.instance < self.local.node.instance();
                self.namesake.outranked = wins.then_some(now);
            } else if let Some(&lane) = self.holders.get(&contact.name)
                && self.is_other_instance(lane, contact)
            {
                let mut list = self.contacts_for(lane);
                list.push(contact.clone());
                self.command(lane, Command::Introduce(list));
            }
        }
    }

    fn is_other_instance(&self, lane: LaneId, contact: &Contact) -> bool {
        let record = &self.lanes[&lane];
        let is_other = record
            .peer
            .as_ref()
            .is_some_and(|(_, it)| it.instance != contact.instance);
        is_other && matches!(record.phase, Phase::Up { .. })
    }

    /// Notes that a node has refused this member, because a running node has its name.
    pub(super) fn refused_for_name(&mut self, now: Duration) {
        let patience = self.local.timing.handshake() * PATIENCE;
        let earlier = self
            .namesake
            .refused
            .filter(|(_, last)| now < *last + patience);
        let first = earlier.map_or(now, |(first, _)| first);
        self.namesake.refused = Some((first, now));
        let is_alone = !self.holders.values().any(|lane| self.is_up(*lane));
        let has_lost = is_alone || self.namesake.outranked.is_some_and(|at| at >= first);
        if has_lost && now >= first + patience && self.joining.is_none() && !self.leaving {
            let node = &self.local.node;
            let text =
                format!("node `{node}` leaves the cluster, because another node has its name");
            self.actions.push_back(Action::Problem(text));
            self.namesake.is_replaced = true;
            self.leave();
        }
    }
}
