//! The ways to start an inspector.

use std::net::ToSocketAddrs;
use std::time::Duration;

use zctor::System;

use crate::error::ServeError;
use crate::inspector::Inspector;
use crate::settings::{Settings, Token};

/// Starts an inspector for `system` at a loopback address, on a thread of its own.
///
/// It runs until the system ends, also if the result is dropped, and does not keep the system
/// running. Port 0 takes a free port: see [`Inspector::url`]. [`Inspector::builder`] has the
/// settings.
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
/// or has an inspector.
pub fn serve(system: &System, address: impl ToSocketAddrs) -> Result<Inspector, ServeError> {
    Inspector::builder().serve(system, address)
}

/// The settings of an inspector. Each duration is between 10 ms and an hour.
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
#[must_use = "the inspector starts with `serve`"]
pub struct Builder(pub(crate) Settings);

impl Inspector {
    /// Returns the default settings, to change them.
    pub fn builder() -> Builder {
        Builder::default()
    }
}

impl Builder {
    /// Requires a token for all data: 16 to 256 letters, digits or `._~-`. An address that is not
    /// a loopback address needs one.
    pub fn token(mut self, token: impl AsRef<str>) -> Self {
        self.0.token = Some(Token::new(token.as_ref()));
        self
    }

    /// Accepts one more name in the `Host` header, on any port. `localhost` and loopback addresses
    /// are always accepted, and with a token every IP address.
    pub fn allow_host(mut self, name: impl Into<String>) -> Self {
        self.0.hosts.push(name.into());
        self
    }

    /// Lets clients pause, resume, stop, kill and restart actors. The default is off.
    pub fn controls(mut self, on: bool) -> Self {
        self.0.controls = on;
        self
    }

    /// Sets the time between two frames, of which 300 are kept. The default is a second.
    pub fn interval(mut self, interval: Duration) -> Self {
        self.0.interval = interval;
        self
    }

    /// Sets the time after which the checks report a handler, a waiting message, a full mailbox or
    /// a circle of waits. The default is 5 seconds.
    pub fn stuck_after(mut self, limit: Duration) -> Self {
        self.0.stuck_after = limit;
        self
    }

    /// Sets the most bytes of the kept frames: at least 4 MiB. The default of 16 MiB holds some 250
    /// actors a frame.
    pub fn history_bytes(mut self, bytes: usize) -> Self {
        self.0.history_bytes = bytes;
        self
    }

    /// Sets the time in which a client must send a request, or read a frame of an answer. The
    /// default is 15 seconds.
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
        self.0.validate()?;
        if system.has_ended() {
            return Err(ServeError::SystemEnded);
        }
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
        Inspector::start(system, self.0, &addresses)
    }
}
