//! The buffers between a lane and its pump, which carry the reason for their end.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, DuplexStream, ReadBuf, duplex};
use tokio::sync::oneshot;

use crate::link::LinkError;

pub(super) const CAPACITY: usize = 128 * 1024;

/// The end of the lane. Each direction is a stream of its own, so that it can be dropped alone.
pub(super) struct LaneEnd {
    outgoing: DuplexStream,
    incoming: DuplexStream,
    failure: Arc<OnceLock<LinkError>>,
    _alive: oneshot::Receiver<()>,
}

pub(super) struct PumpEnd {
    pub(super) outgoing: DuplexStream,
    pub(super) incoming: DuplexStream,
    pub(super) failure: Arc<OnceLock<LinkError>>,
    /// Closed when the lane is dropped.
    pub(super) lane: oneshot::Sender<()>,
}

pub(super) fn pipe() -> (LaneEnd, PumpEnd) {
    let (outgoing, incoming) = (duplex(CAPACITY), duplex(CAPACITY));
    let (lane, alive) = oneshot::channel();
    let failure = Arc::default();
    (
        LaneEnd {
            outgoing: outgoing.0,
            incoming: incoming.0,
            failure: Arc::clone(&failure),
            _alive: alive,
        },
        PumpEnd {
            outgoing: outgoing.1,
            incoming: incoming.1,
            failure,
            lane,
        },
    )
}

impl LaneEnd {
    fn check(&self) -> io::Result<()> {
        self.failure
            .get()
            .map_or(Ok(()), |error| Err(io::Error::other(error.clone())))
    }
}

impl AsyncRead for LaneEnd {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        room: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = room.remaining();
        ready!(Pin::new(&mut self.incoming).poll_read(cx, room))?;
        Poll::Ready(if room.remaining() == before {
            self.check()
        } else {
            Ok(())
        })
    }
}

impl AsyncWrite for LaneEnd {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let result = ready!(Pin::new(&mut self.outgoing).poll_write(cx, bytes));
        Poll::Ready(result.map_err(|error| self.check().err().unwrap_or(error)))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.outgoing).poll_shutdown(cx)
    }
}
