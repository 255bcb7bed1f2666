//! A lane that ends when its peer is removed from the keyring.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::keyring::{Keyring, Peer, Revocation};
use crate::link::framed::Framed;
use crate::link::{Lane, LinkError, LinkErrorKind};

/// Returns a lane on which only the name of `peer` is valid.
pub(super) fn lane(
    keyring: &Keyring,
    peer: Peer,
    address: String,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> Box<dyn Lane> {
    let revocation = keyring.revocation(&peer);
    Framed::lane(Revocable { stream, revocation }, address, Some(peer.name))
}

/// Only reads fail, because `Framed` drops its stream after a failed read.
struct Revocable<S> {
    stream: S,
    revocation: Revocation,
}

impl<S: AsyncRead + Unpin> AsyncRead for Revocable<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        room: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if Pin::new(&mut self.revocation).poll(cx).is_ready() {
            let error =
                LinkError::new(LinkErrorKind::Closed, "it is no longer a node of the store");
            return Poll::Ready(Err(io::Error::other(error)));
        }
        Pin::new(&mut self.stream).poll_read(cx, room)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Revocable<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
