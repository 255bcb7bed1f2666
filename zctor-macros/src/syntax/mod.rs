//! The additions to the parsers of `syn`: bodies that stay tokens, and recovery.
//!
//! The compiler recovers from many syntax errors, and then runs the macros; an editor runs them after
//! each key. So this folder and `parse::unfinished` recover as well, and the rest of an enum or an
//! impl stays usable:
//!
//! - A missing comma or colon is inserted, as the compiler does.
//! - The body of a function is not parsed, and keeps its braces, so that the compiler reports its
//!   errors only once.
//! - A field without a type gets a type that reports the error, and a handler with an unreadable
//!   signature becomes a stub. Both errors are reported twice, by the compiler and by the macro:
//!   only a type that is an error itself prevents errors at its uses.

mod function;
mod invisible;
mod members;
mod reading;

pub(crate) use function::{Function, bound_name};
pub(crate) use invisible::Ungroup;
pub(crate) use members::{Impl, Member};
pub(crate) use reading::{attempt, attempt_alone, is_same, outline, retain, take_up_to};
