//! zctor's actors across processes and machines.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod config;
mod driver;
pub mod link;
mod session;

pub use config::Config;
pub use session::{JoinError, Node};
