//! [`Balancer`]: sends each request to any node that is in service.

use std::sync::{Arc, Mutex};

use super::node::{Endpoint, Node};
use crate::http::{Call, Request, Response};

/// Its clones share the nodes.
#[derive(Clone, Default)]
pub struct Balancer(Arc<Mutex<Vec<Endpoint>>>);

impl Balancer {
    pub fn of<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> Balancer {
        let balancer = Balancer::default();
        nodes.into_iter().for_each(|node| balancer.admit(node));
        balancer
    }

    pub fn admit(&self, node: &Node) {
        self.0.lock().unwrap().push(node.endpoint.clone());
    }

    /// Sends the node no further request. Open requests continue.
    pub fn withdraw(&self, node: &Node) {
        let mut nodes = self.0.lock().unwrap();
        nodes.retain(|endpoint| endpoint.address.port() != node.port());
    }

    /// Sends a request once.
    pub fn request(&self, request: &Request) -> Response {
        self.send(request).map_or(Response::Refused, Call::response)
    }

    /// Sends a request, and does not wait for the answer. Returns `None` if no node is in service.
    pub fn send(&self, request: &Request) -> Option<Call> {
        // Locked until the request is sent, so that a node gets none after it has been withdrawn.
        let nodes = self.0.lock().unwrap();
        fastrand::choice(&*nodes).map(|node| request.send_to(node.address))
    }

    /// Panics if a node in service has exited without being told to.
    pub(super) fn check_alive(&self) {
        let nodes = self.0.lock().unwrap().clone();
        nodes.iter().for_each(Endpoint::check_alive);
    }
}
