//! Connects watches to the other nodes. They bypass the router, so they use none of its open calls.

use std::sync::Arc;
use std::time::Duration;

use zctor::AskError;
use zctor::extend::guard::{lock, plain};

use super::node::Node;
use super::wire::GatewayHandle;
use crate::backend::records::Address;
use crate::base::ids::NodeId;
use crate::engine::tenure::Term;
use crate::format::json::shard_of;
use crate::watch::peers::{Exchanging, Peers, UNKNOWN_SESSION};
use crate::watch::protocol::Exchange;

/// A node that has had no database for this time may soon be taken over without noticing.
const OUTAGE: Duration = Duration::from_secs(3);

const UNREACHABLE: &str = "the node of its key cannot be reached";
const REFUSED: &str =
    "the cluster has refused a message; its `message_limit` must be at least 128 KiB";

impl Node {
    fn gateway_of(&self, node: NodeId) -> Result<GatewayHandle, String> {
        let directory = self.directory();
        let member = directory
            .member(node)
            .ok_or("the node of its key was taken over")?;
        self.gateway_of_owner(member)
    }
}

impl Peers for Node {
    fn term(&self) -> Arc<Term> {
        Node::term(self)
    }

    fn doubt(&self) -> Option<String> {
        let status = lock(&self.status);
        status.refusal().or_else(|| {
            status
                .outage(self.engine.system.now())
                .filter(|time| *time >= OUTAGE)?;
            let (name, cause) = (plain(&self.contact.name), self.outage_cause());
            Some(format!(
                "its key is on the node `{name}`, whose database fails: {cause}"
            ))
        })
    }

    fn owner(&self, to: &Address) -> Result<NodeId, String> {
        let (owned, shard) = (self.engine.owned.of(&to.kind), shard_of(&to.key));
        match owned.tenure(shard) {
            Some(tenure) if !tenure.term.has_ended() => Ok(tenure.term.node),
            _ => Ok(self.route(&self.directory(), &to.kind, shard)?.0.node),
        }
    }

    fn check(&self, node: NodeId) -> Result<(), String> {
        lock(&self.status).refusal().map_or(Ok(()), Err)?;
        if Node::term(self).node == node {
            return Ok(());
        }
        self.gateway_of(node).map(drop)
    }

    fn exchange(&self, node: NodeId, session: u64, exchange: Exchange) -> Exchanging {
        let gateway = self.gateway_of(node);
        Box::pin(async move {
            match gateway?.watch(session, exchange).await {
                Ok(updates) => updates.ok_or_else(|| UNKNOWN_SESSION.to_owned()),
                Err(AskError::Encoding { .. }) => Err(REFUSED.to_owned()),
                Err(_) => Err(UNREACHABLE.to_owned()),
            }
        })
    }
}
