//! The archive of a node: all lines of all rooms, each once.
//!
//! Archives pass new lines on to one another, so a line that one living node has reaches all.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use zctor::prelude::*;
use zctor_cluster::{ClusterEvent, Node};

use crate::terminal::show;

/// The group of all archives.
pub const ARCHIVES: &str = "archives";
/// The most lines in one message.
const BATCH: usize = 256;

/// The incarnation of the author's node, and the author's count of lines.
pub type LineId = (u64, u64);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Line {
    pub id: LineId,
    pub room: String,
    /// The place in the order of the room. The id breaks ties.
    pub position: u64,
    pub author: String,
    pub text: String,
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} <{}> {}", self.room, self.author, self.text)
    }
}

#[actor(remote)]
pub enum Archive {
    #[reply(())]
    Store(Line),
    Merge(Vec<Line>),
    /// The highest position of a line.
    #[reply(u64)]
    End,
    #[reply(Vec<Line>)]
    History(String),
    /// Prints the lines of this room, old and new.
    #[internal]
    Follow(String),
    /// The archives of the other nodes.
    #[internal]
    Peers(BTreeMap<Node, ArchiveHandle>),
    #[internal]
    Event(ClusterEvent),
}

#[derive(Default)]
pub struct Lines {
    by_id: BTreeMap<LineId, Line>,
    end: u64,
    followed: String,
    peers: BTreeMap<Node, ArchiveHandle>,
}

impl Lines {
    /// Returns true if the line changes the archive.
    fn insert(&mut self, line: &Line) -> bool {
        match self.by_id.get(&line.id) {
            // A line that was sent again has two positions, and all nodes keep the lower one.
            Some(known) if known.position <= line.position => return false,
            None if line.room == self.followed => show(line),
            _ => {}
        }
        self.end = self.end.max(line.position);
        self.by_id.insert(line.id, line.clone());
        true
    }

    fn in_order(&self, wanted: impl Fn(&&Line) -> bool) -> Vec<Line> {
        let mut lines: Vec<_> = self.by_id.values().filter(wanted).cloned().collect();
        lines.sort_by_key(|line| (line.position, line.id));
        lines
    }

    fn spread(&mut self, mut lines: Vec<Line>) {
        lines.retain(|line| self.insert(line));
        // A peer that misses a line is forgotten, and gets all lines when it is found again.
        self.peers.retain(|_, peer| send(peer, &lines));
    }
}

fn send(peer: &ArchiveHandle, lines: &[Line]) -> bool {
    lines
        .chunks(BATCH)
        .all(|batch| peer.merge(batch.to_vec()).is_ok())
}

#[handlers]
impl ArchiveActor for Lines {
    fn store(&mut self, line: Line) {
        self.spread(vec![line]);
    }

    fn merge(&mut self, lines: Vec<Line>) {
        self.spread(lines);
    }

    fn end(&self) -> u64 {
        self.end
    }

    fn history(&self, room: String) -> Vec<Line> {
        self.in_order(|line| line.room == room)
    }

    fn follow(&mut self, room: String) {
        self.in_order(|line| line.room == room)
            .iter()
            .for_each(show);
        self.followed = room;
    }

    fn peers(&mut self, mut peers: BTreeMap<Node, ArchiveHandle>) {
        // A node that comes back is a new `Node`, so it gets the lines that it has missed.
        peers.retain(|node, peer| {
            self.peers.contains_key(node) || send(peer, &self.in_order(|_| true))
        });
        self.peers = peers;
    }

    fn event(&mut self, event: ClusterEvent) {
        if let ClusterEvent::Left { .. } | ClusterEvent::Problem { .. } = event {
            show(format!("* {event}"));
        }
    }
}
