//! The traits, variants and settings that `#[actor]` declares for an enum.
//!
//! You need this module for code that is generic over actors. Begin with [`Protocol`], which
//! [`#[actor]`](macro@crate::actor) implements for the enum, and [`HandleOf`], which names its
//! handle. [`Mailbox`], [`Overflow`] and [`Thread`] are the options of the attribute as values.
//! [`Output`] and [`HandlerError`] say what a handler may return.

pub use zctor_runtime::{
    HandleOf, HandledBy, HandlerError, Kind, Mailbox, Output, Overflow, Protocol, Style, Thread,
    Variant,
};
