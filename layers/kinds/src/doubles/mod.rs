//! Doubles: mock actors with scripted replies. Begin with `double.rs`.

pub(crate) mod double;
pub(crate) mod script;
pub(crate) mod waitable;
