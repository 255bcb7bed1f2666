//! zctor's actors across processes and machines.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

// Generated code names the crate, also inside it.
extern crate self as zctor_cluster;

#[doc(hidden)]
#[path = "private.rs"]
pub mod __private;
mod actors;
mod cluster;
mod codec;
mod config;
mod driver;
mod error;
mod events;
mod guard;
pub mod link;
mod names;
mod pending;
mod session;

pub use cluster::Cluster;
pub use codec::Remote;
pub use config::Config;
pub use error::ClusterError;
pub use events::ClusterEvent;
pub use pending::Pending;
#[cfg(feature = "test")]
#[doc(hidden)]
pub use session::fuzz::fuzz_frames;
pub use session::{JoinError, Node};
