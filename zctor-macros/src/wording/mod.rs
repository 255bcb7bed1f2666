//! The text of all error messages.
//!
//! They are in lower case without a full stop, with names in backticks. The problem comes first,
//! then a fix that can be pasted, then the reason if it is not obvious.

pub(crate) mod calls;
pub(crate) mod checks;
pub(crate) mod durable;
pub(crate) mod flow;
pub(crate) mod handlers;
pub(crate) mod handling;
pub(crate) mod item;
pub(crate) mod keyed;
pub(crate) mod marks;
pub(crate) mod near;
pub(crate) mod options;
pub(crate) mod remote;
pub(crate) mod replicated;
#[cfg(any(test, feature = "durable"))]
pub(crate) mod row;
pub(crate) mod shared;
pub(crate) mod supervisor;
pub(crate) mod tables;
pub(crate) mod traits;
pub(crate) mod values;
pub(crate) mod worker;
