//! The names that only generated code uses. It reaches them through `zctor_cluster::__private`.

pub use crate::format::{Compact, Evolvable, Logged};
pub use crate::message::{Reader, Writer};
pub use crate::remote::Tags;
pub use crate::values::{fallible_reply, field, reply};
