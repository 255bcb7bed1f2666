//! Opens and accepts TCP connections.

use std::collections::VecDeque;
use std::io;
use std::net::Shutdown;
use std::pin::Pin;
use std::sync::Mutex;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use socket2::SockRef;
use tokio::io::BufReader;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Sleep, sleep, timeout};
use zctor::extend::guard::lock;

use super::address::Address;
use super::dial::{dial, is_host_name, look_up};
use super::socket::Socket;
use crate::link::framed::Framed;
use crate::link::io_thread::IoThread;
use crate::link::traits::LaneResult;
use crate::link::{Endpoint, Lane, LinkError, LinkErrorKind, Opening, Tls};

const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// One more handshake ends the oldest, so that silent connections cannot keep peers out.
const MAX_HANDSHAKES: usize = 128;
/// The pause after `accept` has failed, as it does while the process has no descriptor left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(200);
/// Without this buffer, rustls reads a few KiB with each system call.
const TLS_READ_BUFFER: usize = 64 * 1024;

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
    listener: TcpListener,
    incoming: Mutex<Incoming>,
    address: String,
    settings: Settings,
    thread: IoThread,
}

#[derive(Default)]
struct Incoming {
    handshakes: JoinSet<LaneResult>,
    by_age: VecDeque<AbortHandle>,
    pause: Option<Pin<Box<Sleep>>>,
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
            listener,
            incoming: Mutex::default(),
            address,
            settings,
            thread,
        }))
    }
}

impl Drop for DirectEndpoint {
    fn drop(&mut self) {
        // A child process that another thread is starting has a copy of the socket until its `exec`,
        // and that copy would keep listening. Kernels other than Linux may refuse this call.
        let _ = SockRef::from(&self.listener).shutdown(Shutdown::Both);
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
            let stream = connect(&address).await.map_err(|error| {
                LinkError::new(
                    LinkErrorKind::Unreachable,
                    format!("cannot connect to {peer}: {error}"),
                )
            })?;
            let socket = Socket::new(stream, settings.busy_poll, thread);
            let Some(tls) = settings.tls else {
                return Ok(Framed::lane(socket, peer, None));
            };
            let socket = BufReader::with_capacity(TLS_READ_BUFFER, socket);
            let (stream, name) = tls.connect(socket, &peer).await?;
            Ok(Framed::lane(stream, peer, Some(name)))
        })
    }

    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<LaneResult> {
        let _context = self.thread.handle().enter();
        let mut incoming = lock(&self.incoming);
        loop {
            // A handshake that was ended to make room has no result.
            while let Poll::Ready(Some(joined)) = incoming.handshakes.poll_join_next(cx) {
                if let Ok(result) = joined {
                    return Poll::Ready(result.map_err(LinkError::of_caller));
                }
            }
            if incoming.handshakes.len() > MAX_HANDSHAKES {
                // The end of the aborted handshake wakes this task.
                return Poll::Pending;
            }
            if let Some(pause) = &mut incoming.pause {
                ready!(pause.as_mut().poll(cx));
                incoming.pause = None;
            }
            let (stream, peer) = ready!(self.listener.poll_accept(cx)).map_err(|error| {
                incoming.pause = Some(Box::pin(sleep(ACCEPT_PAUSE)));
                let message = format!("cannot accept connections at {}: {error}", self.address);
                LinkError::new(LinkErrorKind::Lost, message)
            })?;
            let socket = Socket::new(stream, self.settings.busy_poll, self.thread.clone());
            match &self.settings.tls {
                Some(tls) => incoming.start(accept(tls.clone(), socket, peer.to_string())),
                None => return Poll::Ready(Ok(Framed::lane(socket, peer.to_string(), None))),
            }
        }
    }
}

impl Incoming {
    fn start(&mut self, handshake: impl Future<Output = LaneResult> + Send + 'static) {
        self.by_age.retain(|task| !task.is_finished());
        if self.by_age.len() >= MAX_HANDSHAKES
            && let Some(oldest) = self.by_age.pop_front()
        {
            oldest.abort();
        }
        self.by_age.push_back(self.handshakes.spawn(handshake));
    }
}

async fn accept(tls: Tls, socket: Socket, peer: String) -> LaneResult {
    let socket = BufReader::with_capacity(TLS_READ_BUFFER, socket);
    let Ok(result) = timeout(HANDSHAKE_TIME, tls.accept(socket, &peer)).await else {
        let message = format!("{peer} did not finish the TLS handshake in {HANDSHAKE_TIME:?}");
        return Err(LinkError::new(LinkErrorKind::Protocol, message));
    };
    result.map(|(stream, name)| Framed::lane(stream, peer, Some(name)))
}

async fn connect(address: &Address) -> io::Result<TcpStream> {
    dial(address.resolve().await?).await
}
