//! [`StoreBuilder`]: opens a store with options that a URL cannot hold.

#[cfg(feature = "postgres")]
use std::error::Error;
use std::ffi::OsStr;
use std::fmt;

use zctor::System;
#[cfg(feature = "postgres")]
use zctor_cluster::Cluster;

use super::Store;
use super::checking::check_at;
use crate::backend::location::{Location, is_file_url};
#[cfg(feature = "postgres")]
use crate::backend::postgres::Password;
use crate::base::error::{Pending, StoreError};
use crate::changes::check::report::CheckReport;
#[cfg(feature = "postgres")]
use crate::nodes::addresses::Exposure;

/// The options of a store that is about to be opened, from [`Store::builder`].
#[must_use = "call `open` or `join`"]
#[cfg_attr(not(feature = "postgres"), allow(dead_code))]
pub struct StoreBuilder {
    location: Result<Location, StoreError>,
    is_file_url: bool,
    #[cfg(feature = "postgres")]
    password: Option<Password>,
    is_on_network: bool,
    port: Option<u16>,
    host: Option<String>,
}

impl Store {
    /// Returns a builder for a store that runs [on several machines](StoreBuilder::on_private_network), or
    /// whose password changes while the program runs. `location` is as for [`open`](Store::open).
    pub fn builder(location: impl AsRef<OsStr>) -> StoreBuilder {
        StoreBuilder {
            location: Location::parse(location.as_ref()),
            is_file_url: is_file_url(location.as_ref()),
            #[cfg(feature = "postgres")]
            password: None,
            is_on_network: false,
            port: None,
            host: None,
        }
    }
}

