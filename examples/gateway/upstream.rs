//! The actor that requests pages from the upstream, and the limits that protect it.

use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use hyper::StatusCode;
use tokio::time::timeout;
use zctor::prelude::*;
use zctor::{CircuitState, Pool, Pooled};

use crate::http::{Connection, connect, get};

/// The largest number of requests to the upstream at the same time.
const MAX_REQUESTS: usize = 32;
/// A request to the upstream is cancelled after this time. Its ask has timed out before.
const UPSTREAM_LIMIT: Duration = Duration::from_secs(2);

/// The rate limit: requests per second, and at once.
pub(crate) const RATE: u32 = 1000;
pub(crate) const BURST: u32 = 100;

/// An ask is rejected before it reaches the mailbox if the circuit is open, because half of the
/// latest 200 asks have failed, or if the rate limit is reached.
#[actor(mailbox = 256, overflow = reject)]
pub(crate) enum Upstream {
    #[reply(Page, error = Trouble, deferred)]
    #[breaker(calls = 200, rate = 50, recovery = "300ms", successes = 3)]
    #[limit(RATE, per = "1s", burst = BURST, overflow = reject)]
    #[timeout("500ms")]
    Fetch { path: String },
    /// The result of a request, with its reply channel.
    #[internal]
    Fetched {
        visit: Result<(Page, Connection), Trouble>,
        reply: Reply<Page, Trouble>,
    },
    #[internal]
    #[every("1s")]
    Tick,
}

/// A page. Its body returns to the pool after it was sent to the client.
pub(crate) struct Page {
    pub(crate) status: StatusCode,
    pub(crate) body: Pooled<Vec<u8>>,
}

/// The reason why a page could not be fetched.
#[derive(Debug)]
pub(crate) enum Trouble {
    Status(StatusCode),
    Broken(Failure),
    TooSlow,
}

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Trouble::Status(status) => write!(f, "the upstream answered {status}"),
            Trouble::Broken(failure) => write!(f, "no way to the upstream: {failure}"),
            Trouble::TooSlow => write!(f, "nothing from the upstream in {UPSTREAM_LIMIT:?}"),
        }
    }
}

/// The state. Only the handlers of this actor access it, so it needs no lock.
pub(crate) struct Client {
    site: SocketAddr,
    bodies: Pool<Vec<u8>>,
    idle: Vec<Connection>,
    under_way: usize,
    pages: u64,
    troubles: u64,
}

impl Client {
    pub(crate) fn new(site: SocketAddr, bodies: Pool<Vec<u8>>) -> Client {
        Client {
            site,
            bodies,
            idle: Vec::new(),
            under_way: 0,
            pages: 0,
            troubles: 0,
        }
    }

    fn idle_connection(&mut self) -> Option<Connection> {
        // Drops connections that the upstream has closed.
        self.idle.retain(|connection| !connection.is_closed());
        self.idle.pop()
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client")
            .field("site", &self.site)
            .field("idle", &self.idle.len())
            .field("under_way", &self.under_way)
            .field("pages", &self.pages)
            .field("troubles", &self.troubles)
            .finish_non_exhaustive()
    }
}

#[handlers(inspect)]
impl UpstreamActor for Client {
    /// Further asks wait in the mailbox.
    fn ready(&self, next: UpstreamKind) -> bool {
        next != UpstreamKind::Fetch || self.under_way < MAX_REQUESTS
    }

    /// Starts a request and returns, so that the actor can handle the next message.
    fn fetch(&mut self, path: String, reply: Reply<Page, Trouble>, ctx: &mut Context<Upstream>) {
        self.under_way += 1;
        let (site, connection) = (self.site, self.idle_connection());
        let body = self.bodies.take();
        let visit = async move {
            let visit = timeout(UPSTREAM_LIMIT, visit(site, connection, &path, body)).await;
            visit.unwrap_or(Err(Trouble::TooSlow))
        };
        ctx.pipe(visit, |visit| Upstream::Fetched { visit, reply });
    }

    fn fetched(&mut self, visit: Result<(Page, Connection), Trouble>, reply: Reply<Page, Trouble>) {
        self.under_way -= 1;
        match visit {
            Ok((page, connection)) => {
                self.idle.push(connection);
                self.pages += 1;
                reply.send(page);
            }
            // The circuit breaker counts this as a failure.
            Err(trouble) => {
                self.troubles += 1;
                reply.fail(trouble);
            }
        }
    }

    fn tick(&mut self, ctx: &mut Context<Upstream>) {
        let breaker = ctx.handle().breaker(UpstreamKind::Fetch);
        let state = breaker.map_or(CircuitState::Closed, |breaker| breaker.state());
        let (pages, troubles) = (self.pages, self.troubles);
        let (under_way, idle) = (self.under_way, self.idle.len());
        println!(
            "  {pages} pages, {troubles} failures, {under_way} under way, {idle} idle connections, circuit {state}"
        );
    }
}

async fn visit(
    site: SocketAddr,
    connection: Option<Connection>,
    path: &str,
    mut body: Pooled<Vec<u8>>,
) -> Result<(Page, Connection), Trouble> {
    let mut connection = match connection {
        Some(connection) => connection,
        None => connect(site).await.map_err(Trouble::Broken)?,
    };
    let head = get(&mut connection, path, &mut body).await;
    let status = head.map_err(Trouble::Broken)?.status;
    if status.is_server_error() {
        return Err(Trouble::Status(status));
    }
    Ok((Page { status, body }, connection))
}
