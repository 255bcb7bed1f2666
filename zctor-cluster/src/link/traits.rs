//! The traits that each kind of link implements.

use std::fmt::Debug;
use std::pin::Pin;
use std::task::{Context, Poll};

use super::LinkError;

/// The length of the longest frame, in bytes. A larger message travels in several frames.
pub const MAX_FRAME: usize = 256 * 1024;

/// A future that returns an endpoint or a lane. Any executor can poll the future, and dropping the
/// future cancels the operation.
pub type Opening<T> = Pin<Box<dyn Future<Output = Result<T, LinkError>> + Send>>;

pub(super) type LaneResult = Result<Box<dyn Lane>, LinkError>;

/// The configuration of a transport between nodes.
///
/// The methods of a link, its endpoints and its lanes must not block, and must not need a
/// particular executor.
///
/// Pass a link to [`Config::new`](crate::Config::new), as the example of
/// [`Cluster::join`](crate::Cluster::join) does with [`Direct`](crate::link::Direct).
pub trait Link: Debug + Send + Sync + 'static {
    /// Starts to accept lanes for the node with the name `node`.
    fn listen(&self, node: &str) -> Opening<Box<dyn Endpoint>>;

    /// Like `listen`, but the link can write reports through `system`.
    #[doc(hidden)]
    fn listen_in(&self, _system: &zctor::System, node: &str) -> Opening<Box<dyn Endpoint>> {
        self.listen(node)
    }
}

/// One node's side of a link. Dropping the endpoint stops listening, but open lanes stay open.
pub trait Endpoint: Send + Sync + 'static {
    /// Returns the address that other nodes pass to [`open`](Self::open) to reach this one.
    fn address(&self) -> &str;

    /// Returns false if another endpoint can listen at the same address. A node that may start
    /// alone then dials its own address, to find a running node with its name.
    fn has_exclusive_address(&self) -> bool {
        true
    }

    /// Returns true if [`open`](Self::open) takes the name of a node instead of its address.
    #[doc(hidden)]
    fn dials_by_name(&self) -> bool {
        false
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

    /// Resolves a seed to its current addresses, if the seed is a name that can have several.
    ///
    /// A node repeats the lookup for as long as it runs, and [opens](Self::open) a lane to each
    /// address. The node applies its own timeout, and may drop the future without polling it. If
    /// this method returns `None`, as it does by default, the node opens a lane to the seed itself.
    fn resolve(&self, seed: &str) -> Option<Opening<Vec<String>>> {
        let _ = seed;
        None
    }

    /// Opens a lane to the endpoint at `address`. The caller applies the timeout.
    ///
    /// Only a frame from the peer proves that the peer has accepted the lane: with TLS 1.3, a
    /// refusal arrives as the error of the first [`Lane::poll_receive`].
    fn open(&self, address: &str) -> Opening<Box<dyn Lane>>;

    /// Returns the next lane that a peer has opened. Only the waker of the last call is woken.
    ///
    /// An error concerns only one attempt, such as a refused certificate. The endpoint keeps
    /// accepting.
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Result<Box<dyn Lane>, LinkError>>;
}

/// A connection that carries frames in both directions. It delivers every frame, or it is closed.
///
/// The peer receives a prefix of the frames that were sent: whole, in order, each once. A
/// direction that has returned an error returns errors from then on. After an error in sending,
/// `poll_receive` returns any frames that it still has, and then an error too.
///
/// Each direction has its own waker. A lane whose peer does not read delays no other lane. Dropping
/// a lane closes it immediately, and may lose frames in transit. A lane does not notice a silent
/// peer, so the caller must send heartbeats.
pub trait Lane: Send + 'static {
    /// Copies `frame` to the send buffer. If the buffer is full, copies nothing and returns
    /// `Pending`.
    ///
    /// A frame may be empty. A frame longer than [`MAX_FRAME`] closes the lane.
    fn poll_send(&mut self, cx: &mut Context<'_>, frame: &[u8]) -> Poll<Result<(), LinkError>>;

    /// Writes the send buffer to the network. Frames may stay in the buffer until this method
    /// returns `Ready`.
    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>>;

    /// Flushes, and closes the sending direction. The peer receives all frames, and then
    /// [`Closed`](super::LinkErrorKind::Closed), unless the lane is dropped first.
    fn poll_close(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>>;

    /// Returns the next frame, or the reason why the lane was closed.
    fn poll_receive(&mut self, cx: &mut Context<'_>) -> Poll<Result<&[u8], LinkError>>;

    /// Returns the address of the peer, for logs and errors. It may not be possible to open a lane
    /// to this address.
    fn peer_address(&self) -> &str;

    /// Returns the node name that the peer has proven, if the link authenticates its peers.
    fn certified_name(&self) -> Option<&str> {
        None
    }
}
