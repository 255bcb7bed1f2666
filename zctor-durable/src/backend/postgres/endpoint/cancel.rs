//! [`Canceller`]: sends a cancel request to the address of a login, with the same TLS settings.
//!
//! tokio-postgres closes its socket right after the request. PgBouncer then drops the request, and version 1.18
//! can crash. So these streams wait until the server closes them, as libpq does.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::TryFutureExt;
use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_postgres::config::Host;
use tokio_postgres::tls::{ChannelBinding, MakeTlsConnect, TlsConnect, TlsStream};
use tokio_postgres::{CancelToken, Client, Config};
use tokio_postgres_rustls::MakeRustlsConnect;

pub(crate) struct Canceller {
    token: CancelToken,
    /// Has only the host, address and port that the login has reached.
    config: Config,
    tls: MakeRustlsConnect,
}

impl Canceller {
    pub(super) fn new(client: &Client, config: &Config, tls: &MakeRustlsConnect) -> Box<Canceller> {
        Box::new(Canceller {
            token: client.cancel_token(),
            config: config.clone(),
            tls: tls.clone(),
        })
    }

    pub(crate) fn address(&self) -> Option<SocketAddr> {
        let (ips, ports) = (self.config.get_hostaddrs(), self.config.get_ports());
        Some(SocketAddr::new(*ips.first()?, *ports.first()?))
    }

    /// Returns when the server has handled the request, or None if it cannot be sent. It has no timeout.
    pub(crate) async fn send(&self) -> Option<()> {
        let (stream, name): (Box<dyn Stream>, &str) = match self.config.get_hosts().first()? {
            Host::Tcp(name) => {
                let address = self.address()?;
                (Box::new(TcpStream::connect(address).await.ok()?), name)
            }
            #[cfg(unix)]
            Host::Unix(folder) => {
                let port = self.config.get_ports().first()?;
                let stream =
                    tokio::net::UnixStream::connect(folder.join(format!(".s.PGSQL.{port}")));
                (Box::new(stream.await.ok()?), "")
            }
        };
        let tls =
            MakeTlsConnect::<Lingering>::make_tls_connect(&mut self.tls.clone(), name).ok()?;
        let sent = self
            .token
            .cancel_query_raw(Lingering(stream), LingeringTls(tls));
        sent.await.ok()
    }
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// A stream whose shutdown sends nothing, and waits for the peer.
struct Lingering(Box<dyn Stream>);

impl AsyncRead for Lingering {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(cx, buffer)
    }
}

impl AsyncWrite for Lingering {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // The server never answers, and may close the socket without ending TLS.
        let _ = ready!(self.poll_read(cx, &mut ReadBuf::new(&mut [0])));
        Poll::Ready(Ok(()))
    }
}

impl TlsStream for Lingering {
    fn channel_binding(&self) -> ChannelBinding {
        ChannelBinding::none()
    }
}

struct LingeringTls(<MakeRustlsConnect as MakeTlsConnect<Lingering>>::TlsConnect);

impl TlsConnect<Lingering> for LingeringTls {
    type Stream = Lingering;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<Lingering>>;

    fn connect(self, stream: Lingering) -> Self::Future {
        let secured = self.0.connect(stream);
        Box::pin(secured.map_ok(|stream| Lingering(Box::new(stream))))
    }
}
