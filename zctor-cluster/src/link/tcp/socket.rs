//! A TCP socket that polls for the answer to a write.
//!
//! Bytes that arrive at a sleeping node wake two threads in turn: the endpoint's, then a worker.
//! On loopback that takes longer than the rest of an ask. So for a short time after a write, the
//! task that reads yields to other tasks and tries again.

use std::io::{self, IoSlice, Read};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, BufReader, ReadBuf};
use tokio::net::TcpStream;

use crate::link::io_thread::IoThread;

/// The most writes in a row that are not followed by polling.
const MAX_SKIPPED: u32 = 255;
/// Without this buffer, rustls reads a few KiB with each system call.
const TLS_READ_BUFFER: usize = 64 * 1024;

pub(in crate::link) struct Socket {
    stream: TcpStream,
    polling: BusyPoll,
    /// The task that waits for the endpoint's thread to report bytes.
    reader: Option<std::task::Waker>,
    _thread: IoThread,
}

impl Socket {
    pub(in crate::link) fn new(stream: TcpStream, busy_poll: Duration, thread: IoThread) -> Self {
        // This fails only if the connection has ended, which the first read reports.
        let _ = stream.set_nodelay(true);
        Self {
            stream,
            polling: BusyPoll::new(busy_poll),
            reader: None,
            _thread: thread,
        }
    }

    /// Returns the socket with a read buffer for TLS.
    pub(in crate::link) fn buffered(self) -> BufReader<Self> {
        BufReader::with_capacity(TLS_READ_BUFFER, self)
    }

    fn after_write(&mut self, poll: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        if poll.is_ready()
            && self.polling.start(Instant::now())
            && let Some(reader) = self.reader.take()
        {
            reader.wake();
        }
        poll
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        room: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.polling.since.is_some() {
            // tokio would not read before the endpoint's thread has seen the bytes.
            match (&*SockRef::from(&self.stream)).read(room.initialize_unfilled()) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                result => {
                    self.polling.answered(Instant::now());
                    return Poll::Ready(result.map(|count| room.advance(count)));
                }
            }
            if self.polling.goes_on(Instant::now()) {
                // The thread that is to answer may be waiting for this processor.
                std::thread::yield_now();
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
        }
        let poll = Pin::new(&mut self.stream).poll_read(cx, room);
        self.reader = poll.is_pending().then(|| cx.waker().clone());
        poll
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.after_write(poll)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let poll = Pin::new(&mut self.stream).poll_write_vectored(cx, slices);
        self.after_write(poll)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

/// Decides when to poll. Each time without an answer doubles the number of writes to skip.
struct BusyPoll {
    limit: Duration,
    since: Option<Instant>,
    backoff: u32,
    to_skip: u32,
}

impl BusyPoll {
    fn new(limit: Duration) -> Self {
        Self {
            limit,
            since: None,
            backoff: 0,
            to_skip: 0,
        }
    }

    /// Counts a write, and returns true if polling starts with it.
    fn start(&mut self, now: Instant) -> bool {
        let starts = self.to_skip == 0 && self.since.is_none() && !self.limit.is_zero();
        self.to_skip = self.to_skip.saturating_sub(1);
        if starts {
            self.since = Some(now);
        }
        starts
    }

    /// Ends the polling. An answer can be read late, after the thread has yielded to a busy one.
    fn answered(&mut self, now: Instant) {
        if self.goes_on(now) {
            (self.since, self.backoff) = (None, 0);
        }
    }

    fn goes_on(&mut self, now: Instant) -> bool {
        if self
            .since
            .take_if(|since| now - *since >= self.limit)
            .is_some()
        {
            self.to_skip = self.backoff;
            self.backoff = (self.backoff * 2 + 1).min(MAX_SKIPPED);
        }
        self.since.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of 10,000 writes after which the socket polls.
    fn polled(limit: u64, answer_after: u64) -> usize {
        let (mut polling, now) = (BusyPoll::new(Duration::from_micros(limit)), Instant::now());
        let write = |_: &u32| {
            let started = polling.start(now);
            polling.answered(now + Duration::from_micros(answer_after));
            started
        };
        (0..10_000).filter(write).count()
    }

    #[test]
    fn polling_goes_on_only_while_answers_come_in_time() {
        assert_eq!(polled(100, 50), 10_000);
        assert!((1..100).contains(&polled(100, 500)));
        assert_eq!(polled(0, 0), 0);
    }
}
