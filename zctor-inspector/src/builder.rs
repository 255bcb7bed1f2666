//! The ways to start an inspector.

use std::net::ToSocketAddrs;
use std::time::Duration;

use zctor::System;

use crate::error::ServeError;
use crate::inspector::Inspector;
use crate::settings::{Settings, Token};

/// Starts an inspector for `system` at a loopback address, on a dedicated thread.
///
/// The inspector runs until the system ends, even if the result is dropped, and does not keep the
/// system running. With port 0 it takes a free port, which [`Inspector::url`] returns. To change
/// its settings, use [`Inspector::builder`].
///
/// ```
/// # use zctor::{Metrics, System};
/// # fn main() -> zctor::Result<()> {
/// let system = System::builder().metrics(Metrics::Sampled).build()?;
/// println!("{}", zctor_inspector::serve(&system, "127.0.0.1:0")?.url());
/// # system.shutdown().wait() }
/// ```
///
/// # Errors
///
/// Fails if the address is invalid, in use or not a loopback address, or if the system has ended
/// or already has an inspector.
pub fn serve(system: &System, address: impl ToSocketAddrs) -> Result<Inspector, ServeError> {
    Inspector::builder().serve(system, address)
}

/// The settings of an inspector. Each duration must be between 10 ms and an hour.
///
/// ```
/// # use zctor_inspector::Inspector;
/// # fn main() -> zctor::Result<()> {
/// # let system = zctor::System::new()?;
/// # let token = "read-from-a-secret-store";
/// let inspector = Inspector::builder().token(token).controls(true).serve(&system, "127.0.0.1:0")?;
/// inspector.stop();
/// # system.shutdown().wait() }
/// ```
#[derive(Clone, Debug, Default)]
#[must_use = "the inspector starts with `serve` or `start`"]
pub struct Builder(pub(crate) Settings);

impl Inspector {
    /// Returns the default settings, to change them.
    pub fn builder() -> Builder {
        Builder::default()
    }
}

impl Builder {
    /// Requires clients to send a token of 16 to 256 letters, digits or `._~-`. Only the empty page,
    /// `/healthz` and `/readyz` are served without it. To listen on an address other than loopback,
    /// you must set a token.
    pub fn token(mut self, token: impl AsRef<str>) -> Self {
        self.0.token = Some(Token::new(token.as_ref()));
        self
    }

    /// Accepts one more name in the `Host` header, on any port. `localhost` and loopback addresses
    /// are always accepted, and with a token so is every IP address. Other names are refused,
    /// because another site could point its own name at your machine (DNS rebinding).
    pub fn allow_host(mut self, name: impl Into<String>) -> Self {
        self.0.hosts.push(name.into());
        self
    }

    /// Serves each path under `prefix` too, for a proxy that passes its prefix on. With
    /// `"/inspector"`, for example, `/inspector/api/live` is answered like `/api/live`.
    ///
    /// You do not need this with axum's `nest_service`, which removes the prefix.
    pub fn path_prefix(mut self, prefix: impl Into<String>) -> Self {
        self.0.path_prefix = prefix.into();
        self
    }

    /// Lets clients pause, resume, stop, kill and restart actors, and retry or discard the stored
    /// messages of durable actors. The default is off.
    pub fn controls(mut self, on: bool) -> Self {
        self.0.controls = on;
        self
    }

    /// Lets clients read the stored states and messages of all durable actors. The default is off,
    /// because they are your customers' data. Keys, variants and errors are shown either way.
    pub fn show_data(mut self, on: bool) -> Self {
        self.0.show_data = on;
        self
    }

    /// Sets the time between two frames. A frame is a record of the whole system with the results of
    /// the checks, and the last 300 are kept. The default is one second.
    pub fn interval(mut self, interval: Duration) -> Self {
        self.0.interval = interval;
        self
    }

    /// Sets how long a handler may run, a message may wait, a mailbox may be full, or actors may wait
    /// for each other in a cycle, before the checks report a problem. The default is 5 seconds.
    pub fn stuck_after(mut self, limit: Duration) -> Self {
        self.0.stuck_after = limit;
        self
    }

    /// Sets the memory for the kept frames, which must be at least 4 MiB. With the default of 16 MiB,
    /// each older frame keeps about 250 actors.
    pub fn history_bytes(mut self, bytes: usize) -> Self {
        self.0.history_bytes = bytes;
        self
    }

    /// Sets the time in which a client of the inspector's own port must send a request, or read the
    /// next part of an answer. A slower client is disconnected. The default is 15 seconds.
    pub fn client_timeout(mut self, limit: Duration) -> Self {
        self.0.client_timeout = limit;
        self
    }

    /// Like [`serve`], but with these settings.
    ///
    /// # Errors
    ///
    /// See [`ServeError`].
    pub fn serve(
        self,
        system: &System,
        address: impl ToSocketAddrs,
    ) -> Result<Inspector, ServeError> {
        self.validate(system)?;
        let addresses: Vec<_> = address
            .to_socket_addrs()
            .map_err(ServeError::InvalidAddress)?
            .collect();
        let public = addresses
            .iter()
            .find(|address| !address.ip().to_canonical().is_loopback());
        if let (Some(address), None) = (public, &self.0.token) {
            return Err(ServeError::TokenRequired(*address));
        }
        Inspector::start(system, self.0, Some(&addresses))
    }

    /// Starts an inspector that opens no port. Mount its [`service`](Inspector::service) in your own
    /// HTTP server, or read only its [`health`](Inspector::health).
    ///
    /// # Errors
    ///
    /// Fails if a setting is invalid, or if the system has ended or already has an inspector.
    pub fn start(self, system: &System) -> Result<Inspector, ServeError> {
        self.validate(system)?;
        Inspector::start(system, self.0, None)
    }

    fn validate(&self, system: &System) -> Result<(), ServeError> {
        self.0.validate()?;
        if system.has_ended() {
            return Err(ServeError::SystemEnded);
        }
        Ok(())
    }
}
