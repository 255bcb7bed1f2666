//! Chooses a NATS server and connects to it, at the start and after a loss.
//!
//! The client tries its servers one after the other, and waits for a silent one until its timeout.
//! So at the start there is a client for each server, and the first that connects is kept. A
//! reconnect must keep that client with its subscriptions, so it is told which server answers.

use std::hash::{BuildHasher, RandomState};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use async_nats::ConnectErrorKind as Kind;
use async_nats::{Client, ConnectError, ConnectOptions, ReconnectToServer, Server, ServerAddr};
use rustls::{ClientConfig, ClientConnection};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::login::Login;
use super::race::race;
use crate::link::{LinkError, LinkErrorKind, tls};

/// The time for one IP address of a server. Two of these fit into the default time of a join.
const CONNECT_TIME: Duration = Duration::from_secs(4);
/// The further time for a server to greet, before an attempt that begins with TLS is added.
const GREETING_TIME: Duration = Duration::from_millis(500);
/// The time for which a reconnect looks for a server that answers.
const PROBE_TIME: Duration = Duration::from_secs(2);

/// Adds the endpoint's own options.
type Configure<'a> = &'a (dyn Fn(ConnectOptions) -> ConnectOptions + Sync);

pub(super) struct Connector {
    pub(super) servers: Vec<ServerAddr>,
    pub(super) login: Login,
    pub(super) tls: ClientConfig,
    pub(super) requires_tls: bool,
    pub(super) only_loopback: bool,
}

impl Connector {
    /// Returns the words for the servers in errors.
    pub(super) fn name(&self) -> String {
        let urls: Vec<_> = self.servers.iter().map(ServerAddr::as_url_str).collect();
        format!("the NATS server {}", urls.join(", "))
    }

    pub(super) async fn connect(&self, configure: Configure<'_>) -> Result<Client, LinkError> {
        let mut servers: Vec<_> = self.servers.iter().collect();
        // Nodes with one list spread over its servers.
        let order = RandomState::new();
        servers.sort_by_key(|server| order.hash_one(server.as_url_str()));
        let mut attempts = Vec::new();
        for server in servers {
            attempts.push(async move {
                let connected = self.connect_to(server, configure).await;
                connected.map_err(|error| (server, error))
            });
        }
        let failures = match race(attempts, |(_, it)| {
            it.kind() == Kind::AuthorizationViolation
        })
        .await
        {
            Ok(client) => return Ok(client),
            Err(failures) => failures,
        };
        let mut errors: Vec<_> = failures
            .iter()
            .map(|(server, it)| self.explain(server, it))
            .collect();
        // A server that has answered says more than one that is down.
        errors.sort_by_key(|error| error.kind() == LinkErrorKind::Unreachable);
        let texts: Vec<_> = errors.iter().map(LinkError::to_string).collect();
        let kind = errors
            .first()
            .map_or(LinkErrorKind::Unreachable, LinkError::kind);
        Err(LinkError::new(kind, texts.join("; ")))
    }

    /// Connects to one server, which either greets first or expects the TLS handshake first.
    async fn connect_to(
        &self,
        server: &ServerAddr,
        configure: Configure<'_>,
    ) -> Result<Client, ConnectError> {
        let attempt = |tls_first: bool| async move {
            let connect =
                || configure(self.options(server, tls_first)).connect(self.servers.clone());
            if tls_first {
                sleep(GREETING_TIME).await;
            }
            let result = match connect().await {
                Err(error) if error.kind() == Kind::TimedOut && !tls_first => connect().await,
                result => result,
            };
            result.map_err(|error| (tls_first, error))
        };
        let mut attempts = vec![attempt(false)];
        attempts.extend(self.requires_tls.then(|| attempt(true)));
        // The wrong order fails with silence, or with a greeting in place of TLS.
        let is_final = |(tls_first, error): &(bool, ConnectError)| match tls_first {
            false => !is_silence(error),
            true => self.explain(server, error).kind() == LinkErrorKind::Authentication,
        };
        race(attempts, is_final).await.map_err(|errors| {
            let errors = errors.into_iter();
            let best = errors.min_by_key(|(tls_first, error)| (is_silence(error), *tls_first));
            best.expect("a race that fails has an error").1
        })
    }

