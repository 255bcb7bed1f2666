//! Finds the process ID that a login was given for its cancel requests.
//!
//! Most poolers make that ID up, so it shows whether the connection has a server process to itself. tokio-postgres
//! reveals it only in a cancel request, so this lets it write one into memory.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_postgres::Client;
use tokio_postgres::tls::{ChannelBinding, TlsConnect, TlsStream};
use zctor::extend::guard::lock;

/// The code of a cancel request, which the process ID follows.
const CANCEL: [u8; 4] = 80_877_102_i32.to_be_bytes();

pub(super) async fn announced(client: &Client) -> Option<i32> {
    let written = Arc::default();
    client
        .cancel_token()
        .cancel_query_raw(Recorder(Arc::clone(&written)), NoHandshake)
        .await
        .ok()?;
    let written = lock(&written);
    let id = written
        .windows(8)
        .find_map(|bytes| bytes.strip_prefix(&CANCEL))?;
    Some(i32::from_be_bytes(id.try_into().ok()?))
}

struct Recorder(Arc<Mutex<Vec<u8>>>);

impl AsyncRead for Recorder {
    /// Agrees to TLS, which is the only answer that a cancel request waits for.
    fn poll_read(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if lock(&self.0).len() == 8 {
            buffer.put_slice(b"S");
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Recorder {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(io::Write::write(&mut *lock(&self.0), bytes))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

impl TlsStream for Recorder {
    fn channel_binding(&self) -> ChannelBinding {
        ChannelBinding::none()
    }
}

struct NoHandshake;

impl TlsConnect<Recorder> for NoHandshake {
    type Stream = Recorder;
    type Error = Infallible;
    type Future = Ready<Result<Recorder, Infallible>>;

    fn connect(self, stream: Recorder) -> Self::Future {
        ready(Ok(stream))
    }
}
