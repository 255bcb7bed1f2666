//! The interface through which a transport connects the inspectors of its nodes.
//!
//! `zctor-cluster` does this for you. For another transport, implement [`Nodes`] and pass it to
//! [`Inspector::show_nodes`](crate::Inspector::show_nodes). Send each [`Nodes::read`] to the node
//! that it names, and answer it there with the [`Reader`] of that node's inspector.

use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::mpsc;
use zctor_health::Severity;

/// The most requests of other nodes that wait, and that are being answered.
pub(crate) const READS: usize = 256;

/// The HTTP status and the JSON of an answer, or the reason why there is none.
pub type Document = Result<(u16, String), String>;

/// A node that has gone, and has not come back.
#[derive(Clone, Debug)]
pub struct Departure {
    /// The name of the node.
    pub name: String,
    /// The time since the node has gone.
    pub ago: Duration,
    /// The reason why the node is considered gone.
    pub reason: String,
    /// `Ok`, unless the check `nodes` reports the node as lost.
    pub severity: Severity,
}

/// The cluster of an inspector.
pub trait Nodes: Send + Sync {
    /// Returns the name of this node.
    fn name(&self) -> &str;

    /// Returns the names of the other nodes that can be reached.
    fn others(&self) -> Vec<String>;

    /// Returns the nodes that have left or were lost.
    fn departed(&self) -> Vec<Departure>;

    /// Passes a path with its query to the [`Reader`] of another node.
    fn read<'a>(
        &'a self,
        node: &'a str,
        target: &'a str,
    ) -> Pin<Box<dyn Future<Output = Document> + 'a>>;
}

/// Read-only access to an inspector, from any thread.
#[derive(Clone, Debug)]
pub struct Reader(pub(crate) mpsc::Sender<Read>);

pub(crate) struct Read {
    pub(crate) target: String,
    pub(crate) reply: Box<dyn FnOnce(Document) + Send>,
}

impl Reader {
    /// Requests `target`, a path with its query, and returns immediately. `reply` gets the
    /// response.
    pub fn read(&self, target: String, reply: impl FnOnce(Document) + Send + 'static) {
        match self.0.try_reserve() {
            Ok(place) => place.send(Read {
                target,
                reply: Box::new(reply),
            }),
            Err(_) if self.0.is_closed() => reply(Err("its inspector has stopped".to_owned())),
            Err(_) => reply(Err("its inspector has too many requests".to_owned())),
        }
    }
}

/// The cluster of an inspector, once it has one.
#[derive(Clone, Default)]
pub(crate) struct Membership(Arc<Mutex<Option<Arc<dyn Nodes>>>>);

impl Membership {
    pub(crate) fn get(&self) -> Option<Arc<dyn Nodes>> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// Returns the earlier cluster, so that it is dropped without the lock.
    pub(crate) fn replace(&self, nodes: Arc<dyn Nodes>) -> Option<Arc<dyn Nodes>> {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .replace(nodes)
    }
}
