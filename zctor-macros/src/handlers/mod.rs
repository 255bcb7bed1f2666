//! `#[handlers]`: turns plain functions into the methods of an actor's trait.
//!
//! The macro does not see the enum, so some errors are reported more than once:
//!
//! - A misspelled handler gives two compiler errors, for the unknown method and for the missing
//!   one. The contents of an impl cannot depend on types. State that both attributes share would
//!   depend on the order in which they run. Default bodies in the trait would avoid the second
//!   error, but hide from editors and hand-written impls that the handler is required.
//! - For the same reason, a `Reply` parameter without `deferred` is reported by the macro and by
//!   the compiler, and missing generic arguments are reported for the trait and for the enum.

mod bodies;
mod bounds;
mod calls;
mod check;
mod context;
mod escaping_self;
mod expand;
mod hooks;
mod inspect;
mod lifetimes;
mod method;
mod model;
mod names;
mod panics;
mod parse;
mod protocol;
mod reading;
mod ready;
mod refusals;
mod sharing;
mod signature;
mod unread;

pub(crate) use check::check;
pub(crate) use expand::expand;
pub(crate) use parse::{arguments, item};
pub(crate) use protocol::makes_children;
