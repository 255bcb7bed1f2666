//! The inspector, through its public functions and over HTTP.

mod api;
mod clerks;
mod client;
mod compression;
mod error_causes;
mod export;
mod guards;
mod health;
mod keyed;
mod mounted;
mod proxied;
mod starting;
mod store;
mod verdict;
