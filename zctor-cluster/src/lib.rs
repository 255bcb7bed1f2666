//! zctor's actors across processes and machines.
//!
//! Mark an enum with `#[actor(remote)]`, and make its system a node with [`Cluster::join`].
//! [`Cluster`] has an example, [`Config`] the settings, and [`link`] the ways to connect nodes.
//!
//! The [`guide`] begins with [clusters](guide::cluster), and has a page on
//! [deploying](guide::deploying) with Kubernetes or systemd.

#![forbid(unsafe_code)]
#![cfg_attr(strict_docs, doc(test(attr(deny(warnings), allow(dead_code)))))]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![warn(missing_docs, missing_debug_implementations)]

// Generated code names the crate, also inside it.
extern crate self as zctor_cluster;

#[doc(hidden)]
#[path = "private.rs"]
pub mod __private;
mod actors;
mod children;
mod cluster;
mod config;
mod driver;
mod error;
mod events;
#[cfg(any(doc, doctest))]
pub mod guide;
mod health;
#[cfg(feature = "inspector")]
mod inspector;
mod keeper;
pub mod link;
mod names;
mod pending;
mod session;

#[doc(hidden)]
pub use actors::losses::ignore_lost_tells;
pub use cluster::Cluster;
pub use config::Config;
pub use error::ClusterError;
pub use events::ClusterEvent;
#[cfg(feature = "test")]
#[doc(hidden)]
pub use names::fuzz::fuzz_records;
pub use pending::Pending;
#[cfg(feature = "test")]
#[doc(hidden)]
pub use session::fuzz::fuzz_frames;
pub use session::{JoinError, Node};
pub use zctor_codec::Remote;
#[cfg(feature = "tracing")]
pub use zctor_codec::TracePropagator;
