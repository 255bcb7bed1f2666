//! Links carry frames between nodes.
//!
//! A [`Link`] is a configuration. A node listens on it and gets an [`Endpoint`], which opens and
//! accepts lanes. A [`Lane`] is one connection: it delivers frames in order, or ends.

mod direct;
mod error;
mod framed;
mod io_thread;
mod loopback;
#[cfg(feature = "nats")]
mod nats;
mod renewal;
#[cfg(feature = "test")]
mod simulated;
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

#[cfg(all(doctest, feature = "nats"))]
#[doc = include_str!("../../../docs/cluster-links.md")]
struct Manual;
