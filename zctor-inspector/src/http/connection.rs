//! Connections, with their limits on number, size and time.

use std::cell::Cell;
use std::convert::Infallible;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use hyper::body::{Body, Bytes, Frame, Incoming, SizeHint};
use hyper::header::{CONNECTION, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, timeout_at};

use super::answer::{Content, Refusal};
use super::server::Server;
use super::target::Target;
use super::{guard, probes, routes};

const CONNECTIONS: usize = 64;
/// The further connections that get only a refusal or the answer to a probe, and their timeout. Any
/// more are closed immediately.
const SURPLUS: usize = 64;
const SURPLUS_TIME: Duration = Duration::from_secs(2);
/// The limit for the head of a request. Browsers send the cookies of all ports of `localhost`.
const HEAD_BYTES: usize = 32 << 10;
/// The pause after each connection, so that a flood of them does not take a core.
const ACCEPT_PAUSE: Duration = Duration::from_millis(1);

pub(crate) async fn accept(listener: TcpListener, server: Rc<Server>) {
    let places = [(CONNECTIONS, false), (SURPLUS, true)]
        .map(|(count, is_surplus)| (Arc::new(Semaphore::new(count)), is_surplus));
    loop {
        // Errors pass: the client has gone, or the process has no descriptor left for now.
        if let Ok((stream, _)) = listener.accept().await
            && let Some((permit, is_surplus)) = places.iter().find_map(|(places, is_surplus)| {
                Some((Arc::clone(places).try_acquire_owned().ok()?, *is_surplus))
            })
        {
            let server = Rc::clone(&server);
            spawn_local(async move {
                converse(stream, &server, is_surplus).await;
                drop(permit);
            });
        }
        sleep(ACCEPT_PAUSE).await;
    }
}

/// Serves a connection until it ends, or makes no progress for too long. Progress is a whole
/// request or a whole part of an answer, so single bytes do not keep it open. The time in which
/// the server makes an answer does not count.
async fn converse(stream: TcpStream, server: &Rc<Server>, is_surplus: bool) {
    let _ = stream.set_nodelay(true);
    let limit = if is_surplus {
        SURPLUS_TIME
    } else {
        server.settings.client_timeout
    };
    let progress = Rc::new(Cell::new(Instant::now()));
    let is_answering = &Cell::new(false);
    let service = service_fn(|request| {
        let progress = Rc::clone(&progress);
        async move {
            is_answering.set(true);
            let response = answer(server, request, is_surplus).await;
            // Pipelined requests must not starve the frames and the other clients.
            tokio::task::yield_now().await;
            is_answering.set(false);
            progress.set(Instant::now());
            Ok::<_, Infallible>(response.map(|content| Sending { content, progress }))
        }
    });
    let mut http = http1::Builder::new();
    // With `writev` hyper queues shared buffers, and does not copy them.
    http.header_read_timeout(None)
        .max_buf_size(HEAD_BYTES)
        .writev(true)
        .half_close(true);
    let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service));
    while timeout_at(progress.get() + limit, &mut connection)
        .await
        .is_err()
    {
        if is_answering.get() {
            progress.set(Instant::now());
        } else if progress.get().elapsed() >= limit {
            break;
        }
    }
}

async fn answer(
    server: &Rc<Server>,
    request: Request<Incoming>,
    is_surplus: bool,
) -> Response<Content> {
    let (head, body) = request.into_parts();
    let target = Target::of(&server.settings, &head);
    // The probes and the page need no token, so they must not keep a connection open.
    if let Some(response) = probes::answer(&server.verdict, &target) {
        return closing(response);
    }
    let refusal = match guard::admit(&server.settings, &head, &target) {
        Err(refusal) => refusal,
        Ok(()) if is_surplus => Refusal::TooMany("connections"),
        Ok(()) if !body.is_end_stream() => Refusal::Body,
        Ok(()) if target.is_page() => return closing(routes::respond_to(server, &target).await),
        Ok(()) => return routes::respond_to(server, &target).await,
    };
    closing(refusal.response())
}

fn closing(mut response: Response<Content>) -> Response<Content> {
    response
        .headers_mut()
        .insert(CONNECTION, HeaderValue::from_static("close"));
    response
}

/// A body that notes its progress: hyper polls it only when the client has read enough.
struct Sending {
    content: Content,
    progress: Rc<Cell<Instant>>,
}

impl Body for Sending {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let frame = ready!(self.content.poll_frame(cx));
        self.progress.set(Instant::now());
        Poll::Ready(frame)
    }

    fn size_hint(&self) -> SizeHint {
        self.content.size_hint()
    }
}
