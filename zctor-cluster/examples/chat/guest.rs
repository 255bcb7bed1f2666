//! The person at this terminal: finds or starts the room, and sends lines until they are stored.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use zctor::{Result, Spawn};
use zctor_cluster::{Cluster, ClusterError, Node};

use crate::archive::{ARCHIVES, Archive, ArchiveHandle, Line, Lines};
use crate::room::{Room, RoomHandle, Sequencer};
use crate::terminal::show;

/// The time between two looks at the cluster, and between two attempts to send a line.
pub const REFRESH: Duration = Duration::from_millis(200);
const LONGEST_ROOM_NAME: usize = 64;

pub struct Guest {
    cluster: Cluster,
    archive: ArchiveHandle,
    copies: usize,
    lines_said: u64,
    /// The name of the room's actor, and of the group of those who are in it.
    room: String,
    /// The node of the room, as it was last shown.
    host: Option<Node>,
    present: BTreeSet<String>,
}

impl Guest {
    pub fn new(cluster: &Cluster, copies: usize) -> Result<Self> {
        let archive = Archive::spawn(cluster.system(), Lines::default());
        cluster.join_group(ARCHIVES, &archive)?;
        cluster.subscribe(archive.recipient(Archive::Event));
        Ok(Self {
            cluster: cluster.clone(),
            archive,
            copies,
            lines_said: 0,
            room: String::new(),
            host: None,
            present: BTreeSet::new(),
        })
    }

    pub fn enter(&mut self, room: &str) -> Result<()> {
        if room.len() > LONGEST_ROOM_NAME {
            show(format!(
                "* the name of a room has at most {LONGEST_ROOM_NAME} bytes"
            ));
            return Ok(());
        }
        self.cluster.leave_group(&self.room, &self.archive);
        self.room = format!("#{}", room.trim_start_matches('#'));
        self.cluster.join_group(&self.room, &self.archive)?;
        self.host = None;
        self.present.clear();
        Ok(self
            .archive
            .recipient(Archive::Follow)
            .tell(self.room.clone())?)
    }

    /// Returns when the line is acknowledged.
    pub fn say(&mut self, text: &str) -> Result<()> {
        self.lines_said += 1;
        let line = Line {
            id: (self.cluster.node().incarnation(), self.lines_said),
            room: self.room.clone(),
            position: self.archive.end().wait()?,
            author: self.cluster.name().to_owned(),
            text: text.to_owned(),
        };
        for attempt in 1.. {
            // After an error the line may be stored or not. Its id makes a repetition harmless.
            match self.find_room()?.say(line.clone()).wait() {
                Ok(copies) if copies >= self.copies => break,
                _ if attempt == 5 => show(format!("* waiting for {} copies", self.copies)),
                _ => {}
            }
            std::thread::sleep(REFRESH);
            self.refresh()?;
        }
        Ok(())
    }

    /// Shows where the room is, and who has come or gone. Tells the archive of its peers.
    pub fn refresh(&mut self) -> Result<()> {
        self.find_room()?;
        self.archive
            .recipient(Archive::Peers)
            .tell(self.others_in(ARCHIVES)?)?;
        let present: BTreeSet<_> = self
            .others_in(&self.room)?
            .keys()
            .map(Node::to_string)
            .collect();
        for name in present.symmetric_difference(&self.present) {
            let change = if present.contains(name) {
                "is in"
            } else {
                "has left"
            };
            show(format!("* {name} {change} {}", self.room));
        }
        self.present = present;
        Ok(())
    }

    /// Leaves the cluster. The archive stops first, or it would report all other nodes as gone.
    pub fn leave(self) -> Result<()> {
        self.archive.stop();
        self.archive.stopped().wait()?;
        Ok(self.cluster.leave().wait()?)
    }

    pub fn show_present(&self) {
        let others: String = self
            .present
            .iter()
            .map(|name| format!(", {name}"))
            .collect();
        show(format!("* in {}: you{others}", self.room));
    }

    pub fn show_history(&self) -> Result<()> {
        let lines = self.archive.history(self.room.clone()).wait()?;
        for line in &lines {
            show(format!("| {line}"));
        }
        show(format!("* lines in {}: {}", self.room, lines.len()));
        Ok(())
    }

    /// Returns the room, and starts it here if no node has it.
    fn find_room(&mut self) -> Result<RoomHandle> {
        let room = loop {
            match self.cluster.lookup::<Room>(&self.room).wait() {
                Err(ClusterError::NotFound { .. }) => self.start_room()?,
                found => break found?,
            }
        };
        let host = self.cluster.node_of(&room);
        if host.name() != self.cluster.name() {
            // Of two nodes that have started the room, all choose the same. The other gives way.
            self.cluster.unregister(&self.room);
        }
        if self.host.as_ref() != Some(&host) {
            show(format!("* {} is on node {host}", self.room));
            self.host = Some(host);
        }
        Ok(room)
    }

    fn start_room(&self) -> Result<()> {
        let (cluster, end) = (self.cluster.clone(), self.archive.end().wait()?);
        let room = Room::spawn(self.cluster.system(), Sequencer { cluster, end });
        match self.cluster.register(&self.room, &room) {
            Ok(()) | Err(ClusterError::NameTaken { .. }) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    fn others_in(&self, group: &str) -> Result<BTreeMap<Node, ArchiveHandle>> {
        let members = self.cluster.members::<Archive>(group).wait()?.into_iter();
        let members = members.map(|member| (self.cluster.node_of(&member), member));
        Ok(members
            .filter(|(node, _)| node.name() != self.cluster.name())
            .collect())
    }
}
