//! The HTTP server for the clients: tasks of tokio and hyper, which send asks to the actors.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use http_body_util::Full;
use hyper::body::{Body, Bytes};
use hyper::header::{HeaderValue, RETRY_AFTER};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Response, StatusCode};
use hyper_util::rt::TokioIo;
use hyper_util::server::graceful::GracefulShutdown;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use zctor::prelude::*;

use crate::access_log::{AccessLogHandle, Entry};
use crate::gateway::GatewayHandle;
use crate::upstream::{Trouble, UpstreamHandle};

const DRAIN_LIMIT: Duration = Duration::from_secs(5);

pub(crate) struct Front {
    address: SocketAddr,
    serving: JoinHandle<()>,
    close: oneshot::Sender<()>,
}

impl Front {
    pub(crate) async fn open(gateway: &GatewayHandle) -> io::Result<Front> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let (close, closed) = oneshot::channel();
        let handles = Handles {
            upstream: gateway.upstream(),
            log: gateway.log(),
        };
        let serving = tokio::spawn(serve(listener, handles, closed));
        Ok(Front {
            address,
            serving,
            close,
        })
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Accepts no more connections, and answers the requests that have started.
    pub(crate) async fn close(self) {
        drop(self.close);
        let _ = self.serving.await;
    }
}

async fn serve(listener: TcpListener, handles: Handles, mut closed: oneshot::Receiver<()>) {
    let drain = GracefulShutdown::new();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            _ = &mut closed => break,
        };
        // An error of one connection does not stop the server.
        let Ok((stream, _)) = accepted else { continue };
        let handles = handles.clone();
        let service = service_fn(move |request: hyper::Request<_>| {
            let (handles, path) = (handles.clone(), request.uri().path().to_owned());
            async move { Ok::<_, Infallible>(handles.answer(path).await) }
        });
        let connection = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
        tokio::spawn(drain.watch(connection));
    }
    let _ = timeout(DRAIN_LIMIT, drain.shutdown()).await;
}

/// The handles that a request needs. They are cheap to clone, and stay valid when the actors are
/// restarted.
#[derive(Clone)]
struct Handles {
    upstream: UpstreamHandle,
    log: AccessLogHandle,
}

impl Handles {
    async fn answer(&self, path: String) -> Response<Full<Bytes>> {
        let begun = Instant::now();
        let response = match self.upstream.fetch(path.clone()).await {
            // hyper sends the pooled buffer without a copy.
            Ok(page) => respond(page.status, Bytes::from_owner(page.body)),
            Err(error) => refuse(&error),
        };
        let entry = Entry {
            path,
            status: response.status().as_u16(),
            bytes: response.body().size_hint().lower() as usize,
            took: begun.elapsed(),
        };
        // If the log has ended, the line is lost, but the client still gets its answer.
        let _ = self.log.note(entry).await;
        response
    }
}

/// Returns a response with a status for each kind of error.
fn refuse(error: &AskError<Trouble>) -> Response<Full<Bytes>> {
    let (status, text) = match error {
        AskError::Failed(trouble) => (StatusCode::BAD_GATEWAY, trouble.to_string()),
        _ => {
            let status = StatusCode::from_u16(error.http_status());
            (
                status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
                error.to_string(),
            )
        }
    };
    let mut response = respond(status, text.into());
    if let StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE = status {
        // Rounded up to whole seconds, so that it is never zero.
        let after = error.retry_after().unwrap_or(Duration::ZERO);
        let after = HeaderValue::from(after.as_secs() + 1);
        response.headers_mut().insert(RETRY_AFTER, after);
    }
    response
}

fn respond(status: StatusCode, body: Bytes) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(body));
    *response.status_mut() = status;
    response
}
