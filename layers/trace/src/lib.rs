//! How the cause of a message travels to its handler: the span of its sender, and the steps of followed messages.
//!
//! While code of an actor runs, its [`Scope`] is in a thread-local. A message takes a [`Trace`] from there, and the
//! scope of its own handler is made from that trace.
//!
//! This crate is below the runtime, because `System::new()` must trace without a further call. It has the same names
//! with and without the feature `tracing`: `on/` has the real ones, and in `off.rs` they have no size and do nothing.

#![forbid(unsafe_code)]
#![warn(unreachable_pub)]

#[cfg(not(feature = "tracing"))]
mod off;
#[cfg(feature = "tracing")]
mod on;

use std::any::Any;
use std::fmt::Display;
use std::sync::Arc;

#[cfg(not(feature = "tracing"))]
pub use crate::off::*;
#[cfg(feature = "tracing")]
pub use crate::on::*;

/// True with the feature `tracing`.
pub const IS_ON: bool = cfg!(feature = "tracing");

/// An actor, as spans describe it.
pub trait Actor {
    fn as_sender(&self) -> Sender;
    fn label(&self) -> impl Display;
    /// Returns the names of the protocol, and of the variant with this index.
    fn names(&self, variant: usize) -> (&'static str, &'static str);
    /// Returns true if a message without a span begins no trace, as each heartbeat of a service would.
    fn is_service(&self) -> bool;
}

/// The identity of an actor among all systems. The addresses are only compared.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Sender {
    /// The address of its system.
    pub system: usize,
    /// The address of the description of its protocol.
    pub protocol: usize,
    pub id: u64,
}

impl Sender {
    const OUTSIDE: Sender = Sender {
        system: 0,
        protocol: 0,
        id: 0,
    };
}

/// The record of a followed message at one actor. Its envelope holds it, then its handler and the work that the handler
/// leaves behind.
pub trait Step: Any + Send + Sync {
    fn begin(&self);
    fn end(&self, failed: bool);
    /// The message was returned to its sender.
    fn withdraw(&self);
}

pub type Steps = Vec<Arc<dyn Step>>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    Error,
    Warn,
    Info,
}

/// The fields of a report, as an event of `tracing` has them.
pub struct Report {
    pub level: Level,
    pub system: Arc<str>,
    pub kind: &'static str,
    pub actor: Option<String>,
    pub protocol: Option<&'static str>,
    pub node: Option<String>,
    pub name: Option<String>,
    pub left_out: Option<u64>,
    pub text: String,
}
