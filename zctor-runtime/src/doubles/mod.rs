//! Doubles: mock actors with scripted replies. Generated code names them, so they need no feature.

mod double;
mod script;
pub(crate) mod waitable;

pub use crate::doubles::double::{Double, Verify};
pub use crate::doubles::script::Script;
