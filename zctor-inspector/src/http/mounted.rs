//! The inspector as a service in the user's own server.
//!
//! The guard and the probes run on the user's threads. Other requests go to the inspector's thread
//! as a [`Call`].

use std::convert::Infallible;
use std::fmt;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll};

use hyper::body::{Body, Bytes, Frame, SizeHint};
use hyper::http::request::Parts;
use hyper::{Request, Response};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::task::spawn_local;

use super::answer::{Content, Refusal};
use super::server::Server;
use super::target::Target;
use super::{guard, probes, routes};
use crate::health::Health;
use crate::settings::Settings;
use crate::verdict::{Stale, Verdict};

/// The most requests that wait, are being answered, or whose answers are being sent.
const REQUESTS: usize = 64;

/// An inspector as a tower service, to mount it in your own HTTP server: see
/// [`Inspector::service`](crate::Inspector::service). Clones are cheap, and keep neither the
/// inspector nor the system running.
///
/// **Put the service behind your authentication.** It accepts any `Host`, and without a
/// [token](crate::Builder::token) it answers every request that does not come from another site's
/// page. The probes reveal only their status, so they can be routed without authentication:
///
/// ```
/// use axum::Router;
/// use zctor_inspector::Inspector;
///
/// # fn main() -> zctor::Result<()> {
/// # let system = zctor::System::new()?;
/// # let require_admin = |routes: Router| routes;
/// let inspector = Inspector::builder().start(&system)?;
/// let admin = Router::new().nest_service("/admin/inspector", inspector.service());
/// let app = require_admin(admin)
///     .route_service("/healthz", inspector.service())
///     .route_service("/readyz", inspector.service());
/// # drop(app);
/// # system.shutdown().wait() }
/// ```
#[derive(Clone)]
pub struct InspectorService(Arc<Shared>);

struct Shared {
    settings: Settings,
    verdict: Arc<Verdict>,
    /// The permits limit the length of this queue.
    calls: mpsc::UnboundedSender<Call>,
    permits: Arc<Semaphore>,
}

/// A request that the guard has admitted.
pub(crate) struct Call {
    target: Target,
    permit: OwnedSemaphorePermit,
    reply: oneshot::Sender<Response<Sending>>,
}

/// An answer that is known now, or one that the inspector's thread is making.
enum Pending {
    Ready(Response<Content>),
    Called(oneshot::Receiver<Response<Sending>>),
}

impl InspectorService {
    pub(crate) fn new(
        settings: Settings,
        verdict: Arc<Verdict>,
    ) -> (InspectorService, mpsc::UnboundedReceiver<Call>) {
        let (calls, receiver) = mpsc::unbounded_channel();
        let shared = Shared {
            settings,
            verdict,
            calls,
            permits: Arc::new(Semaphore::new(REQUESTS)),
        };
        (InspectorService(Arc::new(shared)), receiver)
    }

    /// Like [`Inspector::health`](crate::Inspector::health), for a handler that has a clone of the
    /// service in its state.
    #[must_use]
    pub fn health(&self) -> Health {
        self.0.verdict.health()
    }
}

impl Shared {
    fn begin(&self, head: &Parts, has_body: bool) -> Result<Pending, Refusal> {
        let target = Target::of(&self.settings, head);
        if let Some(response) = probes::answer(&self.verdict, &target) {
            return Ok(Pending::Ready(response));
        }
        guard::admit_mounted(&self.settings, head, &target)?;
        if has_body {
            return Err(Refusal::Body);
        }
        match self.verdict.staleness() {
            Some(_) if target.path == "/api/health" => {
                return Ok(Pending::Ready(probes::health(&self.verdict)));
            }
            Some(Stale::Hung) => return Err(Refusal::internal(Stale::Hung.text())),
            // After the end of the system, the thread answers for some more seconds.
            _ => {}
        }
        let permit = Arc::clone(&self.permits)
            .try_acquire_owned()
            .map_err(|_| Refusal::TooMany("requests"))?;
        let (reply, answer) = oneshot::channel();
        // If the thread has exited, `reply` is dropped here, and the caller notices that.
        let _ = self.calls.send(Call {
            target,
            permit,
            reply,
        });
        Ok(Pending::Called(answer))
    }

    /// Returns `None` if the thread exits without an answer. A call that is sent just as the thread
    /// exits stays in the channel, so its `reply` is not dropped.
    async fn wait_for<T>(&self, mut answer: oneshot::Receiver<T>) -> Option<T> {
        let mut exited = pin!(self.calls.closed());
        poll_fn(|cx| match Pin::new(&mut answer).poll(cx) {
            Poll::Ready(answer) => Poll::Ready(answer.ok()),
            Poll::Pending => exited.as_mut().poll(cx).map(|()| None),
        })
        .await
    }

    fn why_unanswered(&self) -> Refusal {
        if self.verdict.staleness() == Some(Stale::Ended) {
            Refusal::Ended
        } else {
            Refusal::Stopped
        }
    }
}

impl<B: Body> tower_service::Service<Request<B>> for InspectorService {
    type Response = Response<Pin<Box<dyn Body<Data = Bytes, Error = Infallible> + Send>>>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let (head, body) = request.into_parts();
        // A layer or HTTP/2 may hide that a body is empty. A body is never read.
        let has_body = body.size_hint().lower() > 0;
        let shared = Arc::clone(&self.0);
        Box::pin(async move {
            let response = match shared.begin(&head, has_body) {
                Ok(Pending::Ready(response)) => sending(response, None),
                Ok(Pending::Called(answer)) => shared
                    .wait_for(answer)
                    .await
                    .unwrap_or_else(|| sending(shared.why_unanswered().response(), None)),
                Err(refusal) => sending(refusal.response(), None),
            };
            Ok(response.map(|body| Box::pin(body) as _))
        })
    }
}

impl fmt::Debug for InspectorService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("InspectorService").finish_non_exhaustive()
    }
}

pub(crate) async fn answer_calls(mut calls: mpsc::UnboundedReceiver<Call>, server: Rc<Server>) {
    while let Some(call) = calls.recv().await {
        let server = Rc::clone(&server);
        spawn_local(async move {
            let response = routes::respond_to(&server, &call.target).await;
            // The client may have gone.
            let _ = call.reply.send(sending(response, Some(call.permit)));
        });
    }
}

/// A body that counts as a request until the user's server drops it.
struct Sending {
    content: Content,
    _permit: Option<OwnedSemaphorePermit>,
}

fn sending(response: Response<Content>, permit: Option<OwnedSemaphorePermit>) -> Response<Sending> {
    response.map(|content| Sending {
        content,
        _permit: permit,
    })
}

impl Body for Sending {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        self.content.poll_frame(cx)
    }

    fn size_hint(&self) -> SizeHint {
        self.content.size_hint()
    }
}
