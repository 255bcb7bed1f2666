//! [`Peers`]: the nodes of a store, as watches see them.

use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;

use super::protocol::{Exchange, Updates};
use crate::backend::records::Address;
use crate::base::ids::NodeId;
use crate::engine::tenure::Term;

/// The answer to an exchange, or the reason why it has none.
pub(crate) type Exchanging = Pin<Box<dyn Future<Output = Result<Updates, String>> + Send>>;

pub(crate) const UNKNOWN_SESSION: &str = "the node of its key has dropped its watches";

/// A node is named by its fence row, and each error is a reason that a watcher can be shown.
pub(crate) trait Peers: Send + Sync {
    fn term(&self) -> Arc<Term>;

    /// Returns the reason why this node cannot be sure that it still has its shards.
    fn doubt(&self) -> Option<String>;

    fn owner(&self, to: &Address) -> Result<NodeId, String>;

    /// Fails if a node can no longer be the owner of any key.
    fn check(&self, node: NodeId) -> Result<(), String>;

    /// Sends a message to another node.
    fn exchange(&self, node: NodeId, session: u64, exchange: Exchange) -> Exchanging;
}

/// The only process of a store. No other can change a state, so its values are never in doubt.
pub(crate) struct Alone(pub(crate) Arc<Term>);

impl Peers for Alone {
    fn term(&self) -> Arc<Term> {
        Arc::clone(&self.0)
    }

    fn doubt(&self) -> Option<String> {
        None
    }

    fn owner(&self, _: &Address) -> Result<NodeId, String> {
        Ok(self.0.node)
    }

    fn check(&self, _: NodeId) -> Result<(), String> {
        Ok(())
    }

    fn exchange(&self, _: NodeId, _: u64, _: Exchange) -> Exchanging {
        Box::pin(ready(Err("this store has no other node".to_owned())))
    }
}
