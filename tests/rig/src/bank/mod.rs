//! Nodes of zctor-durable's example `bank`, clients for them, and an exact audit of the balances.
//!
//! A test starts [`Node`]s, admits them to a [`Balancer`], and starts a [`Load`] on it. After its
//! faults it calls [`Load::audit`].

mod accounts;
mod balancer;
mod clients;
mod load;
mod meters;
mod node;
mod sheets;
mod tables;

pub use self::balancer::Balancer;
pub use self::clients::Attempts;
pub use self::load::{Load, Pace};
pub use self::node::{Node, wait_for_even_shards};
pub use self::tables::{Balances, Tables};
