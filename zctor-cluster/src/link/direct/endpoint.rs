//! Opens and accepts TCP connections.

use std::io;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::net::TcpListener;

use crate::link::framed::Framed;
use crate::link::io_thread::IoThread;
use crate::link::tcp::{Acceptor, Address, Arrival, Socket, dial, is_host_name, look_up};
use crate::link::traits::LaneResult;
use crate::link::{Endpoint, Lane, LinkError, LinkErrorKind, Opening, Tls};

#[derive(Clone, Debug)]
pub(super) struct Settings {
    pub(super) tls: Option<Tls>,
    pub(super) insecure: bool,
    pub(super) busy_poll: Duration,
}

impl Settings {
    pub(super) fn address(&self, text: &str) -> Result<Address, LinkError> {
        Address::parse(text, self.tls.is_none() && !self.insecure)
    }
}

pub(super) struct DirectEndpoint {
    acceptor: Acceptor,
    address: String,
    settings: Settings,
    thread: IoThread,
}

impl DirectEndpoint {
    pub(super) async fn bind(
        listen: Address,
        mut advertise: Address,
        settings: Settings,
        thread: IoThread,
    ) -> Result<Box<dyn Endpoint>, LinkError> {
        let failed = |error: io::Error| {
            LinkError::new(
                LinkErrorKind::Config,
                format!("cannot listen at {listen}: {error}"),
            )
        };
        let addresses = listen.resolve().await.map_err(failed)?;
        let listener = TcpListener::bind(&*addresses).await.map_err(failed)?;
        if advertise.port == 0 {
            advertise.port = listener.local_addr().map_err(failed)?.port();
        }
        let address = advertise.to_string();
        Ok(Box::new(Self {
            acceptor: Acceptor::new(vec![(listener, address.clone())]),
            address,
            settings,
            thread,
        }))
    }
}

impl Endpoint for DirectEndpoint {
    fn address(&self) -> &str {
        &self.address
    }

    fn check_address(&self, address: &str) -> Result<(), LinkError> {
        self.settings.address(address).map(drop)
    }

    fn resolve(&self, seed: &str) -> Option<Opening<Vec<String>>> {
        let name = self.settings.address(seed).ok().filter(is_host_name)?;
        Some(self.thread.run(look_up(name)))
    }

    fn open(&self, address: &str) -> Opening<Box<dyn Lane>> {
        let address = self.settings.address(address);
        let (settings, thread) = (self.settings.clone(), self.thread.clone());
        self.thread.run(async move {
            let address = address?;
            let peer = address.to_string();
            let stream = dial(&address).await.map_err(|error| {
                LinkError::new(
                    LinkErrorKind::Unreachable,
                    format!("cannot connect to {peer}: {error}"),
                )
            })?;
            let socket = Socket::new(stream, settings.busy_poll, thread);
            let Some(tls) = settings.tls else {
                return Ok(Framed::lane(socket, peer, None));
            };
            let (stream, name) = tls.connect(socket.buffered(), &peer).await?;
            Ok(Framed::lane(stream, peer, Some(name)))
        })
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<LaneResult> {
        let _context = self.thread.handle().enter();
        self.acceptor.poll_accept(cx, |stream, peer| {
            let socket = Socket::new(stream, self.settings.busy_poll, self.thread.clone());
            match &self.settings.tls {
                Some(tls) => {
                    Arrival::Handshake(Box::pin(accept(tls.clone(), socket, peer.to_string())))
                }
                None => Arrival::Lane(Framed::lane(socket, peer.to_string(), None)),
            }
        })
    }
}

async fn accept(tls: Tls, socket: Socket, peer: String) -> LaneResult {
    let (stream, name) = tls.accept(socket.buffered(), &peer).await?;
    Ok(Framed::lane(stream, peer, Some(name)))
}
