//! [`Target`]: a PostgreSQL database, and the way to connect to it.
//!
//! tokio-postgres has a parser and a loop over hosts too. They are not used, because they lack half
//! of libpq's `sslmode`s, limit only the TCP handshake in time, and report only the last host.

mod cancel;
mod connect;
mod failure;
mod parameters;
mod password;
mod provider;
mod server;
mod syntax;
#[cfg(test)]
mod tests;
mod tls;
mod verifier;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::Duration;
use std::{env, fmt};

use tokio::task::AbortHandle;
use tokio_postgres::config::{ChannelBinding, SslNegotiation};
use tokio_postgres::error::DbError;
use tokio_postgres::{Client, Config};
use zctor::System;
use zctor::extend::guard::plain;
use zctor::extend::{LogEntry, Services};

pub(super) use self::cancel::Canceller;
use self::connect::Route;
use self::failure::LoginFailures;
use self::parameters::{Environment, Pairs, Parameters};
pub(crate) use self::password::Password;
use self::server::Server;
use self::tls::Tls;
use crate::base::error::StoreError;

const DEFAULT_SCHEMA: &str = "zctor";

/// `Display` and `Debug` do not show the password.
#[derive(Clone)]
pub(crate) struct Target {
    route: Arc<Route>,
    schema: Arc<str>,
    doubt: Option<&'static str>,
    /// Replaces the password of the URL.
    password: Option<Password>,
    /// Gets the warnings.
    system: Option<System>,
    has_warned_of_plain_text: Arc<AtomicBool>,
    /// The program says that there is no pooler, and no login has shown otherwise.
    claims_direct: Arc<AtomicBool>,
}

impl Target {
    /// Reads what follows the `://` of a URL.
    pub(crate) fn from_url(text: &str) -> Result<Target, StoreError> {
        let target = syntax::url(text).and_then(Target::in_this_process);
        target
            .map_err(|why| StoreError::configuration(format_args!("invalid PostgreSQL URL: {why}")))
    }

    /// Reads libpq's `key=value` form.
    pub(crate) fn from_settings(text: &str) -> Result<Target, StoreError> {
        let target = syntax::settings(text).and_then(Target::in_this_process);
        target.map_err(|why| {
            StoreError::configuration(format_args!("invalid PostgreSQL settings: {why}"))
        })
    }

    fn in_this_process(pairs: Pairs) -> Result<Target, String> {
        Target::new(pairs, &variable, env::home_dir().as_deref())
    }

    fn new(
        pairs: Pairs,
        environment: Environment<'_>,
        home: Option<&Path>,
    ) -> Result<Target, String> {
        let doubt = parameters::doubt(&pairs, environment);
        let parameters = Parameters::new(pairs, environment)?;
        let schema = parameters.get("schema").unwrap_or(DEFAULT_SCHEMA);
        check_schema(schema)?;
        let route = Route {
            servers: Server::list(&parameters)?,
            tls: Tls::new(&parameters, home)?,
            config: config(&parameters)?,
            timeout: seconds(parameters.number("connect_timeout", 10, 86_400)?),
            latest: AtomicUsize::new(0),
            accepts_read_only: false,
        };
        let is_direct = route.config.get_ssl_negotiation() == SslNegotiation::Direct;
        if is_direct && !route.tls.is_required() {
            return Err("`sslnegotiation=direct` needs `sslmode=require` or stronger".into());
        }
        Ok(Target {
            route: Arc::new(route),
            schema: schema.into(),
            doubt,
            password: None,
            system: None,
            has_warned_of_plain_text: Arc::default(),
            claims_direct: Arc::default(),
        })
    }

    pub(crate) fn with_password(mut self, password: Password) -> Target {
        self.password = Some(password);
        self
    }

    pub(crate) fn claim_direct(&self) {
        self.claims_direct.store(true, Relaxed);
    }

