//! The traits that each kind of link implements.

use std::fmt::Debug;
use std::pin::Pin;
use std::task::{Context, Poll};

use super::LinkError;

/// The length of the longest frame, in bytes. A larger message travels in several frames.
pub const MAX_FRAME: usize = 256 * 1024;

/// A future of an endpoint or a lane. Any executor can poll it, and dropping it cancels it.
pub type Opening<T> = Pin<Box<dyn Future<Output = Result<T, LinkError>> + Send>>;

pub(super) type LaneResult = Result<Box<dyn Lane>, LinkError>;

/// The configuration of a way to reach other nodes.
///
/// No method of a link, its endpoints or its lanes blocks, or needs a particular executor.
pub trait Link: Debug + Send + Sync + 'static {
    /// Starts to accept lanes for the node with the name `node`.
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>>;

    /// Like `listen`, but the link can write reports through `system`.
    #[doc(hidden)]
    fn listen_in(&self, _system: &zctor::System, node: &str) -> Opening<Box<dyn Endpoint>> {
        self.listen(node)
    }
}

/// The end of a link at one node. Dropping it stops listening; lanes that are open stay open.
pub trait Endpoint: Send + Sync + 'static {
    /// Returns the address that other nodes pass to [`open`](Self::open) to reach this one.
    fn address(&self) -> &str;

    /// Returns false if another endpoint can listen at the same address. A node that may start
    /// alone then dials its own address, to find a running node with its name.
    fn has_exclusive_address(&self) -> bool {
        true
    }

    /// Checks that `address` is well-formed and allowed, without any use of the network.
    ///
    /// # Errors
    ///
    /// Returns the error with which each [`open`](Self::open) of this address would fail.
    fn check_address(&self, address: &str) -> Result<(), LinkError> {
        let _ = address;
        Ok(())
    }

    /// Looks up the addresses that a seed stands for now, if it is a name that can have several.
    ///
    /// A node repeats the lookup for as long as it runs, and [opens](Self::open) a lane to each
    /// address. It sets the time limit, and may drop the future without polling it. With `None`,
    /// the default, the node opens the seed itself.
    fn resolve(&self, seed: &str) -> Option<Opening<Vec<String>>> {
        let _ = seed;
        None
    }

    /// Opens a lane to the endpoint at `address`. The caller sets the time limit.
    ///
    /// Only a frame from the peer proves that the peer has accepted the lane: with TLS 1.3, a
    /// refusal arrives as the error of the first [`Lane::poll_receive`].
    fn open(&self, address: &str) -> Opening<Box<dyn Lane>>;

    /// Returns the next lane that a peer has opened. Only the waker of the last call is woken.
    ///
    /// An error is about one attempt, such as a refused certificate: the endpoint goes on.
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Result<Box<dyn Lane>, LinkError>>;
}

/// A connection that carries frames both ways, and is reliable or over.
///
/// The peer receives a prefix of the frames that were sent: whole, in order, each once. A
/// direction that has returned an error returns errors from then on. After an error in sending,
/// `poll_receive` returns any frames that it still has, and then an error too.
///
/// Each direction has its own waker. A lane whose peer does not read delays no other lane.
/// Dropping a lane ends it at once, and may lose frames that are on their way. A lane does not
/// notice a silent peer: heartbeats are the job of the caller.
pub trait Lane: Send + 'static {
    /// Copies `frame` to the send buffer, or returns `Pending`, and takes nothing, if that is full.
    ///
    /// A frame may be empty. One that is longer than [`MAX_FRAME`] ends the lane.
    fn poll_send(&mut self, cx: &mut Context<'_>, frame: &[u8]) -> Poll<Result<(), LinkError>>;

    /// Hands the send buffer to the network. Frames may stay in it until this returns `Ready`.
    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>>;

    /// Flushes, and ends this direction: the peer receives all frames, and then
    /// [`Closed`](super::LinkErrorKind::Closed), provided that the lane is not dropped before.
    fn poll_close(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>>;

    /// Returns the next frame, or the reason for which the lane has ended.
    fn poll_receive(&mut self, cx: &mut Context<'_>) -> Poll<Result<&[u8], LinkError>>;

    /// Returns the address of the peer, for messages. It need not be one that can be opened.
    fn peer_address(&self) -> &str;

    /// Returns the node name that the peer has proven, if the link authenticates its peers.
    fn certified_name(&self) -> Option<&str> {
        None
    }
}
