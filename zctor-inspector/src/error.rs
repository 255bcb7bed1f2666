//! The error of starting an inspector.

use std::net::SocketAddr;
use std::{fmt, io};

/// The reason why an inspector did not start. The system is not affected.
#[non_exhaustive]
pub enum ServeError {
    /// The address does not have the form `host:port`, or its host is unknown.
    InvalidAddress(io::Error),
    /// The address is not a loopback address, and no token is set.
    TokenRequired(SocketAddr),
    /// Another socket listens at the address.
    AddressInUse(SocketAddr),
    /// The address could not be bound for another reason.
    Bind(SocketAddr, io::Error),
    /// A setting of the [`Builder`](crate::Builder) is outside its limits.
    #[non_exhaustive]
    InvalidSetting {
        /// The name of the builder's method.
        setting: &'static str,
        /// The values that the method accepts.
        expected: &'static str,
    },
    /// The system has shut down.
    SystemEnded,
    /// The system already has an inspector, with this [address](crate::Inspector::address).
    AlreadyInspected(SocketAddr),
    /// The inspector's thread could not be started.
    Thread(io::Error),
}

impl fmt::Display for ServeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the inspector did not start: ")?;
        match self {
            Self::InvalidAddress(error) => {
                write!(f, "{error}; give an address such as \"127.0.0.1:7070\"")
            }
            Self::TokenRequired(address) => write!(
                f,
                "other machines can reach {address}; set `Inspector::builder().token(…)`, or listen on 127.0.0.1"
            ),
            Self::AddressInUse(address) => write!(
                f,
                "{address} is in use; choose another port, or port 0 for a free one"
            ),
            Self::Bind(address, error) => write!(f, "cannot listen on {address}: {error}"),
            Self::InvalidSetting { setting, expected } => {
                write!(f, "`{setting}` must be {expected}")
            }
            Self::SystemEnded => f.write_str("the system has shut down"),
            Self::AlreadyInspected(address) if address.port() == 0 => {
                f.write_str("the system has one without a port; use it, or stop it first")
            }
            Self::AlreadyInspected(address) => write!(
                f,
                "the system has one at http://{address}/; use it, or stop it first"
            ),
            Self::Thread(error) => write!(f, "cannot start its thread: {error}"),
        }
    }
}

/// Writes the sentence of `Display`, since `main` and `unwrap` print errors with `Debug`.
impl fmt::Debug for ServeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for ServeError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::InvalidAddress(error) | Self::Bind(_, error) | Self::Thread(error) => Some(error),
            _ => None,
        }
    }
}
