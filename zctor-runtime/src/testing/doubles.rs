//! Doubles: mock actors with scripted replies. They do not need the feature `test`, because
//! generated code refers to them.

pub use crate::testing::double::{Double, Verify};
pub use crate::testing::double_script::Script;
