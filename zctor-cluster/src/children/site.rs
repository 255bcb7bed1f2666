//! [`NodeSite`]: the node on which the actor of a remote child runs, as its relay needs to know it.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use zctor::extend::remote::Site;

use crate::children::placement::Seat;
use crate::names::directory::Directory;

pub(crate) struct NodeSite {
    pub(super) directory: Arc<Directory>,
    pub(super) kind: String,
    pub(super) node: String,
    /// None unless the child is a worker of a pool.
    pub(super) seat: Option<Seat>,
}

impl Site for NodeSite {
    fn has_other_node(&self) -> Pin<Box<dyn Future<Output = bool> + Send>> {
        let (directory, kind, node) = (
            Arc::clone(&self.directory),
            self.kind.clone(),
            self.node.clone(),
        );
        Box::pin(async move {
            let nodes = directory.nodes_with(&kind).await;
            nodes.is_ok_and(|nodes| nodes.iter().any(|it| *it != node))
        })
    }

    fn note_charge(&self, within: Duration) {
        if let Some(seat) = &self.seat {
            seat.note_charge(self.directory.host.system.now(), within);
        }
    }
}
