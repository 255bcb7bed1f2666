//! The traits of the layer above. The driver calls them under no lock, and they never wait.

use std::task::{Context, Poll};

use crate::session::Node;

/// The receiver of a node's sessions.
pub(crate) trait Upper: Send + Sync + 'static {
    /// Begins a session, after the end of each earlier session with a node of that name.
    fn joined(&self, peer: Node, message_limit: usize) -> Box<dyn Conversation>;

    /// Reports a fault that ends no session, such as a refused peer or a dead seed.
    fn problem(&self, text: String);
}

/// The payloads of one session. Each side receives a prefix of those that the other has sent.
pub(crate) trait Conversation: Send {
    /// Handles a payload. An error ends the session.
    fn received(&mut self, payload: &[u8]) -> Result<(), String>;

    /// Returns the next payload to send. It is called only when the lane has taken the last one.
    fn poll_payload(&mut self, cx: &mut Context<'_>) -> Poll<Vec<u8>>;

    /// Learns that one of the nodes leaves: from now on a `Pending` of `poll_payload` may be its
    /// last, but it is called after the payloads that the peer had queued.
    fn closing(&mut self) {}

    /// Learns that the peer's system shuts down, and will drop the lane without a goodbye.
    fn shuts_down(&mut self) {}

    /// Ends the session. When the system ends, the conversation is dropped instead.
    fn left(self: Box<Self>, why: String);
}
