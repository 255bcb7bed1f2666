//! A room: puts lines in order, and has all nodes store them.

use zctor::prelude::*;
use zctor_cluster::Cluster;

use crate::archive::{ARCHIVES, Archive, Line};

#[actor(remote)]
pub enum Room {
    /// Places a line behind all earlier ones, and behind the position that it comes with. Replies
    /// with the number of nodes that have stored it.
    #[reply(usize)]
    Say(Line),
}

pub struct Sequencer {
    pub cluster: Cluster,
    /// The position of the last line.
    pub end: u64,
}

#[handlers]
impl RoomActor for Sequencer {
    async fn say(&mut self, mut line: Line) -> usize {
        self.end = self.end.max(line.position) + 1;
        line.position = self.end;
        let archives = self
            .cluster
            .members::<Archive>(ARCHIVES)
            .await
            .unwrap_or_default();
        let asks: Vec<_> = archives
            .iter()
            .map(|archive| archive.store(line.clone()).send())
            .collect();
        let mut copies = 0;
        // The ask to a frozen node ends when that node is declared dead.
        for ask in asks {
            copies += usize::from(ask.await.is_ok());
        }
        copies
    }
}
