//! [`Route`]: tries each address of each server, with and without TLS as `sslmode` says.

use std::future::poll_fn;
use std::net::IpAddr;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use tokio::net::lookup_host;
use tokio::task::{AbortHandle, spawn_blocking};
use tokio::time::timeout;
use tokio_postgres::config::{SslMode, SslNegotiation};
use tokio_postgres::error::DbError;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{AsyncMessage, Client, Config, Connection, Socket};
use tokio_postgres_rustls::MakeRustlsConnect;

use super::failure::{Failure, Failures};
use super::server::Server;
use super::tls::{Mode, Tls};

type Stream = <MakeRustlsConnect as MakeTlsConnect<Socket>>::Stream;
type Connected = (Client, Connection<Socket, Stream>);

pub(super) struct Route {
    pub(super) servers: Vec<Server>,
    pub(super) tls: Tls,
    /// Has no host, port or `sslmode`.
    pub(super) config: Config,
    /// For a lookup, and for each address until the login has succeeded.
    pub(super) timeout: Duration,
    /// The server that was reached last. It is tried first, so that after a fail-over each new
    /// connection does not wait for the dead server.
    pub(super) latest: AtomicUsize,
}

impl Route {
    pub(super) async fn connect(
        &self,
        on_notice: impl Fn(DbError) + Send + 'static,
    ) -> Result<(Client, AbortHandle), Failures> {
        let (client, mut connection) = self.first_writable().await?;
        let task = tokio::spawn(async move {
            // After an error, the client's calls fail because the connection is dropped.
            while let Some(Ok(message)) = poll_fn(|cx| connection.poll_message(cx)).await {
                if let AsyncMessage::Notice(notice) = message {
                    on_notice(notice);
                }
            }
        });
        Ok((client, task.abort_handle()))
    }

    async fn first_writable(&self) -> Result<Connected, Failures> {
        let tls = self.connector().await.map_err(Failures::Files)?;
        let (count, latest) = (self.servers.len(), self.latest.load(Relaxed));
        let mut failures = Vec::new();
        for at in (latest..count).chain(0..latest) {
            match self.reach(&self.servers[at], &tls).await {
                Ok(connected) => {
                    self.latest.store(at, Relaxed);
                    return Ok(connected);
                }
                Err(failure) => failures.push((self.servers[at].to_string(), failure)),
            }
        }
        Err(Failures::Servers(failures))
    }

    /// Reads the certificates again, so that renewed ones need no restart.
    async fn connector(&self) -> Result<MakeRustlsConnect, String> {
        let mut tls = self.tls.clone();
        if self.servers.iter().all(Server::is_socket) {
            tls.mode = Mode::Disable;
        }
        let loaded = spawn_blocking(move || tls.load()).await;
        let config = loaded.map_err(|error| error.to_string())??;
        Ok(MakeRustlsConnect::new(config))
    }

    async fn reach(&self, server: &Server, tls: &MakeRustlsConnect) -> Result<Connected, Failure> {
        let mut config = self.config.clone();
        config.host(&server.host).port(server.port);
        if server.is_socket() {
            // The server offers no TLS on a socket, so libpq ignores `sslmode` there.
            config.ssl_negotiation(SslNegotiation::Postgres);
            return self.attempt(&mut config, SslMode::Disable, tls).await;
        }
        let mut failure = None;
        for address in self.addresses(server).await? {
            match self.negotiate(config.clone().hostaddr(address), tls).await {
                Ok(connected) => return Ok(connected),
                // `localhost` often has an IPv6 address on which nothing listens, which says little.
                Err(new) if failure.is_some() && new.is_unreachable() => {}
                Err(new) => failure = Some(new),
            }
        }
        Err(failure.unwrap_or_else(|| Failure::Lookup(std::io::Error::other("it has no address"))))
    }

    async fn addresses(&self, server: &Server) -> Result<Vec<IpAddr>, Failure> {
        if let Some(address) = server.address {
            return Ok(vec![address]);
        }
        let found = timeout(self.timeout, lookup_host((&*server.host, server.port))).await;
        let found = found.unwrap_or_else(|elapsed| Err(elapsed.into()));
        Ok(found.map_err(Failure::Lookup)?.map(|a| a.ip()).collect())
    }

    async fn negotiate(
        &self,
        config: &mut Config,
        tls: &MakeRustlsConnect,
    ) -> Result<Connected, Failure> {
        let (first, second) = match self.tls.mode {
            Mode::Disable => (SslMode::Disable, None),
            Mode::Allow => (SslMode::Disable, Some(SslMode::Require)),
            Mode::Prefer => (SslMode::Prefer, Some(SslMode::Disable)),
            Mode::Require | Mode::VerifyCa | Mode::VerifyFull => (SslMode::Require, None),
        };
        match (self.attempt(config, first, tls).await, second) {
            (Err(failure), Some(second)) if failure.may_depend_on_tls() => {
                match self.attempt(config, second, tls).await {
                    Err(again) if again.may_depend_on_tls() => Err(failure),
                    result => result,
                }
            }
            (result, _) => result,
        }
    }

    async fn attempt(
        &self,
        config: &mut Config,
        mode: SslMode,
        tls: &MakeRustlsConnect,
    ) -> Result<Connected, Failure> {
        match timeout(self.timeout, config.ssl_mode(mode).connect(tls.clone())).await {
            Ok(result) => result.map_err(Failure::Driver),
            Err(_) => Err(Failure::Timeout(self.timeout)),
        }
    }
}
