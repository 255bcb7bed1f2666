//! The links by themselves, without a cluster above them.

pub mod certificates;
pub mod conformance;
mod direct;
mod joining;
#[cfg(feature = "nats")]
mod nats;
#[cfg(feature = "nats")]
mod nats_budget;
#[cfg(feature = "nats")]
mod nats_choice;
#[cfg(feature = "nats")]
mod nats_credentials;
#[cfg(feature = "nats")]
mod nats_names;
#[cfg(feature = "nats")]
mod nats_proxy;
#[cfg(feature = "nats")]
pub mod nats_server;
mod pem;
mod pinned;
mod providers;
mod renewal;
mod simulated;
pub mod support;
mod tls;
mod typed;
