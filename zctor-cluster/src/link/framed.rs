//! A lane over a stream of bytes: each frame follows its length, a big-endian `u32`.

use std::io;
use std::ops::Range;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::{Lane, LinkError, LinkErrorKind, MAX_FRAME, tls};

const HEADER: usize = 4;
/// A send buffer of this length is written before it takes another frame.
const SEND_BUFFER: usize = 64 * 1024;
/// The least room for a read.
const READ_SIZE: usize = 16 * 1024;

pub(super) struct Framed<S> {
    /// The stream, or the reason for which both directions have ended.
    stream: Result<S, LinkError>,
    peer: String,
    certified_name: Option<String>,
    output: Vec<u8>,
    written: usize,
    send_error: Option<LinkError>,
    input: Vec<u8>,
    unread: Range<usize>,
    /// A stream that is dropped wakes no task, so the direction that ends it wakes the other.
    sender: Waker,
    receiver: Waker,
}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> Framed<S> {
    pub(super) fn lane(stream: S, peer: String, certified_name: Option<String>) -> Box<dyn Lane> {
        Box::new(Self {
            stream: Ok(stream),
            peer,
            certified_name,
            output: Vec::new(),
            written: 0,
            send_error: None,
            unread: 0..0,
            input: Vec::new(),
            sender: Waker::noop().clone(),
            receiver: Waker::noop().clone(),
        })
    }

    /// Ends both directions, and returns the first reason for it.
    fn end(&mut self, error: LinkError) -> LinkError {
        if let Err(first) = &self.stream {
            return first.clone();
        }
        self.stream = Err(error.clone());
        self.send_error = Some(error.clone());
        self.sender.wake_by_ref();
        self.receiver.wake_by_ref();
        error
    }

    /// Writes the send buffer, and then polls `finish`.
    fn poll_write(
        &mut self,
        cx: &mut Context<'_>,
        finish: fn(Pin<&mut S>, &mut Context<'_>) -> Poll<io::Result<()>>,
    ) -> Poll<Result<(), LinkError>> {
        if let Some(error) = &self.send_error {
            return Poll::Ready(Err(error.clone()));
        }
        let mut stream = Pin::new(self.stream.as_mut().map_err(|error| error.clone())?);
        let mut write = || {
            while self.written < self.output.len() {
                match ready!(stream.as_mut().poll_write(cx, &self.output[self.written..]))? {
                    0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                    count => self.written += count,
                }
            }
            self.output.clear();
            self.written = 0;
            finish(stream.as_mut(), cx)
        };
        let poll = write();
        if poll.is_pending() {
            self.sender.clone_from(cx.waker());
        }
        // The stream stays, since the peer's last frames may still be in it.
        poll.map_err(|error| self.send_error.insert(explain(&error, &self.peer)).clone())
    }

    /// Reads until `wanted` bytes are unread.
    fn poll_fill(&mut self, cx: &mut Context<'_>, wanted: usize) -> Poll<Result<(), LinkError>> {
        while self.unread.len() < wanted {
            let stream = Pin::new(self.stream.as_mut().map_err(|error| error.clone())?);
            if self.unread.start > 0 {
                self.input.copy_within(self.unread.clone(), 0);
                self.unread = 0..self.unread.len();
            }
            if self.input.len() < wanted + READ_SIZE {
                self.input.resize(wanted + READ_SIZE, 0);
            }
            let mut room = ReadBuf::new(&mut self.input[self.unread.end..]);
            let Poll::Ready(result) = stream.poll_read(cx, &mut room) else {
                self.receiver.clone_from(cx.waker());
                return Poll::Pending;
            };
            let count = room.filled().len();
            if let Err(error) = result {
                return Poll::Ready(Err(self.end(explain(&error, &self.peer))));
            }
            if count == 0 && self.unread.is_empty() {
                // The peer may still read.
                return Poll::Ready(Err(closed(&self.peer)));
            }
            if count == 0 {
                let message = format!("the connection to {} ended inside a frame", self.peer);
                return Poll::Ready(Err(self.end(LinkError::new(LinkErrorKind::Lost, message))));
            }
            self.unread.end += count;
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin + Send + 'static> Lane for Framed<S> {
    fn poll_send(&mut self, cx: &mut Context<'_>, frame: &[u8]) -> Poll<Result<(), LinkError>> {
        if frame.len() > MAX_FRAME {
            let (length, peer) = (frame.len(), &self.peer);
            let message =
                format!("a frame for {peer} has {length} bytes, the limit is {MAX_FRAME}");
            return Poll::Ready(Err(
                self.end(LinkError::new(LinkErrorKind::Protocol, message))
            ));
        }
        if self.output.len() >= SEND_BUFFER || self.send_error.is_some() {
            ready!(self.poll_flush(cx))?;
        }
        self.output.extend((frame.len() as u32).to_be_bytes());
        self.output.extend(frame);
        Poll::Ready(Ok(()))
    }

    fn poll_flush(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>> {
        self.poll_write(cx, S::poll_flush)
    }

    fn poll_close(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), LinkError>> {
        ready!(self.poll_write(cx, S::poll_shutdown))?;
        let message = format!("this node has closed the connection to {}", self.peer);
        self.send_error = Some(LinkError::new(LinkErrorKind::Closed, message));
        Poll::Ready(Ok(()))
    }

    fn poll_receive(&mut self, cx: &mut Context<'_>) -> Poll<Result<&[u8], LinkError>> {
        ready!(self.poll_fill(cx, HEADER))?;
        let header = std::array::from_fn(|index| self.input[self.unread.start + index]);
        let length = u32::from_be_bytes(header) as usize;
        if length > MAX_FRAME {
            return Poll::Ready(Err(self.end(bad_header(header, &self.peer))));
        }
        ready!(self.poll_fill(cx, HEADER + length))?;
        let start = self.unread.start + HEADER;
        self.unread.start = start + length;
        Poll::Ready(Ok(&self.input[start..start + length]))
    }

    fn peer_address(&self) -> &str {
        &self.peer
    }

    fn certified_name(&self) -> Option<&str> {
        self.certified_name.as_deref()
    }
}

fn bad_header(header: [u8; HEADER], peer: &str) -> LinkError {
    let message = match header {
        // The records of TLS for an alert and for a handshake.
        [0x15 | 0x16, 3, ..] => {
            format!("{peer} uses TLS and this node does not: configure both alike")
        }
        _ => format!(
            "{peer} announced a frame of {} bytes, the limit is {MAX_FRAME}: is it a zctor node?",
            u32::from_be_bytes(header)
        ),
    };
    LinkError::new(LinkErrorKind::Protocol, message)
}

pub(super) fn closed(peer: &str) -> LinkError {
    LinkError::new(
        LinkErrorKind::Closed,
        format!("{peer} has closed the connection"),
    )
}

fn explain(error: &io::Error, peer: &str) -> LinkError {
    use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
    if let Some(error) = error
        .get_ref()
        .and_then(|inner| inner.downcast_ref::<LinkError>())
    {
        return error.clone();
    }
    tls::explain(error, peer).unwrap_or_else(|| match error.kind() {
        BrokenPipe | ConnectionReset | UnexpectedEof => closed(peer),
        _ => LinkError::new(
            LinkErrorKind::Lost,
            format!("the connection to {peer} broke: {error}"),
        ),
    })
}
