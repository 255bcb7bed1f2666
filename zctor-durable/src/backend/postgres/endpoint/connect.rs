//! [`Route`]: tries each address of each server, with and without TLS as `sslmode` says.

use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::task::Poll;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::net::lookup_host;
use tokio::task::{AbortHandle, spawn_blocking};
use tokio::time::timeout;
use tokio_postgres::config::{SslMode, SslNegotiation};
use tokio_postgres::error::DbError;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{AsyncMessage, Client, Config, Connection, Socket};
use tokio_postgres_rustls::MakeRustlsConnect;

use super::cancel::Canceller;
use super::failure::{LoginFailure, LoginFailures};
use super::server::Server;
use super::tls::{Mode, Tls};
use crate::backend::postgres::statement::is_writable;
use crate::backend::postgres::{io_thread, roaming};

type Stream = <MakeRustlsConnect as MakeTlsConnect<Socket>>::Stream;

pub(super) struct Login {
    client: Client,
    canceller: Box<Canceller>,
    connection: Connection<Socket, Stream>,
    /// Why `sslmode=prefer` has fallen back to plain text.
    pub(super) failure_with_tls: Option<LoginFailure>,
}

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
    pub(super) accepts_read_only: bool,
}

impl Login {
    pub(super) fn spawn(
        self,
        on_notice: impl Fn(DbError) + Send + 'static,
    ) -> (Client, AbortHandle, Box<Canceller>) {
        let mut connection = self.connection;
        let messages = Box::pin(async move {
            // After an error, the client's calls fail because the connection is dropped.
            while let Some(Ok(message)) = poll_fn(|cx| connection.poll_message(cx)).await {
                if let AsyncMessage::Notice(notice) = message {
                    on_notice(notice);
                }
            }
        });
        let task = io_thread::spawn(roaming::task(messages));
        (self.client, task, self.canceller)
    }
}

impl Route {
    /// Returns the login, and the position of its server. `config` is the route's, with the password.
    pub(super) async fn first_writable(
        &self,
        config: &Config,
    ) -> Result<(Login, usize), LoginFailures> {
        let tls = self.connector().await.map_err(LoginFailures::Files)?;
        let (count, latest) = (self.servers.len(), self.latest.load(Relaxed));
        let mut failures = Vec::new();
        for at in (latest..count).chain(0..latest) {
            match self.reach(&self.servers[at], config.clone(), &tls).await {
                Ok(login) => {
                    // The pool may have left this server meanwhile.
                    let _ = self.latest.compare_exchange(latest, at, Relaxed, Relaxed);
                    return Ok((login, at));
                }
                Err(failure) => failures.push((self.servers[at].to_string(), failure)),
            }
        }
        Err(LoginFailures::Servers(failures))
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

    async fn reach(
        &self,
        server: &Server,
        mut config: Config,
        tls: &MakeRustlsConnect,
    ) -> Result<Login, LoginFailure> {
        config.host(&server.host).port(server.port);
        if server.is_socket() {
            // The server offers no TLS on a socket, so libpq ignores `sslmode` there.
            config.ssl_negotiation(SslNegotiation::Postgres);
            return self.attempt(&mut config, SslMode::Disable, tls).await;
        }
        let mut failure = None;
        for address in self.addresses(server).await? {
            match self.negotiate(config.clone().hostaddr(address), tls).await {
                Ok(login) => return Ok(login),
                // `localhost` often has an IPv6 address on which nothing listens, which says little.
                Err(new) if failure.is_some() && new.is_unreachable() => {}
                Err(new) => failure = Some(new),
            }
        }
        Err(failure
            .unwrap_or_else(|| LoginFailure::Lookup(std::io::Error::other("it has no address"))))
    }

    async fn addresses(&self, server: &Server) -> Result<Vec<IpAddr>, LoginFailure> {
        if let Some(address) = server.address {
            return Ok(vec![address]);
        }
        let found = timeout(self.timeout, lookup_host((&*server.host, server.port))).await;
        let found = found.unwrap_or_else(|elapsed| Err(elapsed.into()));
        Ok(found
            .map_err(LoginFailure::Lookup)?
            .map(|a| a.ip())
            .collect())
    }

    async fn negotiate(
        &self,
        config: &mut Config,
        tls: &MakeRustlsConnect,
    ) -> Result<Login, LoginFailure> {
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
                    Ok(login) if second == SslMode::Disable => Ok(Login {
                        failure_with_tls: Some(failure),
                        ..login
                    }),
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
    ) -> Result<Login, LoginFailure> {
        let log_in = async {
            let (client, mut connection) = config.ssl_mode(mode).connect(tls.clone()).await?;
            let is_usable =
                self.accepts_read_only || check_writable(&client, &mut connection).await?;
            Ok(is_usable.then_some(Login {
                canceller: Canceller::new(&client, config, tls),
                client,
                connection,
                failure_with_tls: None,
            }))
        };
        // In a box, because the drop of the driver's futures is long, and each caller would get a copy.
        match timeout(self.timeout, log_in.boxed()).await {
            Ok(Ok(login)) => login.ok_or(LoginFailure::ReadOnly),
            Ok(Err(error)) => Err(LoginFailure::Driver(error)),
            Err(_) => Err(LoginFailure::Timeout(self.timeout)),
        }
    }
}

/// tokio-postgres has such a check too, but a pooler may send its statement to a standby.
async fn check_writable(
    client: &Client,
    connection: &mut Connection<Socket, Stream>,
) -> Result<bool, tokio_postgres::Error> {
    let sql = is_writable().sql();
    let mut answer = pin!(client.query_typed_one(&sql, &[]));
    let row = poll_fn(|cx| {
        let mut failure = None;
        while failure.is_none()
            && let Poll::Ready(Some(message)) = connection.poll_message(cx)
        {
            failure = message.err();
        }
        // The server's own error says more than the end of its connection.
        match (answer.as_mut().poll(cx), failure) {
            (Poll::Pending, Some(error)) => Poll::Ready(Err(error)),
            (answer, _) => answer,
        }
    });
    row.await?.try_get(0)
}
