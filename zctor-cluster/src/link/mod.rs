//! Links carry frames between nodes.
//!
//! A [`Link`] is the configuration of a transport. A node listens on a link and gets an
//! [`Endpoint`], which opens and accepts lanes. A [`Lane`] is one connection: it delivers every
//! frame in order, or it is closed.
//!
//! Most programs only pass `Direct` or `Nats` to `Config::new`. The traits are for writing another
//! transport.

mod direct;
mod error;
mod framed;
mod io_thread;
mod loopback;
#[cfg(feature = "nats")]
mod nats;
#[doc(hidden)]
pub mod pinned;
mod renewal;
#[cfg(feature = "test")]
mod simulated;
mod tcp;
mod tls;
mod traits;
pub(crate) mod typed;

pub use direct::Direct;
pub(crate) use error::Caller;
pub use error::{LinkError, LinkErrorKind};
#[cfg(feature = "nats")]
pub use nats::Nats;
#[cfg(feature = "test")]
pub use simulated::Simulated;
pub use tls::Tls;
pub use traits::{Endpoint, Lane, Link, MAX_FRAME, Opening};