impl StoreBuilder {
    /// Lets the nodes of a PostgreSQL store run on several machines or pods. It does nothing on SQLite.
    ///
    /// The node listens on a free port of its private addresses, and stores them in the database with a
    /// new public key. Links use TLS 1.3, and accept only those keys, so only a role that can write the
    /// store's tables can connect. That is as safe as the connection to the database, so set
    /// `sslmode=verify-full`.
    ///
    /// With `join`, the node reaches both the nodes that call `join` and those that call
    /// [`open`](Self::open). Deploy that as the step between the two.
    ///
    /// # Examples
    ///
    /// ```no_run
    /// # async fn example(system: zctor::System) -> zctor::Result<()> {
    /// use zctor_durable::Store;
    ///
    /// let url = std::env::var("DATABASE_URL")?;
    /// let store = Store::builder(url).on_private_network().open(&system).await?;
    /// # let _ = store;
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "kubernetes", alias = "listen")]
    pub fn on_private_network(mut self) -> Self {
        self.is_on_network = true;
        self
    }

    /// Sets the TCP port for other nodes, for a firewall or a network policy. The default is 0, which
    /// takes a free port. It needs [`on_private_network`](Self::on_private_network), and does nothing on SQLite.
    pub fn node_port(mut self, port: u16) -> Self {
        self.port = Some(port);
        self
    }

    /// Sets the IP address or the DNS name at which other nodes dial this one, instead of its private
    /// addresses. It needs [`on_private_network`](Self::on_private_network), and does nothing on SQLite.
    ///
    /// If this machine has that address, the node listens on it, even if it is public. For a name, or an
    /// address behind NAT, the node listens on its private addresses too.
    #[doc(alias = "advertise")]
    pub fn node_host(mut self, host: impl Into<String>) -> Self {
        self.host = Some(host.into());
        self
    }

    /// Says that the URL leads to PostgreSQL without a pooler, so that commits are prepared and pipelined.
    /// It does nothing on SQLite.
    ///
    /// A store detects most direct connections by itself. Call this if the inspector shows "pooled" behind
    /// a proxy that gives each connection its own session, such as Neon's unpooled endpoint.
    ///
    /// The store checks this for each new connection, with one more login. If it finds a pooler, it logs a
    /// warning and ignores the setting.
    #[doc(alias = "neon", alias = "pooler", alias = "pgbouncer")]
    pub fn direct_connection(self) -> Self {
        #[cfg(feature = "postgres")]
        if let Ok(Location::Postgres(target)) = &self.location {
            target.claim_direct();
        }
        self
    }

    /// Calls `fetch` for each new connection to PostgreSQL, and logs in with its result instead of
    /// the password of the URL. A line break at its end is ignored. A SQLite store never calls it.
    /// It needs the feature `postgres`.
    ///
    /// For IAM authentication, return a new token from your provider's SDK, and set
    /// `sslmode=verify-full`, because the server receives the token itself.
    ///
    /// `fetch` runs in the context of the tokio runtime that awaits [`open`](Self::open) or
    /// [`join`](Self::join), on a thread where it may block. If it fails, panics or exceeds the URL's
    /// `connect_timeout`, that one login fails. A store that is open then continues on its other
    /// connections, and tries again. The error of `fetch` is logged, so keep secrets out of it.
    ///
    /// # Examples
    ///
    /// Kubernetes updates the file of a mounted secret when the password is rotated:
    ///
    /// ```no_run
    /// # async fn example(system: zctor::System) -> Result<(), zctor_durable::StoreError> {
    /// use zctor_durable::Store;
    ///
    /// let store = Store::builder("postgres://bank@db.internal/bank")
    ///     .password(|| async { std::fs::read_to_string("/run/secrets/db/password") })
    ///     .open(&system)
    ///     .await?;
    /// # let _ = store;
    /// # Ok(())
    /// # }
    /// ```
    #[cfg(feature = "postgres")]
    #[doc(alias = "iam", alias = "token", alias = "credentials")]
    pub fn password<F, E>(mut self, fetch: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<String, E>> + Send + 'static,
        E: Into<Box<dyn Error + Send + Sync>> + 'static,
    {
        self.password = Some(Password::new(fetch));
        self
    }

    /// Opens the store as [`Store::open`] does.
    ///
    /// # Errors
    ///
    /// Fails like [`Store::open`], and if the password cannot be fetched. With
    /// [`on_private_network`](Self::on_private_network), nodes on other machines are no obstacle. It then fails if
    /// it cannot listen or store its key, or reaches none of the nodes that run the actors.
    pub fn open(self, system: &System) -> Pending<Store> {
        let owned = system.unowned();
        Pending::named(system, "opening the store".to_owned(), async move {
            #[cfg(feature = "postgres")]
            let exposure = self.exposure()?;
            match self.into_location()? {
                #[cfg(feature = "postgres")]
                Location::Postgres(target) => {
                    Store::listening(&owned, target, exposure, None).await
                }
                Location::File(path) => Store::on_file(&owned, path).await,
            }
        })
    }

    /// Opens the store as [`Store::join`] does.
    ///
    /// # Errors
    ///
    /// Fails like [`Store::join`], and if the password cannot be fetched.
    #[cfg(feature = "postgres")]
    pub fn join(self, cluster: &Cluster) -> Pending<Store> {
        let (owned, is_file_url) = (cluster.clone(), self.is_file_url);
        let call = "opening the store".to_owned();
        Pending::named(cluster.system(), call, async move {
            match (self.exposure()?, self.into_location()?) {
                (Some(exposure), Location::Postgres(target)) => {
                    Store::listening(owned.system(), target, Some(exposure), Some(&owned)).await
                }
                (_, location) => Store::in_cluster(&owned, location, is_file_url).await,
            }
        })
    }

    /// Checks the store as [`Store::check`] does.
    ///
    /// # Errors
    ///
    /// Fails like [`Store::check`], and if the password cannot be fetched.
    pub async fn check<T, E: fmt::Display>(
        self,
        system: &System,
        start: impl AsyncFnOnce(&Store) -> Result<T, E>,
    ) -> Result<CheckReport, StoreError> {
        check_at(system, self.into_location()?, start).await
    }

    #[cfg(feature = "postgres")]
    fn exposure(&self) -> Result<Option<Exposure>, StoreError> {
        match (self.is_on_network, self.host.as_deref(), self.port) {
            (true, host, port) => Exposure::new(host, port).map(Some),
            (false, None, None) => Ok(None),
            (false, ..) => Err(StoreError::configuration(
                "`node_port` and `node_host` have no effect on a node that keeps to loopback; also call \
                 `on_private_network` on the store's builder",
            )),
        }
    }

    #[cfg(not(feature = "postgres"))]
    fn into_location(self) -> Result<Location, StoreError> {
        self.location
    }

    /// Runs in the first poll, because `runtime.block_on(builder.open(…))` calls `open` outside the
    /// runtime.
    #[cfg(feature = "postgres")]
    fn into_location(self) -> Result<Location, StoreError> {
        Ok(match (self.location?, self.password) {
            (Location::Postgres(target), Some(password)) => {
                Location::Postgres(target.with_password(password.in_current_runtime()))
            }
            (location, _) => location,
        })
    }
}

impl fmt::Debug for StoreBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A malformed URL is read as a path, which may have a password.
        f.debug_struct("StoreBuilder").finish_non_exhaustive()
    }
}
