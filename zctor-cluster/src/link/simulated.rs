//! The link between the nodes of a simulation. It has the framing of the direct link.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use zctor::sim::{Connection, Listener, SimNode};

use super::framed::Framed;
use super::{Endpoint, Lane, Link, LinkError, LinkErrorKind, Opening};

const PORT: u16 = 1;

/// The link between the nodes of a [simulation](zctor::sim). It needs the feature `test`.
///
/// An address is the name of a [`SimNode`], and the link uses port 1 of that node. The faults of
/// nodes and of their [routes](zctor::sim::Route) apply to the link. Set the simulation's
/// `time_limit`, because heartbeats keep a cluster running forever.
///
/// # Examples
///
/// ```
/// use std::time::Duration;
/// use zctor_cluster::{Cluster, Config, link::Simulated};
///
/// zctor::sim::Explorer::new(0..5).time_limit(Duration::from_secs(600)).check(|system| async move {
///     let (a, b) = (system.node("a"), system.node("b"));
///     let cluster = Cluster::join(&a.system(), Config::new("a", Simulated::new(&a))).await?;
///     Cluster::join(&b.system(), Config::new("b", Simulated::new(&b)).seed("a")).await?;
///     cluster.wait_for_node("b").await?;
///
///     b.freeze();
///     system.sleep(Duration::from_secs(10)).await; // twice the failure timeout
///     assert!(cluster.nodes().is_empty());
///     Ok::<(), zctor::Failure>(())
/// });
/// ```
#[derive(Clone, Debug)]
pub struct Simulated(SimNode);

impl Simulated {
    /// Makes the link of `node`. Join the cluster with the system of the same node.
    #[must_use]
    pub fn new(node: &SimNode) -> Self {
        Self(node.clone())
    }
}

impl Link for Simulated {
    fn listen(&self, _node: &str) -> Opening<Box<dyn Endpoint>> {
        let node = self.0.clone();
        Box::pin(async move {
            let listener = node.listen(PORT).map_err(|error| {
                let message = format!("cannot listen at {}: {error}", node.name());
                LinkError::new(LinkErrorKind::Config, message)
            })?;
            Ok(Box::new(SimulatedEndpoint { node, listener }) as _)
        })
    }
}

struct SimulatedEndpoint {
    node: SimNode,
    listener: Listener,
}

impl Endpoint for SimulatedEndpoint {
    fn address(&self) -> &str {
        self.node.name()
    }

    fn open(&self, address: &str) -> Opening<Box<dyn Lane>> {
        let (node, address) = (self.node.clone(), address.to_owned());
        Box::pin(async move {
            node.connect(&address, PORT)
                .await
                .map(lane)
                .map_err(|error| {
                    let message = format!("cannot connect to {address}: {error}");
                    LinkError::new(LinkErrorKind::Unreachable, message)
                })
        })
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<Result<Box<dyn Lane>, LinkError>> {
        match ready!(self.listener.poll_accept(cx)) {
            Ok(connection) => Poll::Ready(Ok(lane(connection))),
            // The process has ended. An error would make the caller try again for ever.
            Err(_) => Poll::Pending,
        }
    }
}

fn lane(connection: Connection) -> Box<dyn Lane> {
    let peer = connection.peer().to_owned();
    Framed::lane(Stream(connection), peer, None)
}

struct Stream(Connection);

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.0
            .poll_read(cx, buffer.initialize_unfilled())
            .map_ok(|count| buffer.advance(count))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.0.poll_write(cx, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.shutdown();
        Poll::Ready(Ok(()))
    }
}