    pub(super) fn claims_direct(&self) -> bool {
        self.claims_direct.load(Relaxed)
    }

    /// Returns false if the claim was withdrawn before.
    pub(super) fn withdraw_direct_claim(&self) -> bool {
        self.claims_direct.swap(false, Relaxed)
    }

    pub(crate) fn reporting_to(mut self, system: &System) -> Target {
        self.system = Some(system.unowned());
        self
    }

    pub(super) fn report(&self, entry: LogEntry<'_>, text: fmt::Arguments<'_>) {
        if let Some(system) = &self.system {
            system.report(entry, text);
        }
    }

    /// For a node that accepts the keys in this database from other machines.
    pub(crate) fn warn_if_unverified(&self, system: &System) {
        if self.route.tls.trusts_silently() && !self.route.servers.iter().all(Server::is_local) {
            let warning = format_args!(
                "the connection to {self} accepts an unverified server, so someone who intercepts it can join the \
                 nodes of `on_private_network`. Set `sslmode=verify-full`, with your provider's file as \
                 `sslrootcert` if it has one, or accept the risk with `sslmode=no-verify` (encrypted) or `sslmode=disable`"
            );
            system.report(LogEntry::warn("durable"), warning);
        }
    }

    /// Returns why the URL may mean another store than it names, with the remedy.
    pub(super) fn doubt(&self) -> Option<&'static str> {
        self.doubt
    }

    /// Returns the number of hosts in the URL.
    pub(super) fn hosts(&self) -> usize {
        self.route.servers.len()
    }

    /// Returns a target that connects only to the host at this position.
    pub(super) fn of_host(&self, host: usize) -> Target {
        self.rerouted(vec![self.route.servers[host].clone()], false)
    }

    /// Returns a target that also accepts a read-only session.
    pub(super) fn for_reading(&self) -> Target {
        self.rerouted(self.route.servers.clone(), true)
    }

    fn rerouted(&self, servers: Vec<Server>, accepts_read_only: bool) -> Target {
        let route = Route {
            servers,
            accepts_read_only,
            tls: self.route.tls.clone(),
            config: self.route.config.clone(),
            timeout: self.route.timeout,
            latest: AtomicUsize::new(0),
        };
        Target {
            route: Arc::new(route),
            ..self.clone()
        }
    }

    pub(super) fn try_first(&self, host: usize) {
        self.route.latest.store(host, Relaxed);
    }

    /// Makes new connections begin with the host after this one, if they would begin with this one.
    pub(super) fn try_last(&self, host: usize) {
        let next = (host + 1) % self.route.servers.len();
        let _ = (self.route.latest).compare_exchange(host, next, Relaxed, Relaxed);
    }

    /// Names the host of the list that is in use, and the database.
    pub(super) fn server(&self) -> String {
        let server = &self.route.servers[self.route.latest.load(Relaxed)];
        format!(
            "PostgreSQL {server}/{}",
            plain(self.route.config.get_dbname().unwrap_or_default())
        )
    }

    pub(crate) fn schema(&self) -> &str {
        &self.schema
    }

    /// Connects to a writable server, and spawns the connection's task on the current tokio runtime.
    /// The task outlives the client until each statement is answered, unless it is aborted. The number
    /// is the position of the server in the list of hosts.
    pub(crate) async fn connect(
        &self,
        on_notice: impl Fn(DbError) + Send + 'static,
    ) -> Result<(Client, AbortHandle, usize, Box<Canceller>), StoreError> {
        let failed = |why: LoginFailures| {
            StoreError::of_database(why.kind(), StoreError::CONNECT, self).caused_by(why)
        };
        let mut config = self.route.config.clone();
        if let Some(password) = &self.password {
            let fetched = password.fetch(self.route.timeout).await;
            config.password(fetched.map_err(LoginFailures::Password).map_err(failed)?);
        }
        let (login, host) = self.route.first_writable(&config).await.map_err(failed)?;
        if let Some(failure) = &login.failure_with_tls
            && !self.has_warned_of_plain_text.swap(true, Relaxed)
        {
            let warning = format_args!(
                "the connection to {self} is not encrypted, although the server offers TLS: {}. \
                 Set `sslmode=require` to refuse plain text, or `sslmode=disable` to accept it",
                failure.explain_fallback()
            );
            self.report(LogEntry::warn("durable"), warning);
        }
        let (client, task, canceller) = login.spawn(on_notice);
        Ok((client, task, host, canceller))
    }
}

