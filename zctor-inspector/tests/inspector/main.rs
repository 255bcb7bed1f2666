//! The inspector, through its public functions and over HTTP.

mod api;
mod clerks;
mod client;
mod error_causes;
mod export;
mod guards;
mod health;
mod starting;
