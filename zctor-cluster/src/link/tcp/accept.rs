//! Accepts connections, and bounds the number and the duration of their handshakes.

use std::collections::VecDeque;
use std::net::{Shutdown, SocketAddr};
use std::pin::Pin;
use std::sync::Mutex;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use socket2::SockRef;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Sleep, sleep, timeout};
use zctor::extend::guard::lock;

use crate::link::traits::LaneResult;
use crate::link::{Lane, LinkError, LinkErrorKind, Opening};

const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// One more handshake ends the oldest, so that silent connections cannot keep peers out.
const MAX_HANDSHAKES: usize = 128;
/// The pause after `accept` has failed, as it does while the process has no descriptor left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(200);

/// A new connection, as a lane or as the handshake that leads to one.
pub(in crate::link) enum Arrival {
    Lane(Box<dyn Lane>),
    Handshake(Opening<Box<dyn Lane>>),
}

pub(in crate::link) struct Acceptor {
    /// Each with its address, for errors.
    listeners: Vec<(TcpListener, String)>,
    incoming: Mutex<Incoming>,
}

#[derive(Default)]
struct Incoming {
    handshakes: JoinSet<LaneResult>,
    by_age: VecDeque<AbortHandle>,
    pause: Option<Pin<Box<Sleep>>>,
    /// The listener that was polled last.
    turn: usize,
}

impl Acceptor {
    pub(in crate::link) fn new(listeners: Vec<(TcpListener, String)>) -> Self {
        Self {
            listeners,
            incoming: Mutex::default(),
        }
    }

    /// Returns the next lane. The caller must have entered the runtime of the endpoint's thread.
    pub(in crate::link) fn poll_accept(
        &self,
        cx: &mut Context<'_>,
        greet: impl Fn(TcpStream, SocketAddr) -> Arrival,
    ) -> Poll<LaneResult> {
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
            let (stream, peer) = ready!(self.poll_listeners(cx, &mut incoming))?;
            match greet(stream, peer) {
                Arrival::Lane(lane) => return Poll::Ready(Ok(lane)),
                Arrival::Handshake(handshake) => incoming.start(in_time(handshake, peer)),
            }
        }
    }

    /// Polls the listeners in turn, so that a flood at one address does not starve the others.
    fn poll_listeners(
        &self,
        cx: &mut Context<'_>,
        incoming: &mut Incoming,
    ) -> Poll<Result<(TcpStream, SocketAddr), LinkError>> {
        for _ in 0..self.listeners.len() {
            incoming.turn = (incoming.turn + 1) % self.listeners.len();
            let (listener, address) = &self.listeners[incoming.turn];
            if let Poll::Ready(accepted) = listener.poll_accept(cx) {
                return Poll::Ready(accepted.map_err(|error| {
                    incoming.pause = Some(Box::pin(sleep(ACCEPT_PAUSE)));
                    let message = format!("cannot accept connections at {address}: {error}");
                    LinkError::new(LinkErrorKind::Lost, message)
                }));
            }
        }
        Poll::Pending
    }
}

impl Drop for Acceptor {
    fn drop(&mut self) {
        // A child process that another thread is starting has a copy of the socket until its `exec`,
        // and that copy would keep listening. Kernels other than Linux may refuse this call.
        for (listener, _) in &self.listeners {
            let _ = SockRef::from(listener).shutdown(Shutdown::Both);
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

async fn in_time(handshake: Opening<Box<dyn Lane>>, peer: SocketAddr) -> LaneResult {
    timeout(HANDSHAKE_TIME, handshake)
        .await
        .unwrap_or_else(|_| {
            let message = format!("{peer} did not finish the TLS handshake in {HANDSHAKE_TIME:?}");
            Err(LinkError::new(LinkErrorKind::Protocol, message))
        })
}
