//! zctor's actors across processes and machines.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

// Generated code names the crate, also inside it.
extern crate self as zctor_cluster;

#[doc(hidden)]
#[path = "private.rs"]
pub mod __private;
mod actors;
mod codec;
mod config;
mod driver;
pub mod link;
mod session;

pub use codec::Remote;
pub use config::Config;
#[cfg(feature = "test")]
#[doc(hidden)]
pub use session::fuzz::fuzz_frames;
pub use session::{JoinError, Node};