    /// Returns the options of a client that begins with `first`.
    fn options(&self, first: &ServerAddr, tls_first: bool) -> ConnectOptions {
        // Without a config the client takes the default provider of rustls, which panics in a
        // program that has the features of two providers.
        let mut options = self.login.options().tls_client_config(self.tls.clone());
        options = match (tls_first, self.requires_tls) {
            (true, _) => options.tls_first(),
            (false, true) => options.require_tls(true),
            (false, false) => options.tls_optional(),
        };
        if self.only_loopback {
            // A server on loopback announces the others of its cluster, which may be anywhere.
            options = options.ignore_discovered_servers();
        }
        if (self.servers.iter()).all(|it| it.host().parse::<IpAddr>().is_ok()) {
            // The client verifies an announced IP address by the name of the server that has
            // announced it. These servers have no names, so the client would skip them all.
            options = options.verify_discovered_servers_by_ip();
        }
        let (first, is_start) = (first.clone(), AtomicBool::new(true));
        let opening = if tls_first {
            client_hello(&self.tls)
        } else {
            Vec::new()
        };
        options
            .connection_timeout(CONNECT_TIME)
            .reconnect_to_server_callback(move |pool, _| {
                let first = is_start.swap(false, Relaxed).then(|| first.clone());
                let opening = opening.clone();
                // The client needs a future that is `Sync`, as the handle of a task is.
                let choice = tokio::spawn(async move {
                    match first {
                        Some(first) => Some(first),
                        None => choose(pool, &opening).await,
                    }
                });
                async move {
                    let addr = choice.await.ok()??;
                    Some(ReconnectToServer { addr, delay: None })
                }
            })
    }

    fn explain(&self, server: &ServerAddr, error: &ConnectError) -> LinkError {
        use LinkErrorKind::{Authentication, Config, Unreachable};
        let server = format!("the NATS server {}", server.as_url_str());
        let source = std::error::Error::source(error).and_then(|source| source.downcast_ref());
        if let Some(error) = source.and_then(|source| tls::explain(source, &server)) {
            return error;
        }
        let text = error.to_string();
        let is_silent = is_silence(error);
        let (kind, reason) = match error.kind() {
            Kind::AuthorizationViolation => {
                let cause = self
                    .login
                    .suspicion()
                    .map_or_else(String::new, |it| format!(", and {it}"));
                let message = format!(
                    "{server} refused this node: its credentials are wrong or missing{cause}"
                );
                return LinkError::new(Authentication, message);
            }
            _ if is_silent && self.requires_tls => (Unreachable, "it does not answer"),
            _ if is_silent => (
                Unreachable,
                "it does not answer. If it expects the TLS handshake first, write `tls://`",
            ),
            Kind::Tls if text.contains("does not offer it") => {
                (Authentication, "it does not offer TLS")
            }
            // The client's advice names methods that `Nats` does not have.
            Kind::Tls | Kind::Authentication => {
                (Authentication, text.split("; tls_").next().unwrap_or(&text))
            }
            Kind::Configuration | Kind::ServerParse => (Config, &*text),
            _ => (Unreachable, &*text),
        };
        LinkError::new(kind, format!("cannot connect to {server}: {reason}"))
    }
}

fn is_silence(error: &ConnectError) -> bool {
    error.kind() == Kind::TimedOut || error.to_string().contains("expected INFO, got nothing")
}

/// Returns the server for a reconnect: the first that answers. With None the client tries them all.
async fn choose(mut pool: Vec<Server>, opening: &[u8]) -> Option<ServerAddr> {
    if let [only] = &pool[..] {
        return Some(only.addr.clone());
    }
    let order = RandomState::new();
    pool.sort_by_key(|it| (it.failed_attempts, order.hash_one(it.addr.as_url_str())));
    let probes = pool.iter().map(|it| probe(it.addr.clone(), opening));
    let first = race(probes.collect(), |_| false).await.ok()?;
    // A server that answers and then refuses the node must not always come first.
    let refuses = |it: &Server| it.addr == first && it.failed_attempts >= 2;
    (!pool.iter().any(refuses)).then_some(first)
}

/// Succeeds if the server answers `opening`. A frozen process still accepts connections.
async fn probe(server: ServerAddr, opening: &[u8]) -> std::io::Result<ServerAddr> {
    let answer = async {
        let mut stream = TcpStream::connect((server.host(), server.port())).await?;
        stream.write_all(opening).await?;
        stream.read_u8().await
    };
    timeout(PROBE_TIME, answer).await??;
    Ok(server)
}

/// Returns the first message of a TLS handshake.
fn client_hello(config: &ClientConfig) -> Vec<u8> {
    let mut hello = Vec::new();
    let connection = ClientConnection::new(config.clone().into(), Ipv4Addr::UNSPECIFIED.into());
    let _ = connection.map(|mut it| it.write_tls(&mut hello));
    hello
}
