//! [`StoreBuilder`]: opens a store with options that a URL cannot hold.

use std::error::Error;
use std::ffi::OsStr;
use std::fmt;

use zctor::System;
use zctor_cluster::Cluster;

use super::Store;
use super::checking::check_at;
use crate::backend::location::{Location, is_file_url};
use crate::backend::postgres::Password;
use crate::check::report::CheckReport;
use crate::error::{Pending, StoreError};

/// The options of a store that is about to be opened, from [`Store::builder`].
#[must_use = "call `open` or `join`"]
pub struct StoreBuilder {
    location: Result<Location, StoreError>,
    is_file_url: bool,
    password: Option<Password>,
}

impl Store {
    /// Returns a builder for a store whose [password](StoreBuilder::password) changes while the
    /// program runs. `location` is as for [`open`](Store::open). It needs the feature `postgres`.
    pub fn builder(location: impl AsRef<OsStr>) -> StoreBuilder {
        StoreBuilder {
            location: Location::parse(location.as_ref()),
            is_file_url: is_file_url(location.as_ref()),
            password: None,
        }
    }
}

impl StoreBuilder {
    /// Calls `fetch` for each new connection to PostgreSQL, and logs in with its result instead of
    /// the password of the URL. A line break at its end is ignored. A SQLite store never calls it.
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
    /// Fails like [`Store::open`], and if the password cannot be fetched.
    pub fn open(self, system: &System) -> Pending<Store> {
        let owned = system.unowned();
        Pending::named(system, "opening the store".to_owned(), async move {
            Store::at(&owned, self.into_location()?).await
        })
    }

    /// Opens the store as [`Store::join`] does.
    ///
    /// # Errors
    ///
    /// Fails like [`Store::join`], and if the password cannot be fetched.
    pub fn join(self, cluster: &Cluster) -> Pending<Store> {
        let (owned, is_file_url) = (cluster.clone(), self.is_file_url);
        let call = "opening the store".to_owned();
        Pending::named(cluster.system(), call, async move {
            Store::in_cluster(&owned, self.into_location()?, is_file_url).await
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

    /// Runs in the first poll, because `runtime.block_on(builder.open(…))` calls `open` outside the
    /// runtime.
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
