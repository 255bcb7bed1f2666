//! Listeners and connections of simulated nodes.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};
use std::{fmt, io};

use crate::sim::models::network::{Address, Network, SocketId};
use crate::sim::nodes::node::SimNode;
use crate::sim::nodes::process::Process;

/// A port at which a node accepts connections until the listener is dropped. See
/// [`Route`](crate::sim::Route) for an example.
pub struct Listener {
    process: Process,
    address: Address,
}

/// One end of a stream of bytes between two nodes, like a TCP socket: the peer reads a
/// prefix of the bytes that were written, in pieces of any length. See
/// [`Route`](crate::sim::Route) for its faults, and an example.
///
/// One task can read while another writes. Dropping a `Connection` closes it. If bytes are still
/// unread, or arrive later, the connection is reset, and the last writes may be lost. All calls
/// fail once the process that opened or accepted the connection has exited.
pub struct Connection {
    process: Process,
    socket: SocketId,
    peer: Arc<str>,
}

impl Process {
    fn network<T>(&self, work: impl FnOnce(&mut Network) -> T) -> io::Result<T> {
        self.check_alive()?;
        Ok(self.sim.with_network(work))
    }

    /// Like `network`, but with a waker, which is cloned and dropped without the lock.
    fn poll_network<T>(
        &self,
        cx: &Context<'_>,
        poll: impl FnOnce(&mut Network, &mut Option<Waker>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        let mut waker = Some(cx.waker().clone());
        self.network(|network| poll(network, &mut waker))?
    }
}

impl SimNode {
    /// Starts to accept connections at `port`.
    ///
    /// # Errors
    /// Fails with `AddrInUse` if the port already has a listener, and with another error if the
    /// node's process has exited.
    pub fn listen(&self, port: u16) -> io::Result<Listener> {
        let (process, address) = (self.calling_process(), (self.index, port));
        process.network(|network| network.listen(address))??;
        Ok(Listener { process, address })
    }

    /// Opens a connection to a port of the node with this name. There is no timeout: the call waits
    /// while a route is [silent](crate::sim::Route::silence) or the other node has no
    /// power. Drop the future to cancel the attempt.
    ///
    /// # Errors
    /// Fails with `HostUnreachable` if no node has the name, with `ConnectionRefused` if the port
    /// has no listener, and with another error if this node's process has exited.
    pub async fn connect(&self, node: &str, port: u16) -> io::Result<Connection> {
        let process = self.calling_process();
        let peer = self
            .sim
            .state()
            .find_node(node)
            .ok_or(io::ErrorKind::HostUnreachable)?;
        let socket = process.network(|network| network.connect(self.index, (peer, port)))?;
        let connection = Connection {
            process,
            socket,
            peer: node.into(),
        };
        let process = &connection.process;
        poll_fn(|cx| process.poll_network(cx, |network, waker| network.connected(socket, waker)))
            .await?;
        Ok(connection)
    }
}

impl Listener {
    /// Waits for the next connection. This method is cancel safe.
    ///
    /// # Errors
    /// If the node's process has exited.
    pub async fn accept(&self) -> io::Result<Connection> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls [`accept`](Listener::accept). Only the waker of the last call is woken.
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<Connection>> {
        let process = self.process.clone();
        let polled = process.poll_network(cx, |network, waker| {
            network.accept(self.address, waker).map(Ok)
        });
        let (socket, peer) = ready!(polled)?;
        let peer = process.sim.node_name(peer);
        Poll::Ready(Ok(Connection {
            process,
            socket,
            peer,
        }))
    }
}

impl Connection {
    /// Returns the name of the node at the other end.
    #[must_use]
    pub fn peer(&self) -> &str {
        &self.peer
    }

    /// Reads some bytes, and returns their number, or 0 at the end of the stream. This method is
    /// cancel safe.
    ///
    /// # Errors
    /// Fails with `ConnectionReset` if the connection broke. The bytes that had already arrived are
    /// read first.
    pub async fn read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        poll_fn(|cx| self.poll_read(cx, buffer)).await
    }

    /// Writes all bytes. If the future is dropped, some of the bytes may already have been written.
    ///
    /// # Errors
    /// Fails with `ConnectionReset` if the connection broke, and with `BrokenPipe` after a
    /// [`shutdown`](Connection::shutdown).
    pub async fn write_all(&self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            bytes = &bytes[poll_fn(|cx| self.poll_write(cx, bytes)).await?..];
        }
        Ok(())
    }

    /// Polls [`read`](Connection::read).
    pub fn poll_read(&self, cx: &mut Context<'_>, buffer: &mut [u8]) -> Poll<io::Result<usize>> {
        self.process.poll_network(cx, |network, waker| {
            network.read(self.socket, buffer, waker)
        })
    }

    /// Writes some of the bytes, and returns their number. Returns `Pending` while the
    /// [window](crate::sim::Route::set_window) is full.
    pub fn poll_write(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.process.poll_network(cx, |network, waker| {
            network.write(self.socket, bytes, waker)
        })
    }

    /// Closes the write half of the connection. The peer reads the remaining bytes, and then the
    /// end of the stream.
    pub fn shutdown(&self) {
        let _ = self
            .process
            .network(|network| network.shut_down(self.socket));
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        let _ = self
            .process
            .network(|network| network.stop_listening(self.address));
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let _ = self.process.network(|network| network.close(self.socket));
    }
}

impl fmt::Debug for Listener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Listener").field(&self.address.1).finish()
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Connection").field(&self.peer).finish()
    }
}
