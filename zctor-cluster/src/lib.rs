//! zctor's actors across processes and machines.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod config;
mod driver;
pub mod link;
mod session;

pub use config::Config;
#[cfg(feature = "test")]
#[doc(hidden)]
pub use session::fuzz::fuzz_frames;
pub use session::{JoinError, Node};
