//! Doubles: mock actors with scripted replies. They do not need the feature `test`, because
//! generated code refers to them.
//!
//! Begin with [`Double`], or with the guide to [testing](crate::guide::testing#doubles-and-probes).

// With the feature, the reference has these two in the module `test`.
#[cfg(feature = "test")]
#[doc(no_inline)]
pub use crate::test::{Double, Verify};
#[cfg(not(feature = "test"))]
pub use zctor_kinds::{Double, Verify};

pub use zctor_kinds::Script;