fn variable(name: &str) -> Option<String> {
    // A Kubernetes secret that was made with `echo` ends with a line break.
    let value = env::var(name).ok()?;
    Some(value.trim_end_matches(['\r', '\n']).to_owned())
}

fn seconds(number: u32) -> Duration {
    Duration::from_secs(number.into())
}

/// Returns the settings that are the same for all servers.
fn config(parameters: &Parameters) -> Result<Config, String> {
    let bindings = [
        ("disable", ChannelBinding::Disable),
        ("prefer", ChannelBinding::Prefer),
        ("require", ChannelBinding::Require),
    ];
    let binding = parameters.choice("channel_binding", &bindings)?;
    let negotiations = [
        ("postgres", SslNegotiation::Postgres),
        ("direct", SslNegotiation::Direct),
    ];
    let negotiation = parameters.choice("sslnegotiation", &negotiations)?;
    let has_keepalives = parameters.choice("keepalives", &[("0", false), ("1", true)])?;
    // The limits are those of Linux.
    let idle = parameters.number("keepalives_idle", 10, 32_767)?;
    let interval = parameters.number("keepalives_interval", 5, 32_767)?;
    let unacknowledged = parameters.number("tcp_user_timeout", 30_000, 86_400_000)?;
    let user = match parameters.get("user") {
        Some(user) => user.to_owned(),
        None => whoami::username().map_err(|_| "the user name is missing")?,
    };
    let mut config = Config::new();
    config
        .dbname(parameters.get("dbname").unwrap_or(&user))
        .user(user)
        .application_name(parameters.get("application_name").unwrap_or("zctor"))
        .channel_binding(binding.unwrap_or(ChannelBinding::Prefer))
        .ssl_negotiation(negotiation.unwrap_or(SslNegotiation::Postgres))
        .keepalives(has_keepalives.unwrap_or(true))
        .keepalives_idle(seconds(idle))
        .keepalives_interval(seconds(interval))
        .keepalives_retries(parameters.number("keepalives_count", 4, 127)?)
        .tcp_user_timeout(Duration::from_millis(unacknowledged.into()));
    if let Some(password) = parameters.get("password") {
        config.password(password);
    }
    if let Some(options) = parameters.get("options") {
        config.options(options);
    }
    Ok(config)
}

/// The error does not show the name, because it may be a URL that was given by mistake.
pub(crate) fn check_schema(name: &str) -> Result<(), &'static str> {
    // PostgreSQL cuts a longer name off, so two stores could end up in one schema.
    if name.is_empty() || name.len() > 63 {
        Err("the name of a schema must have 1 to 63 bytes")
    } else if name.contains(char::is_control) || name.contains("://") {
        Err("the name of a schema cannot be a URL, or have control characters")
    } else if name.starts_with("pg_") {
        Err("the name of a schema cannot begin with `pg_`, which PostgreSQL reserves")
    } else {
        Ok(())
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let config = &self.route.config;
        let servers: Vec<_> = self.route.servers.iter().map(Server::to_string).collect();
        write!(
            f,
            "postgres://{}@{}/{}?schema={}",
            plain(config.get_user().unwrap_or_default()),
            servers.join(","),
            plain(config.get_dbname().unwrap_or_default()),
            self.schema
        )
    }
}

impl fmt::Debug for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Target({self})")
    }
}
