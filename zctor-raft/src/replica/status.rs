//! [`Status`]: a replica's view of its group.

use std::collections::BTreeMap;

use openraft::{RaftMetrics, ServerState};
use serde::Serialize;

use crate::types::{LogId, MemberId, StoredMembership, Types};

pub(super) type Metrics = RaftMetrics<Types>;

/// The Raft role of a replica in its group, such as leader or follower.
#[doc(alias = "RaftState")]
#[doc(alias = "ServerState")]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub enum Role {
    /// The winner of the election of its term. If this replica is cut off, another replica may
    /// already lead a later term.
    Leader,
    /// A voter that does not lead.
    Follower,
    /// A voter that asks for votes.
    Candidate,
    /// A member that gets the log, and has no vote.
    Learner,
    /// Not a member. The replica waits for the other first voters, waits to be added, or was
    /// removed.
    Outside,
    /// Not running: stopped, failed, or waiting for its restart. The warnings have the error.
    #[default]
    Stopped,
}

/// A replica's view of its group, which may be out of date. An index is 0 if there is none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Status {
    /// The name of this node.
    pub node: String,
    /// The role of this replica.
    pub role: Role,
    /// The number of the last known election.
    pub term: u64,
    /// The node that leads this term, if it is known.
    pub leader: Option<String>,
    /// True if this replica has led a majority, or has heard a leader, within the last two election
    /// timeouts. Without a majority, `role` and `leader` keep their last values.
    pub has_majority: bool,
    /// The nodes that vote, sorted. During a membership change, the list has both the old and the
    /// new voters.
    pub voters: Vec<String>,
    /// The other members, sorted.
    pub learners: Vec<String>,
    /// The members that cannot decode all messages of this replica's enum, or that have not
    /// announced what they can decode, sorted. Once the list is empty on an upgraded node, you can
    /// send new variants and fields. The list does not cover changes of the state, replies or
    /// handlers.
    pub outdated: Vec<String>,
    /// The index of the last entry of the log. An entry can have many commands.
    pub last_index: u64,
    /// The term of the last entry of the log. The log with the highest `(last_term, last_index)` is
    /// the most complete one.
    pub last_term: u64,
    /// The last index of this log that is known to be committed.
    pub committed: u64,
    /// The last index that the state includes.
    pub applied: u64,
    /// The last index that the snapshot includes.
    pub snapshot: u64,
    /// The last index that was deleted from the log after a snapshot.
    pub purged: u64,
    /// On the leader, the last index that each member is known to have stored.
    pub matched: BTreeMap<String, u64>,
    /// True while writes wait for space on this node's disk.
    pub disk_full: bool,
    /// Conditions that need an operator. Each was also written to stderr.
    pub warnings: Vec<String>,
}

pub(super) fn index_of(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index)
}

/// Returns true if `counts` holds for a majority of the voters: during a change, of the old and the new.
pub(super) fn is_majority(members: &StoredMembership, counts: impl Fn(MemberId) -> bool) -> bool {
    let mut sets = members.membership().get_joint_config().iter();
    sets.all(|voters| voters.iter().filter(|id| counts(**id)).count() > voters.len() / 2)
}

/// Returns the nodes of some members as text, sorted.
pub(super) fn names(members: &StoredMembership, ids: impl IntoIterator<Item = MemberId>) -> String {
    let nodes = ids.into_iter().filter_map(|id| members.get_node(&id));
    let mut nodes: Vec<_> = nodes.map(|node| format!("{node:?}")).collect();
    nodes.sort();
    nodes.join(", ")
}

impl Status {
    /// Returns the fields that openraft knows.
    pub(super) fn of(metrics: &Metrics) -> Status {
        let members = metrics.membership_config.membership();
        let name = |id: MemberId| members.get_node(&id).cloned();
        let sorted = |mut names: Vec<String>| {
            names.sort();
            names
        };
        let matched = metrics.replication.iter().flatten();
        Status {
            role: match metrics.state {
                ServerState::Shutdown => Role::Stopped,
                ServerState::Leader => Role::Leader,
                _ if name(metrics.id).is_none() => Role::Outside,
                ServerState::Candidate => Role::Candidate,
                _ if members.voter_ids().any(|id| id == metrics.id) => Role::Follower,
                _ => Role::Learner,
            },
            term: metrics.current_term,
            leader: metrics.current_leader.and_then(name),
            voters: sorted(members.voter_ids().filter_map(name).collect()),
            learners: sorted(members.non_write_voter_ids().filter_map(name).collect()),
            last_index: metrics.last_log_index.unwrap_or(0),
            committed: index_of(metrics.local_committed),
            applied: index_of(metrics.last_applied),
            snapshot: index_of(metrics.snapshot),
            purged: index_of(metrics.purged),
            matched: matched
                .filter_map(|(id, last)| Some((name(*id)?, index_of(*last))))
                .collect(),
            ..Status::default()
        }
    }
}

/// Returns the warning about an even number of voters.
pub(super) fn voters_warning(voters: usize) -> Option<String> {
    match voters {
        2 => Some(
            "2 voters survive no failure: a majority is both, since one cannot tell a dead peer \
             from a cut link. Add a third voter"
                .to_owned(),
        ),
        4.. if voters.is_multiple_of(2) => Some(format!(
            "{voters} voters survive no more failures than {}: use an odd number",
            voters - 1
        )),
        _ => None,
    }
}
