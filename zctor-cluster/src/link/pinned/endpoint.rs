//! The pinned link and its endpoint.

use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::net::TcpStream;
use zctor::extend::guard::lock;

use super::accept::accept;
use super::bind::bind;
use super::dial::dial;
use super::{KeyPair, Keyring};
use crate::link::io_thread::IoThread;
use crate::link::tcp::{Acceptor, Arrival, Socket};
use crate::link::traits::LaneResult;
use crate::link::{Endpoint, Lane, Link, LinkError, LinkErrorKind, Opening};

/// A link to the peers of a [`Keyring`], for one join. The node advertises `127.0.0.1:port`, and
/// its peers take its addresses from their keyrings.
#[derive(Clone, Debug)]
pub struct Pinned {
    keys: KeyPair,
    keyring: Keyring,
    listeners: Arc<Mutex<Option<Vec<TcpListener>>>>,
    port: u16,
    addresses: Vec<SocketAddr>,
}

impl Pinned {
    /// Binds `port` at `127.0.0.1`, and at each of `ips` that can be bound. Port 0 picks a free port.
    ///
    /// # Errors
    ///
    /// Fails if the port is taken at any of the addresses, or cannot be bound on loopback.
    pub fn bind(
        keys: KeyPair,
        keyring: Keyring,
        ips: &[IpAddr],
        port: u16,
    ) -> Result<Self, LinkError> {
        let bound = bind(ips, port)?;
        Ok(Self {
            keys,
            keyring,
            listeners: Arc::new(Mutex::new(Some(bound.listeners))),
            port: bound.port,
            addresses: bound.addresses,
        })
    }

    /// Returns the port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns the requested addresses that were bound, in their order.
    #[must_use]
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    fn acceptor(&self, thread: &IoThread) -> io::Result<Acceptor> {
        let _context = thread.handle().enter();
        let listeners = lock(&self.listeners)
            .take()
            .ok_or(io::ErrorKind::AddrInUse)?;
        let registered = listeners.into_iter().map(|listener| {
            let address = listener.local_addr()?.to_string();
            Ok((listener.try_into()?, address))
        });
        registered.collect::<io::Result<_>>().map(Acceptor::new)
    }

    async fn start(self) -> Result<Box<dyn Endpoint>, LinkError> {
        let thread = IoThread::start().await?;
        let address = format!("127.0.0.1:{}", self.port);
        let acceptor = self.acceptor(&thread).map_err(|error| {
            let message = format!("cannot listen at {address}: {error}");
            LinkError::new(LinkErrorKind::Config, message)
        })?;
        let local = Local {
            keys: self.keys,
            keyring: self.keyring,
            thread,
        };
        Ok(Box::new(PinnedEndpoint {
            acceptor,
            address,
            local,
        }))
    }
}

impl Link for Pinned {
    fn listen(&self, _node: &str) -> Opening<Box<dyn Endpoint>> {
        Box::pin(self.clone().start())
    }
}

/// This node's side of a handshake.
#[derive(Clone)]
pub(super) struct Local {
    pub(super) keys: KeyPair,
    pub(super) keyring: Keyring,
    thread: IoThread,
}

impl Local {
    pub(super) fn socket(&self, stream: TcpStream) -> Socket {
        // A reply waits for a commit, so polling the socket for it would only cost processor time.
        Socket::new(stream, Duration::ZERO, self.thread.clone())
    }
}

struct PinnedEndpoint {
    acceptor: Acceptor,
    address: String,
    local: Local,
}

impl Endpoint for PinnedEndpoint {
    fn address(&self) -> &str {
        &self.address
    }

    fn dials_by_name(&self) -> bool {
        true
    }

    fn open(&self, name: &str) -> Opening<Box<dyn Lane>> {
        self.local
            .thread
            .run(dial(self.local.clone(), name.to_owned()))
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<LaneResult> {
        let _context = self.local.thread.handle().enter();
        self.acceptor.poll_accept(cx, |stream, from| {
            Arrival::Handshake(Box::pin(accept(self.local.clone(), stream, from)))
        })
    }
}
